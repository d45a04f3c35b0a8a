import { countOf } from '../lib/listing.ts';
import type { PlanView, StepView } from '../presentation/cluster-view.ts';
import { FirstItems } from './first-items.tsx';
import { Reason } from './reason.tsx';

/** Lists the plan's migrations with their reasons, those in flight first. */
export function Plan({ steps, count, effect }: PlanView) {
  const left = count - steps.filter(({ state }) => state === 'Succeeded' || state === 'Failed').length;
  const sorted = steps.toSorted((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state));
  return (
    <section aria-labelledby="plan">
      <h2 id="plan">
        Plan{' '}
        <small>
          {progressOf(left, count)}
          {effect && `, imbalance ${effect}`}
        </small>
      </h2>
      <FirstItems items={sorted} most={6} unknown={count - steps.length}>
        {(step) => <Step key={step.vmid} {...step} />}
      </FirstItems>
    </section>
  );
}

/** @param left The number of migrations that have not ended. */
function progressOf(left: number, count: number): string {
  if (left === 0) return `all ${count} done`;
  return left === count ? countOf(count, 'migration') : `${left} of ${count} still to come`;
}

/** The label of each state. Migrations are listed in this order. */
const WORDS: Readonly<Record<StepView['state'], string>> = {
  Overdue: 'takes too long',
  Running: 'on its way',
  Queued: 'with Proxmox HA',
  Pending: 'begins',
  Failed: '✕ did not work',
  Waiting: 'to come',
  Succeeded: '✓ done',
};
const ORDER = Object.keys(WORDS);
const CLASSES: Readonly<Partial<Record<StepView['state'], string>>> = {
  Overdue: 'failed',
  Failed: 'failed',
  Succeeded: 'done',
};

function Step(step: StepView) {
  const { vmid, type, name, source, target, memory, reason, companions = [], state, progress = '' } = step;
  // Only some states report progress.
  const percentage = Number.parseInt(progress, 10);
  const isMeasured = percentage >= 0;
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
      <span class={`state ${CLASSES[state] ?? ''}`}>{isMeasured ? progress : WORDS[state]}</span>
      {isMeasured && (
        <progress max="100" value={percentage} aria-label={`Migration of ${name}`}>
          {progress}
        </progress>
      )}
      {step.notConverging && <p>Not converging, pause allowed: {step.allowedDowntime ?? 'unknown'}</p>}
      {reason && <Reason text={reason} />}
      {companions.length > 0 && (
        <p>Proxmox HA moves {companions.map((each) => each.name).join(', ')} along.</p>
      )}
    </li>
  );
}
