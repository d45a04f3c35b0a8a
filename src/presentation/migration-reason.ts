/** A migration's stored reason, split into a short sentence and the numbers behind it. */
export interface MigrationReason {
  readonly summary: string;
  readonly details: readonly string[];
}

/** Matches an Optimize reason, such as `evens out the load: CPU pve1 30.0% to 25.0%, ...`. */
const OPTIMIZE = /^(.+?): ((?:CPU|memory) \S+ \d+\.\d%.*)$/;
/** Matches a Cslb reason, such as `pve1 weighs 260, ...` or `pve1 is overloaded (...`. */
const CSLB = /^(.*\. )?((\S+) (weighs \d|is overloaded \().*)$/;

/**
 * Splits a reason. A warning in front of it stays in the summary, and text of any other form is kept whole.
 */
export function splitReason(reason: string): MigrationReason {
  const [, purpose, effect] = OPTIMIZE.exec(reason) ?? [];
  if (purpose && effect) {
    // A purpose may start with a node's name, whose case must not change.
    const summary = purpose.replace(
      /(?<=^|\. )(?:evens|relieves|resolves|makes|helps|rule) /,
      (word) => word.charAt(0).toUpperCase() + word.slice(1),
    );
    return { summary: `${summary}.`, details: effect.split('; ') };
  }
  const [, warning = '', numbers, source, finding] = CSLB.exec(reason) ?? [];
  if (!numbers) return { summary: reason, details: [] };
  const state = finding?.startsWith('weighs') ? 'busier than the rest' : 'overloaded';
  return { summary: `${warning}Relieves ${source}, which is ${state}.`, details: [numbers] };
}
