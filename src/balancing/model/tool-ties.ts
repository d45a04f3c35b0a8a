import { present } from '../../lib/text/listing.ts';
import { examined, type Guest } from './cluster.ts';
import type { TieKind } from './guest-examination.ts';
import { ignoreTiesTerm, type TieTerms } from './setting-terms.ts';

/**
 * Explains the ties of guests that another tool manages. A guest's own reason names only the tool's mark, so that an
 * output about many guests states the risk and the advice once.
 */

const RISKS = {
  OtherTool:
    "If a VM moves, Terraform may destroy it, unless its resource has `lifecycle { ignore_changes = [node_name] }` (Telmate's provider: `target_nodes`; Pulumi: `ignoreChanges`).",
  NodeBoundTool: 'A tool that looks for a guest only on its node loses it after a move, or creates it again.',
} as const satisfies Partial<Record<TieKind, string>>;

export function isToolTie(kind: TieKind): kind is keyof typeof RISKS {
  return kind in RISKS;
}

/** Returns a sentence for each of these kinds that concerns a tool. */
export function describeToolRisks(kinds: readonly TieKind[]): readonly string[] {
  return [...new Set(kinds)].filter(isToolTie).map((kind) => RISKS[kind]);
}

/**
 * Says what the tools' guests risk, and which setting lets them move. If that is safe for some guests, the setting frees
 * only those. Returns undefined if no kind concerns a tool.
 *
 * @param kinds The kinds of ties that hold the guests.
 * @param furtherKinds The guests' other ties that the setting has to list too.
 */
export function adviseOnTools(
  guests: readonly Guest[],
  kinds: readonly TieKind[],
  settings: TieTerms,
  furtherKinds: readonly TieKind[] = [],
): string | undefined {
  const setting = (kind: TieKind) => `\`${ignoreTiesTerm(settings, kind, ...furtherKinds)}\``;
  const boundRisk = kinds.includes('NodeBoundTool') && RISKS.NodeBoundTool;
  if (kinds.includes('OtherTool')) {
    const sentences = mayLackTool(guests)
      ? [
          `Without Terraform, the setting ${setting('OtherTool')} alone is enough.`,
          RISKS.OtherTool,
          'With Terraform, add that line first.',
        ]
      : [RISKS.OtherTool, `Add that, and then let the VMs move with ${setting('OtherTool')}.`];
    return present([...sentences, boundRisk]).join(' ');
  }
  return boundRisk ? `${boundRisk} To accept that risk, use ${setting('NodeBoundTool')}.` : undefined;
}

/** Whether only a mark that a script may have left too says that Terraform manages these guests. */
function mayLackTool(guests: readonly Guest[]): boolean {
  const ties = guests.flatMap((guest) => examined(guest)?.ties ?? []);
  return ties.every(({ kind, isAmbiguousMark }) => kind !== 'OtherTool' || isAmbiguousMark);
}
