import { expect } from 'chai';
import { ACCEPT_HARM, RETRY_NODES } from '../../../../../../src/api/resource.ts';
import { formatTime } from '../../../../../../src/lib/timestamp.ts';
import {
  conditionOf,
  expectConsistentRecord,
  history,
  isBalanced,
  messageOf,
  outcomes,
} from '../../../../../support/policies/policy-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../../../support/policies/policy-world.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;

/** Two hot nodes with containers, and four others; on `bad` no container starts. */
function begin(bad: readonly string[], spec: object = {}): PolicyWorld {
  const world = createPolicyWorld();
  for (const guest of world.proxmox.guests.values())
    world.proxmox.addGuest(guest.vmid, guest.node, { type: 'lxc' });
  for (const node of bad) world.proxmox.badNodes.add(node);
  world.apply('lab', {
    spec: {
      interval: '1m',
      migration: { containers: 'Restart', concurrency: { total: 2, perNode: 1 } },
      ...spec,
    },
  });
  return world;
}

function downGuests({ proxmox }: PolicyWorld) {
  return [...proxmox.guests.values()].filter(({ status }) => status === 'stopped');
}

function failingNodes(world: PolicyWorld): readonly string[] {
  return (world.policy().status?.failingTargets ?? []).map(({ node }) => node);
}

/** Runs until a container fails to start after its migration. */
async function untilOneIsDown(world: PolicyWorld): Promise<void> {
  expect(await world.run(HOUR_MS, () => failingNodes(world).length > 0)).to.equal(true);
}

describe('a node on which guests do not start', () => {
  it('receives only one guest before the policy stalls with the reason GuestHarmed @extended', async () => {
    const world = begin(['pve3']);
    await world.run(3 * HOUR_MS);
    expect(downGuests(world)).to.have.lengthOf(1);
    expect(outcomes(world).filter((each) => each.endsWith('Failed'))).to.have.lengthOf(1);
    expect(world.proxmox.requests.filter(({ target }) => target === 'pve3')).to.have.lengthOf(1);
    expect(conditionOf(world, 'Stalled')).to.match(/^True.*GuestHarmed/);
    expectConsistentRecord(world);
  });

  it('is named in the Event and the history, and only the condition Stalled and the Event GuestHarmed have the command that starts the guest', async () => {
    const world = begin(['pve3'], { mode: 'Automatic' });
    await untilOneIsDown(world);
    const [guest] = downGuests(world);
    const fact = 'The guest was found stopped on pve3.';
    const told = world.events.find(({ reason }) => reason === 'MigrationFailed');
    expect(told).to.include({ type: 'Warning' });
    expect(told?.message).to.contain(fact);
    expect(history(world).find(({ outcome }) => outcome === 'Failed')?.message)
      .to.contain(fact)
      .and.not.to.contain('pct start');
    await world.run(MINUTE_MS);
    expect(world.events.find(({ reason }) => reason === 'GuestHarmed')?.message).to.contain('pct start');
    expect(messageOf(world, 'Stalled')).to.contain(`\`pct start ${guest?.vmid}\` on pve3`);
  });

  it('no longer blocks balancing once the node is repaired and the stopped guests run again @extended', async () => {
    const world = begin(['pve3', 'pve4', 'pve5', 'pve6']);
    await world.run(HOUR_MS);
    // Two migrations were in flight together.
    expect(downGuests(world)).to.have.lengthOf(2);
    expect(isBalanced(world)).to.equal(false);
    world.proxmox.badNodes.clear();
    for (const guest of downGuests(world)) guest.status = 'running';
    expect(await world.run(30 * HOUR_MS, () => isBalanced(world))).to.equal(true);
    expect(downGuests(world)).to.deep.equal([]);
  });

  it('keeps the policy from migrating even after retry-nodes, because a retry does not accept the harm @extended', async () => {
    const world = begin(['pve3']);
    await world.run(HOUR_MS);
    const before = world.proxmox.requests.length;
    world.apply('lab', { annotations: { [RETRY_NODES]: 'the bridge is there' } });
    await world.run(HOUR_MS);
    expect(world.proxmox.requests).to.have.lengthOf(before);
  });

  it('gets the Event HarmAccepted once for an accepted guest, and not for accept-harm with a time in the future @extended', async () => {
    const world = begin(['pve3']);
    await world.run(HOUR_MS);
    const accept = async (time: number) => {
      const cluster = world.api.read('PveCluster', 'lab/lab') ?? expect.fail('There is no PveCluster.');
      const annotations = { [ACCEPT_HARM]: formatTime(time) };
      world.api.put({ ...cluster, metadata: { ...cluster.metadata, annotations } });
      await world.run(5 * MINUTE_MS);
      return world.events.filter(({ reason }) => reason === 'HarmAccepted').map(({ message }) => message);
    };
    const [guest] = downGuests(world);
    expect(await accept(world.proxmox.now() + 24 * HOUR_MS)).to.deep.equal([]);
    const messages = await accept(world.proxmox.now());
    expect(messages).to.have.lengthOf(1);
    expect(messages[0]).to.include(`guest ${guest?.vmid} `);
  });

  it('also stalls a policy that reaches the same Proxmox cluster through another PveCluster, even after an operator restart @extended', async () => {
    const world = begin(['pve3']);
    await untilOneIsDown(world);
    await world.run(5 * MINUTE_MS);
    const before = world.proxmox.requests.length;
    world.remove();
    world.restart();
    world.putCluster('twin');
    world.setCluster('Ready', 'twin');
    world.apply('twin', {
      spec: { interval: '1m', clusterRef: { name: 'twin' }, migration: { containers: 'Restart' } },
    });
    await world.run(HOUR_MS);
    expect(world.proxmox.requests).to.have.lengthOf(before);
    expect(messageOf(world, 'Stalled', 'twin')).to.contain(' pve lab pve-cslb.io/accept-harm=');
  });
});

describe('a guest that an earlier release stored in the status field `downGuest`', () => {
  async function upgraded(status: 'stopped' | 'running'): Promise<PolicyWorld> {
    const world = begin([], { mode: 'DryRun' });
    await world.run(MINUTE_MS);
    world.proxmox.addGuest(500, 'pve3', { type: 'lxc', status });
    const since = formatTime(world.proxmox.now() - 50 * HOUR_MS);
    const failingTargets = [{ node: 'pve3', since, failures: 1, downGuest: 500 }];
    world.editStatus('lab', (stored) => ({ ...stored, failingTargets }));
    await world.run(2 * MINUTE_MS);
    return world;
  }

  it('is listed as harmed if it is still down', async () => {
    const world = await upgraded('stopped');
    expect(messageOf(world, 'Stalled')).to.contain(
      'Guest 500 (vm-500) is stopped on pve3 after its migration to pve3.',
    );
    expect(world.policy().status?.failingTargets?.[0]).to.not.have.property('downGuest');
  });

  it('does not stall the policy if it runs again', async () => {
    expect(conditionOf(await upgraded('running'), 'Ready')).to.match(/^True/);
  });
});

describe('a guest that is down after its migration', () => {
  it('counts as migrated if a user has stopped it since', async () => {
    const world = begin(['pve3', 'pve4', 'pve5', 'pve6']);
    for (const { vmid } of world.proxmox.guests.values())
      world.proxmox.downCauses.set(vmid, { kind: 'Intended', user: 'anna@pve' });
    await world.run(10 * MINUTE_MS, () => history(world).length > 0);
    expect(history(world)[0]).to.include({ outcome: 'Succeeded' });
    expect(failingNodes(world)).to.deep.equal([]);
  });

  it('gets no migration outcome while its start is pending, and the outcome Failed once the start has failed', async () => {
    const world = begin(['pve3', 'pve4', 'pve5', 'pve6'], {
      migration: { containers: 'Restart', concurrency: { total: 1, perNode: 1 } },
    });
    for (const { vmid } of world.proxmox.guests.values())
      world.proxmox.downCauses.set(vmid, { kind: 'Pending' });
    await world.run(5 * MINUTE_MS);
    expect(history(world)).to.deep.equal([]);
    world.proxmox.downCauses.clear();
    await world.run(MINUTE_MS);
    expect(history(world)[0]).to.include({ outcome: 'Failed' });
  });
});

describe('a VM that stays paused after its migration', () => {
  it('stalls the policy, and its migration counts as Failed although the task succeeded', async () => {
    const world = createPolicyWorld();
    world.apply('lab', { spec: { interval: '1m' } });
    await world.run(HOUR_MS, () => world.proxmox.requests.length > 0);
    const [request] = world.proxmox.requests;
    const vm = world.proxmox.guests.get(request?.vmid ?? 0);
    if (vm) vm.status = 'paused';
    await world.run(HOUR_MS, () => history(world).some(({ vmid }) => vmid === request?.vmid));
    const entry = history(world).find(({ vmid }) => vmid === request?.vmid);
    expect(entry).to.include({ outcome: 'Failed' });
    expect(entry?.message).to.contain('was found paused');
    await world.run(MINUTE_MS);
    expect(conditionOf(world, 'Stalled')).to.match(/^True.*GuestHarmed/);
    expect(messageOf(world, 'Stalled')).to.contain(`qm resume ${request?.vmid}`);
  });
});

describe('when its only target cannot start guests, a drain', () => {
  const SPEC = {
    strategy: 'Optimize',
    exclusions: { nodes: ['pve2', 'pve4', 'pve5', 'pve6'] },
    placement: { drainNodes: ['pve1'] },
  };

  it('stops after the first harmed guest, although the statistics show that guest as running for a while @extended', async () => {
    const world = begin(['pve3'], SPEC);
    await world.run(10 * MINUTE_MS);
    expect(downGuests(world)).to.have.lengthOf(1);
  });

  it('keeps the target listed as failing although a stopped guest has migrated there successfully', async () => {
    const world = begin(['pve3'], {
      ...SPEC,
      migration: { containers: 'Restart', concurrency: { total: 2, perNode: 2 } },
    });
    const { proxmox } = world;
    for (const vmid of [101, 102, 103, 104, 105]) proxmox.removeGuest(vmid);
    proxmox.addGuest(106, 'pve1', { type: 'lxc', status: 'stopped' });
    proxmox.course(106, { milliseconds: MINUTE_MS, exitStatus: 'OK' });
    await world.run(10 * MINUTE_MS);
    expect(outcomes(world)).to.deep.equal(['100 Failed', '106 Succeeded']);
    expect(failingNodes(world)).to.deep.equal(['pve3']);
  });
});
