import type { PlannedMigration } from '../../../src/balancing/model/plan.ts';
import { NEVER_ABORTED } from '../../../src/lib/abort.ts';
import {
  type MigrationContext,
  NO_OTHER_MIGRATIONS,
  SOLE_LEADERSHIP,
} from '../../../src/migrations/migration-context.ts';
import { createMigrationScratch, type Run } from '../../../src/migrations/migration-scratch.ts';
import { settleMigrations } from '../../../src/migrations/outcome/settle-migrations.ts';
import type { MigrationRecord } from '../../../src/migrations/record/migration-record.ts';
import { requestMigration } from '../../../src/migrations/run/request-migration.ts';
import type { WatchRecord } from '../../../src/migrations/watch/watch-record.ts';
import { gib } from '../balancing/cluster-model.ts';
import { optimize } from '../balancing/placement-settings.ts';
import { createRecordingLogger } from '../commands/recording-logger.ts';
import { createFakeProxmoxCluster } from '../proxmox-cluster/fake-proxmox-cluster.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';

/** Returns a migration such as `101 pve1 pve2`. Further numbers are the guests that HA moves along. */
export function planned(text: string, memoryGib = 4): PlannedMigration {
  const [vmid, source = '', target = '', ...others] = text.split(' ');
  const guestOf = (id = '') => ({ vmid: Number(id), type: 'qemu', name: `vm-${id}` }) as const;
  const companions = others.map((id) => ({ ...guestOf(id), memoryBytes: 0 }));
  return {
    ...guestOf(vmid),
    source,
    target,
    memoryBytes: gib(memoryGib),
    reason: 'it is lighter',
    companions,
  };
}

export type Owner = ReturnType<typeof createOwner>;

/**
 * Returns an owner of migrations that has neither a planner nor a controller, so that a test calls each step itself.
 * Its cluster has four nodes, and a VMID's first digit is the guest's node.
 */
export function createOwner(traits: Partial<MigrationContext> = {}) {
  const clock = createVirtualClock();
  const proxmox = createFakeProxmoxCluster(clock, ['pve1', 'pve2', 'pve3', 'pve4']);
  for (const vmid of ['101', '102', '103', '201']) proxmox.addGuest(Number(vmid), `pve${vmid[0]}`);
  const stored: { status: MigrationRecord; watch: WatchRecord } = { status: {}, watch: {} };
  const warnings: string[] = [];
  const store: MigrationContext['record']['store'] = async (change) => {
    stored.status = change(stored.status);
  };
  const ignore = () => undefined;
  const context: MigrationContext = {
    ...{ proxmox, clock, identity: proxmox.identity, identityProven: true },
    ...{ signal: NEVER_ABORTED, graceSignal: NEVER_ABORTED, ended: NEVER_ABORTED },
    purpose: 'Balancing',
    readInventory: (signal) => proxmox.readInventory(signal),
    record: {
      get status() {
        return stored.status;
      },
      store,
      storeWithRetry: store,
    },
    scratch: createMigrationScratch(),
    guestWatch: {
      lists: () => stored.watch,
      async store(change) {
        stored.watch = change(stored.watch);
      },
      sightingOf: ignore,
      harmWait: ignore,
    },
    announce: {
      ...{
        started: ignore,
        ended: ignore,
        overdue: ignore,
        notConverging: ignore,
        adopted: ignore,
        dropped: ignore,
      },
      tieOverridden: (warning) => void warnings.push(warning),
    },
    limits: () => ({
      concurrency: { total: 2, perNode: 2 },
      timeoutMs: 3_600_000,
      cooldownMs: 600_000,
      historyLimit: 10,
    }),
    others: () => NO_OTHER_MIGRATIONS,
    isHalted: () => false,
    stopReason: ignore,
    leadership: SOLE_LEADERSHIP,
    logger: createRecordingLogger(),
    ...traits,
  };
  return {
    ...{ clock, proxmox, context, stored, warnings },
    /** Makes these migrations the plan that is being executed. */
    plan(migrations: readonly PlannedMigration[], more: Partial<Run> = {}): Run {
      const plan = { planId: 'plan', identity: proxmox.identity, settings: optimize(), specDigest: '' };
      context.scratch.run = { ...plan, planned: migrations, remaining: migrations, ended: [], ...more };
      return context.scratch.run;
    },
    /** Requests a migration without a preflight check, and returns its entry unless it has already ended. */
    async request(migration: PlannedMigration, tieWarnings: readonly string[] = []) {
      const before = { tasks: [], proxmoxTime: proxmox.now() };
      const found = {
        before,
        withLocalDisks: false,
        diskBytesToCopy: 0,
        hasHeartbeat: false,
        warnings: tieWarnings,
      };
      await requestMigration(context, 'plan', migration, { kind: 'Clear', ...found });
      return stored.status.migrations?.find(({ vmid }) => vmid === migration.vmid);
    },
    /** Polls once after each of these numbers of seconds, and returns the outcomes in the history. */
    async poll(...delays: readonly number[]): Promise<readonly string[]> {
      for (const seconds of delays) {
        await clock.advance(seconds * 1_000);
        await settleMigrations(context);
      }
      return (stored.status.history ?? []).map(({ vmid, outcome }) => `${vmid} ${outcome}`);
    },
  };
}
