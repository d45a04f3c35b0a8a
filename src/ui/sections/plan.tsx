import type { MigrationView, PlanView } from '../../presentation/cluster-view.ts';
import { isInFlight } from '../../presentation/guest-migrations.ts';
import { FirstItems } from '../components/first-items.tsx';
import { Message } from '../components/quoted-code.tsx';
import { Reason } from '../components/reason.tsx';

interface Freshness {
  /** Whether the status is outdated, so that an unfinished migration may be in any state by now. */
  readonly isStale: boolean;
}

/** Lists the plan's migrations with their reasons, those in flight first. */
export function Plan({ migrations, count, summary, outlook, maintenance, isStale }: PlanView & Freshness) {
  const sorted = migrations.toSorted((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state));
  return (
    <section aria-labelledby="plan">
      <h2 id="plan">
        {maintenance === undefined ? 'Plan' : `Plan of maintenance ${maintenance}`} <small>{summary}</small>
      </h2>
      {outlook && <p class="outlook">{outlook}</p>}
      <FirstItems items={sorted} most={6} unknown={count - migrations.length}>
        {(migration) => <Migration key={migration.vmid} {...migration} isStale={isStale} />}
      </FirstItems>
    </section>
  );
}

/** The label of each state. Migrations are listed in this order. */
const STATE_LABELS: Readonly<Record<MigrationView['state'], string>> = {
  Overdue: 'overdue',
  Running: 'migrating',
  Queued: 'with Proxmox HA',
  Pending: 'starting',
  Failed: '✕ failed',
  Waiting: 'planned',
  Superseded: 'superseded',
  Succeeded: '✓ done',
};
const ORDER = Object.keys(STATE_LABELS);
const CLASSES: Readonly<Partial<Record<MigrationView['state'], string>>> = {
  Overdue: 'failed',
  Failed: 'failed',
  Succeeded: 'done',
};

function Migration(migration: MigrationView & Freshness) {
  const {
    vmid,
    type,
    name,
    source,
    target,
    memory,
    reason,
    companions = [],
    state,
    progress = '',
  } = migration;
  // This is NaN if the migration reports no progress in its current state.
  const percentage = Number.parseInt(progress, 10);
  const isUnknown = migration.isStale && isInFlight(migration);
  const isMeasured = percentage >= 0 && !isUnknown;
  const stateLabel = migration.isForecast ? 'forecast' : STATE_LABELS[state];
  const label = isMeasured && state !== 'Overdue' ? progress : stateLabel;
  return (
    <li class="step">
      <span>
        <b>{name}</b> {vmid}
        {type === 'lxc' && ', restarts'}
      </span>
      <span class="way">
        {source} → <b>{target}</b>
        {memory && `, ${memory}`}
      </span>
      <span class={`state ${CLASSES[state] ?? ''}`}>{isUnknown ? 'state unknown' : label}</span>
      {isMeasured && (
        <progress max="100" value={percentage} aria-label={`Migration of ${name}`}>
          {progress}
        </progress>
      )}
      {migration.error && <Message class="failed" text={migration.error} />}
      {migration.notConverging && (
        <p>Not converging, pause allowed: {migration.allowedDowntime ?? 'unknown'}</p>
      )}
      {reason && <Reason purpose={migration.purpose} reason={reason} />}
      {companions.length > 0 && (
        <p>Proxmox HA moves {companions.map((each) => each.name).join(', ')} along.</p>
      )}
    </li>
  );
}
