import { countOf } from '../../lib/text/listing.ts';
import type { FailoverView, NodeState } from '../../presentation/cluster-view.ts';

const STATES: Readonly<Record<Exclude<NodeState, 'Active'>, readonly [label: string, tone: string]>> = {
  Overloaded: ['overloaded', 'tone-bad'],
  Draining: ['set to drain', 'tone-warn'],
  Excluded: ['excluded', ''],
  Maintenance: ['maintenance', 'tone-warn'],
  Offline: ['offline', 'tone-bad'],
  Unknown: ['unreadable', 'tone-warn'],
};

/** A badge for a node that is not in normal service. */
export function StateBadge({ state }: { readonly state: NodeState }) {
  if (state === 'Active') return null;
  const [label, tone] = STATES[state];
  return <span class={`node-badge ${tone}`}>{label}</span>;
}

/**
 * A badge that shows whether the cluster survives the loss of a node. It is green only if all of the node's
 * guests can restart elsewhere.
 */
export function Verdict({ answer, guestsDown }: FailoverView) {
  if (answer === 'Unknown') return <span class="node-badge">Unknown</span>;
  if (answer === 'No') return <span class="node-badge tone-bad">No</span>;
  if (guestsDown) return <span class="node-badge tone-warn">Yes, except {countOf(guestsDown, 'guest')}</span>;
  return <span class="node-badge tone-good">Yes</span>;
}
