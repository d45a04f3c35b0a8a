import { expect } from 'chai';
import { bind } from '../../../../src/proxmox/responses/reader.ts';
import { progressOf } from '../../../../src/proxmox/tasks/migration-log.ts';
import { targetInLog } from '../../../../src/proxmox/tasks/task-log.ts';
import { listMigrateTasks, readTask } from '../../../../src/proxmox/tasks/tasks.ts';
import { fakeReader, fixtureError, PROXMOX_TIME, page } from '../../../support/proxmox-api/fake-reader.ts';
import { operatorError } from '../../../support/proxmox-api/proxmox-client.ts';
import { fixtureData } from '../../../support/proxmox-api/proxmox-fixture.ts';

const signal = new AbortController().signal;
const UPID = 'UPID:pve1:000956CC:0AD0BE16:6921A596:qmigrate:102:balancer@pve!operator:';
const PATH = `/nodes/pve1/tasks/${encodeURIComponent(UPID)}`;
const LOG = '9.1/GET_nodes_{node}_tasks_{upid}_log';

function read(status: unknown, log?: unknown) {
  const answers = { [`${PATH}/status`]: status, ...(log === undefined ? {} : { [`${PATH}/log`]: log }) };
  return readTask(bind(fakeReader(answers), signal), UPID);
}

describe('a Proxmox task', () => {
  it('that is running is read with its progress', async () => {
    const status = fixtureData('9.1/GET_nodes_{node}_tasks_{upid}_status_running');

    expect(await read(status, fixtureData(LOG))).to.deep.equal({
      kind: 'Running',
      startTime: 1763812758_000,
      memoryPercent: 6,
      diskJobs: [],
      proxmoxTime: PROXMOX_TIME,
    });
  });

  it('that succeeded has an unknown downtime if its log cannot be read', async () => {
    const status = fixtureData('9.1/GET_nodes_{node}_tasks_{upid}_status_ok');

    expect(await read(status)).to.deep.equal({
      kind: 'Stopped',
      startTime: 1763812100_000,
      exitStatus: 'OK',
      errorText: undefined,
      proxmoxTime: PROXMOX_TIME,
    });
  });

  it('that was aborted is read with the error from its log', async () => {
    const status = fixtureData('9.1/GET_nodes_{node}_tasks_{upid}_status_aborted');

    expect(await read(status, fixtureData(`${LOG}_aborted`))).to.deep.include({
      exitStatus: 'migration aborted',
      errorText: "can't migrate VM which uses local devices: hostpci0",
    });
  });

  it('is still read, without an error text, if its log is unavailable', async () => {
    const status = fixtureData('9.1/GET_nodes_{node}_tasks_{upid}_status_killed');

    expect(await read(status, fixtureError('595_node_unreachable_refused'))).to.deep.include({
      kind: 'Stopped',
      exitStatus: 'unexpected status',
      errorText: undefined,
    });
  });

  for (const exitstatus of [undefined, '']) {
    it(`that stopped with the exit status ${JSON.stringify(exitstatus)} is read as 'unexpected status'`, async () => {
      const status = { ...fixtureData('9.1/GET_nodes_{node}_tasks_{upid}_status_ok'), exitstatus };

      expect(await read(status)).to.deep.include({ kind: 'Stopped', exitStatus: 'unexpected status' });
    });
  }

  it('takes its progress from the end of a long log, over HTTPS and pvesh', async () => {
    const lines = Array.from({ length: 500 }, (_, index) => ({
      n: index + 1,
      t: `migration active, transferred ${index}.0 MiB of 500.0 MiB VM-state, 1.0 MiB/s`,
    }));
    const log = ({ start, limit }: { start: number; limit: number }) =>
      page(lines.slice(start, start + limit), 500);
    const status = fixtureData('9.1/GET_nodes_{node}_tasks_{upid}_status_running');

    expect(await read(status, log)).to.deep.include({ memoryPercent: 99 });

    // `pvesh` does not tell how long the log is.
    const untold = ({ start, limit }: { start: number; limit: number }) =>
      lines.slice(start, limit === 0 ? undefined : start + limit);
    expect(await read(status, untold)).to.deep.include({ memoryPercent: 99 });
  });

  for (const [state, line, impact] of [
    ['running', 'auto-increased downtime to continue migration: 12800 ms', { allowedDowntimeMs: 12_800 }],
    [
      'ok',
      'average migration speed: 27.1 MiB/s - downtime 9400 ms',
      { downtime: { type: 'qemu', milliseconds: 9_400 } },
    ],
  ] as const) {
    it(`takes its impact from the line '${line}' in the middle of a long log`, async () => {
      const filler = 'migration active, transferred 320.0 GiB of 32.0 GiB VM-state, 34.5 MiB/s';
      const lines = Array.from({ length: 3_000 }, (_, n) => ({ n, t: n === 2_500 ? line : filler }));
      const overPvesh = ({ start, limit }: { start: number; limit: number }) =>
        lines.slice(start, limit === 0 ? undefined : start + limit);
      const overHttps = (query: { start: number; limit: number }) => page(overPvesh(query), lines.length);
      const status = fixtureData(`9.1/GET_nodes_{node}_tasks_{upid}_status_${state}`);

      expect(await read(status, overHttps)).to.deep.include(impact);
      expect(await read(status, overPvesh)).to.deep.include(impact);
    });
  }

  it('is reported as Pruned if Proxmox no longer knows it', async () => {
    expect(await read(fixtureError('400_no_such_task'))).to.deep.equal({
      kind: 'Pruned',
      proxmoxTime: PROXMOX_TIME,
    });
  });

  for (const name of [
    '400_bad_upid',
    '403_permission_node',
    '595_node_unreachable_refused',
    '500_no_quorum',
  ]) {
    it(`is not reported as Pruned for the error ${name}, which is thrown instead`, async () => {
      await operatorError(read(fixtureError(name)));
    });
  }

  it('is reported as Pruned, and is not listed, if its node was removed from the cluster', async () => {
    const gone = fixtureError('500_unknown_node');
    const reader = fakeReader({
      [`${PATH}/status`]: gone,
      '/nodes/pve1/tasks': gone,
      '/cluster/status': [
        { type: 'cluster', name: 'lab', quorate: 1 },
        { type: 'node', name: 'pve2', online: 1 },
        { type: 'node', name: 'pve3', online: 1 },
      ],
    });

    expect(await readTask(bind(reader, signal), UPID)).to.deep.equal({
      kind: 'Pruned',
      proxmoxTime: PROXMOX_TIME,
    });
    const guest = { vmid: 102, type: 'qemu', node: 'pve1' } as const;
    expect(await listMigrateTasks(bind(reader, signal), guest)).to.deep.equal({
      tasks: [],
      proxmoxTime: PROXMOX_TIME,
    });
  });

  it('causes an error if its status or its UPID is malformed', async () => {
    expect((await operatorError(read({ status: 'gone', starttime: 1 }))).code).to.equal('UnexpectedAnswer');
    expect((await operatorError(readTask(bind(fakeReader({}), signal), 'garbage'))).code).to.equal(
      'InvalidInput',
    );
  });
});

describe('the migrate tasks of a guest', () => {
  it('are listed newest first, without other tasks', async () => {
    const entry = fixtureData('9.1/GET_nodes_pve1_tasks_source_active')[0];
    const older = { ...entry, upid: UPID.replace('6921A596', '6921A000'), status: 'OK', endtime: 1763812190 };
    const other = { ...entry, upid: UPID.replace('qmigrate', 'qmsnapshot'), type: 'qmsnapshot' };
    const reader = fakeReader({ '/nodes/pve1/tasks': [older, other, entry] });

    const found = await listMigrateTasks(bind(reader, signal), { vmid: 102, type: 'qemu', node: 'pve1' });

    expect(reader.calls[0]?.query).to.deep.include({ source: 'all', vmid: 102 });
    expect(found.tasks).to.deep.equal([
      {
        upid: UPID,
        vmid: 102,
        node: 'pve1',
        user: 'balancer@pve!operator',
        startTime: 0x6921a596 * 1_000,
        running: true,
      },
      {
        upid: older.upid,
        vmid: 102,
        node: 'pve1',
        user: 'balancer@pve!operator',
        startTime: 0x6921a000 * 1_000,
        running: false,
      },
    ]);
  });
});

describe('the log of a task', () => {
  const targets: readonly (readonly [string, string | undefined])[] = [
    ["2025-11-22 11:59:18 starting migration of VM 102 to node 'pve3' (198.51.100.13)", 'pve3'],
    ["2025-11-22 11:59:18 starting migration of CT 200 to node 'pve-2' (198.51.100.12)", 'pve-2'],
    ['Requesting HA migration for VM 100 to node pve3', 'pve3'],
    ["2025-11-22 11:59:18 starting VM 102 on remote node 'pve3'", 'pve3'],
    ['task started by HA resource agent', undefined],
    ["starting migration of VM 102 to node 'pve1' (198.51.100.11)", undefined],
    ['no content', undefined],
  ];
  for (const [line, target] of targets) {
    it(`names ${target ?? 'no node'} as the target in the line "${line}"`, () => {
      expect(targetInLog(['something', line], 'pve1')).to.equal(target);
    });
  }

  it('gives the progress as a percentage of at most 99, and no progress without a usable transfer line', () => {
    expect(progressOf([])).to.equal(undefined);
    expect(progressOf(['transferred 1.0 GiB of 0.0 B VM-state'])).to.equal(undefined);
    expect(progressOf(['migration active, transferred 20.0 GiB of 16.0 GiB VM-state, 1 MiB/s'])).to.equal(99);
    expect(progressOf(['migration active, transferred 512.0 MiB of 1.0 GiB VM-state, 1 MiB/s'])).to.equal(50);
  });
});
