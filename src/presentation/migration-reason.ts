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
 * Splits a migration's reason into a summary and details. If the reason starts with a warning, the warning
 * becomes part of the summary. A reason in an unrecognised format is returned whole as the summary.
 */
export function splitReason(reason: string): MigrationReason {
  const [, purpose, effect] = OPTIMIZE.exec(reason) ?? [];
  if (purpose && effect) {
    // Capitalise only known first words. The text may also start with a node name, whose case must not
    // change.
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
