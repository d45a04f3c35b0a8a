import { stringify } from 'yaml';
import { BLOCK_REASONS } from '../../api/block-reasons.ts';
import { API_VERSION } from '../../api/resource.ts';
import type { Movability } from '../../balancing/diagnostics/movability.ts';
import { describeRemedy } from '../../balancing/diagnostics/remedy.ts';
import { byVmid } from '../../balancing/model/order.ts';
import { type MovePermission, needsNewPolicy, withPermissions } from '../../balancing/model/permissions.ts';
import type { SkippedGuest } from '../../balancing/model/plan.ts';
import { termsOf } from '../../balancing/model/setting-terms.ts';
import { indexBy } from '../../lib/collections.ts';
import { fieldsOf } from '../../lib/fields.ts';
import { countOf, describeAlike, present } from '../../lib/text/listing.ts';
import { type MovabilitySummary, summarizeMovability } from '../../presentation/movability-summary.ts';
import type { TableView } from '../terminal/plan-lines.ts';
import { noteLines, printable, wrapText, wrapWithPrefix } from '../terminal/table.ts';
import type { PlanPreview } from './plan-preview.ts';

/** The parts of a plan's text that are about the guests that stay. No guest is in two of them. */

const MAX_NAMED_GUESTS = 3;

type Staying = Pick<SkippedGuest, 'vmid' | 'name' | 'reason'>;

/** Says how many guests can move, and names the others with their reasons. It stands out if few can move. */
export function boundLines(preview: PlanPreview, view: TableView): readonly string[] {
  const { movability, boundGuests, toolAdvice, impasse } = preview;
  const summary = summarizeMovability(movability);
  if (summary === undefined) return [];
  const bound = boundGuests.length;
  // The count ignores momentary obstacles, and would contradict a list in which every other guest stays for now.
  const isMisleading =
    bound < movability.guests && waitingGuests(preview).length + bound >= movability.guests;
  if (isMisleading && bound === 0) return [];
  const lines = wrapText(
    isMisleading ? `${countOf(bound, 'guest')} cannot move:` : headingOf(summary, movability, bound),
  );
  return [
    ...(summary.isFew ? lines.map((line) => view.style('yellow', line)) : lines),
    ...groupLines(boundGuests, view),
    ...(toolAdvice && !impasse ? wrapText(toolAdvice) : []),
  ];
}

function headingOf({ count }: MovabilitySummary, { guests, movable }: Movability, bound: number): string {
  const unknown = guests - movable - bound;
  return present([
    count,
    unknown > 0 && `${unknown} ${unknown === 1 ? 'has' : 'have'} not been fully checked.`,
    bound > 0 && bound < guests && `${bound === 1 ? 'This one' : 'These'} cannot:`,
  ]).join(' ');
}

/** Names the guests that are not bound to their nodes, but that the plan could not move. */
export function waitingLines(preview: PlanPreview, view: TableView): readonly string[] {
  const waiting = waitingGuests(preview);
  if (waiting.length === 0) return [];
  const verb = waiting.length === 1 ? 'stays' : 'stay';
  return [`${countOf(waiting.length, 'guest')} ${verb} for now:`, ...groupLines(waiting, view)];
}

function waitingGuests({ job, guests, boundGuests }: PlanPreview): readonly Staying[] {
  // The plan does not know about the guests that were examined after it was made.
  const blocked = guests.guests.flatMap(({ vmid, name, reason, detail }) =>
    name !== undefined && detail !== undefined && reason in BLOCK_REASONS
      ? [{ vmid, name, block: reason, reason: detail }]
      : [],
  );
  const bound = new Set(boundGuests.map(({ vmid }) => vmid));
  return [...indexBy([...job.skipped, ...blocked], ({ vmid }) => vmid).values()]
    .filter(({ vmid, block }) => !bound.has(vmid) && block !== 'Template')
    .sort(byVmid);
}

/** Groups guests by their reason, and names the first of each group, or all in a verbose view. */
function groupLines(staying: readonly Staying[], { isVerbose }: TableView): readonly string[] {
  const groups = [...Map.groupBy(staying, ({ reason }) => reason)].sort(
    ([left, some], [right, others]) => others.length - some.length || (left < right ? -1 : 1),
  );
  return groups.flatMap(([reason, guests]) => {
    const named = guests.map(({ vmid, name }) => `${printable(name, 20)} (${vmid})`.trim());
    const text = describeAlike(named, reason, isVerbose ? named.length : MAX_NAMED_GUESTS);
    return wrapWithPrefix('   - ', printable(text));
  });
}

/** Says which settings free bound guests, if any do. */
export function remedyLines({ remedy, cluster }: PlanPreview): readonly string[] {
  return remedy === undefined ? [] : wrapText(describeRemedy(remedy, termsOf(cluster)));
}

/** Says why the plan is empty and what ends that. A user who needs a first policy for it gets one to save. */
export function adviceLines(preview: PlanPreview): readonly string[] {
  const { plan, impasse, cluster } = preview;
  if (impasse === undefined) return remedyLines(preview);
  if (plan.impasse?.permissions === undefined) return noteLines([impasse]);
  const { cause, remedy, permissions } = plan.impasse;
  const terms = termsOf(cluster);
  if (terms.overridesContainers) return noteLines(present([cause, remedy]));
  if (!needsNewPolicy(permissions, terms))
    return [...noteLines(present([cause, remedy])), ...specLines(permissions, preview)];
  return [
    ...noteLines(present([cause, `${remedy} This policy is enough:`])),
    '',
    ...firstPolicy(permissions, preview).map((line) => `  ${line}`),
  ];
}

/** Returns the policy's fields that the remedy changes, indented as in its file. A spec in flow style takes no lines. */
function specLines(
  permissions: readonly MovePermission[],
  { plan, cluster: { policySource } }: PlanPreview,
): readonly string[] {
  const lines = (policySource?.text ?? '').split(/\r?\n/);
  const specAt = lines.findIndex((line) => line.startsWith('spec:'));
  const firstField = lines.find((line, at) => specAt >= 0 && at > specAt && !/^\s*(?:#|$)/.test(line));
  const [, indent] = /^( +)\w/.exec(firstField ?? '') ?? [];
  if (indent === undefined) return [];
  const statedSpec = fieldsOf(policySource?.statedSpec);
  const fields = {
    ...(plan.impasse?.needsOptimize && { strategy: 'Optimize' }),
    migration: withPermissions(fieldsOf(statedSpec.migration), permissions),
  };
  const statedNames = Object.keys(fields).flatMap((name) => (name in statedSpec ? `\`${name}\`` : []));
  return [
    statedNames.length === 0
      ? 'To do that, add these lines to `spec`:'
      : `To do that, replace ${statedNames.join(' and ')} with these lines:`,
    '',
    ...stringify(fields)
      .trimEnd()
      .split('\n')
      .map((line) => indent + line),
  ];
}

function firstPolicy(permissions: readonly MovePermission[], { plan }: PlanPreview): readonly string[] {
  return [
    `apiVersion: ${API_VERSION}`,
    'kind: BalancePolicy',
    'metadata: {name: cslb}',
    'spec:',
    '  clusterRef: {name: cslb}',
    `  strategy: ${plan.impasse?.needsOptimize ? 'Optimize' : plan.strategy}`,
    '  mode: DryRun # Automatic migrates guests',
    '  migration:',
    ...Object.entries(withPermissions({}, permissions)).map(([key, value]) => `    ${key}: ${value}`),
  ];
}
