// @extended: It is slow.
import { expect } from 'chai';
import { parse } from 'yaml';
import { schemaViolations } from '../../../src/api/validation/shape.ts';
import { explainGuests } from '../../../src/balancing/diagnostics/explained-guests.ts';
import type { Guest } from '../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { ApiError } from '../../../src/kubernetes/client/api-error.ts';
import type { StoredPolicy, StoredReport } from '../../../src/resources/kinds.ts';
import { readReports } from '../../../src/resources/report-contents.ts';
import { coverAllVmids } from '../../../src/resources/report-coverage.ts';
import {
  createReportCache,
  createReportWriter,
  type ReportWriter,
} from '../../../src/resources/report-writer.ts';
import { cluster, guest, node, settings } from '../../support/balancing/cluster-model.ts';
import { createRecordingLogger, type RecordingLogger } from '../../support/commands/recording-logger.ts';
import { CRD_FILES } from '../../support/crds/crd-files.ts';
import {
  apiError,
  createFakeApiClient,
  type FakeApiClient,
} from '../../support/kubernetes/fake-api-client.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';
import { createVirtualClock, type VirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const WANTED = settings();
const NODES = [node('pve1'), node('pve2')];

function policy(name = 'lab', uid = 'uid-of-lab'): StoredPolicy {
  return {
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'BalancePolicy',
    metadata: { name, namespace: 'proxmox', uid, resourceVersion: '1' },
    spec: policySpec(),
  };
}

function guests(count: number, first = 100): readonly Guest[] {
  return Array.from({ length: count }, (_, index) => guest(first + index, 'pve1'));
}

describe('the reports of why each guest stays', () => {
  let client: FakeApiClient;
  let clock: VirtualClock;
  let logger: RecordingLogger;
  let writer: ReportWriter;
  let memory = createReportCache();

  /** A new process, which remembers nothing. */
  function start(): void {
    memory = createReportCache();
    writer = createReportWriter({ client, clock, logger, signal: new AbortController().signal });
  }

  beforeEach(() => {
    client = createFakeApiClient();
    clock = createVirtualClock();
    logger = createRecordingLogger();
    start();
  });

  /** Runs an evaluation, and returns the API writes that it caused. */
  async function evaluate(found: readonly Guest[], of = policy()): Promise<readonly string[]> {
    const before = client.calls.length;
    const model = cluster({ nodes: NODES, guests: found });
    writer.write(
      of,
      { cluster: model, plan: makePlan(model, WANTED), settings: WANTED, readTime: clock.now() },
      memory,
    );
    await writer.untilIdle();
    return client.calls.slice(before).flatMap(({ call, key }) => (call === 'list' ? [] : [`${call} ${key}`]));
  }

  const stored = () => client.all<StoredReport>('GuestReport');
  const names = () => stored().map(({ metadata }) => metadata.name);
  const counts = () => stored().map(({ count }) => count);

  it('are beside the policy, which owns them, and say what the evaluation found', async () => {
    const found = guests(3);
    expect(await evaluate(found)).to.deep.equal(['create proxmox/lab-0']);
    const [report] = stored();
    expect(report?.metadata).to.deep.include({
      labels: { 'pve-cslb.io/policy': 'lab' },
      ownerReferences: [
        {
          apiVersion: 'pve-cslb.io/v1alpha1',
          kind: 'BalancePolicy',
          name: 'lab',
          uid: 'uid-of-lab',
          controller: true,
        },
      ],
    });
    expect(report).to.include({ policy: 'lab', count: 3 });
    const model = cluster({ nodes: NODES, guests: found });
    expect(readReports(stored())).to.deep.equal(explainGuests(model, makePlan(model, WANTED), WANTED));
  });

  it('are written only when something has changed, and then only the one that has it', async () => {
    const found = guests(2_500);
    await evaluate(found);
    expect(counts()).to.deep.equal([625, 625, 625, 625]);
    expect(await evaluate(found)).to.deep.equal([]);
    const renamed = found.map((each) => (each.vmid === 800 ? { ...each, name: 'new' } : each));
    expect(await evaluate(renamed)).to.deep.equal(['update proxmox/lab-725']);
    const busier = renamed.map((each) => ({ ...each, cpuUsedShare: 0.4, uptimeSeconds: 9_000 }));
    expect(await evaluate(busier)).to.deep.equal([]);
  });

  it('have at most 1,000 guests each, and keep their ranges when guests come and go', async () => {
    await evaluate(guests(1_000));
    expect(counts()).to.deep.equal([1_000]);
    expect(await evaluate(guests(1_001))).to.have.members(['update proxmox/lab-0', 'create proxmox/lab-600']);
    expect(await evaluate(guests(1_002))).to.deep.equal(['update proxmox/lab-600']);
    expect(await evaluate(guests(900))).to.deep.equal(['update proxmox/lab-600']);
    expect(counts()).to.deep.equal([500, 400]);
    expect(await evaluate(guests(400))).to.deep.equal(['update proxmox/lab-0', 'delete proxmox/lab-600']);
  });

  it('are written again after a programming error, which is logged with its stack', async () => {
    const bugs: unknown[] = [];
    const bug = new TypeError('a bug');
    logger = createRecordingLogger((error) => bugs.push(error));
    start();
    const { create } = client;
    Object.assign(client, { create: () => Promise.reject(bug) });
    await evaluate(guests(1));
    Object.assign(client, { create });
    await evaluate(guests(1));
    expect(bugs).to.deep.equal([bug]);
    expect(counts()).to.deep.equal([1]);
  });

  it('cover every VMID after each split and merge, but not after a failed write', async () => {
    const ranges = () => stored().map(({ metadata }) => metadata.annotations?.['pve-cslb.io/vmids']);
    client.failNth('create', 2, apiError(undefined));
    await evaluate(guests(2_000));
    expect(ranges()).to.deep.equal(['0-1099']);
    expect(coverAllVmids(stored())).to.equal(false);
    for (const count of [2_000, 2_500, 1_000, 300, 0]) {
      await evaluate(guests(count));
      expect(coverAllVmids(stored()), `${count} guests`).to.equal(true);
    }
    expect(ranges()).to.deep.equal(['0-']);
  });

  it('stay small if guests have many tags', async () => {
    const tags = Array.from({ length: 60 }, (_, tag) => `tag-${tag}`.padEnd(60, 'x'));
    await evaluate(guests(400).map((each) => ({ ...each, tags })));
    expect(stored().length).to.be.above(2);
    for (const report of stored()) {
      expect(Buffer.byteLength(JSON.stringify(report))).to.be.below(600 * 1024);
    }
  });

  it('are taken over by the next process, whenever the last one ended', async () => {
    client.failNth('create', 2, apiError(undefined));
    await evaluate(guests(2_000));
    expect(names()).to.deep.equal(['lab-0']);
    start();
    await evaluate(guests(2_000));
    expect(counts()).to.deep.equal([1_000, 1_000]);
    start();
    await evaluate(guests(300));
    expect(counts()).to.deep.equal([300]);
  });

  it('come back within ten minutes when a user deletes or changes them', async () => {
    await evaluate(guests(3));
    client.remove('GuestReport', 'proxmox/lab-0');
    expect(await evaluate(guests(3))).to.deep.equal([]);
    await clock.advance(600_000);
    expect(await evaluate(guests(3))).to.deep.equal(['create proxmox/lab-0']);
    const [report] = stored();
    if (report) client.put({ ...report, guests: [] });
    await clock.advance(600_000);
    expect(await evaluate(guests(3))).to.deep.equal(['update proxmox/lab-0']);
  });

  it('are written anyway when a user has just changed or deleted one', async () => {
    await evaluate(guests(3));
    const [report] = stored();
    if (report) client.put({ ...report, guests: [] });
    expect(await evaluate(guests(4))).to.deep.equal(['update proxmox/lab-0', 'update proxmox/lab-0']);
    client.remove('GuestReport', 'proxmox/lab-0');
    expect(await evaluate(guests(5))).to.deep.equal(['update proxmox/lab-0', 'create proxmox/lab-0']);
    expect(counts()).to.deep.equal([5]);
  });

  it('that a backup brought back are owned by the current policy', async () => {
    await evaluate(guests(3));
    const [report] = stored();
    if (!report) throw new Error('there is no report');
    const { ownerReferences: _, ...metadata } = report.metadata;
    client.put({ ...report, metadata });
    client.put({ ...report, metadata: { ...metadata, name: 'lab-5000', uid: 'restored' } });
    start();
    await evaluate(guests(3), policy('lab', 'uid-of-the-new-lab'));
    expect(names()).to.deep.equal(['lab-0']);
    expect(stored()[0]?.metadata.ownerReferences?.[0]?.uid).to.equal('uid-of-the-new-lab');
  });

  it('are missing without the RBAC permission, and the log says once why', async () => {
    client.failKind('list', 'GuestReport', apiError(403));
    await evaluate(guests(3));
    const calls = client.calls.length;
    await evaluate(guests(4));
    expect(client.calls.length).to.equal(calls);
    await clock.advance(600_000);
    await evaluate(guests(5));
    expect(logger.lines.map(({ level }) => level)).to.deep.equal(['warn', 'debug']);
    expect(logger.lines[0]?.message).to.match(/Cannot write GuestReports, because the operator lacks/);
    client.failKind('list', 'GuestReport', undefined);
    await clock.advance(600_000);
    await evaluate(guests(6));
    expect(counts()).to.deep.equal([6]);
  });

  it('are not missed while their namespace is being deleted', async () => {
    const message =
      'guestreports is forbidden: unable to create new content in namespace proxmox because it is being terminated';
    client.fail('create', new ApiError('ApiServerRefused', message, { status: 403 }));
    await evaluate(guests(3));
    expect(logger.lines).to.deep.equal([]);
  });

  it('fit their CRD, whatever names and tags guests have', async () => {
    const odd = guest(101, 'pve1', {
      name: 'x'.repeat(400),
      tags: Array.from({ length: 100 }, (_, index) => `${index}`.repeat(100)),
    });
    const long = policy('p'.repeat(253), 'long');
    await evaluate([odd], long);
    const schema = CRD_FILES.find(({ kind }) => kind === 'GuestReport')?.schema;
    const [report] = stored();
    if (!schema || !report) throw new Error('there is no report');
    expect(schemaViolations(schema, parse(JSON.stringify(report)))).to.deep.equal([]);
    expect(report.metadata.name).to.have.length.of.at.most(253);
    expect(report.metadata.labels?.['pve-cslb.io/policy']).to.have.length.of.at.most(63);
  });
});
