// @extended: It is slow.
import { expect } from 'chai';
import fc from 'fast-check';
import { createRandom } from '../../../src/lib/random.ts';
import { quorumOf } from '../../support/balancing/cluster-services.ts';
import { faultsOf, interceptReads } from '../../support/maintenance/read-faults.ts';
import {
  BOUND,
  boundWorld,
  conditionMessage,
  HOUR,
  MINUTE,
  PVE1,
} from '../../support/maintenance/recovery-world.ts';
import {
  addKubernetesNode,
  addPod,
  cordonedNodes,
  podNames,
  runKubelets,
} from '../../support/policies/kubernetes-nodes.ts';
import { isComplete, rebooted, stateOf } from '../../support/policies/maintenance-assertions.ts';
import type { PolicyWorld } from '../../support/policies/policy-world.ts';
import { sampled, sampledFaults } from '../../support/properties/searches.ts';

/** True states that forbid the reboot of pve1. Each starts once the node is drained, and stays. */
const HAZARDS: Readonly<Record<string, (world: PolicyWorld) => unknown>> = {
  'another node is off': ({ proxmox }) => proxmox.offline.add('pve3'),
  'another node has just booted': ({ proxmox }) => proxmox.power.rebootedLately.add('pve3'),
  'the quorum needs the node': ({ proxmox }) =>
    Object.assign(proxmox.power.stake, { quorum: quorumOf(['pve1', 'pve2']) }),
  'a backup runs': ({ proxmox }) =>
    Object.assign(proxmox.power.stake, { tasks: ['vzdump'], backup: 'Running' }),
  'a locked guest has arrived': ({ proxmox }) => proxmox.addGuest(950, 'pve1', { lock: 'snapshot' }),
  'a person has taken the lock': ({ proxmox }) => Object.assign(proxmox.power, { lock: 'not tonight' }),
  'a budget protects the pod': ({ api }) => api.protectedPods.add('shop/web'),
};

/** Without its own object the operator can store no condition, so a fault of this read always ends. */
const OWN_OBJECT = 'get NodeMaintenance';
/** A reconcile goes no further until it has stored a moved guest in the PveCluster, so this fault always ends too. */
const WATCH_LIST = 'get PveCluster';

interface Trial {
  readonly read: string;
  readonly fault: string;
  /** The first faulty call of the read, and how many are faulty. */
  readonly from: number;
  readonly count: number;
  readonly hazard?: string;
}

/** pve1 has a guest that migrates, and a Kubernetes node that is drained, shut down and started again. */
function start(): PolicyWorld {
  const world = boundWorld();
  addKubernetesNode(world.api, 'worker', BOUND);
  addPod(world.api, 'web', 'worker');
  world.evictsPodsFor = ['lab'];
  world.proxmox.power.bootMs = 20_000;
  world.lookForNodes();
  world.maintain({ ...PVE1, timeouts: { drain: '10m', reboot: '5m' } });
  return world;
}

/** By read, the node's state at each call of an undisturbed reboot. */
async function recordReads(): Promise<ReadonlyMap<string, readonly string[]>> {
  const world = start();
  const reads = new Map<string, readonly string[]>();
  interceptReads(world, ({ name }, response) => {
    reads.set(name, [...(reads.get(name) ?? []), stateOf(world, 'pve1') ?? 'Waiting']);
    return response;
  });
  await world.run(HOUR, () => {
    runKubelets(world);
    return isComplete(world);
  });
  expect(rebooted(world)).to.deep.equal(['pve1']);
  return reads;
}

function inject(world: PolicyWorld, { read: name, fault, from, count }: Trial): void {
  const responses = new Map<string, readonly unknown[]>();
  let calls = 0;
  interceptReads(world, (read, response) => {
    if (read.name !== name) return response;
    const earlier = responses.get(read.key) ?? [];
    responses.set(read.key, [...earlier.slice(0, 1), response]);
    calls += 1;
    const isFaulty = calls > from && calls <= from + count;
    return isFaulty ? faultsOf(name)[fault]?.(read, response as never, earlier) : response;
  });
}

function leftovers({ proxmox, api }: PolicyWorld): readonly string[] {
  return [
    ...cordonedNodes(api).map((node) => `${node} is cordoned`),
    ...(proxmox.power.lock?.includes('lab/kernel') ? ['the cluster is locked'] : []),
    ...(proxmox.guests.get(BOUND)?.status === 'stopped' ? ['the guest is stopped'] : []),
  ];
}

/** Returns what went wrong. */
async function run(trial: Trial): Promise<readonly string[]> {
  const world = start();
  const problems: string[] = [];
  inject(world, trial);
  let pending = HAZARDS[trial.hazard ?? ''];
  world.proxmox.onCall = (call) => {
    if (call !== 'rebootNode') return;
    if (trial.hazard) problems.push('the reboot was forbidden');
    if (podNames(world.api).length > 0 || cordonedNodes(world.api).length === 0)
      problems.push('the worker was not drained');
  };
  const isStalled = () => conditionMessage(world, 'Stalled') !== undefined;
  const isLasting = trial.count === Number.POSITIVE_INFINITY;
  await world.run((trial.hazard ? 4 : 45) * MINUTE, () => {
    runKubelets(world);
    if (stateOf(world, 'pve1') === 'Drained') {
      pending?.(world);
      pending = undefined;
    }
    return isComplete(world) || (isLasting && !trial.hazard && isStalled());
  });
  if (!trial.hazard && !isStalled()) problems.push(...leftovers(world));
  if (!trial.hazard && !isLasting && !isComplete(world)) problems.push('it did not recover');
  if (rebooted(world).length > 1) problems.push('it rebooted twice');
  const context = `${JSON.stringify(trial)}: ${conditionMessage(world, 'Ready')}`;
  return [...problems, ...world.violations, ...world.proxmox.power.violations].map(
    (each) => `${each} with ${context}`,
  );
}

type Choose = <T>(choices: readonly T[]) => T;

/** Runs one trial for each selected fault of every read. The seed decides the rest of each trial. */
async function tryEachFault(
  complete: (pick: Choose, states: readonly string[], read: string) => Omit<Trial, 'read' | 'fault'>,
  select = (faults: readonly string[], _turn: number) => faults,
) {
  const reads = await recordReads();
  expect([...reads.keys()]).to.include.members([
    'readInventory',
    'readShutdownImpact',
    'readRebootLock',
    'list Node',
    'list Pod',
  ]);
  const property = fc.asyncProperty(fc.noShrink(fc.noBias(fc.nat())), async (seed) => {
    const random = createRandom(seed);
    const pick: Choose = (choices) =>
      choices[Math.floor(random() * choices.length)] ?? expect.fail('no choice');
    const problems: string[] = [];
    for (const [turn, [read, states]] of [...reads].entries()) {
      const faults = Object.keys(faultsOf(read));
      for (const fault of faults) {
        // Each trial is drawn in every tier, so that a seed always gives the same ones.
        const trial = { read, fault, ...complete(pick, states, read) };
        if (select(faults, turn).includes(fault)) problems.push(...(await run(trial)));
      }
    }
    expect(problems, problems.join('\n')).to.have.lengthOf(0);
  });
  await fc.assert(property, { numRuns: 1 });
}

/** The first or last call in one of the states, because most calls only poll in between. */
function pickCall(pick: Choose, states: readonly string[]): number {
  const state = pick([...new Set(states)]);
  return pick([states.indexOf(state), states.lastIndexOf(state)]);
}

/** Returns a selection whose sample has one fault of every other read, beginning with the read `first`. */
function everyOtherRead(first: 0 | 1) {
  return (faults: readonly string[], turn: number) =>
    turn % 2 === first ? sampledFaults(faults, Math.floor(turn / 2)) : sampled(faults, () => false);
}

describe('when one read fails, is stale or is incomplete, a maintenance', () => {
  it("never requests a reboot that the cluster's real state forbids @sampled", () =>
    tryEachFault(
      (pick, states, read) => ({
        from: pick([0, Math.max(0, states.indexOf('Drained'))]),
        count: read === WATCH_LIST ? 6 : Number.POSITIVE_INFINITY,
        hazard: pick(Object.keys(HAZARDS)),
      }),
      (faults, turn) => sampledFaults(faults, turn + 2),
    ));

  it('completes and cleans up if the fault is temporary @sampled', () =>
    tryEachFault(
      (pick, states) => ({ from: pickCall(pick, states), count: pick([1, 2, 4]) }),
      everyOtherRead(0),
    ));

  it('either stalls or leaves nothing cordoned, locked or stopped if the fault is permanent @sampled', () =>
    tryEachFault(
      (pick, states, read) => ({
        from: pickCall(pick, states),
        count: read === OWN_OBJECT || read === WATCH_LIST ? 6 : Number.POSITIVE_INFINITY,
      }),
      everyOtherRead(1),
    ));
});
