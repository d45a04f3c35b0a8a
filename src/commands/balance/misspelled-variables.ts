import { editDistance, similarName } from '../../lib/text/similar-name.ts';

/** Matches the prefix of our variables, also as pve-cslb's README misspells it. */
export const VARIABLE_PREFIX = /^C(?:SL|LS)B_/i;

const MAX_TYPOS = 2;

/**
 * Returns the known variable that an unknown one was probably meant to be. A name that resembles none is left
 * alone, because scripts, hooks and Kubernetes Services set variables with our prefix too.
 */
export function intendedVariable(name: string, known: readonly string[]): string | undefined {
  if (!VARIABLE_PREFIX.test(name) || known.includes(name)) return undefined;
  const given = stemOf(name);
  const distanceTo = (variable: string) => editDistance(given, stemOf(variable));
  return known
    .filter((variable) => distanceTo(variable) <= MAX_TYPOS || sharesTopic(given, stemOf(variable)))
    .sort((left, right) => distanceTo(left) - distanceTo(right))[0];
}

function stemOf(variable: string): string {
  return variable.replace(VARIABLE_PREFIX, '').toUpperCase();
}

/** Whether both names are about exclusions, or begin with nearly the same word. `NO` is too short to be a topic. */
function sharesTopic(given: string, known: string): boolean {
  const [topic = ''] = known.split('_');
  if (topic === 'EXCLUDE' && given.includes('EXCL')) return true;
  return topic.length > 2 && similarName(topic, given.split('_', 1)) !== undefined;
}
