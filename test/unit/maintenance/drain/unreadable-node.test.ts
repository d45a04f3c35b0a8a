// @extended: It is slow.
import { expect } from 'chai';
import { OperatorError } from '../../../../src/lib/errors.ts';
import {
  expectNoHarm,
  guestsOn,
  isComplete,
  maintenanceCondition,
  rebooted,
  stateOf,
} from '../../../support/policies/maintenance-assertions.ts';
import { createPolicyWorld, type PolicyWorld } from '../../../support/policies/policy-world.ts';

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;

describe('a node that is unreadable or offline', () => {
  it('is neither drained nor rebooted while its kernel is unknown', async () => {
    const world = createPolicyWorld();
    world.maintain();
    await world.run(HOUR, () => isComplete(world));
    for (let hour = 0; hour < 3; hour += 1) {
      world.proxmox.fail('readKernels', 'ServerError', 1);
      await world.run(HOUR);
    }
    expect(world.proxmox.requests).to.deep.equal([]);
    expect(rebooted(world)).to.deep.equal([]);
  });

  function hidePackages(world: PolicyWorld, isHidden: (node: string) => boolean): void {
    const readKernels = world.proxmox.readKernels.bind(world.proxmox);
    Object.assign(world.proxmox, {
      async readKernels(node: string, signal: AbortSignal) {
        if (isHidden(node)) throw new OperatorError('ServerError', 'apt is broken');
        return await readKernels(node, signal);
      },
    });
  }

  it('does not delay the reboots of other nodes while its packages cannot be read', async () => {
    const world = createPolicyWorld(4, 2);
    const outdated = ['pve2', 'pve3'];
    for (const node of outdated) world.proxmox.power.kernels.set(node, ['6.14.8-1-pve', '6.14.11-2-pve']);
    hidePackages(world, (node) => node === 'pve1');
    world.maintain();
    await world.run(2 * HOUR);
    expect(rebooted(world)).to.have.members(outdated);
  });

  it('is rebooted with onlyIf: Always although its packages cannot be read', async () => {
    const world = createPolicyWorld(4, 2);
    hidePackages(world, () => true);
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always' });
    expect(await world.run(HOUR, () => isComplete(world))).to.equal(true);
  });

  it('stalls a resumed maintenance with the reason NodeUnavailable if the node went down during the suspension', async () => {
    const world = createPolicyWorld();
    const spec = { nodes: ['pve1'], onlyIf: 'Always' };
    world.maintain(spec);
    await world.run(HOUR, () => stateOf(world, 'pve1') === 'Draining');
    world.maintain({ ...spec, suspend: true });
    await world.run(HOUR);
    world.proxmox.offline.add('pve1');
    await world.run(HOUR);
    world.maintain(spec);
    await world.run(3 * HOUR);
    expect(maintenanceCondition(world, 'Stalled')).to.equal('True NodeUnavailable');
  });

  it('is removed from status.node if it goes down during its drain, so that policies can balance again', async () => {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve1'], onlyIf: 'Always', timeouts: { drain: '24h' } });
    await world.run(HOUR, () => stateOf(world, 'pve1') === 'Draining');
    world.proxmox.offline.add('pve1');
    await world.run(HOUR);
    expect(stateOf(world, 'pve1')).to.equal('Draining');
    expect(world.maintenance().status).to.not.have.property('node');
  });

  async function drain(spec: object): Promise<PolicyWorld> {
    const world = createPolicyWorld();
    world.maintain({ nodes: ['pve1'], ...spec });
    await world.run(HOUR, () => stateOf(world, 'pve1') === 'Draining');
    world.proxmox.addGuest(950, 'pve1');
    world.proxmox.withLocalDisks.add(950);
    return world;
  }

  it('does not count as drained when the read of its guests fails', async () => {
    const world = await drain({ action: 'Drain' });
    await world.run(20 * MINUTE);
    world.proxmox.fail('readShutdownImpact', 'NodeUnreachable', 2);
    expect(await world.run(MINUTE, () => isComplete(world))).to.equal(false);
    expect(guestsOn(world, 'pve1')).to.deep.equal([950]);
  });

  it('is still marked Failed after timeouts.drain if reads fail now and then', async () => {
    const world = await drain({ onlyIf: 'Always' });
    for (let hour = 0; hour < 3; hour += 1) {
      await world.run(HOUR);
      world.proxmox.fail('readShutdownImpact', 'NodeUnreachable', 1);
    }
    expect(stateOf(world, 'pve1')).to.equal('Failed');
  });
});

describe('a drained node', () => {
  const events: Readonly<Record<string, (world: PolicyWorld) => void>> = {
    'a guest starts on the node': ({ proxmox }) => {
      const guest = proxmox.guests.get(900);
      if (guest) guest.status = 'running';
    },
    'another node fails': ({ proxmox }) => {
      proxmox.offline.add('pve5');
    },
  };
  for (const [title, happens] of Object.entries(events)) {
    it(`never reboots while a guest runs on it or another node is down, even if ${title} at the last moment`, async () => {
      const world = createPolicyWorld();
      world.proxmox.addGuest(900, 'pve3', { status: 'stopped' });
      world.maintain({ nodes: ['pve3'], onlyIf: 'Always' });
      const readKernels = world.proxmox.readKernels.bind(world.proxmox);
      let isOver = false;
      Object.assign(world.proxmox, {
        async readKernels(node: string, signal: AbortSignal) {
          if (stateOf(world, 'pve3') === 'Drained' && !isOver) {
            isOver = true;
            happens(world);
          }
          return await readKernels(node, signal);
        },
      });
      await world.run(HOUR);
      expect(isOver).to.equal(true);
      expectNoHarm(world);
    });
  }
});
