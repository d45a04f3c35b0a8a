import { expect } from 'chai';
import { NO_PLACEMENT } from '../../../../src/balancing/model/placement.ts';
import type { PlannedMigration } from '../../../../src/balancing/model/plan.ts';
import { OperatorError } from '../../../../src/lib/errors.ts';
import type { Run } from '../../../../src/migrations/migration-scratch.ts';
import { plannedStatus, runPreflight } from '../../../../src/migrations/run/preflight.ts';
import type { ScheduledBackup } from '../../../../src/proxmox/guests/backup-schedule.ts';
import { examined, gib, volume } from '../../../support/balancing/cluster-model.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';
import { changeGuest, showGuest, showNode, using } from '../../../support/guards/small-cluster.ts';
import { backupEvery, scheduleOf } from '../../../support/migrations/backup-schedules.ts';
import { createOwner, type Owner, planned } from '../../../support/migrations/migration-owner.ts';

async function check({ context, proxmox, plan }: Owner, migration: PlannedMigration, run: Partial<Run> = {}) {
  const { cluster } = await proxmox.readInventory(context.signal);
  return await runPreflight(context, plan([migration], run), migration, [], cluster);
}

async function verdictOf(...question: Parameters<typeof check>): Promise<string> {
  const result = await check(...question);
  return result.kind === 'Clear' ? result.kind : result.reason;
}

const MOVE = planned('101 pve1 pve2');

describe('the preflight check of a migration whose plan counted on room on its target', () => {
  const LACK = 'guest 201 has not left pve2 to make room for it';
  const relieveAbove = { memory: 0.5, cpu: 1 };
  const leaving = planned('201 pve2 pve3');
  const left = (traits: object): Partial<Run> => ({
    ended: [{ ...leaving, succeeded: true, endTime: 0, ...traits }],
  });
  const cases: readonly (readonly [string, Partial<Run>, number, string])[] = [
    ['the earlier guest is still there', {}, 48, LACK],
    ['the guest fits all the same', {}, 30, 'Clear'],
    [
      'the guest fits, but comes for the relief under Cslb',
      { settings: optimize({ relieveAbove, memoryCeiling: 0.5 }) },
      30,
      LACK,
    ],
    ['the earlier guest has left', left({}), 48, 'Clear'],
    ['only another guest has left', left({ vmid: 202 }), 48, LACK],
    ['the earlier guest has left only another node', left({ source: 'pve4' }), 48, LACK],
    ['the earlier guest leaves another node', { planned: [planned('102 pve1 pve3'), MOVE] }, 48, 'Clear'],
    ['the strategy is Cslb', { settings: optimize({ strategy: 'Cslb', relieveAbove }) }, 48, 'Clear'],
  ];
  it('names a target that is offline, and not the earlier guest', async () => {
    const owner = createOwner();
    owner.proxmox.offline.add('pve2');
    expect(await verdictOf(owner, MOVE, { planned: [leaving, MOVE], settings: optimize() })).to.match(
      /offline/,
    );
  });

  for (const [situation, run, usedGib, verdict] of cases) {
    it(`says '${verdict}' if ${situation}`, async () => {
      const owner = createOwner();
      showNode(owner.proxmox, 'pve2', using(usedGib));
      const usual = { planned: [leaving, MOVE], settings: optimize({ relieveAbove }) };
      expect(await verdictOf(owner, MOVE, { ...usual, ...run })).to.equal(verdict);
    });
  }
});

describe("the preflight check of Optimize's headroom", () => {
  const FULL = 'it would take pve2 above 50.0% of its memory, the limit for a target';
  const planBasis = {
    relieves: [],
    isSharedRelief: false,
    isUrgent: false,
    repairedGuests: 0,
    controlPlanesMayLeave: [],
  };
  const relieving = (node: string, resource: 'cpu' | 'memory') => ({
    planBasis: { ...planBasis, relieves: [{ node, resource, isAboveLimit: true }] },
  });
  const cases: readonly (readonly [string, Parameters<typeof optimize>[0], string])[] = [
    ['the plan balances', { planBasis }, FULL],
    ["the plan relieves the source's memory", relieving('pve1', 'memory'), FULL],
    ["the plan relieves the target's CPU", relieving('pve2', 'cpu'), FULL],
    ["the plan relieves the target's memory", relieving('pve2', 'memory'), 'Clear'],
    ['the plan repairs a rule', { planBasis: { ...planBasis, repairedGuests: 1 } }, 'Clear'],
    ['the source is drained', { planBasis, placement: { ...NO_PLACEMENT, drainNodes: ['pve1'] } }, 'Clear'],
    ['memory has no weight', { planBasis, weights: { cpu: 1, memory: 0 } }, 'Clear'],
    ['the strategy is Cslb, whose source stays fuller', { planBasis, strategy: 'Cslb' }, 'Clear'],
    ["the plan is a maintenance's", {}, 'Clear'],
  ];
  for (const [situation, changes, verdict] of cases) {
    it(`says '${verdict}' if ${situation}`, async () => {
      const owner = createOwner();
      showNode(owner.proxmox, 'pve2', using(48));
      const settings = optimize({ relieveAbove: { memory: 0.5, cpu: 1 }, ...changes });
      expect(await verdictOf(owner, MOVE, { settings })).to.equal(verdict);
    });
  }
});

describe('the preflight check of the first half of an exchange', () => {
  for (const [situation, migration, usedGib, verdict] of [
    ['its target stays within the limit', MOVE, 30, /^Clear$/],
    ['its target would exceed the limit', MOVE, 48, /too little memory left for an exchange/],
    ['its target is offline', MOVE, undefined, /offline/],
    ['it was planned without memory', planned('101 pve1 pve2', 0), 60, /^the guest is running$/],
  ] as const) {
    it(`says ${verdict} if ${situation}`, async () => {
      const owner = createOwner();
      if (usedGib === undefined) owner.proxmox.offline.add('pve2');
      else showNode(owner.proxmox, 'pve2', using(usedGib));
      const halfwayLimits = new Map([[migration, gib(50)]]);
      expect(await verdictOf(owner, migration, { halfwayLimits })).to.match(verdict);
    });
  }
});

describe('the preflight check of guests that HA moves together', () => {
  const GROUP = planned('101 pve1 pve2 102');

  function withGroup(): Owner {
    const owner = createOwner();
    owner.proxmox.together = [101, 102];
    for (const vmid of [101, 102]) changeGuest(owner.proxmox, vmid, { haManaged: true });
    return owner;
  }

  it('counts them as running, even if the plan lists no memory', () => {
    expect(plannedStatus(planned('101 pve1 pve2 102', 0))).to.equal('running');
  });

  it('accepts a stopped companion in a drain', async () => {
    const owner = withGroup();
    changeGuest(owner.proxmox, 102, { status: 'stopped', haState: 'stopped' });
    const settings = optimize({ placement: { drainNodes: ['pve1'] } });
    expect(await verdictOf(owner, GROUP, { settings })).to.equal('Clear');
  });

  for (const [vmid, hasHeartbeat] of [
    [101, true],
    [102, false],
  ] as const) {
    it(`notes ${hasHeartbeat ? 'a' : 'no'} heartbeat of guest 101 if only guest ${vmid} reports one`, async () => {
      const owner = withGroup();
      const { proxmox } = owner;
      const { readGuest } = proxmox;
      proxmox.readGuest = async (place, signal) => ({
        ...(await readGuest(place, signal)),
        ...(place.vmid === vmid && { heartbeatTime: proxmox.now() }),
      });
      expect(await check(owner, GROUP)).to.include({ hasHeartbeat });
    });
  }
});

describe('the preflight check of a migration to a node to which another guest is under way', () => {
  for (const [subject, balloonGib, verdict] of [
    ['a VM with a small balloon', 1, /^Clear$/],
    ['a VM with a large balloon', 80, /no room for the pages in the balloon of VM 102/],
  ] as const) {
    it(`says ${verdict} beside ${subject}`, async () => {
      const { context, proxmox, plan } = createOwner();
      showNode(proxmox, 'pve2', using(30));
      const { cluster } = await proxmox.readInventory(context.signal);
      const { readGuest } = proxmox;
      proxmox.readGuest = async (guest, signal) => ({
        ...(await readGuest(guest, signal)),
        ...(guest.vmid === 102 && { balloonedBytes: gib(balloonGib) }),
      });

      const result = await runPreflight(context, plan([MOVE]), MOVE, [], {
        ...cluster,
        guests: cluster.guests.map((guest) =>
          guest.vmid === 102 ? { ...guest, memoryMaxBytes: gib(96) } : guest,
        ),
        incoming: [{ node: 'pve2', vmid: 102, bytes: gib(1) }],
      });

      expect(result.kind === 'Clear' ? result.kind : result.reason).to.match(verdict);
    });
  }
});

describe('the preflight check of a migration before a backup job', () => {
  const due = async () => scheduleOf([backupEvery('nightly', 1_440, 1)]);
  const unreadable = () => Promise.reject(new OperatorError('ServerError', 'It fails.'));
  for (const [situation, read, usedGib, ignoredTies, verdict] of [
    ['names the job', due, 10, undefined, /^backup job 'nightly', scheduled for/],
    [
      'names the job although ties to backups are ignored',
      due,
      10,
      ['BackupJob'],
      /^backup job 'nightly', scheduled for/,
    ],
    ['lets a guest leave a node that is out of memory', due, 99, undefined, /^Clear$/],
    ['fails if the jobs cannot be read', unreadable, 10, undefined, /^its preflight check failed/],
    ['passes without the jobs if ties to backups are ignored', unreadable, 10, ['BackupJob'], /^Clear$/],
  ] as const) {
    it(situation, async () => {
      const owner = createOwner();
      owner.proxmox.readBackupSchedule = read;
      showNode(owner.proxmox, 'pve1', using(usedGib));
      const settings = { ...owner.plan([MOVE]).settings, ignoredTies, relieveAbove: { memory: 0.5, cpu: 1 } };
      expect(await verdictOf(owner, MOVE, { settings })).to.match(verdict);
    });
  }
});

describe("the preflight check of a relief of a node's memory", () => {
  const DUE = /^backup job 'own'/;
  const jobOf = (id: string, node: string, firstMinute: number): ScheduledBackup => ({
    ...backupEvery(id, 1_440, firstMinute),
    node,
    includes: (guest) => guest.node === node,
  });
  const aboutToStart = [jobOf('own', 'pve1', 1)];
  const staggered = [jobOf('own', 'pve1', 60), jobOf('earlier', 'pve2', 1_440 - 30)];
  for (const [situation, jobs, usedGib, verdict] of [
    ['passes a job that is only about to start', aboutToStart, 90, /^Clear$/],
    ["waits for the guest's job if the target's job has already run", staggered, 90, DUE],
    ["does not wait for the guest's job from 96% of memory", staggered, 97, /^Clear$/],
  ] as const) {
    it(situation, async () => {
      const owner = createOwner();
      owner.proxmox.readBackupSchedule = async () => scheduleOf(jobs);
      showNode(owner.proxmox, 'pve1', using(usedGib));
      const settings = { ...owner.plan([MOVE]).settings, relieveAbove: { memory: 0.8, cpu: 1 } };
      expect(await verdictOf(owner, MOVE, { settings })).to.match(verdict);
    });
  }
});

describe('the preflight check of a guest whose local disk another guest has begun to use', () => {
  const borrowed = volume({ storage: 'local-lvm', local: true, fixed: 'Borrowed', usedBy: 102 });
  const settings = { ...optimize(), localDisks: true };

  function withBorrowedDisk(): Owner {
    const owner = createOwner();
    owner.proxmox.withLocalDisks.add(101);
    owner.proxmox.examineDeparture = async ({ examination }) => ({ ...examination, volumes: [borrowed] });
    return owner;
  }

  it('prevents the migration, and names the other guest', async () => {
    expect(await verdictOf(withBorrowedDisk(), MOVE, { settings })).to.include('guest 102');
  });

  it("gives Proxmox's reason if Proxmox refuses the guest anyway, without a search of its disks", async () => {
    const owner = withBorrowedDisk();
    owner.proxmox.prevents.set(101, 'it has a local device');
    owner.proxmox.examineDeparture = () => Promise.reject(new Error('A refusal lists no disks.'));
    expect(await verdictOf(owner, MOVE, { settings })).to.include('it has a local device');
  });
});

describe("the bytes that a migration's progress counts on", () => {
  it("are those of the guest's own local disks, and not those of another guest whose disks are known", async () => {
    const owner = createOwner();
    owner.proxmox.withLocalDisks.add(101);
    const volumes = [volume({ storage: 'local-lvm', local: true, bytes: gib(500) })];
    showGuest(owner.proxmox, 102, { examination: examined({ volumes }) });
    const result = await check(owner, MOVE, { settings: { ...optimize(), localDisks: true } });
    expect(result).to.include({ kind: 'Clear', diskBytesToCopy: volume({}).bytes });
  });
});
