import { ascending, partition, unique } from '../../lib/collections.ts';
import { abbreviateList, present } from '../../lib/text/listing.ts';
import { asSentence } from '../../lib/text/sentence.ts';
import { shortenMessage } from '../../lib/text/shortened-text.ts';
import { formatTime } from '../../lib/timestamp.ts';
import { type Cluster, examined, type Guest } from '../model/cluster.ts';
import type { ReplicaDoubt } from '../model/guest-examination.ts';
import { guestLabel } from '../model/guest-name.ts';
import { type Plan, targetsOf } from '../model/plan.ts';
import { withNotes } from './migration-notes.ts';

/**
 * Names the replication jobs that are not known to work. Such a job blocks nothing, because jobs also fail while
 * their target reboots (docs/development/decisions/node-ties.md#failing-replication).
 */

type DoubtfulJob = ReplicaDoubt & { readonly guest: Guest };
type ReadJob = Exclude<DoubtfulJob, { kind: 'Unread' }>;

/** More jobs than this are only listed, because one full pool makes all jobs to its node fail. */
const MAX_DESCRIBED_JOBS = 3;
/** A stored plan cuts each migration's text off, and has room for this much after its purpose. */
const MAX_PLAN_NOTE_LENGTH = 200;

/** @param target Selects the job that a migration to this node runs. Without it, all jobs of the guest count. */
function doubtfulJobs(guest: Guest, target?: string): readonly DoubtfulJob[] {
  const doubts = examined(guest)?.replicaDoubts ?? [];
  return doubts.flatMap((doubt) => ((target ?? doubt.target) === doubt.target ? [{ ...doubt, guest }] : []));
}

/** Returns the notes for guests that are about to migrate. A guest has no target if HA chooses the target. */
export function migrationReplicaNotes(
  moves: readonly { readonly guest: Guest; readonly target?: string | undefined }[],
): readonly string[] {
  const jobs = moves.flatMap(({ guest, target }) => doubtfulJobs(guest, target));
  return describeJobs(jobs, effectOnMigration);
}

function effectOnMigration({ kind, guest }: ReadJob): string {
  if (kind === 'NeverSynced') return 'the migration copies all its disks';
  const isRestarted = guest.type === 'lxc' && guest.status !== 'stopped';
  return `the migration may fail${isRestarted ? ' and restart the container for nothing' : ''}`;
}

/** Returns the notes for a failover check, which counts every enabled job as a replica. */
export function failoverReplicaNotes({ guests }: Pick<Cluster, 'guests'>): readonly string[] {
  const jobs = guests
    .filter(({ status }) => status !== 'stopped')
    .flatMap((guest) => doubtfulJobs(guest))
    .filter(({ guest, target }) => !guest.disabledReplicationTargets?.includes(target));
  return describeJobs(jobs, (job) =>
    job.kind === 'Failing' && job.syncTime !== undefined
      ? `a restart there loses all changes since ${formatTime(job.syncTime)}`
      : 'the guest may have no disks to start from there',
  );
}

/** Appends a note on its replication job to each migration's `purpose` and `reason`. */
export function withReplicaNotes(plan: Plan, { guests }: Pick<Cluster, 'guests'>): Plan {
  const targets = targetsOf(plan.migrations);
  const doubtfulGuests = guests.filter((guest) => targets.has(guest.vmid) && examined(guest)?.replicaDoubts);
  if (doubtfulGuests.length === 0) return plan;
  const migrations = plan.migrations.map((migration) => {
    const { target, companions } = migration;
    const movedGuests = doubtfulGuests.filter(({ vmid }) =>
      [migration, ...companions].some((each) => each.vmid === vmid),
    );
    const notes = migrationReplicaNotes(movedGuests.map((guest) => ({ guest, target }))).map((note) =>
      shortenMessage(note, MAX_PLAN_NOTE_LENGTH),
    );
    return withNotes(migration, notes);
  });
  return { ...plan, migrations };
}

function describeJobs(
  jobs: readonly DoubtfulJob[],
  consequenceOf: (job: ReadJob) => string,
): readonly string[] {
  const sortedJobs = jobs.toSorted(ascending(({ guest }) => guest.vmid));
  const [failingJobs, unsyncedJobs] = partition(
    sortedJobs.filter((job) => job.kind !== 'Unread'),
    ({ kind }) => kind === 'Failing',
  );
  const readJobs = [...failingJobs, ...unsyncedJobs];
  const furtherJobs = readJobs.slice(MAX_DESCRIBED_JOBS);
  const unreadJobs = sortedJobs.filter(({ kind }) => kind === 'Unread');
  const vmidsIn = (group: readonly DoubtfulJob[]) =>
    abbreviateList(unique(group.map(({ guest }) => String(guest.vmid))));
  const advice = "run `pvesr status` on each guest's node";
  return present([
    ...readJobs.slice(0, MAX_DESCRIBED_JOBS).map((job) => describeJob(job, consequenceOf(job))),
    furtherJobs.length > 0 && `The replication of ${vmidsIn(furtherJobs)} is not current either: ${advice}.`,
    unreadJobs.length > 0 &&
      `It is unknown whether the replication of ${vmidsIn(unreadJobs)} works: ${advice}.`,
  ]);
}

/** The error comes last, because a stored note is cut off. */
function describeJob(job: ReadJob, consequence: string): string {
  const subject = `The replication of ${guestLabel(job.guest)} to ${job.target}`;
  if (job.kind === 'NeverSynced') return `${subject} has not completed a run yet, so ${consequence}.`;
  return present([
    `${subject} fails, so ${consequence}.`,
    job.error && asSentence(`Its error: ${job.error}`),
  ]).join(' ');
}
