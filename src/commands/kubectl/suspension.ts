import { findCondition } from '../../api/condition-updates.ts';
import { isSuspended } from '../../api/suspension.ts';
import { invalidInput, isOperatorError, usageError } from '../../lib/errors.ts';
import { describeProgress } from '../../migrations/record/downtime.ts';
import { NODE_MAINTENANCES, type StoredMaintenance, type StoredPolicy } from '../../resources/kinds.ts';
import { GUEST, MIGRATION, NAME } from '../terminal/guest-columns.ts';
import { type ItemColumn, tableOf } from '../terminal/table.ts';
import { awaitConfirmation, confirmationOf, suspensionOutcome } from './shared/confirmation.ts';
import type { ObjectClient } from './shared/objects.ts';
import { type OutputLine, withLevel } from './shared/output-lines.ts';
import {
  type CommandOutput,
  type PolicyRequest,
  policyCommand,
  reportOf,
  titleOf,
} from './shared/policy-command.ts';
import { setSuspendOnAll, whyNotAsRequested } from './shared/suspend-all.ts';
import { confirmationLines, resumeInGitLines } from './shared/suspension-advice.ts';
import { type Pausable, resumePatch, suspendPatch } from './shared/suspension-patch.ts';

const OPTIONS = {
  maintenance: { value: 'NAME', help: 'act on this NodeMaintenance instead of a policy' },
} as const;

type Request = PolicyRequest<typeof OPTIONS>;

export const suspend = policyCommand({
  name: 'suspend',
  about: `Suspends a policy or a maintenance, so that it starts no more migrations or reboots. Those in flight finish.
This holds until you resume it, whatever Flux, Argo CD or Helm apply. It waits ten seconds for the operator to confirm.`,
  options: OPTIONS,
  examples: ['suspend', 'suspend lab --namespace proxmox', 'suspend --maintenance kernel'],
  async execute(request) {
    const { clock } = request.io;
    const { found, client } = await select(request);
    const patched = await client.override(found, suspendPatch(found, clock.now()));
    const [object = patched] = await awaitConfirmation([patched], client.list, clock);
    const error = whyNotAsRequested(object, true);
    if (error) {
      const lines = withLevel('error', [`${titleOf(object)} is NOT suspended: ${error}`]);
      return { ...outputFor(object, lines), exitCode: 1 };
    }
    const remaining =
      object.kind === 'BalancePolicy'
        ? await remainingWork(object, request)
        : [...inFlightLines([object]), ...rebootLines(object).flatMap(request.wrap)];
    const lines = [
      `${titleOf(object)} is suspended.`,
      ...confirmationLines([object], request.wrap),
      ...remaining,
      `Resume ${object.metadata.name} with: ${request.commandFor('resume', object)}`,
    ];
    return { ...outputFor(object, lines), outcome: suspensionOutcome([object]) };
  },
});

export const resume = policyCommand({
  name: 'resume',
  about: `Resumes a suspended policy or maintenance. The operator makes a new plan immediately.
With --all, it resumes everything that is suspended, whoever suspended it. A stopped object that Git suspends too stays suspended.
Exit code: 1 if anything stays suspended.`,
  options: {
    ...OPTIONS,
    all: { help: 'resume all policies and maintenances, in all namespaces unless --namespace is given' },
  },
  examples: ['resume', 'resume --maintenance kernel', 'resume --all'],
  spansNamespaces: ({ all }) => all === true,
  async execute(request) {
    if (request.values.all) return resumeAll(request);
    const { found, client } = await select(request);
    const object = await client.override(found, resumePatch(found));
    const error = whyNotAsRequested(object, false);
    const result: OutputLine = error
      ? { level: 'error', text: `${titleOf(object)} is NOT resumed: ${error}` }
      : `${titleOf(object)} is no longer suspended.`;
    return { ...outputFor(object, [result, ...resumeInGitLines([found])]), exitCode: error ? 1 : 0 };
  },
});

async function resumeAll(request: Request): Promise<CommandOutput> {
  if (request.policyName !== undefined || request.values.maintenance !== undefined) {
    throw usageError('give either --all or a name, not both.');
  }
  const { policies, maintenances, lines, exitCode, outcome } = await setSuspendOnAll(request, false);
  return {
    lines: lines.length === 0 ? ['Nothing is suspended.'] : lines,
    reports: policies.map(({ object, error }) => suspensionReport(object, { error })),
    maintenances: maintenances.map(({ object, error }) => suspensionReport(object, { error })),
    exitCode,
    outcome,
  };
}

/** Finds the one policy or maintenance that the command line selects, and the client for its kind. */
async function select({
  policies,
  policyName,
  objects,
  values,
}: Request): Promise<{ readonly found: Pausable; readonly client: ObjectClient<Pausable> }> {
  const name = values.maintenance;
  if (name === undefined) return { found: await policies.one(), client: policies };
  if (policyName !== undefined) throw usageError('give either a policy or --maintenance, not both.');
  const client = objects<StoredMaintenance>(NODE_MAINTENANCES, 'Here');
  const found = (await client.list()).find(({ metadata }) => metadata.name === name);
  if (found) return { found, client };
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
async function remainingWork(
  policy: StoredPolicy,
  { clusters, commandFor, wrap }: Request,
): Promise<readonly OutputLine[]> {
  // The policy is already suspended, so a failed read must not fail the command.
  const [facts] = await clusters.withMaintenances().catch((error: unknown) => {
    if (!isOperatorError(error)) throw error;
    return [];
  });
  if (!facts || facts.unreadableKinds?.length) {
    return [
      ...withLevel(
        'warning',
        wrap('The NodeMaintenances could not be read. They may still migrate guests and reboot nodes.'),
      ),
      ...(policy.status?.migrations?.length ? inFlightLines([policy]) : []),
    ];
  }
  const warnings = facts.maintenances
    .filter((maintenance) => !isSuspended(maintenance))
    .flatMap((maintenance) => {
      const isComplete = findCondition(maintenance.status?.conditions, 'Complete')?.status === 'True';
      const outlook = isComplete ? 'may start again' : 'goes on';
      return [
        ...withLevel(
          'warning',
          wrap(
            `NodeMaintenance ${maintenance.metadata.name} (${maintenance.spec.action}) is NOT suspended, and ${outlook}. To suspend it too:`,
          ),
        ),
        `  ${commandFor('suspend', maintenance)}`,
      ];
    });
  return [
    ...warnings,
    ...inFlightLines([policy, ...facts.maintenances]),
    ...facts.maintenances.flatMap(rebootLines).flatMap(wrap),
  ];
}

export function rebootLines({ metadata, status }: StoredMaintenance): readonly string[] {
  if (status?.reboot === undefined) return [];
  const { node, guests = [] } = status.reboot;
  const restartClause = guests.length === 0 ? '' : `, and then starts the guests ${guests.join(', ')} again`;
  return [
    `${node} is being rebooted for ${metadata.namespace}/${metadata.name}. The operator waits for it${restartClause}.`,
  ];
}

export function suspensionReport(object: Pausable, more: object = {}) {
  const suspend = isSuspended(object);
  return reportOf(object, {
    suspend,
    ...(suspend && { confirmed: confirmationOf(object) === 'Obeyed' }),
    migrations: object.status?.migrations ?? [],
    ...more,
  });
}

export function inFlightLines(objects: readonly Pausable[]): readonly string[] {
  const entries = objects.flatMap(({ metadata: { namespace, name }, status }) =>
    (status?.migrations ?? []).map((entry) => ({ ...entry, owner: `${namespace}/${name}` })),
  );
  if (entries.length === 0) return ['No migration is in flight.'];
  const columns: readonly ItemColumn<(typeof entries)[number]>[] = [
    { title: 'FOR', cell: ({ owner }) => owner },
    GUEST,
    NAME,
    MIGRATION,
    { title: 'STATE', cell: (entry) => `${entry.state} ${describeProgress(entry) ?? ''}` },
  ];
  return ['These migrations continue until they finish:', ...tableOf(entries, columns)];
}
