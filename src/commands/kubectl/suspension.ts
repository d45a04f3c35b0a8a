import { isComplete } from '../../api/condition-updates.ts';
import { hasEmergencyStop, isDraft, isSuspended } from '../../api/suspension.ts';
import { invalidInput, isOperatorError, usageError } from '../../lib/errors.ts';
import { describePause } from '../../presentation/readiness.ts';
import { isFinished } from '../../presentation/view-maintenance.ts';
import { BALANCE_POLICIES, NODE_MAINTENANCES, type StoredPolicy } from '../../resources/kinds.ts';
import { listObjects } from './shared/objects.ts';
import {
  type CommandOutput,
  type OutputLine,
  type PolicyCommandInput,
  policyCommand,
  titleOf,
} from './shared/policy-command.ts';
import { selectedClusters, selectedPolicy } from './shared/selection.ts';
import {
  awaitConfirmation,
  setSuspend,
  suspensionOutcome,
  whyNotAsRequested,
} from './suspension/set-suspend.ts';
import { setSuspendOnAll } from './suspension/suspend-all.ts';
import {
  confirmationLines,
  continuingLines,
  keptSuspensionLines,
  resumeInGitLines,
  suspensionReport,
  withLevel,
} from './suspension/suspension-output.ts';
import type { Pausable } from './suspension/suspension-patch.ts';

const OPTIONS = {
  maintenance: { value: 'NAME', help: 'act on this NodeMaintenance instead of a policy' },
} as const;

type Request = PolicyCommandInput<typeof OPTIONS>;

export const suspend = policyCommand({
  name: 'suspend',
  about: [
    'Suspends a policy or a maintenance, so that it starts no more migrations or reboots. Those in ' +
      'flight finish. Flux, Argo CD and Helm undo this only by a forced replacement. It waits ' +
      'ten seconds for the operator to confirm.',
  ],
  options: OPTIONS,
  examples: ['suspend', 'suspend lab --namespace proxmox', 'suspend --maintenance kernel'],
  async execute(request) {
    const { found, list } = await select(request);
    const patched = await setSuspend(request, found, 'Suspend');
    const [object = patched] = await awaitConfirmation([patched], list, request.io.clock);
    const error = whyNotAsRequested(object, 'Suspend');
    if (error) {
      const lines = withLevel('error', [`${titleOf(object)} is NOT suspended: ${error}`]);
      return { ...outputFor(object, lines), exitCode: 1 };
    }
    const remaining =
      object.kind === 'BalancePolicy'
        ? await remainingWork(object, request)
        : continuingLines([object], request.wrap);
    const lines = [
      `${titleOf(object)} is suspended.`,
      ...confirmationLines([object], request.wrap),
      ...remaining,
      ...(isDraft(object)
        ? []
        : [`Resume ${object.metadata.name} with: ${request.commandFor('resume', object)}`]),
    ];
    return { ...outputFor(object, lines), outcome: suspensionOutcome([object]) };
  },
});

export const resume = policyCommand({
  name: 'resume',
  about: [
    'Resumes a suspended or stopped policy or maintenance. The operator makes a new plan immediately. An ' +
      'object that a tool such as Flux, Argo CD or Helm suspends stays suspended.',
    'With --all, it ends a stop, also for objects that were deleted meanwhile, and keeps every suspension.',
    'Exit code: 1 if a change has failed, or Git keeps anything suspended.',
  ],
  options: {
    ...OPTIONS,
    all: {
      help: 'end the stop of all policies and maintenances, in all namespaces unless --namespace is given',
    },
    'stop-only': { help: 'end only the stop of `stop --all`, and keep any other suspension' },
  },
  examples: ['resume', 'resume --maintenance kernel', 'resume --all'],
  spansNamespaces: ({ all }) => all === true,
  async execute(request) {
    if (request.values.all) return resumeAll(request);
    return resumeOne(
      request,
      (await select(request)).found,
      request.values['stop-only'] ? 'EndStop' : 'Resume',
    );
  },
});

/** The web UI's Resume button. It is the only way to end a stop there, so one click ends nothing but that stop. */
export const resumeButton = policyCommand({
  name: 'resume',
  about: [],
  options: OPTIONS,
  examples: [],
  async execute(request) {
    const { found } = await select(request);
    return resumeOne(request, found, hasEmergencyStop(found) ? 'EndStop' : 'Resume');
  },
});

export const stop = policyCommand({
  name: 'stop',
  words: [],
  about: [
    'Stops every policy and every NodeMaintenance that you may change, in all namespaces or the ' +
      'one that --namespace names, and lists the migrations and reboots that still run. Flux, Argo CD ' +
      'and Helm undo the stop only by a forced replacement. It waits ten seconds for the operator ' +
      'to confirm. If the API server does not respond, it retries for five minutes.',
    'Exit code: 1 when something could not be stopped.',
  ],
  options: { all: { help: 'required, to prevent stopping everything by mistake' } },
  examples: ['stop --all'],
  spansNamespaces: () => true,
  async execute(request) {
    if (request.values.all) return setSuspendOnAll(request, 'Stop');
    throw usageError('give --all to stop everything, or use `kubectl cslb suspend POLICY`.');
  },
});

async function resumeOne(
  request: Request,
  found: Pausable,
  change: 'EndStop' | 'Resume',
): Promise<CommandOutput> {
  if (isDraft(found))
    throw invalidInput(
      `${titleOf(found)} is the draft of a preview, and never starts: use \`kubectl cslb drain\` or \`kubectl cslb reboot\`.`,
    );
  const object = await setSuspend(request, found, change);
  const error = whyNotAsRequested(object, change);
  const success = isSuspended(object)
    ? keptSuspensionLines(object, request)
    : [`${titleOf(object)} is no longer ${describePause(found)}.`];
  const result = error ? withLevel('error', [`${titleOf(object)} is NOT resumed: ${error}`]) : success;
  return {
    ...outputFor(object, [...result, ...resumeInGitLines([found])]),
    outcome: isSuspended(object) ? 'StillSuspended' : 'Done',
    exitCode: error ? 1 : 0,
  };
}

async function resumeAll(request: Request): Promise<CommandOutput> {
  if (request.policyName !== undefined || request.values.maintenance !== undefined) {
    throw usageError('give either --all or a name, not both.');
  }
  const output = await setSuspendOnAll(request, 'EndStop');
  return output.lines.length === 0 ? { ...output, lines: ['Nothing is suspended.'] } : output;
}

/** Finds the one policy or maintenance that the command line selects. `list` reads the objects of its kind again. */
async function select(request: Request) {
  const { client, namespace, scope, policyName } = request;
  const name = request.values.maintenance;
  if (name === undefined) {
    const list = () => listObjects<Pausable>(client, BALANCE_POLICIES, scope);
    return { found: await selectedPolicy(request), list };
  }
  if (policyName !== undefined) throw usageError('give either a policy or --maintenance, not both.');
  const list = () => listObjects<Pausable>(client, NODE_MAINTENANCES, namespace);
  const found = (await list()).find(({ metadata }) => metadata.name === name);
  if (found) return { found, list };
  throw invalidInput(
    `there is no NodeMaintenance '${name}' in this namespace: check the name, or give --namespace.`,
  );
}

function outputFor(object: Pausable, lines: readonly OutputLine[]): CommandOutput {
  const reports = [suspensionReport(object)];
  return object.kind === 'BalancePolicy' ? { lines, reports } : { lines, reports: [], maintenances: reports };
}

/**
 * Describes the migrations, reboots and NodeMaintenances that continue after a policy is suspended.
 * Suspending a policy does not suspend the NodeMaintenances on its cluster.
 */
async function remainingWork(policy: StoredPolicy, request: Request): Promise<readonly OutputLine[]> {
  const { commandFor, wrap } = request;
  // The policy is already suspended, so a failed read must not fail the command.
  const [facts] = await selectedClusters(request).catch((error: unknown) => {
    if (!isOperatorError(error)) throw error;
    return [];
  });
  const warn = (text: string) => withLevel('warning', wrap(text));
  if (!facts || facts.unreadableKinds?.includes(NODE_MAINTENANCES.kind)) {
    return [
      ...warn('The NodeMaintenances could not be read. They may still migrate guests and reboot nodes.'),
      ...(policy.status?.migrations?.length ? continuingLines([policy], wrap) : []),
    ];
  }
  const warnings = facts.maintenances
    .filter((maintenance) => !isSuspended(maintenance) && !isFinished(maintenance))
    .flatMap((maintenance) => {
      const { metadata, spec, status } = maintenance;
      const outlook = isComplete(status) ? 'may start again' : 'goes on';
      const warning = `NodeMaintenance ${metadata.name} (${spec.action}) is NOT suspended, and ${outlook}.`;
      return [...warn(`${warning} To suspend it too:`), `  ${commandFor('suspend', maintenance)}`];
    });
  return [...warnings, ...continuingLines([policy, ...facts.maintenances], wrap)];
}
