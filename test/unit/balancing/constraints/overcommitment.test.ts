import { expect } from 'chai';
import type { Guest } from '../../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { gib, settings } from '../../../support/balancing/cluster-model.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize, rule } from '../../../support/balancing/placement-settings.ts';

const THREE = ['pve1', 'pve2', 'pve3'];

/** Returns a VM with the given used and configured memory, in GiB. */
function grown(
  vmid: number,
  on: string,
  usedGib: number,
  configuredGib: number,
  traits: Partial<Guest> = {},
) {
  return vm(vmid, on, usedGib, 0, { memoryMaxBytes: gib(configuredGib), ...traits });
}

/** pve1 is full. The guests of pve2 and pve3 have just started. */
const AFTER_A_START = [
  ...[101, 102, 103, 104].map((vmid) => grown(vmid, 'pve1', 20, 22)),
  ...[201, 202, 203, 204].map((vmid) => grown(vmid, 'pve2', 2, 22)),
  ...[301, 302, 303, 304].map((vmid) => grown(vmid, 'pve3', 2, 22)),
];

function targetsOf(
  guests: readonly Guest[],
  placement: NonNullable<Parameters<typeof optimize>[0]>['placement'],
) {
  const { migrations } = makePlan(loaded(THREE, guests), optimize({ placement: { ...placement } }));
  return migrations.map(({ vmid, target }) => `${vmid} ${target}`);
}

describe('the memory that guests are configured with', () => {
  it('limits what Optimize gives a node for the sake of balance @extended', () => {
    expect(targetsOf(AFTER_A_START, { memoryOvercommitRatio: 1 })).to.deep.equal([]);
    expect(targetsOf(AFTER_A_START, { memoryOvercommitRatio: 1.1 })).to.have.length.above(0);
    expect(targetsOf(AFTER_A_START, {})).to.have.length.above(0);
  });

  it('limits what Cslb gives a node', () => {
    const planned = (memoryOvercommitShare: number) => {
      const placement = {
        rules: [],
        drainNodes: [],
        memoryReserveFraction: 0,
        memoryOvercommitRatio: memoryOvercommitShare,
      };
      return makePlan(loaded(THREE, AFTER_A_START), settings({ placement }));
    };

    expect(planned(1).migrations).to.deep.equal([]);
    expect(planned(1).skipped).to.deep.equal(
      [101, 102, 103, 104].map((vmid) => ({
        vmid,
        name: `vm-${vmid}`,
        node: 'pve1',
        block: 'Overcommitted',
        reason: 'it would overcommit the memory of pve2 beyond the limit',
      })),
    );
    expect(planned(1.1).migrations).to.have.length.above(0);
  });

  it('may reach the overcommit ratio of the most overcommitted node on every node @extended', () => {
    const guests = [...AFTER_A_START, grown(305, 'pve3', 1, 30, { lock: 'backup' })];

    expect(targetsOf(guests, { memoryOvercommitRatio: 1 })).to.satisfy((targets: readonly string[]) =>
      targets.some((each) => /^10. pve2$/.test(each)),
    );
  });

  describe('if every node is overcommitted', () => {
    const DAY_SECONDS = 86_400;
    const overcommitted = (uptimeSeconds: number) =>
      [...Array(24).keys()].map((at) =>
        grown(101 + at, `pve${1 + Math.floor(at / 8)}`, at < 8 ? 10 : 3, 20, { uptimeSeconds }),
      );
    const placement = { rules: [], drainNodes: [], memoryReserveFraction: 0, memoryOvercommitRatio: 1 };

    for (const [strategy, wanted] of [
      ['Cslb', settings({ placement })],
      ['Optimize', optimize({ placement })],
    ] as const) {
      it(`does not keep ${strategy} from balancing guests that have run for a day @extended`, () => {
        const { migrations } = makePlan(loaded(THREE, overcommitted(DAY_SECONDS)), wanted);
        expect(migrations.map(({ source }) => source)).to.include('pve1');
      });

      it(`counts what guests of a node that has just rebooted will use, with ${strategy} @extended`, () => {
        const guests = overcommitted(DAY_SECONDS).map((guest) =>
          guest.node === 'pve2' ? { ...guest, uptimeSeconds: 600 } : guest,
        );
        const { migrations } = makePlan(loaded(THREE, guests), wanted);
        const come = migrations.filter(({ target }) => target === 'pve2');
        const leave = migrations.filter(({ source }) => source === 'pve2');
        expect(migrations).to.have.length.above(0);
        expect(come.reduce((sum, { memoryBytes }) => sum + memoryBytes, 0)).to.be.at.most(
          leave.length * gib(20),
        );
      });
    }
  });

  it('is given as the reason why guests stay on a hot node @extended', () => {
    const { skipped } = makePlan(
      loaded(THREE, AFTER_A_START),
      optimize({ placement: { memoryOvercommitRatio: 1 } }),
    );

    expect(skipped.map(({ vmid, block }) => `${vmid} ${block}`)).to.deep.equal([
      '101 Overcommitted',
      '102 Overcommitted',
      '103 Overcommitted',
      '104 Overcommitted',
    ]);
  });

  it('is exceeded to drain a node, but only if no other has capacity', () => {
    const drained = { memoryOvercommitRatio: 1, drainNodes: ['pve1'] };
    const guests = [
      grown(101, 'pve1', 5, 40),
      grown(201, 'pve2', 5, 80, { lock: 'backup' }),
      grown(301, 'pve3', 30, 50, { lock: 'backup' }),
    ];

    expect(targetsOf(guests, drained)).to.deep.equal(['101 pve3']);
    const full = guests.map((guest) => (guest.vmid === 301 ? { ...guest, memoryMaxBytes: gib(90) } : guest));
    expect(targetsOf(full, drained)).to.deep.equal(['101 pve2']);
  });

  it('is exceeded to restore a rule', () => {
    const rules = [rule('AntiAffinity', [101, 102])];
    const guests = [
      grown(101, 'pve1', 5, 40),
      grown(102, 'pve1', 5, 40),
      grown(201, 'pve2', 5, 90, { lock: 'backup' }),
      grown(301, 'pve3', 5, 90, { lock: 'backup' }),
    ];

    expect(targetsOf(guests, { memoryOvercommitRatio: 1, rules })).to.have.length(1);
  });

  it('is exceeded to relieve a full node, but only if no other has capacity', () => {
    const planned = (guests: readonly Guest[]) =>
      makePlan(
        loaded(THREE, guests),
        optimize({
          relieveAbove: { memory: 0.75, cpu: 1 },
          tolerance: 0.9,
          placement: { memoryOvercommitRatio: 1 },
        }),
      ).migrations.map(({ vmid, target }) => `${vmid} ${target}`);

    const others = AFTER_A_START.map((each) => (each.node === 'pve1' ? each : { ...each, lock: 'backup' }));
    expect(planned(others)).to.deep.equal(['101 pve2']);
    const smaller = others.filter(({ vmid }) => vmid !== 301);
    expect(planned(smaller)).to.deep.equal(['101 pve3']);
  });

  it('does not count for stopped guests', () => {
    const stopped = ['pve2', 'pve3'].map((name, index) =>
      grown(201 + index, name, 0, 90, { status: 'stopped' }),
    );
    const guests = [grown(101, 'pve1', 40, 50), grown(102, 'pve1', 40, 50), ...stopped];

    expect(targetsOf(guests, { memoryOvercommitRatio: 1 })).to.have.length(1);
  });
});
