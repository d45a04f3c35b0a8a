import { isDeepStrictEqual } from 'node:util';
import { permissionsStoredAs, withPermissions } from '../../../balancing/model/permissions.ts';
import { disownSpec } from '../../../kubernetes/client/field-owners.ts';
import { type KubernetesObject, objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../kubernetes/client/resource-kind.ts';
import { NEVER_ABORTED } from '../../../lib/abort.ts';
import { invalidInput } from '../../../lib/errors.ts';
import { present } from '../../../lib/text/listing.ts';
import { ADVICE_FOR_A_COPY, nameIn } from '../../../proxmox/access/identity.ts';
import { commandLine } from '../../../proxmox/pvesh/node-shell.ts';
import {
  BALANCE_POLICIES,
  isInUse,
  PVE_CLUSTERS,
  SECRETS,
  type StoredCluster,
  type StoredPolicy,
} from '../../../resources/kinds.ts';
import { currentPlan } from '../../kubectl/plan.ts';
import {
  type ClusterAccess,
  type ClusterName,
  type Destination,
  foreignDestination,
  isCreatedFor,
  lacksToken,
} from '../destination.ts';
import { printSection, report } from '../progress.ts';
import { type ChosenStrategy, warnOfKeptStrategy } from '../strategy.ts';
import { handOver, leavePolicyToKubectl } from './hand-over.ts';
import { accessInSecret, CREATED_FOR, connectionInSecret, manifestsFor, requireValid } from './manifests.ts';
import { type KubernetesTarget, orForbidden } from './preflight.ts';
import { awaitsLoadHistory, waitForCluster, waitForPlan } from './readiness.ts';

interface KubernetesOptions extends KubernetesTarget {
  readonly name: string | undefined;
  readonly strategy: ChosenStrategy;
  /** Whether `--endpoint` was given. Otherwise an existing PveCluster keeps its endpoints. */
  readonly replacesEndpoints: boolean;
  /** Whether neither `--name` nor `--namespace` was given, so that an earlier set-up is used wherever it is. */
  readonly findsEarlier: boolean;
}

/**
 * Returns the destination that stores init's result in Kubernetes, as a Secret, a PveCluster and a
 * BalancePolicy. An existing BalancePolicy is never changed.
 */
export async function openKubernetes(cluster: ClusterName, options: KubernetesOptions): Promise<Destination> {
  const { client, namespace, io } = options;
  const manifests = manifestsFor(cluster, options);
  const { name, secretName } = manifests;
  const flags = ['--namespace', namespace, ...options.contextFlags];
  const scope = commandLine(...flags);

  async function read<T extends KubernetesObject>(kind: ResourceKind, objectName: string) {
    const object = await client.get<T>(kind, namespace, objectName, NEVER_ABORTED);
    if (object?.metadata.deletionTimestamp !== undefined) {
      throw invalidInput(
        `${kind.kind} ${namespace}/${objectName} is being deleted: run the command again once it is gone.`,
      );
    }
    return object;
  }

  const duplicate = await findDuplicate(cluster, name, options);
  if (duplicate) {
    const earlier = { name: duplicate.metadata.name, namespace: duplicate.metadata.namespace };
    const isOwn = isOwnPveCluster(duplicate, cluster);
    if (isOwn && options.findsEarlier)
      return openKubernetes(cluster, { ...options, ...earlier, findsEarlier: false });
    const place = `--name ${earlier.name}${earlier.namespace === namespace ? '' : ` --namespace ${earlier.namespace}`}`;
    const advice = isOwn ? `add ${place}` : 'use it';
    throw invalidInput(
      `PveCluster ${objectKey(duplicate)} already connects this cluster: ${advice}. Two clusters count as one if they have the same name and CA. ${ADVICE_FOR_A_COPY}`,
    );
  }
  let secret = await read(SECRETS, secretName);
  const pveCluster = await read<StoredCluster>(PVE_CLUSTERS, name);
  const policy = await read<StoredPolicy>(BALANCE_POLICIES, name);
  const caPlace = `the key \`ca.crt\` of Secret ${namespace}/${secretName}`;
  const known = { ...connectionInSecret(secret), caPlace, identity: pveCluster?.status?.identity };
  const foreign = [secret, pveCluster, policy].find(
    (each) => each && !isCreatedFor(markOf(each), cluster, known),
  );
  if (foreign) {
    const place = {
      name: `${foreign.kind} ${objectKey(foreign)}`,
      elsewhere: 'choose another --name or --namespace',
    };
    throw foreignDestination(place, markOf(foreign), cluster, known);
  }
  if (policy)
    warnOfKeptStrategy(io, `BalancePolicy ${namespace}/${name}`, policy.spec.strategy, options.strategy);
  const wasSingleNode = secret !== undefined && nameIn(markOf(secret) ?? '') !== cluster.name;
  const hasOtherEndpoints = ({ endpoints }: ClusterAccess) =>
    pveCluster !== undefined &&
    (options.replacesEndpoints || wasSingleNode) &&
    !isDeepStrictEqual(pveCluster.spec.endpoints, endpoints);
  const storedAccess = secret && accessInSecret(secret);
  const newObjects = present([
    !policy && `bpol/${name}`,
    !pveCluster && `pve/${name}`,
    lacksToken(storedAccess) && `secret/${secretName}`,
  ]);

  return {
    name: `Secret ${namespace}/${secretName}`,
    stored: storedAccess,
    wasSingleNode,
    endpointsInUse: pveCluster?.spec.endpoints,
    otherChanges(access) {
      requireValid(manifests.pveCluster(access));
      return present([
        !pveCluster && `create PveCluster ${namespace}/${name}`,
        hasOtherEndpoints(access) && `update the endpoints of PveCluster ${namespace}/${name}`,
        !policy && `create BalancePolicy ${namespace}/${name} in mode DryRun, which migrates nothing`,
      ]);
    },
    async save(access) {
      const manifest = manifests.secret(access);
      if (!secret) {
        secret = await client.create(SECRETS, manifest, NEVER_ABORTED);
        return;
      }
      // Send unset keys as null, so that the merge patch removes them. With `resourceVersion`, the patch
      // fails if another client has changed the Secret in the meantime.
      const data = Object.fromEntries(
        Object.entries(manifest.data).map(([key, value]) => [key, value ?? null]),
      );
      const { annotations } = manifest.metadata;
      const metadata = { resourceVersion: secret.metadata.resourceVersion, annotations };
      secret = await client.patch(SECRETS, secret.metadata, { metadata, data }, NEVER_ABORTED);
    },
    async finish(access) {
      if (!pveCluster) await client.create(PVE_CLUSTERS, manifests.pveCluster(access), NEVER_ABORTED);
      if (hasOtherEndpoints(access)) {
        const spec = { endpoints: access.endpoints };
        await client.patch(PVE_CLUSTERS, { namespace, name }, { spec }, NEVER_ABORTED);
      }
      report(io, 'waiting', `waiting for PveCluster ${namespace}/${name}`);
      report(io, 'done', `Ready: ${await waitForCluster({ ...options, name })}`);
      await handOver(options, PVE_CLUSTERS, name, disownSpec);
      if (!policy) {
        await client.create(BALANCE_POLICIES, manifests.policy, NEVER_ABORTED);
        await handOver(options, BALANCE_POLICIES, name, leavePolicyToKubectl);
      }
      report(io, 'waiting', `waiting for BalancePolicy ${namespace}/${name}`);
      const stored = await waitForPlan({ ...options, name });
      io.stderr.write('\n');
      await currentPlan.run([name, ...flags], io);
      if (awaitsLoadHistory(stored)) {
        const heading =
          'Everything is set up, but the operator needs more load history to judge the balance. In a few minutes, run:';
        printSection(io, heading, [`kubectl cslb plan ${name} ${scope}`]);
      }
      if (stored.spec.mode !== 'DryRun') return;
      const migration = missingSettings(stored);
      if (migration !== undefined) {
        const patch = JSON.stringify({ spec: { migration } });
        const fields = Object.entries(migration).map(([field, value]) => `${field}: ${value}`);
        printSection(
          io,
          `Nothing migrates in mode DryRun. Next, let those guests move: add this to the spec in your own manifest of BalancePolicy ${name}, and apply it.`,
          [`migration: {${fields.join(', ')}}`],
        );
        printSection(io, 'Or keep this policy, and change it in place:', [
          `kubectl patch bpol ${name} ${scope} --type merge --patch '${patch}'`,
        ]);
        return printSection(io, 'Then see the new plan:', [`kubectl cslb plan ${name} ${scope}`]);
      }
      // Another mode would migrate nothing either.
      if (stored.status?.evaluation?.result === 'Exhausted') {
        const heading = 'Everything is set up, but the plan is empty. Follow the remedy above, and then run:';
        return printSection(io, heading, [`kubectl cslb plan ${name} ${scope}`]);
      }
      printSection(
        io,
        `Nothing migrates in mode DryRun. Next, apply your own manifest of BalancePolicy ${name}. Or keep this policy, and let its plans run once you approve them:`,
        [
          `kubectl patch bpol ${name} ${scope} --type merge --patch '{"spec":{"mode":"Approve"}}'`,
          `kubectl cslb status ${name} ${scope}`,
        ],
      );
    },
    undo: newObjects.length > 0 ? `kubectl delete ${newObjects.join(' ')} ${scope}` : undefined,
  };
}

/** Returns the fields of `spec.migration` that free guests, if nothing is planned for lack of them. */
function missingSettings({ status }: StoredPolicy): object | undefined {
  const { plan, evaluation } = status ?? {};
  const permissions = permissionsStoredAs(evaluation?.helpfulPermissions ?? []);
  if (permissions.length === 0 || (plan?.migrationCount ?? 0) > 0) return undefined;
  return evaluation?.result === 'Exhausted' ? withPermissions({}, permissions) : undefined;
}

/** Returns the identity that init has recorded in an object. */
function markOf({ metadata }: KubernetesObject): string | undefined {
  return metadata.annotations?.[CREATED_FOR];
}

function isOwnPveCluster(pveCluster: StoredCluster, cluster: ClusterName): boolean {
  return isCreatedFor(markOf(pveCluster), cluster, { identity: pveCluster.status?.identity });
}

/**
 * Returns another PveCluster that already connects to this Proxmox cluster. A duplicate PveCluster would never
 * become Ready.
 */
async function findDuplicate(
  cluster: ClusterName,
  name: string,
  { client, namespace }: KubernetesTarget,
): Promise<StoredCluster | undefined> {
  const all = await orForbidden(client.list<StoredCluster>(PVE_CLUSTERS, {}, NEVER_ABORTED));
  const { items } =
    all === 'Forbidden' ? await client.list<StoredCluster>(PVE_CLUSTERS, { namespace }, NEVER_ABORTED) : all;
  const { identity } = cluster;
  const isOwn = (item: StoredCluster) => isOwnPveCluster(item, cluster);
  if (items.some((item) => isOwn(item) && objectKey(item) === `${namespace}/${name}`)) return undefined;
  return items.find((item) =>
    item.metadata.namespace === namespace
      ? isCreatedFor(item.status?.identity, cluster, {}) || isOwn(item)
      : item.status?.identity === identity && isInUse(item),
  );
}
