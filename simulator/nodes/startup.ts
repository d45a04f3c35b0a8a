import { requestStart } from '../guests/start.ts';
import { requestStop } from '../guests/stop.ts';
import { isHaManaged } from '../ha/service.ts';
import type { Cluster } from '../world/cluster.ts';
import { delay, type Process } from '../world/engine/process.ts';
import { type Guest, kindOf } from '../world/guest.ts';
import type { Node } from '../world/node.ts';
import { waitForTasks } from '../world/task-runner.ts';
import type { Task } from '../world/tasks/task.ts';

const USER = 'root@pam';
/**
 * The defaults of a guest's `startup` option, in seconds: how long to wait after starting a VM (`up`), and
 * the shutdown timeout (`down`).
 */
const DEFAULT_START_DELAY_SECONDS = 3;
const DEFAULT_SHUTDOWN_TIMEOUT_SECONDS = 180;
const POLL_MS = 1_000;

/**
 * Starts a `stopall` task, which stops the node's non-HA guests in reverse startup order
 * (docs/development/proxmox-api.md §14.2).
 */
export function requestStopAll(cluster: Cluster, node: Node): Task {
  return cluster.tasks.start({ node, type: 'stopall', id: '', user: USER }, (task) =>
    stopAll(cluster, node, task),
  );
}

function* stopAll(cluster: Cluster, node: Node, task: Task): Process {
  for (const group of startupGroups(cluster, node).reverse()) {
    const running = group.reverse().filter(({ status }) => status !== 'stopped');
    const tasks = running.map((guest) => {
      const timeout = startupOf(guest).down ?? DEFAULT_SHUTDOWN_TIMEOUT_SECONDS;
      task.log.push(`Stopping ${kindOf(guest)} ${guest.vmid} (timeout = ${timeout} seconds)`);
      return requestStop(cluster, guest, { timeoutMs: timeout * 1000, force: true }, USER);
    });
    yield* waitForTasks(cluster.timeline, tasks);
  }
}

export interface StartAll {
  readonly user: string;
  /** Whether guests without `onboot` are started too. */
  readonly force: boolean;
  /** The guests to start, or undefined for all. */
  readonly vmids: readonly number[] | undefined;
}

/**
 * Starts a `startall` task. The task waits for quorum, and then starts the non-HA guests that have `onboot`
 * set. Guests start in their configured startup order (§14.2, §14.3).
 */
export function requestStartAll(
  cluster: Cluster,
  node: Node,
  options: StartAll = { user: USER, force: false, vmids: undefined },
): Task {
  return cluster.tasks.start({ node, type: 'startall', id: '', user: options.user }, (task) =>
    startAll(cluster, node, task, options),
  );
}

function* startAll(cluster: Cluster, node: Node, task: Task, { user, force, vmids }: StartAll): Process {
  if (!cluster.quorate) task.log.push('waiting for quorum ...');
  while (!cluster.quorate) yield delay(cluster.timeline, POLL_MS);
  for (const guest of cluster.guestsOn(node.name)) if (guest.lock === 'backup') guest.lock = undefined;
  for (const group of startupGroups(cluster, node)) {
    const tasks: Task[] = [];
    for (const guest of group) {
      if (vmids && !vmids.includes(guest.vmid)) continue;
      if ((!force && Number(guest.config.onboot ?? 0) !== 1) || guest.status !== 'stopped') continue;
      task.log.push(`Starting ${kindOf(guest)} ${guest.vmid}`);
      tasks.push(requestStart(cluster, guest, user));
      const seconds = startupOf(guest).up ?? (guest.type === 'qemu' ? DEFAULT_START_DELAY_SECONDS : 0);
      yield delay(cluster.timeline, seconds * 1000);
    }
    yield* waitForTasks(cluster.timeline, tasks);
  }
}

/** Groups the guests by startup order. Guests without an order come last. */
function startupGroups(cluster: Cluster, node: Node): Guest[][] {
  const guests = [...cluster.guestsOn(node.name)]
    .filter((guest) => !guest.template && !isHaManaged(cluster, guest))
    .sort((left, right) => left.vmid - right.vmid);
  const orderOf = (guest: Guest) => startupOf(guest).order ?? Number.POSITIVE_INFINITY;
  return [...Map.groupBy(guests, orderOf)].sort(([left], [right]) => left - right).map(([, group]) => group);
}

/** Parses a guest's `startup` option, such as `order=1,up=30,down=60`. A bare number sets `order`. */
export function startupOf({ config }: Guest): Readonly<Record<string, number | undefined>> {
  const parts = String(config.startup ?? '').matchAll(/(?:^|,)(?:(order|up|down)=)?(\d+)/g);
  return Object.fromEntries([...parts].map(([, name = 'order', value]) => [name, Number(value)]));
}
