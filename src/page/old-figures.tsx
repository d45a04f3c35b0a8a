import type { ClusterView } from '../presentation/cluster-view.ts';
import type { Trouble } from '../presentation/page-data.ts';
import { SignIcon } from './sign-icon.tsx';
import { shortTime, useNow } from './times.tsx';

/** A banner that shows since when the data has been stale, and why. */
export function OldFigures({ since, message }: Trouble) {
  return (
    <p class="trouble" role="status">
      <SignIcon sign="Wrong" />
      <span>
        <b>Old figures, since {shortTime(since)}.</b> {message}
      </span>
    </p>
  );
}

/** How late an evaluation may be. An operator restart takes about a minute. */
const PATIENCE_MS = 180_000;

/** Warns about an overdue evaluation, unless a known error already explains the delay. */
export function Overdue({ next, evaluated, sign }: Pick<ClusterView, 'next' | 'evaluated' | 'sign'>) {
  const now = useNow();
  // The next evaluation is postponed while guests migrate.
  const isExplained = sign === 'Wrong' || sign === 'Working';
  if (!next || !evaluated || isExplained || now - Date.parse(next) < PATIENCE_MS) return null;
  const message = 'The operator has not looked at this cluster since. Is it running?';
  return <OldFigures since={evaluated} message={message} />;
}
