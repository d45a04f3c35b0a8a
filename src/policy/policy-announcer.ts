import type { ErrorOutcome } from '../api/error-outcomes.ts';
import type { HistoryEntry, MigrationEntry } from '../api/generated/balance-policy.ts';
import {
  announcedImbalance,
  describeEstimate,
  describeForecast,
  describeImbalanceChange,
} from '../balancing/model/forecast.ts';
import { memoryOutlookOf } from '../balancing/model/memory-outlook.ts';
import type { Plan } from '../balancing/model/plan.ts';
import type { Logger } from '../lib/logger.ts';
import { abbreviateList, present } from '../lib/text/listing.ts';
import type { MigrationAnnouncer } from '../migrations/migration-context.ts';
import { describeMovedGuest, movedGuests } from '../migrations/record/companions.ts';
import { describeNotConverging, formatDowntime, isLongDowntime } from '../migrations/record/downtime.ts';
import { HARD_TO_MIGRATE_DAYS } from '../migrations/record/hard-to-migrate.ts';
import type { MigrationEnd } from '../migrations/record/migration-record.ts';

/** Reports a policy's activity as Events and log lines. */
export interface PolicyAnnouncer extends MigrationAnnouncer {
  planned(plan: Plan, planId: string): void;
  /**
   * Warns about guest tags from ProxLB, another Proxmox balancer, that the plan ignores. `planned()` also
   * emits this warning.
   */
  unhonouredTags(plan: Plan): void;
  approvalDiscarded(planId: string, why?: string): void;
  balanced(message: string): void;
  ruleConflict(message: string): void;
  unmatchedExclusions(message: string): void;
  unsharedExclusions(message: string): void;
  movedBack(message: string): void;
  exhausted(message: string): void;
  failed(failure: ErrorOutcome): void;
}

/** A notification for users. The operator records it as an Event, and `cslb balance` prints it. */
export interface PolicyEvent {
  readonly type: 'Normal' | 'Warning';
  readonly reason: string;
  readonly action: string;
  readonly message: string;
}

export function createPolicyAnnouncer(
  onEvent: (event: PolicyEvent) => void,
  logger: Logger,
): PolicyAnnouncer {
  const emit = (type: PolicyEvent['type'], reason: string, action: string, message: string) =>
    onEvent({ type, reason, action, message });
  const warnAs = (reason: string, logMessage: string) => (message: string) => {
    emit('Warning', reason, 'Evaluate', message);
    logger.warn({ detail: message }, logMessage);
  };
  const unhonouredTags = ({ problems }: Plan) => {
    for (const { subject, reason } of problems.filter(({ kind }) => kind === 'Unhonoured')) {
      emit('Warning', 'TagsNotHonoured', 'Plan', `The BalancePolicy's spec.placement.${subject} ${reason}.`);
    }
  };
  return {
    unhonouredTags,
    planned(plan, planId) {
      const migrations = plan.migrations.map((each) => {
        const vmids = movedGuests(each).map(({ vmid }) => vmid);
        return `${vmids.length === 1 ? 'guest' : 'guests'} ${vmids.join('+')} (${each.source} → ${each.target})`;
      });
      // A drain may leave only one node, which has no imbalance.
      const { value } = plan.imbalance;
      const lowersImbalance = (announcedImbalance(plan) ?? Infinity) < (value ?? 0);
      const aim = present([
        !lowersImbalance &&
          (plan.migrations.find(({ isPreparation }) => !isPreparation) ?? plan.migrations[0])?.purpose,
        value !== undefined && `Imbalance: ${describeImbalanceChange(plan)}.`,
      ]);
      const text = `Plan ${planId} migrates ${abbreviateList(migrations, 10)}.`;
      emit(
        'Normal',
        'Planned',
        'Plan',
        present([text, ...aim, memoryOutlookOf(plan), describeForecast(plan), describeEstimate(plan)]).join(
          ' ',
        ),
      );
      logger.info({ planId, migrations: plan.migrations }, 'Planned migrations');
      unhonouredTags(plan);
    },
    started(entry, upid) {
      logger.info({ migration: entry, upid }, 'Started migration');
    },
    ended(entry, end) {
      const { outcome } = end;
      const message = describeEnd(end);
      const hasSucceeded = outcome === 'Succeeded';
      const why = hasSucceeded && entry.reason !== undefined ? ` Why it was planned: ${entry.reason}` : '';
      const text = `${describeEntry(entry)}: ${message}${why}`;
      emit(hasSucceeded ? 'Normal' : 'Warning', `Migration${outcome}`, 'Migrate', text);
      const fields = { migration: entry, outcome, detail: message };
      logger[hasSucceeded ? 'info' : 'warn'](fields, 'Ended migration');
      const warning = describeLongDowntime(entry, end);
      if (warning !== undefined) emit('Warning', 'LongDowntime', 'Migrate', warning);
    },
    notConverging(entry) {
      const text = `The migration of ${describeEntry(entry)} is ${describeNotConverging(entry)}. Proxmox VE slows the VM down and raises the allowed downtime until the migration can finish. The operator lets it run.`;
      emit('Warning', 'MigrationNotConverging', 'Migrate', text);
      logger.warn({ migration: entry }, 'Migration does not converge');
    },
    overdue(entry) {
      const text = `The migration of ${describeEntry(entry)} takes longer than spec.migration.timeout. The operator does not abort it, so check its task in Proxmox. Task: ${entry.upid ? `\`${entry.upid}\`` : 'not known yet'}.`;
      emit('Warning', 'MigrationOverdue', 'Migrate', text);
      logger.warn({ migration: entry }, 'Migration is overdue');
    },
    adopted(entry) {
      const text = `${describeEntry(entry)} was already running (${entry.upid})`;
      emit('Normal', 'MigrationAdopted', 'Migrate', text);
      logger.info({ migration: entry }, 'Adopted running migration');
    },
    tieOverridden(warning) {
      emit('Warning', 'NodeTieOverridden', 'Migrate', warning);
      logger.warn({ warning }, 'Migrating a guest despite a tie to its node');
    },
    dropped(count, why, isFault) {
      const text = `${count} planned ${count === 1 ? 'migration is' : 'migrations are'} cancelled: ${why}`;
      emit(isFault ? 'Warning' : 'Normal', 'MigrationsDropped', 'Plan', text);
      logger[isFault ? 'warn' : 'info']({ count, why }, 'Dropped planned migrations');
    },
    approvalDiscarded(planId, why) {
      const text =
        why === undefined
          ? `The approval is discarded, because '${planId}' is not the current plan's ID.`
          : `The approval of plan ${planId} is discarded: ${why}.`;
      emit('Normal', 'ApprovalDiscarded', 'Plan', text);
      logger.info({ planId, why }, 'Discarded an approval');
    },
    balanced(message) {
      emit('Normal', 'Balanced', 'Evaluate', message);
      logger.info({ detail: message }, 'Cluster is balanced');
    },
    ruleConflict: warnAs('RuleConflict', 'Cannot satisfy the placement'),
    unmatchedExclusions: warnAs('ExclusionUnmatched', 'Exclusions match nothing'),
    unsharedExclusions: warnAs('ExclusionNotShared', 'Policy may move what another policy excludes'),
    movedBack: warnAs('GuestMovedBack', 'Another user keeps moving guests back'),
    exhausted: warnAs('StrategyExhausted', 'Strategy found nothing to migrate'),
    failed({ event, reason, message }) {
      if (event) emit('Warning', reason, 'Evaluate', message);
    },
  };
}

export function describeEntry(entry: MigrationEntry | HistoryEntry): string {
  const { source, target, companions = [] } = entry;
  const companionNote =
    companions.length === 0 ? '' : ` (with ${abbreviateList(companions.map(({ vmid }) => `guest ${vmid}`))})`;
  return `${describeMovedGuest(entry)}${companionNote} ${source} → ${target}`;
}

/** The message of a finished migration, with its downtime if that is known. */
export function describeEnd({ message, downtime }: MigrationEnd): string {
  return downtime ? `${message} Downtime: ${formatDowntime(downtime.milliseconds)}.` : message;
}

/** Returns a warning if the migration paused a VM for too long, and undefined otherwise. */
export function describeLongDowntime(entry: MigrationEntry, { downtime }: MigrationEnd): string | undefined {
  if (!downtime || !isLongDowntime(downtime)) return undefined;
  return `The migration of ${describeEntry(entry)} paused the VM for ${formatDowntime(downtime.milliseconds)}: check its services. Balancing leaves it alone for the next ${HARD_TO_MIGRATE_DAYS} days.`;
}
