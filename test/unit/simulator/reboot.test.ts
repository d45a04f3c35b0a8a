// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';
import { startPowerCycle, turnOff, turnOn } from '../../../simulator/nodes/power.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import type { Cluster } from '../../../simulator/world/cluster.ts';
import { createWorld } from '../../support/simulator/scenarios.ts';
import { guestOf, wait } from '../../support/simulator/world.ts';

const VM = { type: 'qemu', cpus: 1, memory: '1Gi', node: 'pve1' } as const;
const HA_VM = { ...VM, vmid: 100, ha: {} };

function world(guests: readonly GuestDocument[], changes: Partial<ScenarioDocument> = {}): Cluster {
  const cluster = createWorld({ guests, ...changes });
  wait(cluster, 20);
  return cluster;
}

function tasks(cluster: Cluster): string[] {
  return cluster.tasks.all().map(({ type, id, exitStatus }) => `${type} ${id} ${exitStatus}`);
}

/** The online state of pve1, its state in HA, and those of guest 100. */
function states(cluster: Cluster): unknown[] {
  const { online, haState } = cluster.node('pve1');
  const { node, status, service } = guestOf(cluster, 100);
  return [online, haState, node, status, service?.state];
}

describe('a simulated node that reboots', () => {
  it('responds while it stops its guests, is off for its boot time, and starts those with onboot', () => {
    const cluster = world([
      { ...VM, vmid: 100, shutdown: '30s', config: { onboot: 1 } },
      { ...VM, vmid: 101 },
      { ...VM, vmid: 102, status: 'stopped', config: { onboot: 1 } },
      { ...VM, vmid: 900, template: true, config: { onboot: 1 } },
    ]);
    const node = cluster.node('pve1');
    const { bootTime } = node;
    startPowerCycle(cluster, node, 'reboot');
    wait(cluster, 1);
    expect(tasks(cluster)).to.deep.equal([]);
    wait(cluster, 10);
    expect(node.online).to.equal(true);
    expect(tasks(cluster)).to.deep.equal([
      'stopall  undefined',
      'qmshutdown 101 OK',
      'qmshutdown 100 undefined',
    ]);
    wait(cluster, 60);
    expect([node.online, node.boots]).to.deep.equal([false, 0]);
    wait(cluster, 120);
    expect([node.online, node.boots, node.bootTime > bootTime]).to.deep.equal([true, 1, true]);
    wait(cluster, 30);
    expect(tasks(cluster).slice(3)).to.deep.equal(['startall  OK', 'qmstart 100 OK', 'qmstart 102 OK']);
    expect([100, 101, 102, 900].map((vmid) => guestOf(cluster, vmid).status)).to.deep.equal([
      'running',
      'stopped',
      'running',
      'stopped',
    ]);
  });

  it('starts guests in their order, waiting after each as long as it says, and stops them the other way round', () => {
    const cluster = world([
      { ...VM, vmid: 100, config: { onboot: 1 } },
      { ...VM, vmid: 101, config: { onboot: 1, startup: 'order=2' } },
      { ...VM, vmid: 102, config: { onboot: 1, startup: '1,up=20,down=5' }, shutdown: '10m' },
    ]);
    startPowerCycle(cluster, cluster.node('pve1'), 'reboot');
    wait(cluster, 240);
    expect(tasks(cluster).filter((task) => !task.includes('all'))).to.deep.equal([
      'qmshutdown 100 OK',
      'qmshutdown 101 OK',
      'qmshutdown 102 OK',
      'qmstart 102 OK',
      'qmstart 101 OK',
      'qmstart 100 OK',
    ]);
    const [first, second] = cluster.tasks.all().filter(({ type }) => type === 'qmstart');
    expect((second?.startedAt ?? 0) - (first?.startedAt ?? 0)).to.be.within(20_000, 25_000);
  });

  it('runs the newest kernel that is installed, unless one is pinned', () => {
    for (const pinnedKernel of [false, true]) {
      const cluster = createWorld({
        nodes: [{ name: 'pve1', cpus: 4, memory: '8Gi', newKernel: '6.17.10-1-pve', pinnedKernel }],
        guests: [],
      });
      const node = cluster.node('pve1');
      node.installedKernels = [...node.installedKernels, '6.17.9-1-pve'];
      expect(node.kernel).to.equal('6.17.2-1-pve');
      startPowerCycle(cluster, node, 'reboot');
      wait(cluster, 200);
      expect(node.kernel).to.equal(pinnedKernel ? '6.17.2-1-pve' : '6.17.10-1-pve');
    }
  });

  it('stays off when it fails to boot or was only shut down, until a user turns it on', () => {
    for (const what of ['reboot', 'shutdown'] as const) {
      const cluster = world([]);
      const node = cluster.node('pve1');
      node.failsToBoot = what === 'reboot';
      startPowerCycle(cluster, node, what);
      wait(cluster, 3600);
      expect([node.online, node.powerCycle]).to.deep.equal([false, undefined]);
      turnOn(cluster, node);
      expect([node.online, node.boots]).to.deep.equal([true, 1]);
    }
  });

  it('ends a backup that runs on it', () => {
    const cluster = world([]);
    const node = cluster.node('pve1');
    const backup = cluster.tasks.start({ node, type: 'vzdump', id: '', user: 'root@pam' }, function* () {
      yield () => () => undefined;
    });
    startPowerCycle(cluster, node, 'reboot');
    wait(cluster, 5);
    expect(backup.exitStatus).to.equal('received interrupt');
  });

  it('boots no second time when it loses power on its way', () => {
    const cluster = world([]);
    const node = cluster.node('pve1');
    startPowerCycle(cluster, node, 'reboot');
    startPowerCycle(cluster, node, 'reboot');
    wait(cluster, 5);
    turnOff(cluster, node);
    wait(cluster, 600);
    expect([node.online, node.boots]).to.deep.equal([false, 0]);
  });
});

describe('simulated HA, when a node reboots,', () => {
  it('keeps its guests frozen on the node, by default and with `freeze`', () => {
    for (const options of [{}, { ha: { shutdown_policy: 'freeze' } }]) {
      const cluster = world([HA_VM], { options });
      startPowerCycle(cluster, cluster.node('pve1'), 'reboot');
      wait(cluster, 100);
      expect(states(cluster)).to.deep.equal([false, 'unknown', 'pve1', 'stopped', 'freeze']);
      wait(cluster, 120);
      expect(states(cluster)).to.deep.equal([true, 'online', 'pve1', 'running', 'started']);
    }
  });

  it('moves them away and back with `migrate`', () => {
    const cluster = world([HA_VM], { options: { ha: { shutdown_policy: 'migrate' } } });
    startPowerCycle(cluster, cluster.node('pve1'), 'reboot');
    wait(cluster, 10);
    expect(states(cluster).slice(0, 2)).to.deep.equal([true, 'maintenance']);
    wait(cluster, 90);
    expect(states(cluster)).to.deep.equal([false, 'maintenance', 'pve2', 'running', 'started']);
    wait(cluster, 200);
    expect(states(cluster)).to.deep.equal([true, 'online', 'pve1', 'running', 'started']);
  });

  for (const [version, counted, target] of [
    ['9.2', 'running guests', 'pve3'],
    ['8.4', 'HA guests', 'pve2'],
  ] as const)
    it(`moves them to the node with the fewest ${counted} with \`migrate\` on ${version}`, () => {
      const cluster = world([HA_VM, { ...VM, vmid: 200, node: 'pve2' }], {
        cluster: { name: 'lab', version },
        options: { ha: { shutdown_policy: 'migrate' } },
      });
      startPowerCycle(cluster, cluster.node('pve1'), 'reboot');
      wait(cluster, 100);
      expect(guestOf(cluster, 100).node).to.equal(target);
    });

  it('moves them by their configured size with `migrate` and the static scheduler', () => {
    const large = { ...HA_VM, vmid: 200, node: 'pve2', memory: '12Gi' };
    const small = [300, 301].map((vmid) => ({ ...HA_VM, vmid, node: 'pve3' }));
    const cluster = world([HA_VM, large, ...small], {
      options: { ha: { shutdown_policy: 'migrate' }, crs: { ha: 'static' } },
    });
    startPowerCycle(cluster, cluster.node('pve1'), 'reboot');
    wait(cluster, 100);
    expect(guestOf(cluster, 100).node).to.equal('pve3');
  });

  it('holds the node up for as long as one of them has nowhere to go with `migrate`', () => {
    const cluster = world([HA_VM], {
      options: { ha: { shutdown_policy: 'migrate' } },
      ha: {
        rules: [
          { name: 'home', type: 'node-affinity', resources: ['vm:100'], nodes: ['pve1'], strict: true },
        ],
      },
    });
    startPowerCycle(cluster, cluster.node('pve1'), 'reboot');
    wait(cluster, 3600);
    expect(states(cluster)).to.deep.equal([true, 'maintenance', 'pve1', 'running', 'started']);
  });

  it('starts them elsewhere with `failover`, or when the node is shut down for good', () => {
    for (const [what, options] of [
      ['reboot', { ha: { shutdown_policy: 'failover' } }],
      ['shutdown', {}],
    ] as const) {
      const cluster = world([HA_VM], {
        options,
        nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name, cpus: 4, memory: '8Gi', bootTime: '10m' })),
      });
      startPowerCycle(cluster, cluster.node('pve1'), what);
      wait(cluster, 240);
      const [, , node, ...rest] = states(cluster);
      expect(node).not.to.equal('pve1');
      expect(rest).to.deep.equal(['running', 'started']);
    }
  });
});
