// @extended: It is slow.
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { type Simulator, startSimulator } from '../../../simulator/simulator.ts';
import type { MigrationRequest } from '../../../src/proxmox/guests/migration.ts';
import { createProxmoxCluster, type ProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { labScenario, OPERATOR_TOKEN, START } from '../../support/simulator/scenarios.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const signal = new AbortController().signal;
const VM = { vmid: 100, type: 'qemu', node: 'pve1', target: 'pve2' } as const;
const CONTAINER = { vmid: 200, type: 'lxc', node: 'pve1', target: 'pve2' } as const;

describe('a migration in the simulator', () => {
  const clock = createVirtualClock(START);
  let simulator: Simulator;
  let cluster: ProxmoxCluster;

  async function start(changes: Partial<ScenarioDocument> = {}): Promise<void> {
    simulator = await startSimulator({ scenario: labScenario(changes), clock, unauthorizedDelayMs: 0 });
    const credentials = { kind: 'Token', ...OPERATOR_TOKEN } as const;
    cluster = createProxmoxCluster(
      testClient([simulator.url], { credentials, caCertificates: simulator.caCertificate }),
    );
  }

  /** What is known of the task and of the guest, on the node it is on afterwards. */
  async function migrate(request: MigrationRequest, endsOn: string) {
    const answer = await cluster.startMigration(request, signal, () => true);
    if (answer.kind !== 'Accepted') expect.fail(JSON.stringify(answer));
    await clock.advance(60_000);
    const task = await cluster.readTask(answer.upid, signal);
    const guest = await cluster.readGuest({ ...request, node: endsOn }, signal);
    return { task, guest };
  }

  afterEach(async () => {
    await cluster.close();
    await simulator.stop();
  });

  for (const [source, target, isMoved] of [
    ['9.1', '9.1', true],
    ['8.4', '8.4', false],
    ['8.4', '9.1', false],
  ] as const) {
    it(`from version ${source} to ${target} ${isMoved ? 'transfers' : 'does not transfer'} the conntrack state`, async () => {
      const traits = { cpus: 16, memory: '32Gi' };
      await start({
        nodes: [
          { ...traits, name: 'pve1', version: source },
          { ...traits, name: 'pve2', version: target },
        ],
        guests: [{ vmid: 100, type: 'qemu', node: 'pve1', cpus: 1, memory: '1Gi' }],
      });

      const { task, guest } = await migrate(VM, 'pve2');

      expect(task).to.have.property('exitStatus', 'OK');
      expect(guest.kind).to.equal('Present');
      const log = simulator.cluster.tasks().flatMap((each) => each.log);
      expect(log.some((line) => line.includes('conntrack state entries'))).to.equal(isMoved);
    });
  }

  it('fails with the cause if the VM cannot start on the target, and the VM keeps running on the source', async () => {
    await start();
    simulator.control.failStarts('pve2');

    const { task, guest } = await migrate(VM, 'pve1');

    expect(task).to.deep.include({
      exitStatus: 'migration problems',
      errorText: "[pve2] start failed: QEMU exited with code 1 (bridge 'vmbr9' does not exist)",
    });
    expect(guest).to.deep.include({ status: 'running', lock: undefined });
  });

  it('fails with the cause if the container cannot start on the target, and the container stays stopped there', async () => {
    await start();
    const reason =
      "hookscript error for 200 on pre-start: command 'hook.pl 200 pre-start' failed: exit code 1";
    simulator.control.failStarts('pve2', { vmid: 200, reason });

    const { task, guest } = await migrate(CONTAINER, 'pve2');

    expect(task).to.deep.include({ exitStatus: 'migration problems', errorText: reason });
    expect(guest).to.deep.include({ status: 'stopped', lock: undefined });
    const cause = await cluster.readDownCause({ ...CONTAINER, node: 'pve2' }, START, signal);
    expect(cause).to.deep.equal({ kind: 'StartFailed', errorText: reason });
  });

  it('fails, and leaves the VM paused, if the VM cannot be resumed', async () => {
    await start();
    simulator.control.failNextMigration(100, 'migration problems', 'VM 100 not running', 'paused');

    const { task, guest } = await migrate(VM, 'pve2');

    expect(task).to.have.property('errorText').that.contains('resume failed - VM 100 not running');
    expect(guest).to.deep.include({ status: 'paused', lock: undefined });
  });

  it('of an HA container ends with OK although the container cannot start, which only the start task reveals', async () => {
    await start({
      guests: [{ vmid: 200, type: 'lxc', node: 'pve1', cpus: 1, memory: '1Gi', ha: { maxRestart: 10 } }],
    });
    simulator.control.failStarts('pve2');

    const { task, guest } = await migrate(CONTAINER, 'pve2');

    expect(task).to.have.property('exitStatus', 'OK');
    expect(guest).to.deep.include({ status: 'stopped', haState: 'started' });
    // HA is between two attempts.
    await clock.advance(4_000);
    const cause = await cluster.readDownCause({ ...CONTAINER, node: 'pve2' }, START, signal);
    expect(cause).to.have.property('kind').that.is.oneOf(['StartFailed', 'Pending']);
  });

  it('fails, and names the other guest, if an HA anti-affinity rule forbids the target', async () => {
    const traits = { type: 'qemu', cpus: 1, memory: '1Gi', ha: {} } as const;
    await start({
      guests: [
        { ...traits, vmid: 100, node: 'pve1' },
        { ...traits, vmid: 101, node: 'pve2' },
      ],
      ha: {
        rules: [
          { name: 'apart', type: 'resource-affinity', affinity: 'negative', resources: ['vm:100', 'vm:101'] },
        ],
      },
    });

    const { task } = await migrate(VM, 'pve1');

    expect(task).to.deep.include({
      exitStatus: "command 'ha-manager migrate vm:100 pve2' failed: exit code 255",
      errorText: "resource 'vm:101' on target node 'pve2' in negative affinity with resource 'vm:100'",
    });
  });
});
