import { writeFileSync } from 'node:fs';
import { invalidInput } from '../../../src/lib/errors.ts';
import { specOf } from '../policy-balancer.ts';
import { chosenFields, chosenTraces, generatedTraces, type TraceOptions } from '../trace-options.ts';
import { BALANCERS, type BalancerName } from './balancers.ts';
import { figuresOf, type Run, withTotals } from './report.ts';
import { runTrace } from './run-trace.ts';

interface ComparisonOptions extends TraceOptions {
  /** The names of the balancers, separated by commas. */
  readonly balancers?: string;
}

/**
 * Runs each chosen balancer on each chosen trace, or on generated load if there is no trace. Throws
 * `InvalidInput` before the first run.
 */
export async function compareBalancers(
  paths: readonly string[],
  options: ComparisonOptions,
  report: (progress: string) => void,
): Promise<readonly Run[]> {
  const balancers = (options.balancers?.split(',') ?? Object.keys(BALANCERS)).map(balancerNamed);
  const fields = chosenFields(options);
  if ('strategy' in fields) throw invalidInput('Choose the strategy with --balancers, and not with --spec.');
  if (paths.length > 0 && options.offices !== undefined)
    throw invalidInput('--offices generates its own load: leave out --trace.');
  const spec = specOf(fields);
  const traces = paths.length === 0 ? generatedTraces(options) : chosenTraces(paths, options);
  const runs: Run[] = [];
  const save = () => {
    if (options.moves === undefined) return;
    writeFileSync(options.moves, `${JSON.stringify(withTotals(runs))}\n`);
  };
  // A path that cannot be written should fail before the first run.
  save();
  for (const { name, trace } of traces) {
    for (const balancer of balancers) {
      const title = `[${runs.length + 1}/${traces.length * balancers.length}] ${name}, ${balancer}`;
      const score = await runTrace(trace, BALANCERS[balancer](spec), (day, days) =>
        report(`${title}: day ${day} of ${days} ...`),
      );
      for (const fault of score.faults) report(`${title}: ${fault}`);
      report(`${title}: ${figuresOf([score]).join(' / ')}`);
      runs.push({ trace: name, balancer, score });
      save();
    }
  }
  return runs;
}

function balancerNamed(name: string): BalancerName {
  if (isBalancerName(name)) return name;
  throw invalidInput(
    `'${name}' is no balancer; give --balancers some of ${Object.keys(BALANCERS).join(',')}.`,
  );
}

function isBalancerName(name: string): name is BalancerName {
  return Object.hasOwn(BALANCERS, name);
}
