import { expect } from 'chai';
import type { NodeMaintenanceSpec } from '../../../../src/api/generated/node-maintenance.ts';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { indexCluster } from '../../../../src/balancing/rules/cluster-index.ts';
import {
  allowsShutdown,
  type Consent,
  consentToMakeRoom,
  mayShutDown,
  mayStartGuests,
} from '../../../../src/maintenance/drain/shutdown-consent.ts';
import { haService } from '../../../support/balancing/cluster-model.ts';
import { type DrainTraits, drainQuestion } from '../../../support/maintenance/decided-drain.ts';
import {
  container,
  DRAIN,
  liveVm,
  MOVES,
  SHUTDOWN,
  withRoom,
} from '../../../support/maintenance/tight-cluster.ts';

const ha = haService();

describe('the consent to shut guest 101 down', () => {
  for (const [title, fields, expected] of [
    ['is missing by default', {}, []],
    [
      'by guestsThatCannotMove covers no HA guest',
      { guestsThatCannotMove: 'Shutdown' },
      ['any', 'starts', 'plain'],
    ],
    [
      'by haGuestsThatCannotMove covers only a guest that HA freezes',
      { haGuestsThatCannotMove: 'Shutdown' },
      ['any', 'frozen'],
    ],
    [
      'by guestsThatMayShutDown covers it unless HA fails over',
      { guestsThatMayShutDown: [101] },
      ['any', 'starts', 'plain', 'frozen'],
    ],
    [
      'is missing if guestsThatMayShutDown names another guest',
      { guestsThatMayShutDown: [102] },
      ['any', 'starts'],
    ],
  ] as const)
    it(title, () => {
      const spec = fields as unknown as NodeMaintenanceSpec;
      const answers = {
        any: allowsShutdown(spec),
        starts: mayStartGuests(spec),
        plain: mayShutDown(liveVm(101, 1), spec, 'Failover'),
        frozen: mayShutDown(liveVm(101, 1, { ha }), spec, 'Freeze'),
        failedOver: mayShutDown(liveVm(101, 1, { ha }), spec, 'Failover'),
      };
      expect(Object.entries(answers).flatMap(([name, isYes]) => (isYes ? [name] : []))).to.deep.equal(
        expected,
      );
    });
});

describe('consentToMakeRoom', () => {
  const NAMED = { spec: { guestsThatMayShutDown: [101] } };
  const CASES: readonly (readonly [string, Guest, DrainTraits, Consent])[] = [
    ['a VM in guestsThatMayShutDown', liveVm(101, 1), NAMED, 'Given'],
    ['a paused VM', liveVm(101, 1, { status: 'paused' }), NAMED, 'Impossible'],
    [
      'a VM that HA would start elsewhere',
      liveVm(101, 1, { ha }),
      { ...NAMED, haOnReboot: 'Failover' },
      'Impossible',
    ],
    ['a VM that migrates live', liveVm(101, 1), { spec: SHUTDOWN }, 'NeedsName'],
    ['a container with guestsThatCannotMove', container(101, 1), { spec: SHUTDOWN }, 'Given'],
    ['a container without guestsThatCannotMove', container(101, 1), { spec: MOVES }, 'NeedsSetting'],
    ['a container in a Drain', container(101, 1), { spec: DRAIN }, 'Impossible'],
  ];
  for (const [title, guest, traits, consent] of CASES)
    it(`is ${consent} for ${title}`, () => {
      const cluster = withRoom([9], [guest]);
      const { spec, settings, survey } = drainQuestion(cluster, traits);
      const scope = { spec, haOnReboot: survey.impact.haOnReboot, index: indexCluster(cluster, settings) };
      expect(consentToMakeRoom(guest, scope)).to.equal(consent);
    });
});
