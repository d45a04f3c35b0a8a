import { connectThroughKubectl } from '../../kubernetes/kubeconfig/kubectl-connection.ts';
import { isOperatorError, messageOf } from '../../lib/errors.ts';
import { type ActionResult, failedAction, type UiAction } from '../../presentation/ui-data.ts';
import type { Command, CommandIo } from '../command.ts';
import { parseOptions } from '../option-table.ts';
import { printable } from '../terminal/table.ts';
import { loggerFor } from '../terminal/terminal-logger.ts';
import { createKubernetesFeed } from '../ui/kubernetes-feed.ts';
import { portOf, serveUi, UI_OPTIONS } from '../ui/serve-ui.ts';
import { approve } from './approve.ts';
import { run } from './run.ts';
import {
  type CommandClient,
  KUBERNETES_OPTIONS,
  type KubernetesValues,
  withKubernetes,
} from './shared/kubernetes-options.ts';
import { leveled, type PolicyCommand } from './shared/policy-command.ts';
import { resumeButton, stop, suspend } from './suspension.ts';

const OPTIONS = { ...UI_OPTIONS, ...KUBERNETES_OPTIONS } as const;

export const ui: Command = {
  help: {
    usage: ['kubectl cslb ui [OPTIONS]'],
    body: [
      'Shows every cluster, policy and maintenance that you may see in a browser, live. Buttons act ' +
        'with your own kubeconfig. Only you can open the web UI.',
      { title: 'Options', options: OPTIONS },
    ],
    examples: ['kubectl cslb ui', 'kubectl cslb ui --namespace proxmox --no-browser --port 8080'],
  },
  options: OPTIONS,
  async run(args, io) {
    const { values } = parseOptions(args, OPTIONS);
    const port = portOf(values);
    await withKubernetes(values, io, async ({ client, namespace }) => {
      const lifetime = new AbortController();
      try {
        const background = { clock: io.clock, logger: loggerFor(io), signal: lifetime.signal };
        const feed = await createKubernetesFeed(client, namespace, values, background);
        const perform = (action: UiAction) =>
          withTerminalTrace(action, io, () => act(action, client, values, io));
        await serveUi({ ...feed, act: perform }, { ...values, port }, io);
      } finally {
        lifetime.abort();
      }
    });
    return 0;
  },
};

/** Prints the start and the result of a stop, which may retry for minutes, because a reload loses the page's notice. */
async function withTerminalTrace(
  { kind }: UiAction,
  { stdout }: CommandIo,
  perform: () => Promise<ActionResult>,
) {
  if (kind !== 'StopEverything') return await perform();
  stdout.write('"Stop everything" was pressed. Nothing was stopped yet, and the result follows here.\n');
  const result = await perform().catch((error: unknown) => failedAction(printable(messageOf(error))));
  const alarm =
    result.outcome === 'Failed' ? '"Stop everything" has failed, so NOT everything is stopped.\n' : '';
  stdout.write(alarm + result.lines.map(({ text }) => `${text}\n`).join(''));
  return result;
}

/** A screen size so large that commands do not wrap their output. The browser wraps the text instead. */
const UNWRAPPED = { columns: 1_000, rows: 1_000 } as const;

/**
 * Executes a web UI action by running the equivalent `kubectl cslb` command. The command reloads the
 * kubeconfig, which may have changed. It is therefore given the web UI's context, and is not run if that
 * context now points to another server.
 */
async function act(
  action: UiAction,
  { context, server }: CommandClient,
  values: KubernetesValues,
  io: CommandIo,
): Promise<ActionResult> {
  const { kubeconfig } = values;
  const source = { ...(context && { context }), ...(kubeconfig && { kubeconfig }) };
  const current = await connectThroughKubectl(source, io);
  await current.close();
  if (current.server !== server) {
    return failedAction(
      `The kubeconfig now points to ${current.server} instead of ${server}: restart \`kubectl cslb ui\`.`,
    );
  }
  const [command, ...args] = commandLineOf(action);
  const shownNamespace = values['all-namespaces'] ? undefined : values.namespace;
  const namespace = action.kind === 'StopEverything' ? shownNamespace : action.namespace;
  const options = Object.entries({ ...source, ...(namespace && { namespace }) }).map(
    ([name, value]) => `--${name}=${value}`,
  );
  // Warnings about retries no longer matter once the command has ended.
  const quiet = { ...io, stderr: { write: () => undefined }, isTerminal: false, screenSize: () => UNWRAPPED };
  return await command.perform([...options, ...args], quiet).then(
    ({ lines, exitCode = 0, outcome = 'Done' }) => ({
      lines: lines.map(leveled),
      outcome: exitCode === 0 ? outcome : 'Failed',
    }),
    (error: unknown) => failedAction(printable(describeFailure(error, server))),
  );
}

/** A request without a response may have been stored all the same, so the advice is to look first. */
function describeFailure(error: unknown, server: string): string {
  if (!isOperatorError(error) || error.code !== 'ApiServerUnavailable') return messageOf(error);
  return `The Kubernetes API server at ${server} is unavailable. Check it and your connection. Once this page updates again, repeat the action if it has had no effect.`;
}

function commandLineOf(action: UiAction): readonly [PolicyCommand, ...string[]] {
  switch (action.kind) {
    case 'StopEverything':
      return [stop, '--all'];
    case 'Approve':
      return [approve, `--plan=${action.plan}`, '--', action.name];
    case 'Run':
      return [run, '--', action.name];
    case 'Suspend':
      return [suspend, '--', action.name];
    case 'Resume':
      return [resumeButton, '--', action.name];
    case 'SuspendMaintenance':
      return [suspend, `--maintenance=${action.name}`];
    case 'ResumeMaintenance':
      return [resumeButton, `--maintenance=${action.name}`];
  }
}
