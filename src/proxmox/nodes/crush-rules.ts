import type { CrushSelection } from '../../balancing/outage/ceph-state.ts';

/** Parses the rules of a decompiled CRUSH map, by their ID. A rule with an unknown step is left out. */
export function parseCrushRules(map: string): ReadonlyMap<number, readonly CrushSelection[]> {
  const rules = new Map<number, readonly CrushSelection[]>();
  // The client replaces line breaks and tabs in responses, so parse the map by words instead of lines.
  const words = ` ${map.replace(/[^!-~]+/g, ' ')}`;
  for (const block of words.split(/ rule \S+ \{/).slice(1)) {
    const [head = '', ...steps] = (block.split('}')[0] ?? '').split(' step ');
    const id = / id (\d+)/.exec(head)?.[1];
    const selections = parseSteps(steps.map((step) => step.trim().split(' ')));
    if (id !== undefined && selections !== undefined) rules.set(Number(id), selections);
  }
  return rules;
}

/** The maximum number of steps in a rule. Steps are evaluated recursively, and real rules have only a few. */
const MAX_STEPS = 64;

function parseSteps(lines: readonly (readonly string[])[]): readonly CrushSelection[] | undefined {
  if (lines.length > MAX_STEPS) return undefined;
  const selections: CrushSelection[] = [];
  let open: CrushSelection | undefined;
  for (const [verb = '', ...words] of lines) {
    if (verb.startsWith('set_')) continue;
    const count = Number(words.at(-3));
    if (verb === 'take') {
      open = { root: words[0] ?? '', deviceClass: words[2], steps: [] };
    } else if (open && verb.startsWith('choose') && Number.isInteger(count)) {
      open = { ...open, steps: [...open.steps, { count, type: words.at(-1) ?? '' }] };
    } else if (open && verb === 'emit' && open.steps.length > 0) {
      selections.push(open);
      open = undefined;
    } else {
      return undefined;
    }
  }
  return selections;
}
