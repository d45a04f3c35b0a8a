import { parseCalendarEvent } from '../../scenario/calendar-event.ts';
import { clockOf } from '../../world/node.ts';
import { parameterError } from '../common/api-error.ts';
import { visibleGuests } from '../common/guest-entry.ts';
import { AUDIT, type Call, get, type Route } from '../common/route.ts';

/** GET /cluster/backup: the scheduled jobs. The simulator does not run them. As in PVE, a disabled job has a `next-run` too. */
function jobs({ cluster, localNode }: Call) {
  return cluster.scenario.backupJobs.map(({ enabled, guests, exclude, legacy, ...job }) => ({
    ...job,
    type: 'vzdump',
    'next-run': legacy ? undefined : startsOf(job.schedule, clockOf(localNode, cluster.now()), 1)[0],
    enabled: enabled ? 1 : 0,
    vmid: guests?.join(','),
    all: guests === undefined && job.pool === undefined ? 1 : undefined,
    exclude: exclude?.join(','),
  }));
}

/** GET /cluster/jobs/schedule-analyze */
function analyzeSchedule({ cluster, localNode, parameters }: Call) {
  const after = 1_000 * (parameters.number('starttime') ?? clockOf(localNode, cluster.now()) / 1_000);
  const starts = startsOf(parameters.text('schedule') ?? '', after, parameters.number('iterations') ?? 10);
  return starts.map((timestamp) => ({ timestamp, utc: new Date(timestamp * 1_000).toUTCString() }));
}

/** Returns a schedule's next starts in epoch seconds. `after` is in milliseconds. */
function startsOf(schedule: string, after: number, count: number): readonly number[] {
  const next = parseCalendarEvent(schedule);
  if (!next) throw parameterError({ schedule: 'invalid format - unable to parse calendar event' });
  const starts: number[] = [];
  for (let time = next(after); starts.length < count && Number.isFinite(time); time = next(time))
    starts.push(time / 1_000);
  return starts;
}

/**
 * Lists the guests that no backup job covers on their current node. As in PVE, a disabled job still covers
 * its guests.
 */
function notBackedUp(call: Call) {
  const uncovered = visibleGuests(call).filter(
    ({ vmid, node, pool }) =>
      !call.cluster.scenario.backupJobs.some((job) => {
        if (job.node !== undefined && job.node !== node) return false;
        if (job.pool !== undefined) return job.pool === pool;
        return job.guests?.includes(vmid) ?? !job.exclude?.includes(vmid);
      }),
  );
  return call.shuffle(uncovered.map(({ vmid, name, type }) => ({ vmid, name, type })));
}

export const backupRoutes: readonly Route[] = [
  get('/cluster/backup', jobs, { permission: AUDIT }),
  get('/cluster/jobs/schedule-analyze', analyzeSchedule, {
    parameters: {
      schedule: { type: 'string' },
      starttime: { type: 'integer', optional: true },
      iterations: { type: 'integer', minimum: 1, maximum: 100, optional: true },
    },
  }),
  get('/cluster/backup-info/not-backed-up', notBackedUp, { permission: AUDIT }),
];
