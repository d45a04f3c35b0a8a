// Demonstrates balancing on a real Kubernetes API server and a simulated Proxmox VE cluster, in about a
// minute:
//
//   node scripts/demo.ts [--maintenance] [--keep]
//   node scripts/demo.ts --playground
//
// If no API server can be fetched, `cslb balance` balances the cluster instead, and a playground fails.
// Exits with 0 if the cluster was balanced, or at the end of a playground. Otherwise prints the error and exits with 1.
import { parseArgs } from 'node:util';
import { styleFor } from '../src/commands/terminal/style.ts';
import { systemClock } from '../src/lib/clock.ts';
import { messageOf } from '../src/lib/errors.ts';
import { balance, connect } from './demo/balancing.ts';
import { aborted, Interruption, interruptionSignal } from './demo/interruption.ts';
import { type Lab, startLab } from './demo/lab.ts';
import { maintain } from './demo/maintenance.ts';
import { ensureDemoTools } from './demo/missing-tools.ts';
import { failureReport } from './demo/output/failure-report.ts';
import { keepRunningInstructions, shellInstructions } from './demo/output/invitation.ts';
import { historyTable } from './demo/output/migration-history.ts';
import { createStep } from './demo/output/step.ts';
import { startWebUi } from './demo/page.ts';
import { runPlayground } from './demo/playground.ts';
import { NAMESPACE } from './demo/values.ts';

const USAGE = `Usage: npm run demo [-- --maintenance] [--keep]
       npm run demo -- --playground

Starts a Kubernetes API server, a simulated Proxmox VE cluster that is badly balanced, and the operator; shows in your browser and
here how it is balanced. With --maintenance two nodes are then emptied and rebooted, which takes some minutes more. With --keep everything
goes on running afterwards, until Ctrl-C.

With --playground it starts only the two clusters, and you install and connect the operator yourself, as README.md shows.
`;

const WIDTH_OF_BOTH = 104;

const output = process.stdout;
const style = styleFor({ env: process.env, isTerminal: output.isTTY === true });

async function runDemo({ keep, maintenance, playground }: Options): Promise<number> {
  const interrupted = interruptionSignal();
  const step = createStep(output, style);
  let lab: Lab | undefined;
  let closePage = async () => {};
  try {
    const audience = { output, style, env: process.env, clock: systemClock, signal: interrupted };
    const hasTools = await ensureDemoTools(audience, playground ? 'required' : 'optional');
    if (!hasTools) return 0;
    if (playground) {
      await runPlayground(step, output, interrupted);
      return 0;
    }
    lab = await startLab(step, interrupted);
    await connect(lab, step, interrupted);
    closePage = await startWebUi(lab, output, describeEnd({ keep, maintenance }));
    output.write(`\nTo look at it from another terminal:\n${shellInstructions(lab, 'get bpol --watch')}\n`);
    const start = performance.now();
    const policy = await balance(lab, output, style, interrupted);
    const history = policy.status?.history ?? [];
    const seconds = Math.round((performance.now() - start) / 1000);
    for (const kinds of listings()) {
      output.write(`\n${style('dim', '$')} kubectl get ${kinds} --namespace ${NAMESPACE}\n`);
      output.write(await lab.kubectl(['get', kinds, '--namespace', NAMESPACE]));
    }
    output.write(`\n${historyTable(history).join('\n')}\n\n`);
    output.write(style('green', `Balanced after ${history.length} migrations in ${seconds} s.`));
    if (maintenance) {
      await maintain(lab, output, style, interrupted);
      output.write(`\n${style('dim', '$')} kubectl get nmaint --namespace ${NAMESPACE}\n`);
      output.write(await lab.kubectl(['get', 'nmaint', '--namespace', NAMESPACE]));
      output.write(style('green', '\nRebooted two nodes. No guest was shut down.'));
    }
    if (!keep) {
      output.write(
        ` The demo and its web UI end here.\n${keepAdvice(maintenance)}\nTry next: npm run demo -- --playground\n`,
      );
      return 0;
    }
    output.write(' Everything goes on running until Ctrl-C.\n');
    output.write(keepRunningInstructions(lab, lab.simulated.speed));
    await aborted(AbortSignal.any([interrupted, lab.operator.ended]));
    if (interrupted.aborted) return 0;
    throw lab.operator.ended.reason;
  } catch (error) {
    // Ctrl-C also ends the servers, and their error may arrive before the signal.
    const interruption: unknown = interrupted.aborted ? interrupted.reason : error;
    if (interruption instanceof Interruption) {
      output.write(`\n${interruption.message}.\n`);
      return interruption.exitCode;
    }
    process.stderr.write(lab ? failureReport(error, lab) : `The demo failed: ${messageOf(error)}\n`);
    return 1;
  } finally {
    await closePage();
    await lab?.stop();
  }
}

function describeEnd({ keep, maintenance }: Pick<Options, 'keep' | 'maintenance'>): string {
  if (keep) return 'The demo runs until Ctrl-C.';
  return `The demo ends once ${maintenance ? 'two nodes have rebooted' : 'the cluster is balanced'}.\n${keepAdvice(maintenance)}`;
}

function keepAdvice(maintenance: boolean): string {
  return `To keep the web UI open: npm run demo -- ${maintenance ? '--maintenance ' : ''}--keep`;
}

/**
 * Returns the kinds to list in each kubectl call. Listing both together prefixes each name with its kind,
 * which needs a wider terminal.
 */
function listings(): readonly string[] {
  return output.isTTY && output.columns < WIDTH_OF_BOTH ? ['pve', 'bpol'] : ['pve,bpol'];
}

interface Options {
  readonly keep: boolean;
  readonly maintenance: boolean;
  readonly playground: boolean;
}

function readOptions(): Options | undefined {
  try {
    const { values } = parseArgs({
      options: {
        keep: { type: 'boolean', default: false },
        maintenance: { type: 'boolean', default: false },
        playground: { type: 'boolean', default: false },
        help: { type: 'boolean' },
      },
    });
    if (values.playground && (values.keep || values.maintenance))
      throw new Error('--playground takes no other option.');
    if (!values.help) return values;
    output.write(USAGE);
    process.exitCode = 0;
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n${USAGE}`);
    process.exitCode = 2;
  }
  return undefined;
}

const options = readOptions();
if (options) process.exitCode = await runDemo(options);
