import { findCondition } from '../../api/condition-updates.ts';
import { invalidInput, isOperatorError, usageError } from '../../lib/errors.ts';
import { describeProgress } from '../../migrations/record/downtime.ts';
import { NODE_MAINTENANCES, type StoredMaintenance, type StoredPolicy } from '../../resources/kinds.ts';
import { GUEST, MIGRATION, NAME } from '../terminal/guest-columns.ts';
import { type ItemColumn, tableOf } from '../terminal/table.ts';
import {
  type CommandOutput,
  type PolicyRequest,
  policyCommand,
  reportOf,
  titleOf,
} from './shared/policy-command.ts';
import { setSuspendOnAll } from './shared/suspend-all.ts';

const OPTIONS = {
  maintenance: { value: 'NAME', help: 'act on this NodeMaintenance instead of a policy' },
} as const;

type Request = PolicyRequest<typeof OPTIONS>;

export const suspend = policyCommand({
  name: 'suspend',
  about: `Suspends a policy or a maintenance, so that it starts no more migrations or reboots. Those in flight finish.`,
  options: OPTIONS,
  examples: ['suspend', 'suspend lab --namespace proxmox', 'suspend --maintenance kernel'],
  async execute(request) {
    const object = await setSuspend(request, true);
    const remaining =
      object.kind === 'BalancePolicy'
        ? await remainingWork(object, request)
        : [...inFlightLines([object]), ...rebootLines(object).flatMap(request.wrap)];
    return outputFor(object, [
      `${titleOf(object)} is suspended.`,
      ...gitAdvice([object]),
      ...remaining,
      `Resume ${object.metadata.name} with: ${request.commandFor('resume', object)}`,
    ]);
  },
});

export const resume = policyCommand({
  name: 'resume',
  about: `Resumes a suspended policy or maintenance. The operator makes a new plan immediately.
With --all, it resumes everything that is suspended, whoever suspended it, and exits with 1 if anything stays suspended.`,
  options: {
    ...OPTIONS,
    all: { help: 'resume all policies and maintenances, in all namespaces unless --namespace is given' },
  },
  examples: ['resume', 'resume --maintenance kernel', 'resume --all'],
  async execute(request) {
    if (request.values.all) return resumeAll(request);
    const object = await setSuspend(request, false);
    return outputFor(object, [`${titleOf(object)} is no longer suspended.`, ...gitAdvice([object])]);
  },
});

async function resumeAll(request: Request): Promise<CommandOutput> {
  if (request.policyName !== undefined || request.values.maintenance !== undefined) {
    throw usageError('give either --all or a name, not both.');
  }
  const { policies, maintenances, changed, lines, exitCode } = await setSuspendOnAll(request, false);
  return {
    lines: lines.length === 0 ? ['Nothing is suspended.'] : [...lines, ...gitAdvice(changed)],
    reports: policies.map(({ object, error }) => suspensionReport(object, { error })),
    maintenances: maintenances.map(({ object, error }) => suspensionReport(object, { error })),
    exitCode,
  };
}

/** Patches the one policy or maintenance that the command line selects. */
async function setSuspend(
  { policies, policyName, objects, values }: Request,
  value: boolean,
): Promise<StoredPolicy | StoredMaintenance> {
  const name = values.maintenance;
  if (name === undefined) return policies.setSuspend(await policies.one(), value);
  if (policyName !== undefined) throw usageError('give either a policy or --maintenance, not both.');
  const maintenances = objects<StoredMaintenance>(NODE_MAINTENANCES, 'Here');
  const found = (await maintenances.list()).find(({ metadata }) => metadata.name === name);
  if (found) return maintenances.setSuspend(found, value);
  throw invalidInput(
    `there is no NodeMaintenance '${name}' in this namespace: check the name, or give --namespace.`,
  );
}

function outputFor(object: StoredPolicy | StoredMaintenance, lines: readonly string[]): CommandOutput {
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
): Promise<readonly string[]> {
  // The policy is already suspended, so a failed read must not fail the command.
  const [facts] = await clusters.withMaintenances().catch((error: unknown) => {
    if (!isOperatorError(error)) throw error;
    return [];
  });
  if (!facts || facts.unreadableKinds?.length) {
    return [
      ...wrap('The NodeMaintenances could not be read. They may still migrate guests and reboot nodes.'),
      ...(policy.status?.migrations?.length ? inFlightLines([policy]) : []),
    ];
  }
  const warnings = facts.maintenances
    .filter(({ spec }) => !spec.suspend)
    .flatMap((maintenance) => {
      const isComplete = findCondition(maintenance.status?.conditions, 'Complete')?.status === 'True';
      const outlook = isComplete ? 'may start again' : 'goes on';
      return [
        ...wrap(
          `NodeMaintenance ${maintenance.metadata.name} (${maintenance.spec.action}) is NOT suspended, and ${outlook}. To suspend it too:`,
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

export function suspensionReport(object: StoredPolicy | StoredMaintenance, more: object = {}) {
  const { spec, status } = object;
  return reportOf(object, { suspend: spec.suspend, migrations: status?.migrations ?? [], ...more });
}

export function inFlightLines(objects: readonly (StoredPolicy | StoredMaintenance)[]): readonly string[] {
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

const GITOPS_KEY = /^(kustomize\.toolkit\.fluxcd\.io|helm\.toolkit\.fluxcd\.io|argocd\.argoproj\.io)\//;
const POLICIES_CHART = /^pve-cslb-policies-/;

/**
 * Returns lines that advise the user to set `spec.suspend` in Git too. Without that edit, Flux and Argo CD
 * revert the field within minutes, and Helm reverts it at the next upgrade.
 */
export function gitAdvice(objects: readonly (StoredPolicy | StoredMaintenance)[]): readonly string[] {
  const entries = objects.flatMap(({ metadata, spec }) => {
    const { name, namespace, labels = {}, annotations = {} } = metadata;
    const release = annotations['meta.helm.sh/release-name'];
    const isGitOpsManaged = Object.keys({ ...labels, ...annotations }).some((key) => GITOPS_KEY.test(key));
    if (release === undefined && !isGitOpsManaged) return [];
    const field = `spec: {suspend: ${spec.suspend}}`;
    return POLICIES_CHART.test(labels['helm.sh/chart'] ?? '')
      ? [`  ${namespace}/${name}: policies: {${name}: {${field}}} in the values of the release ${release}`]
      : [`  ${namespace}/${name}: ${field}`];
  });
  if (entries.length === 0) return [];
  return [
    'Write this into Git too. Otherwise Flux, Argo CD or the next release of Helm may undo it:',
    ...entries,
  ];
}
