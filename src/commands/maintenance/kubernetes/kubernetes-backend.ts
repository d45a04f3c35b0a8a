import { isDeepStrictEqual } from 'node:util';
import { isComplete } from '../../../api/condition-updates.ts';
import { gatedAnnotation, isSameWork } from '../../../api/draft.ts';
import { endsDrain, rebootsNodes } from '../../../api/maintenance-actions.ts';
import { GATED_NODES, STOPPED } from '../../../api/resource.ts';
import { isDraft, isStopped } from '../../../api/suspension.ts';
import { turnOrderAnnotation } from '../../../api/turn-order.ts';
import {
  ALL_PERMISSIONS,
  type MovePermission,
  permissionsOf,
  withPermissions,
} from '../../../balancing/model/permissions.ts';
import { NEVER_ABORTED } from '../../../lib/abort.ts';
import { invalidInput } from '../../../lib/errors.ts';
import { formatTime } from '../../../lib/timestamp.ts';
import { unfinishedReturn } from '../../../maintenance/homes/guest-homes.ts';
import { isManagedByTool } from '../../../resources/deployment-tools.ts';
import {
  BALANCE_POLICIES,
  NODE_MAINTENANCES,
  PVE_CLUSTERS,
  type StoredCluster,
  type StoredMaintenance,
  type StoredPolicy,
} from '../../../resources/kinds.ts';
import { describeVersionSkew } from '../../../resources/operator-version.ts';
import { inContext } from '../../kubectl/shared/kubernetes-options.ts';
import { annotate, listIfPermitted, listObjects } from '../../kubectl/shared/objects.ts';
import { drainName, type MaintenanceBackend, type NewSpec } from '../maintenance-backend.ts';
import { describeOwnDowntime, identifyMachine } from '../own-guest.ts';
import { createPreviewer, deleteAbandonedDrafts } from './draft-preview.ts';
import { awaitFreshStatus } from './fresh-status.ts';
import { previewRest } from './preview-rest.ts';
import { renewMaintenance } from './renew-maintenance.ts';
import { createMaintenance, manifestOf, type PluginSession, readMaintenance } from './session.ts';

/** Returns the backend of a maintenance that is a NodeMaintenance, and that the operator runs. */
export function kubernetesBackend(session: PluginSession): MaintenanceBackend {
  const { client, namespace, io } = session;
  let listed: readonly StoredMaintenance[] = [];
  return {
    async findUnderWay(spec) {
      listed = await listObjects<StoredMaintenance>(client, NODE_MAINTENANCES, namespace);
      return listed.find((each) => isUnderWay(each, spec));
    },
    // Only the command writes this annotation, and only for a maintenance that waits for the command's hooks.
    consentTimeOf: ({ metadata, spec }) =>
      metadata.annotations?.[GATED_NODES] === undefined ? undefined : spec.bootedBefore,
    async beginPreviews(spec) {
      await requireSameVersion(session, spec.clusterRef.name);
      await deleteAbandonedDrafts(session, listed);
      io.stderr.write('Asking the operator for a preview…\n');
      return {
        policyPermissions: await readPolicyPermissions(session),
        returnPermissions: returnPermissionsFor(spec, listed),
        previewOf: createPreviewer(session),
      };
    },
    previewRest: (maintenance, nodes) => previewRest(session, maintenance, nodes),
    manifestOf: (name, spec) => manifestOf(session, { name }, spec),
    describeOwnDowntime: (preview) => describeOwnDowntime(preview, identifyMachine(io)),
    async create(name, spec, order) {
      const earlier = listed.find((each) => each.metadata.name === name && endsDrain(each.spec.action));
      if (earlier) requireEndedReturn(session, earlier);
      // Only the earlier object knows the homes of the guests that its return has left away.
      if (earlier && unfinishedReturn(earlier)) return await renewMaintenance(session, earlier, spec, order);
      if (earlier) await client.delete(NODE_MAINTENANCES, earlier.metadata, NEVER_ABORTED);
      const annotations = { ...gatedAnnotation(spec), ...turnOrderAnnotation(order) };
      await createMaintenance(session, { name, annotations }, spec);
    },
    async renew(earlier, _, spec, order) {
      await renewMaintenance(session, earlier, spec, order);
      return earlier.metadata.name;
    },
    async suspend(maintenance) {
      const stop = { [STOPPED]: formatTime(io.clock.now()) };
      if (!isStopped(maintenance)) await annotate(client, NODE_MAINTENANCES, maintenance.metadata, stop);
      return await awaitFreshStatus(session, maintenance);
    },
    resume: (maintenance) => awaitFreshStatus(session, maintenance),
    read: (name) => readMaintenance(session, name),
    request: (name, annotations) => annotate(client, NODE_MAINTENANCES, { namespace, name }, annotations),
    wordingFor: (name, spec) => ({
      created: `Created the NodeMaintenance ${name}.`,
      renewed: `Started a new round of the NodeMaintenance ${name}.`,
      resumed: `The NodeMaintenance ${name} already does this, and keeps its settings.`,
      interrupted: 'Stopped watching. The maintenance continues: run this command again to watch it.',
      afterStall: 'It continues once that is fixed: run this command again to watch it.',
      endCommand: inContext(session, `kubectl delete nmaint ${name} -n ${namespace}`),
      leftoversCommand: inContext(
        session,
        `kubectl get events -n ${namespace} --field-selector reason=GuestsLeftBehind`,
      ),
      ...(spec && !rebootsNodes(spec.action) && { returnCommand: returnCommand(session, spec) }),
      keepsCompleteReboot: true,
    }),
  };
}

/** An operator of another version may misread a maintenance, and for example reboot without waiting at its gates. */
async function requireSameVersion({ client, namespace }: PluginSession, name: string): Promise<void> {
  const clusters = await listObjects<StoredCluster>(client, PVE_CLUSTERS, namespace);
  const cluster = clusters.find(({ metadata }) => metadata.name === name);
  const obstacle = cluster?.status
    ? describeVersionSkew(cluster)
    : `No operator has handled the PveCluster ${name}: check the operator's pod and its log.`;
  if (obstacle !== undefined) throw invalidInput(`nothing was started. ${obstacle}`);
}

/** Throws unless a node's next drain may take the place of its return. A sync would restore a return that comes from Git. */
function requireEndedReturn(session: PluginSession, earlier: StoredMaintenance): void {
  const { name } = earlier.metadata;
  const refusal = `nothing was started, because the NodeMaintenance ${name}`;
  if (isManagedByTool(earlier))
    throw invalidInput(
      `${refusal} comes from Git: set its \`action\` to \`Drain\`, or remove it there first.`,
    );
  if (!isComplete(earlier.status)) {
    const { endCommand } = kubernetesBackend(session).wordingFor(name);
    throw invalidInput(`${refusal} still brings guests back: wait for it, or run \`${endCommand}\`.`);
  }
}

/** Returns the permissions of the unfinished return that this drain replaces. The guests that are still away need them. */
function returnPermissionsFor(
  spec: NewSpec,
  listed: readonly StoredMaintenance[],
): readonly MovePermission[] {
  const earlier = listed.find(({ metadata }) => metadata.name === drainName(spec));
  if (!earlier || !unfinishedReturn(earlier)) return [];
  const { migration = {} } = earlier.spec;
  // Unlike `permissionsOf`, this adds no implied permission, which the preview would list as a further setting.
  return ALL_PERMISSIONS.filter((each) => isDeepStrictEqual(withPermissions(migration, [each]), migration));
}

/** Several PveClusters may stand for one cluster, so every policy counts. */
async function readPolicyPermissions({ client, namespace }: PluginSession) {
  const policies = await listIfPermitted<StoredPolicy>(client, BALANCE_POLICIES, namespace);
  return policies?.flatMap(({ spec }) => permissionsOf(spec.migration));
}

/** Whether running the command again should follow this maintenance, instead of doing the same work twice. */
function isUnderWay(maintenance: StoredMaintenance, wanted: NewSpec): boolean {
  const { spec, metadata } = maintenance;
  const isSame = spec.clusterRef.name === wanted.clusterRef.name && isSameWork(spec, wanted);
  if (!isSame || isDraft(maintenance) || metadata.deletionTimestamp !== undefined) return false;
  if (!rebootsNodes(spec.action)) return true;
  const isOneRound = spec.onlyIf === 'BootedBefore' && spec.windows.length === 0;
  return isOneRound && !isComplete(maintenance.status);
}

/** Returns the command that ends a drain and brings its guests back. */
function returnCommand(session: PluginSession, { nodes, clusterRef }: NewSpec): string {
  const scope = `--cluster ${clusterRef.name} -n ${session.namespace}`;
  return inContext(session, `kubectl cslb drain ${nodes.join(' ')} --end --return ${scope}`);
}
