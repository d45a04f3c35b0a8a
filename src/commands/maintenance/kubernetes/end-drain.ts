import { findCondition } from '../../../api/condition-updates.ts';
import { endsDrain, rebootsNodes } from '../../../api/maintenance-actions.ts';
import { RETRY_NODES } from '../../../api/resource.ts';
import { isDraft } from '../../../api/suspension.ts';
import { NEVER_ABORTED } from '../../../lib/abort.ts';
import { invalidInput } from '../../../lib/errors.ts';
import { abbreviateList } from '../../../lib/text/listing.ts';
import { unfinishedReturn } from '../../../maintenance/homes/guest-homes.ts';
import { isManagedByTool } from '../../../resources/deployment-tools.ts';
import { NODE_MAINTENANCES, type StoredMaintenance } from '../../../resources/kinds.ts';
import type { ExitCode } from '../../command.ts';
import { annotate, listObjects } from '../../kubectl/shared/objects.ts';
import { noteLines } from '../../terminal/table.ts';
import { followMaintenance } from '../follow-maintenance.ts';
import { write } from '../run-maintenance.ts';
import { kubernetesBackend } from './kubernetes-backend.ts';
import type { PluginSession } from './session.ts';

/** What `kubectl cslb drain --end` asks for. */
interface DrainEnding {
  readonly node: string | undefined;
  readonly cluster: string | undefined;
  readonly returns: boolean;
  /** Whether the command follows the return. */
  readonly waits: boolean;
}

/**
 * Deletes a drain, or changes its action to `Return` and follows that. A return that has left guests away is repeated.
 * @throws OperatorError `InvalidInput` if several drains qualify, or if the change has to be committed
 */
export async function endDrain(session: PluginSession, wish: DrainEnding): Promise<ExitCode> {
  const drain = await findDrain(session, wish);
  if (!drain) {
    say(
      session,
      `There is no drain${wish.node ? ` of ${wish.node}` : ''} in namespace '${session.namespace}'.`,
    );
    return 0;
  }
  const { name } = drain.metadata;
  const needsChange = !wish.returns || !endsDrain(drain.spec.action);
  if (needsChange && isManagedByTool(drain)) {
    const edit = wish.returns
      ? 'commit `action: Return` in its spec, and run this command again to watch it'
      : 'remove it there';
    throw invalidInput(`nothing was changed, because the NodeMaintenance ${name} comes from Git: ${edit}.`);
  }
  if (!wish.returns) {
    await deleteDrain(session, drain);
    const command = kubernetesBackend(session).wordingFor(name).leftoversCommand;
    write(session.io.stdout, [
      ['To list the guests that stay away, with the commands that move them:', `  ${command}`],
    ]);
    return 0;
  }
  if (needsChange) await requestReturn(session, drain);
  if (unfinishedReturn(drain)) await requestRetry(session, drain);
  say(session, `The NodeMaintenance ${name} brings the guests of ${drain.spec.nodes.join()} back.`);
  return wish.waits ? await followReturn(session, drain) : 0;
}

/** Prefers a drain or an open return to a complete return, which may stay for good. */
async function findDrain({ client, namespace }: PluginSession, { node, cluster }: DrainEnding) {
  const all = (await listObjects<StoredMaintenance>(client, NODE_MAINTENANCES, namespace)).filter(
    (each) =>
      !rebootsNodes(each.spec.action) &&
      !isDraft(each) &&
      each.metadata.deletionTimestamp === undefined &&
      (node === undefined || each.spec.nodes.includes(node)) &&
      (cluster === undefined || each.spec.clusterRef.name === cluster),
  );
  const open = all.filter(({ status }) => !status?.nodes?.some(({ state }) => state === 'Done'));
  const found = open.length > 0 ? open : all;
  if (found.length <= 1) return found[0];
  const names = found.map(({ spec }) => `${spec.nodes.join()} of ${spec.clusterRef.name}`);
  throw invalidInput(
    `several nodes are drained (${abbreviateList(names)}): name the node, and if necessary its --cluster.`,
  );
}

async function requestReturn({ client }: PluginSession, { metadata }: StoredMaintenance): Promise<void> {
  await client.patch(NODE_MAINTENANCES, metadata, { spec: { action: 'Return' } }, NEVER_ABORTED);
}

async function requestRetry({ client, io }: PluginSession, { metadata }: StoredMaintenance): Promise<void> {
  await annotate(client, NODE_MAINTENANCES, metadata, {
    [RETRY_NODES]: new Date(io.clock.now()).toISOString(),
  });
}

async function followReturn(session: PluginSession, drain: StoredMaintenance): Promise<ExitCode> {
  const { name } = drain.metadata;
  const backend = kubernetesBackend(session);
  const wording = backend.wordingFor(name);
  // A changed spec is checked anyway, and an earlier stall or result may be outdated.
  const isInterrupted = endsDrain(drain.spec.action) && (await backend.resume(drain)) === 'Interrupted';
  const end = isInterrupted
    ? ({ kind: 'Interrupted' } as const)
    : await followMaintenance({ ...session, backend }, name, new Map());
  if (end.kind === 'Stalled') {
    say(session, `Stalled: ${end.message}`, wording.afterStall);
    return 3;
  }
  const ended = end.kind === 'Complete' && (await backend.read(name));
  if (!ended || ended === 'Unreachable') {
    say(
      session,
      end.kind === 'Deleted' ? 'The maintenance was deleted before it was complete.' : wording.interrupted,
    );
    return 1;
  }
  say(session, findCondition(ended.status?.conditions, 'Complete')?.message ?? '');
  if (unfinishedReturn(ended)) {
    write(session.io.stdout, [
      ['Running this command again also retries. To leave these guests away:', `  ${wording.endCommand}`],
    ]);
    return 3;
  }
  if (isManagedByTool(ended)) say(session, `You can now remove the NodeMaintenance ${name} from Git.`);
  else await deleteDrain(session, ended);
  return 0;
}

async function deleteDrain(session: PluginSession, { metadata }: StoredMaintenance): Promise<void> {
  await session.client.delete(NODE_MAINTENANCES, metadata, NEVER_ABORTED);
  say(session, `Deleted the NodeMaintenance ${metadata.name}.`);
}

function say({ io }: PluginSession, ...sentences: readonly string[]): void {
  write(io.stdout, [noteLines(sentences)]);
}
