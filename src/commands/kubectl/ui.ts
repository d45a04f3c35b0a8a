import { loadKubeConfig } from '../../kubernetes/kubeconfig/load-kubeconfig.ts';
import type { ActionResult, UiAction } from '../../presentation/ui-data.ts';
import type { Command, CommandEntry, CommandIo } from '../command.ts';
import { runCommandLine } from '../command-line.ts';
import { describeOptions, parseOptions } from '../option-table.ts';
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
import { INCOMPLETE_WARNING } from './shared/suspend-all.ts';
import { stop } from './stop.ts';
import { resume, suspend } from './suspension.ts';

const OPTIONS = { ...UI_OPTIONS, ...KUBERNETES_OPTIONS } as const;

export const ui: Command = {
  help: `Usage: kubectl cslb ui [OPTIONS]

Shows every cluster, policy and maintenance that you may see in a browser, live. Buttons act with your own kubeconfig.
Only you can open the web UI.

Options:
${describeOptions(OPTIONS)}

Examples:
  kubectl cslb ui
  kubectl cslb ui --namespace proxmox --no-browser --port 8080
`,
  options: OPTIONS,
  async run(args, io) {
    const { values } = parseOptions(args, OPTIONS);
    const port = portOf(values);
    await withKubernetes(values, io, async (client, namespace) => {
      const lifetime = new AbortController();
      try {
        const feed = await createKubernetesFeed(client, namespace, values, io.clock, lifetime.signal);
        await serveUi({ ...feed, act: (action) => act(action, client, values, io) }, { ...values, port }, io);
      } finally {
        lifetime.abort();
      }
    });
    return 0;
  },
};

const BUTTON_COMMANDS: readonly CommandEntry[] = Object.entries({ approve, run, suspend, resume, stop }).map(
  ([name, command]) => ({ name, summary: '', load: async () => command }),
);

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
  const current = loadKubeConfig({ ...source, env: io.env });
  await current.close();
  if (current.server !== server) {
    return {
      isDone: false,
      lines: [
        `The kubeconfig now points to ${current.server} instead of ${server}: restart \`kubectl cslb ui\`.`,
      ],
    };
  }
  const [command, ...args] = commandLineOf(action);
  const shownNamespace = values['all-namespaces'] ? undefined : values.namespace;
  const namespace = action.kind === 'StopEverything' ? shownNamespace : action.namespace;
  const options = Object.entries({ ...source, ...(namespace && { namespace }) }).map(
    ([name, value]) => `--${name}=${value}`,
  );
  const stdout: string[] = [];
  const stderr: string[] = [];
  const into = (chunks: string[]) => ({ write: (text: string) => void chunks.push(text) });
  const captured = {
    ...io,
    stdout: into(stdout),
    stderr: into(stderr),
    isTerminal: false,
    screenSize: () => UNWRAPPED,
  };
  const code = await runCommandLine([command, ...options, ...args], captured, BUTTON_COMMANDS);
  // Drop stderr if the command succeeded, because its warnings about retries no longer matter.
  const output = [...(code === 0 ? [] : stderr), ...stdout].join('');
  return {
    lines: output
      .trimEnd()
      .replaceAll(/^cslb: /gm, '')
      .split('\n'),
    isDone: code === 0 && !output.includes(INCOMPLETE_WARNING),
  };
}

function commandLineOf(action: UiAction): readonly [string, ...string[]] {
  switch (action.kind) {
    case 'StopEverything':
      return ['stop', '--all'];
    case 'Approve':
      return ['approve', `--plan=${action.plan}`, '--', action.name];
    case 'Run':
    case 'Suspend':
    case 'Resume':
      return [action.kind.toLowerCase(), '--', action.name];
    case 'SuspendMaintenance':
      return ['suspend', `--maintenance=${action.name}`];
    case 'ResumeMaintenance':
      return ['resume', `--maintenance=${action.name}`];
  }
}
