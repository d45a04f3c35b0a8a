// @extended: It tests the simulator, and not the product.
import { expect } from 'chai';

import type { Cluster } from '../../../simulator/world/cluster.ts';
import { createWorld } from '../../support/simulator/scenarios.ts';
import { guestOf, migrate, textOf, wait } from '../../support/simulator/world.ts';

const BAD = { vmid: undefined, reason: undefined };

describe('a simulated node on which guests do not start', () => {
  it('keeps a container that was migrated to it, stopped and unlocked', () => {
    const cluster = createWorld();
    cluster.node('pve2').startFaults = [BAD];
    const task = migrate(cluster, 200, 'pve2');
    wait(cluster, 60);
    const guest = guestOf(cluster, 200);
    expect([guest.node, guest.status, guest.lock]).to.deep.equal(['pve2', 'stopped', undefined]);
    expect(task.exitStatus).to.equal('migration problems');
    const last = task.log.slice(-4).map((line) => line.replace(/^[\d-]+ [\d:]+ /, ''));
    expect(last).to.deep.equal([
      "startup for container '200' failed",
      "ERROR: command '/usr/bin/ssh -e none -o 'BatchMode=yes' -o 'HostKeyAlias=pve2' root@192.0.2.12 pct start 200' failed: exit code 255",
      'ERROR: migration finished with problems (duration 00:00:10)',
      'TASK ERROR: migration problems',
    ]);
  });

  it('gets no running VM, which continues where it was', () => {
    const cluster = createWorld();
    cluster.node('pve2').startFaults = [BAD];
    const task = migrate(cluster, 100, 'pve2');
    wait(cluster, 60);
    const guest = guestOf(cluster, 100);
    expect([guest.node, guest.status, guest.lock]).to.deep.equal(['pve1', 'running', undefined]);
    expect(task.exitStatus).to.equal('migration problems');
    expect(textOf(task)).to.match(
      /\[pve2\] start failed: QEMU exited with code 1\n.* ERROR: online migrate failure - remote command failed/,
    );
  });

  it('takes guests that are off, and those that its fault is not about', () => {
    const cluster = createWorld();
    cluster.node('pve2').startFaults = [{ vmid: 100, reason: 'no' }];
    const tasks = [migrate(cluster, 200, 'pve2'), migrate(cluster, 201, 'pve2', { restart: false })];
    wait(cluster, 60);
    expect(tasks.map((task) => task.exitStatus)).to.deep.equal(['OK', 'OK']);
  });
});

describe('simulated HA, if guests do not start on a node,', () => {
  const traits = { cpus: 1, memory: '1Gi', ha: {} } as const;
  const guests = [
    { ...traits, vmid: 100, type: 'qemu', node: 'pve1' },
    { ...traits, vmid: 200, type: 'lxc', node: 'pve1' },
  ] as const;

  function starts(cluster: Cluster): string[] {
    return cluster.tasks
      .all()
      .flatMap(({ type, node, exitStatus }) => (type === 'vzstart' ? [`${node} ${exitStatus}`] : []));
  }

  it('tries a container twice on its target and then takes it to another node', () => {
    const cluster = createWorld({ guests });
    cluster.node('pve2').startFaults = [BAD];
    migrate(cluster, 200, 'pve2');
    while (starts(cluster).length === 0) wait(cluster, 1);
    const guest = guestOf(cluster, 200);
    expect([guest.node, guest.status, guest.service?.state]).to.deep.equal(['pve2', 'stopped', 'started']);
    wait(cluster, 120);
    expect([guest.status, guest.service?.state]).to.deep.equal(['running', 'started']);
    const failed = "pve2 startup for container '200' failed";
    expect(starts(cluster)).to.deep.equal([failed, failed, `${guest.node} OK`]);
    expect(guest.node).not.to.equal('pve2');
  });

  it('gives up after a second node', () => {
    const cluster = createWorld({ guests });
    for (const node of cluster.nodes.values()) node.startFaults = [BAD];
    migrate(cluster, 200, 'pve2');
    wait(cluster, 300);
    const guest = guestOf(cluster, 200);
    expect([guest.status, guest.service?.state]).to.deep.equal(['stopped', 'error']);
    expect(starts(cluster)).to.have.length(4);
  });

  it('leaves a VM running where it is', () => {
    const cluster = createWorld({ guests });
    cluster.node('pve2').startFaults = [BAD];
    migrate(cluster, 100, 'pve2');
    wait(cluster, 120);
    const guest = guestOf(cluster, 100);
    expect([guest.node, guest.status, guest.service?.state]).to.deep.equal(['pve1', 'running', 'started']);
    expect(cluster.tasks.all().map((task) => task.exitStatus)).to.deep.equal([
      'OK',
      'migration problems',
      'start failed: QEMU exited with code 1',
    ]);
  });
});

describe('a simulated VM that', () => {
  it('cannot be resumed on its target stays paused there, unlocked', () => {
    const cluster = createWorld();
    cluster.injectedFailures.set(100, {
      exitStatus: 'migration problems',
      reason: 'VM 100 not running',
      leaves: 'paused',
    });
    const task = migrate(cluster, 100, 'pve2');
    wait(cluster, 60);
    const guest = guestOf(cluster, 100);
    expect([guest.node, guest.status, guest.lock]).to.deep.equal(['pve2', 'paused', undefined]);
    expect(textOf(task)).to.include(
      "ERROR: tunnel replied 'ERR: resume failed - VM 100 not running' to command 'resume 100'",
    );
  });

  it('crashes right after its migration is off, though its task went well', () => {
    const cluster = createWorld();
    cluster.injectedFailures.set(100, { exitStatus: 'OK', reason: '', leaves: 'stopped' });
    const task = migrate(cluster, 100, 'pve2');
    wait(cluster, 60);
    const guest = guestOf(cluster, 100);
    expect([task.exitStatus, guest.node, guest.status]).to.deep.equal(['OK', 'pve2', 'stopped']);
  });
});
