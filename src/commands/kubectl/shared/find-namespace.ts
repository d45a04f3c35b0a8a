import { ApiError } from '../../../kubernetes/client/api-error.ts';
import { type KubernetesObject, objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import { invalidInput, isOperatorError } from '../../../lib/errors.ts';
import { abbreviateList } from '../../../lib/text/listing.ts';
import { BALANCE_POLICIES, NODE_MAINTENANCES, PVE_CLUSTERS } from '../../../resources/kinds.ts';
import type { CommandClient } from './kubernetes-options.ts';
import { createObjectClient } from './objects.ts';

const MAX_LISTED = 10;

/**
 * Returns the namespace for a command without `--namespace`. That is the context's if it has any of our
 * objects, and otherwise the only namespace that has some. Objects that the user may not list do not count.
 * @param policyName If given, only a BalancePolicy of this name counts.
 * @throws OperatorError `InvalidInput` if several other namespaces qualify
 */
export async function findNamespace(
  client: CommandClient,
  contextNamespace: string,
  policyName: string | undefined,
): Promise<string> {
  const kinds =
    policyName === undefined ? [BALANCE_POLICIES, NODE_MAINTENANCES, PVE_CLUSTERS] : [BALANCE_POLICIES];
  for (const namespace of [contextNamespace, undefined]) {
    for (const kind of kinds) {
      const listed = await listVisible(client, kind, namespace);
      const found = listed.filter(({ metadata }) => policyName === undefined || metadata.name === policyName);
      const [only, ...others] = new Set(found.map(({ metadata }) => metadata.namespace));
      if (only === undefined) continue;
      if (others.length === 0) return only;
      throw invalidInput(
        `several namespaces have a ${kind.kind} (${abbreviateList(found.map(objectKey), MAX_LISTED)}): choose one with --namespace.`,
      );
    }
  }
  return contextNamespace;
}

async function listVisible(client: CommandClient, kind: ResourceKind, namespace: string | undefined) {
  try {
    return await createObjectClient<KubernetesObject>(client, kind, namespace).list();
  } catch (error) {
    // An older installation may lack a CRD.
    if (isOperatorError(error, 'Forbidden') || (error instanceof ApiError && error.status === 404)) return [];
    throw error;
  }
}
