// Repeats tests in a shuffled order until one fails.
//
//   node scripts/test/deflake.ts [--seed N] [--rounds N] [--grep WORD] [TIER] [SUITE ...] [FILE ...]
//
// By default it repeats the core tier without end, and starts with a random seed.
import { spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { parseArgs } from 'node:util';
import { messageOf } from '../../src/lib/errors.ts';
import { shellQuote } from '../../src/lib/text/shell-quote.ts';

function wholeNumber(name: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new Error(`--${name} must be a whole number above 0, such as 3.`);
}

/** Returns whether every round has passed. */
function deflake(): boolean {
  const { values, positionals } = parseArgs({
    options: { seed: { type: 'string' }, rounds: { type: 'string' }, grep: { type: 'string' } },
    allowPositionals: true,
  });
  const firstSeed = wholeNumber('seed', values.seed) ?? randomInt(1, 1_000_000);
  const rounds = wholeNumber('rounds', values.rounds) ?? Number.POSITIVE_INFINITY;
  const selection = [
    ...(positionals.length === 0 ? ['core'] : positionals),
    ...(values.grep === undefined ? [] : ['--grep', values.grep]),
  ];
  for (let round = 1; round <= rounds; round += 1) {
    const seed = String(firstSeed + round - 1);
    console.log(`Round ${round}, with the seed ${seed}`);
    const env = { ...process.env, TEST_SHUFFLE_SEED: seed };
    const { status } = spawnSync(process.execPath, ['scripts/test.ts', ...selection], {
      env,
      stdio: 'inherit',
    });
    if (status === 0) continue;
    const command = `npm run test:deflake -- --rounds 1 --seed ${seed} ${selection.map(shellQuote).join(' ')}`;
    console.error(`Round ${round} failed. To repeat it in the same order: ${command}`);
    return false;
  }
  return true;
}

try {
  process.exitCode = deflake() ? 0 : 1;
} catch (error) {
  console.error(messageOf(error));
  process.exitCode = 2;
}
