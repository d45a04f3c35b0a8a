import { fieldsOf } from '../../lib/fields.ts';
import { clusterStatus, datacenterOptions, isRunning } from '../responses/cluster.ts';
import type { BoundReader } from '../responses/reader.ts';
import { isMigrateTask } from '../responses/upid.ts';
import { readNodeTasks } from '../tasks/tasks.ts';
import { readCephForShutdown } from './ceph.ts';
import type { ShutdownImpact } from './node-power.ts';
import type { QDeviceLookup } from './qdevice-lookup.ts';
import { readQuorum } from './quorum.ts';
import { toReading } from './reading.ts';

/** Matches the tasks that do not block a reboot: open consoles and incoming migration tunnels. */
const HARMLESS_TASK = /^(?:vnc|spice)|mtunnel$/;

const DAY_SECONDS = 86_400;
const SKIPPED = { kind: 'Unreadable', detail: 'they were not requested' } as const;

export async function readShutdownImpact(
  reader: BoundReader,
  node: string,
  qdeviceLookup: QDeviceLookup,
  { skipsVotes = false } = {},
): Promise<ShutdownImpact> {
  const { data: status } = await reader.read(clusterStatus, '/cluster/status');
  const members = status.filter((entry) => entry.type === 'node');
  const nodes = members.map(({ name }) => name);
  const [quorum, ceph, tasks, options] = await Promise.all([
    skipsVotes ? SKIPPED : toReading(readQuorum(reader, members, qdeviceLookup)),
    toReading(readCephForShutdown(reader, node, nodes)),
    readNodeTasks(reader, node, { source: 'active' }),
    reader.read(datacenterOptions, '/cluster/options'),
  ]);
  const { ha } = options.data;
  const running = tasks
    .filter((task) => isRunning(task) && !isMigrateTask(task.type) && !HARMLESS_TASK.test(task.type))
    .map(({ type, id, upid, starttime }) => ({ name: `${type} ${id}`.trimEnd(), upid, starttime }));
  return {
    quorum,
    ceph,
    tasks: running.map(({ name }) => name),
    oldTasks: running
      .filter(({ starttime }) => options.proxmoxTime / 1_000 - starttime > DAY_SECONDS)
      .map(({ name, upid }) => ({ name, upid })),
    haMovesGuests: fieldsOf(ha).shutdown_policy === 'migrate',
  };
}
