import { expect } from 'chai';
import type { Control } from '../../../simulator/control.ts';
import type { FaultEffect } from '../../../simulator/http/faults.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { NEW_KERNEL, rebootCluster } from '../../support/maintenance/reboot-cluster.ts';
import { type OutageWorld, openOutageWorld } from '../../support/outages/outage-world.ts';
import { createMaintenanceObjects } from '../../support/policies/maintenance-objects.ts';
import { sampled, sampledFaults } from '../../support/properties/searches.ts';

const SEED = Number(process.env.PROPERTY_SEED ?? 1);
/** How long each fault lasts. Without a hazard, the operator requests the reboot within this time. */
const TRIAL_MS = 20_000;

const FAULTS: Readonly<Record<string, FaultEffect>> = {
  403: { kind: 'answer', status: 403, reason: 'Permission check failed', body: undefined },
  500: { kind: 'answer', status: 500, reason: 'got timeout', body: undefined },
  501: { kind: 'answer', status: 501, reason: 'Method not implemented', body: undefined },
  null: { kind: 'nullData' },
};

interface Hazard {
  /** The reason with which the maintenance waits if every read succeeds. */
  readonly reason: string;
  /** Only the Ceph hazard has Ceph, so that each hazard is the only obstacle to the reboot. */
  readonly hasCeph?: boolean;
  /** Matches the paths that reveal the hazard. The sample has every fault of these, and one of each other path. */
  readonly evidence: RegExp;
  cause(control: Control): void;
}

const HAZARDS: Readonly<Record<string, Hazard>> = {
  'Ceph is degraded': {
    reason: 'CephUnhealthy',
    hasCeph: true,
    evidence: /ceph/,
    cause: (control) => control.setCephWarning('PG_DEGRADED'),
  },
  'a backup runs': {
    reason: 'NodeBusy',
    evidence: /tasks/,
    cause: (control) =>
      control.runTask({ node: 'pve1', type: 'vzdump', id: '', user: 'root@pam', durationMs: 36_000_000 }),
  },
  'the quorum has no vote to spare': {
    reason: 'QuorumAtRisk',
    evidence: /^\/cluster\/(status|config)/,
    cause: (control) => control.setNodeOffline('pve3'),
  },
};

/** Returns three nodes without guests, so that a wrong verdict leads straight to the reboot. */
function emptyCluster({ hasCeph }: Hazard): ScenarioDocument {
  const node = { cpus: 16, memory: '64Gi', uptime: '900h', newKernel: NEW_KERNEL } as const;
  const nodes = ['pve1', 'pve2', 'pve3'].map((name) => ({ name, ...node }));
  const { ceph, ...cluster } = rebootCluster({ nodes, guests: [] }, ['Pool.Allocate']);
  return { ...cluster, ...(hasCeph && ceph && { ceph }) };
}

describe('a maintenance', () => {
  let world: OutageWorld;

  afterEach(() => world.close());

  async function open(hazard: Hazard) {
    world = await openOutageWorld({ seed: SEED, scenario: emptyCluster(hazard), readsDirectly: true });
    world.api.remove('BalancePolicy', 'lab/lab');
    return createMaintenanceObjects(world.api, world.clock, () => undefined);
  }

  /** Runs a new operator, which has no cached response and no backoff, and returns its requests. */
  async function trial() {
    const earlier = new Set(world.simulator.requests());
    world.restartOperator();
    await world.pass(TRIAL_MS);
    return world.simulator.requests().filter((request) => !earlier.has(request));
  }

  for (const [name, hazard] of Object.entries(HAZARDS)) {
    const spec = { nodes: ['pve1'], nodesThatMayBeOff: ['pve3'] };

    it(`reboots promptly if nothing is wrong (the baseline for the test in which ${name}) @extended`, async () => {
      (await open(hazard)).maintain(spec);
      const requests = (await trial()).map(({ method, path }) => `${method} ${path}`);
      expect(requests).to.include('POST /nodes/pve1/status');
    });

    it(`neither takes the lock nor reboots while ${name}, whichever GET request fails @extended @sampled`, async () => {
      const objects = await open(hazard);
      const { control } = world.simulator;
      hazard.cause(control);
      await world.pass(60_000);
      objects.maintain(spec);
      const paths = new Set((await trial()).map(({ path }) => path));
      const waitReason = () => findCondition(objects.maintenance().status?.conditions, 'Ready')?.reason;
      expect(waitReason()).to.equal(hazard.reason);
      for (const [turn, path] of [...paths].entries()) {
        const faults = Object.entries(FAULTS);
        const tried = hazard.evidence.test(path) ? sampled(faults, () => true) : sampledFaults(faults, turn);
        for (const [fault, effect] of tried) {
          const matches = { method: 'GET', path: new RegExp(`^${path}$`) };
          control.addFault({ matches, times: Number.POSITIVE_INFINITY, effect });
          const requests = await trial();
          control.clearFaults();
          const what = `${fault} for ${path}`;
          expect(
            requests.map((request) => request.path),
            what,
          ).to.include(path);
          expect(
            requests.filter(({ method }) => method !== 'GET'),
            what,
          ).to.deep.equal([]);
        }
      }
      await trial();
      expect(waitReason()).to.equal(hazard.reason);
    });
  }
});
