import { findCondition } from '../../../../src/api/condition-updates.ts';
import type { ConditionType } from '../../../../src/api/conditions.ts';
import { ACCEPT_HARM, RETRY_NODES } from '../../../../src/api/resource.ts';
import type { Clock } from '../../../../src/lib/clock.ts';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import type { StoredCluster, StoredMaintenance, StoredPolicy } from '../../../../src/resources/kinds.ts';
import type { FakeApiClient } from '../../kubernetes/fake-api-client.ts';
import { HOUR_MS, MINUTE_MS } from './calendar.ts';

type Stored = StoredCluster | StoredPolicy | StoredMaintenance;

/** A stall that lasts for a working day needs a person. */
const PERSON_MS = 8 * HOUR_MS;

interface Alarm {
  readonly kind: 'PveCluster' | 'BalancePolicy' | 'NodeMaintenance';
  readonly counter: 'criticalAlerts' | 'stalls' | 'stallsForPerson';
  /** How long the cause must last, like an alert's `for`. */
  readonly forMs: number;
  /** Describes the cause, or returns undefined if there is none. */
  causeIn(object: Stored): string | undefined;
}

const condition = (type: ConditionType, wanted: 'True' | 'False') => (object: Stored) => {
  const found = findCondition(object.status?.conditions, type);
  return found?.status === wanted ? `${found.reason}: ${found.message}` : undefined;
};

function harmIn({ status = {} }: Stored): string | undefined {
  const guests = ('harmedGuests' in status && status.harmedGuests) || [];
  const open = guests.filter(({ acceptedTime }) => acceptedTime === undefined);
  return open.length === 0 ? undefined : JSON.stringify(open);
}

const stall = condition('Stalled', 'True');

/** The chart's critical alerts about a cluster, and the stalls. */
const ALARMS: readonly Alarm[] = [
  { kind: 'PveCluster', counter: 'criticalAlerts', forMs: 0, causeIn: harmIn },
  {
    kind: 'PveCluster',
    counter: 'criticalAlerts',
    forMs: 5 * MINUTE_MS,
    causeIn: condition('Quorate', 'False'),
  },
  { kind: 'NodeMaintenance', counter: 'criticalAlerts', forMs: MINUTE_MS, causeIn: stall },
  ...(['BalancePolicy', 'NodeMaintenance'] as const).flatMap((kind): readonly Alarm[] => [
    { kind, counter: 'stalls', forMs: 0, causeIn: stall },
    { kind, counter: 'stallsForPerson', forMs: PERSON_MS, causeIn: stall },
  ]),
];

/** Notes what would page a person. That person accepts the harm and retries the nodes, so that the run goes on. */
export function createSiteAlarms(api: FakeApiClient, clock: Clock) {
  const found: Record<Alarm['counter'], string[]> = { criticalAlerts: [], stalls: [], stallsForPerson: [] };
  const pending = new Map<Alarm, { readonly since: number; hasFired: boolean }>();

  function annotate(object: Stored, name: string): void {
    const annotations = { ...object.metadata.annotations, [name]: formatTime(clock.now()) };
    api.put({ ...object, metadata: { ...object.metadata, annotations } });
  }

  function check(alarm: Alarm): void {
    const [object] = api.all<Stored>(alarm.kind);
    const cause = object && alarm.causeIn(object);
    if (!object || cause === undefined) {
      pending.delete(alarm);
      return;
    }
    const state = pending.get(alarm) ?? { since: clock.now(), hasFired: false };
    pending.set(alarm, state);
    if (state.hasFired || clock.now() - state.since < alarm.forMs) return;
    state.hasFired = true;
    found[alarm.counter].push(`${formatTime(state.since)} ${alarm.kind} ${cause}`);
    if (alarm.counter !== 'stallsForPerson') return;
    for (const cluster of api.all<Stored>('PveCluster')) annotate(cluster, ACCEPT_HARM);
    annotate(object, RETRY_NODES);
  }

  return {
    found,
    check: () => ALARMS.forEach(check),
    /** Whether a cause is present that has not lasted long enough for a verdict. */
    isUndecided: () => [...pending.values()].some(({ hasFired }) => !hasFired),
  };
}
