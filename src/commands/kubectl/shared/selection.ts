import { POLICY_LABEL } from '../../../api/resource.ts';
import { ApiError } from '../../../kubernetes/client/api-error.ts';
import { NEVER_ABORTED } from '../../../lib/abort.ts';
import { invalidInput } from '../../../lib/errors.ts';
import { present } from '../../../lib/text/listing.ts';
import { openHarm } from '../../../migrations/watch/watch-record.ts';
import {
  groupByCluster,
  type StoredClusterFacts,
  type VisibleObjects,
} from '../../../presentation/cluster-facts.ts';
import { hasHistory } from '../../../presentation/merged-history.ts';
import {
  BALANCE_POLICIES,
  GUEST_REPORTS,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredMaintenance,
  type StoredPolicy,
  type StoredReport,
} from '../../../resources/kinds.ts';
import { policyLabel } from '../../../resources/report-names.ts';
import type { KubernetesSession } from './kubernetes-options.ts';
import { listIfPermitted, listObjects } from './objects.ts';
import { readOperatorLease } from './operator-lease.ts';

/** Reads the BalancePolicies that the command line selects, and their related objects if the user may. */

export interface Selection extends KubernetesSession {
  /** The namespace to look in. Undefined with `--all-namespaces`. */
  readonly scope: string | undefined;
  /** The POLICY argument, if it was given. */
  readonly policyName: string | undefined;
}

function listPolicies({ client, scope }: Selection): Promise<readonly StoredPolicy[]> {
  return listObjects<StoredPolicy>(client, BALANCE_POLICIES, scope);
}

/** @throws OperatorError `InvalidInput` if there are none, unless `mayBeEmpty` is set and no policy is named */
function selectPolicies(
  policies: readonly StoredPolicy[],
  { scope, policyName }: Selection,
  { mayBeEmpty = false } = {},
): readonly StoredPolicy[] {
  const named = policies.filter(({ metadata }) => policyName === undefined || metadata.name === policyName);
  if (named.length > 0 || (mayBeEmpty && policyName === undefined)) return named;
  if (policies.length > 0) {
    throw invalidInput(
      `there is no BalancePolicy '${policyName}' in ${placeOf(scope)}, only ${namesOf(policies)}.`,
    );
  }
  const advice = scope === undefined ? '' : ': choose another with --namespace, or --all-namespaces';
  throw invalidInput(`there is no BalancePolicy in ${placeOf(scope)}${advice}.`);
}

/** @throws OperatorError `InvalidInput` unless there is exactly one */
export async function selectedPolicy(selection: Selection): Promise<StoredPolicy> {
  const policies = selectPolicies(await listPolicies(selection), selection);
  const [policy] = policies;
  if (policy && policies.length === 1) return policy;
  throw invalidInput(
    selection.policyName === undefined
      ? `there are several BalancePolicies in ${placeOf(selection.scope)}: name one of ${namesOf(policies)}.`
      : `several namespaces have a BalancePolicy '${selection.policyName}': choose one with --namespace.`,
  );
}

function placeOf(scope: string | undefined): string {
  return scope === undefined ? 'any namespace' : `namespace '${scope}'`;
}

function namesOf(policies: readonly StoredPolicy[]): string {
  return [...new Set(policies.map(({ metadata }) => metadata.name))].join(', ');
}

/**
 * Returns each policy with its PveCluster and that cluster's NodeMaintenances. If the command line names no policy, the
 * result also includes clusters that have maintenances or a history, but no policy.
 * @throws OperatorError `InvalidInput` if there is no policy, no maintenance and no history
 */
export async function selectedClusters(selection: Selection): Promise<readonly StoredClusterFacts[]> {
  const objects = await readObjects(selection, { orMaintenances: true, orCluster: hasHistory });
  return groupByCluster(objects).filter(
    ({ policy, maintenances, cluster }) =>
      policy || (selection.policyName === undefined && (maintenances.length > 0 || hasHistory(cluster))),
  );
}

/** @param orCluster Whether a PveCluster is worth showing although there is no policy. */
async function readObjects(
  selection: Selection,
  {
    orMaintenances,
    orCluster,
  }: { readonly orMaintenances: boolean; orCluster(cluster: StoredCluster): boolean },
) {
  const clusters = await listIfPermitted<StoredCluster>(selection.client, PVE_CLUSTERS, selection.scope);
  const mayBeEmpty = orMaintenances && (clusters ?? []).some(orCluster);
  const objects = await readPoliciesAndMaintenances(selection, { orMaintenances, mayBeEmpty });
  const unreadableKinds = present([!clusters && PVE_CLUSTERS.kind, ...objects.unreadableKinds]);
  return { ...objects, clusters: clusters ?? [], unreadableKinds };
}

/**
 * Returns all objects that are needed to detect problems.
 * @throws OperatorError `InvalidInput` if there is no policy. With `orMaintenances`, a NodeMaintenance or a
 *   harmed guest is enough to avoid this error.
 */
export async function readVisibleObjects(
  selection: Selection,
  { orMaintenances = false } = {},
): Promise<VisibleObjects> {
  const { client, io } = selection;
  const now = io.clock.now();
  const orCluster = ({ status = {} }: StoredCluster) => openHarm(status).length > 0;
  const objects = await readObjects(selection, { orMaintenances, orCluster });
  // GuestReports are large, so they are read only to name the guests of an offline node.
  const degraded = objects.policies.filter(({ status }) =>
    status?.nodes?.some(({ role }) => role === 'Offline'),
  );
  const [lease, reports] = await Promise.all([
    readOperatorLease(client, now, NEVER_ABORTED),
    Promise.all(degraded.map((policy) => listGuestReports(selection, policy))),
  ]);
  return { ...objects, reports: reports.flat(), lease };
}

/** Like `readVisibleObjects`, but reads no other kinds. */
export async function readPoliciesAndMaintenances(
  selection: Selection,
  { orMaintenances = false, mayBeEmpty = false } = {},
) {
  const listed = await listIfPermitted<StoredMaintenance>(
    selection.client,
    NODE_MAINTENANCES,
    selection.scope,
  );
  const maintenances = listed ?? [];
  const allPolicies = await listPolicies(selection);
  const policies = selectPolicies(allPolicies, selection, {
    mayBeEmpty: mayBeEmpty || (orMaintenances && maintenances.length > 0),
  });
  return {
    policies,
    allPolicies,
    maintenances,
    clusters: [],
    unreadableKinds: listed ? [] : [NODE_MAINTENANCES.kind],
  };
}

/**
 * Lists a policy's GuestReports, which explain why each guest stays on its node. Returns an empty list if the
 * user may not list them.
 */
export async function listGuestReports(
  { client }: KubernetesSession,
  { metadata: { namespace, name } }: StoredPolicy,
): Promise<readonly StoredReport[]> {
  const labelSelector = `${POLICY_LABEL}=${policyLabel(name)}`;
  try {
    return (await client.list<StoredReport>(GUEST_REPORTS, { namespace, labelSelector }, NEVER_ABORTED))
      .items;
  } catch (error) {
    if (error instanceof ApiError && error.status === 403) return [];
    throw error;
  }
}

/** Returns a note for each resource kind that the user lacks permission to list. */
export function unreadableNotes(clusters: readonly StoredClusterFacts[]): readonly string[] {
  const kinds = new Set(clusters.flatMap(({ unreadableKinds = [] }) => unreadableKinds));
  return [...kinds].map(
    (kind) => `You may not list ${kind}s, so migrations that only they record are left out.`,
  );
}
