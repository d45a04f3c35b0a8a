// @extended: It is slow.
import { expect } from 'chai';

import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { type Simulator, startSimulator } from '../../../simulator/simulator.ts';
import { pveGet, pvePost, pveRequest } from '../../support/simulator/pve-request.ts';
import { labScenario, OPERATOR_TOKEN, ROOT_TOKEN, rootWithToken } from '../../support/simulator/scenarios.ts';
import { createVirtualClock, type VirtualClock } from '../../support/virtual-time/virtual-clock.ts';

describe('the simulator, asked for the power of nodes and guests,', () => {
  let clock: VirtualClock;
  let simulator: Simulator;

  async function start(changes: Partial<ScenarioDocument> = {}): Promise<void> {
    clock = createVirtualClock();
    const scenario = labScenario({ judge: {}, ...changes });
    simulator = await startSimulator({
      scenario: { ...scenario, users: [...scenario.users, rootWithToken()] },
      clock,
    });
  }

  afterEach(() => simulator.stop());

  /** Status and error of a POST, or its data. */
  async function post(path: string, form: Record<string, string> = {}, token = ROOT_TOKEN): Promise<string> {
    const { status, body } = await pveRequest(simulator, path, { method: 'POST', form, token });
    const { data, message, errors } = JSON.parse(body);
    return status === 200 ? String(data) : `${status} ${errors ? JSON.stringify(errors) : message.trim()}`;
  }

  it('reboots a node for an authorized user, without creating a task', async () => {
    await start({ guests: [] });
    expect(await post('/nodes/pve2/status', { command: 'reboot' }, OPERATOR_TOKEN)).to.equal(
      '403 Permission check failed (/nodes/pve2, Sys.PowerMgmt)',
    );
    expect(await post('/nodes/pve2/status', { command: 'halt' })).to.match(
      /^400 .*enumeration 'reboot, shutdown'/,
    );
    expect(await post('/nodes/pve2/status', { command: 'reboot' })).to.equal('null');
    expect(simulator.cluster.tasks()).to.deep.equal([]);
    await clock.advance(3_000);
    const tasks = await pveGet(simulator, '/nodes/pve2/tasks?source=all');
    expect(tasks).to.have.length(1);
    expect(tasks[0]).to.include({ type: 'stopall', id: '', user: 'root@pam' });
    await clock.advance(30_000);
    expect((await pveRequest(simulator, '/nodes/pve2/status')).status).to.equal(595);
    await clock.advance(120_000);
    expect((await pveGet(simulator, '/nodes/pve2/status')).uptime).to.be.lessThan(30);
    expect(simulator.cluster.violations()).to.deep.equal([]);
  });

  it('reports which kernels are installed and which one runs', async () => {
    const { nodes } = labScenario();
    await start({ nodes: nodes.map((node) => ({ ...node, newKernel: '6.17.4-1-pve' })) });
    const read = async () => {
      const packages: { Package: string; RunningKernel?: string }[] = await pveGet(
        simulator,
        '/nodes/pve2/apt/versions',
      );
      const { 'current-kernel': current, kversion } = await pveGet(simulator, '/nodes/pve2/status');
      const running = packages.find(({ Package }) => Package === 'proxmox-ve')?.RunningKernel;
      expect([current.release, kversion.split(' ')[1]]).to.deep.equal([running, running]);
      return [running, ...packages.map(({ Package }) => Package).filter((name) => name.endsWith('-signed'))];
    };
    const installed = ['proxmox-kernel-6.17.4-1-pve-signed', 'proxmox-kernel-6.17.2-1-pve-signed'];
    expect(await read()).to.deep.equal(['6.17.2-1-pve', ...installed]);
    simulator.control.reboot('pve2');
    await clock.advance(300_000);
    expect(await read()).to.deep.equal(['6.17.4-1-pve', ...installed]);
  });

  it('shuts down and starts guests, and leaves those of HA to HA', async () => {
    await start({
      judge: { mayStop: [100, 101, 200] },
      guests: [
        { vmid: 100, type: 'qemu', node: 'pve1', cpus: 1, memory: '1Gi' },
        { vmid: 101, type: 'qemu', node: 'pve1', cpus: 1, memory: '1Gi', ha: {} },
        { vmid: 200, type: 'lxc', node: 'pve1', cpus: 1, memory: '1Gi' },
      ],
    });
    const statuses = () => simulator.cluster.guests().map(({ status }) => status);
    for (const guest of ['qemu/100', 'qemu/101', 'lxc/200']) {
      const path = `/nodes/pve1/${guest}/status`;
      expect(await post(`${path}/shutdown`, {}, OPERATOR_TOKEN)).to.match(/^403 .*VM\.PowerMgmt/);
      await post(`${path}/shutdown`, { timeout: '30' });
    }
    await clock.advance(40_000);
    expect(statuses()).to.deep.equal(['stopped', 'stopped', 'stopped']);
    expect(await post('/nodes/pve1/lxc/200/status/shutdown')).to.equal('500 CT 200 not running');
    for (const guest of ['qemu/100', 'qemu/101', 'lxc/200']) await post(`/nodes/pve1/${guest}/status/start`);
    await clock.advance(40_000);
    expect(statuses()).to.deep.equal(['running', 'running', 'running']);
    expect(await post('/nodes/pve1/lxc/200/status/start')).to.equal('500 CT 200 already running');
    expect(() => simulator.control.actAsUser(200, 'start')).to.throw('CT 200 already running');
    await post('/nodes/pve1/qemu/100/status/start');
    const ended = simulator.cluster
      .tasks()
      .map(({ type, vmid, exitStatus }) => `${type} ${vmid} ${exitStatus}`);
    expect(ended).to.include.members([
      'hastop 101 OK',
      'hastart 101 OK',
      'vzshutdown 200 OK',
      'qmstart 100 OK',
    ]);
    expect(ended.at(-1)).to.equal('qmstart 100 VM 100 already running');
    expect(simulator.cluster.violations()).to.deep.equal([]);
  });

  it('ends the shutdown of a guest that takes too long, by force when asked to', async () => {
    await start({
      guests: [{ vmid: 100, type: 'qemu', node: 'pve1', cpus: 1, memory: '1Gi', shutdown: '10m' }],
    });
    const path = '/nodes/pve1/qemu/100/status/shutdown';
    await post(path);
    await clock.advance(70_000);
    expect(simulator.cluster.tasks()[0]?.exitStatus).to.equal('VM quit/powerdown failed - got timeout');
    await post(path, { timeout: '5', forceStop: '1' });
    await clock.advance(10_000);
    expect(simulator.cluster.guests()[0]?.status).to.equal('stopped');
  });

  it('is asked for Ceph, which lacks replicas until a returned node has caught up', async () => {
    await start({
      guests: [],
      ceph: { nodes: ['pve1', 'pve2'], pools: [{ name: 'vm', size: 2, minSize: 2 }] },
    });
    const health = async () => {
      const { health: found, pgmap } = await pveGet(simulator, '/cluster/ceph/status');
      return [found.status, Object.keys(found.checks).join(' '), pgmap.pgs_by_state[0].state_name];
    };
    expect(await health()).to.deep.equal(['HEALTH_OK', '', 'active+clean']);
    expect(await pveGet(simulator, '/nodes/pve2/ceph/pool')).to.have.nested.property('[0].min_size', 2);
    simulator.control.setCephWarning('OSD_NEARFULL');
    expect(await health()).to.deep.equal(['HEALTH_WARN', 'OSD_NEARFULL', 'active+clean']);
    simulator.control.setCephWarning(undefined);
    simulator.control.setNodeOffline('pve2');
    expect(await health()).to.deep.equal([
      'HEALTH_WARN',
      'MON_DOWN OSD_DOWN OSD_HOST_DOWN PG_AVAILABILITY PG_DEGRADED',
      'undersized+degraded+peered',
    ]);
    simulator.control.setNodeOnline('pve2');
    expect(await health()).to.deep.equal(['HEALTH_WARN', 'PG_DEGRADED', 'active+recovering+degraded']);
    await clock.advance(61_000);
    expect(await health()).to.deep.equal(['HEALTH_OK', '', 'active+clean']);
    const absent = await pveRequest(simulator, '/nodes/pve3/ceph/status');
    expect([absent.status, JSON.parse(absent.body).message]).to.deep.equal([
      500,
      'binary not installed: /usr/bin/ceph-mon\n',
    ]);
  });

  it('reports what a reboot at the wrong time costs', async () => {
    await start({
      ceph: { pools: [{ name: 'vm', size: 2, minSize: 2 }] },
      judge: { mayStop: [101] },
    });
    simulator.control.setNodeOffline('pve3');
    simulator.control.runTask({ node: 'pve1', type: 'vzdump', id: '', user: 'root@pam', durationMs: 1e6 });
    await pvePost(simulator, '/nodes/pve1/qemu/101/migrate', { target: 'pve2', online: '1' });
    await post('/nodes/pve1/qemu/100/status/shutdown');
    await post('/nodes/pve1/status', { command: 'reboot' });
    await post('/nodes/pve1/status', { command: 'reboot' });
    const violations = simulator.cluster.violations();
    expect(violations).to.include.members([
      'guest 100 was shut down',
      'node pve1 was shut down while it was shutting down already',
      'node pve1 was shut down while pve3 was down',
      'node pve1 was shut down and quorum was lost',
      'node pve1 was shut down during the qmigrate of 101',
      'node pve1 was shut down while Ceph lacked replicas',
      "node pve1 was shut down and Ceph's pool vm fell below min_size",
    ]);
    expect(violations.join()).to.match(/pve1 was shut down with running guests \(100, 200\)/);
  });
});
