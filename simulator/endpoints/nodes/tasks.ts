import { clockOf } from '../../world/node.ts';
import { isRunning, type Task, tokenOf, userOf } from '../../world/tasks/task.ts';
import { parseUpid } from '../../world/tasks/upid.ts';
import { parameterError, permissionError } from '../common/api-error.ts';
import { COUNT, FLAG, TEXT, VMID } from '../common/parameters.ts';
import { type Call, type Delayed, get, type Paged, paged, type Route, remove } from '../common/route.ts';

const CLUSTER_TASKS_PER_NODE = 25;
/** How long a new task lacks the field `saved` in the cluster's list. */
const UNSAVED_MS = 1_000;

/**
 * GET /cluster/tasks: lists all running tasks, plus each node's most recently finished tasks
 * (docs/development/proxmox-api.md §4.13).
 */
function clusterTasks(call: Call) {
  const visible = call.cluster.tasks.all().filter((task) => isVisibleInClusterList(call, task));
  const entries = [...call.cluster.nodes.keys()].flatMap((node) => {
    const tasks = visible.filter((task) => task.node === node);
    const running = tasks.filter(isRunning);
    const freeSlots = Math.max(0, CLUSTER_TASKS_PER_NODE - running.length);
    const finished = tasks.filter((task) => !isRunning(task));
    return [...running, ...finished.slice(Math.max(0, finished.length - freeSlots))];
  });
  return call.shuffle(
    entries.map((task) => ({
      upid: task.upid,
      node: task.node,
      starttime: task.startTime,
      type: task.type,
      id: task.id,
      ...userAndToken(task),
      ...(isRunning(task)
        ? { pid: task.pid, ...(call.cluster.now() - task.startedAt >= UNSAVED_MS && { saved: '0' }) }
        : { endtime: endTimeOf(call, task), status: task.exitStatus, saved: '1' }),
    })),
  );
}

// Whether the caller sees the task in /cluster/tasks. A token needs Sys.Audit even for its own tasks, because
// PVE compares the task's `user@realm` with the full token ID.
function isVisibleInClusterList(call: Call, task: Task): boolean {
  return (
    call.hasPrivilege('/', 'Sys.Audit') ||
    (call.caller.token === undefined && userOf(task.user) === call.caller.user)
  );
}

/** Whether the caller owns the task. A user also owns the tasks of their tokens (§7.6). */
function owns(call: Call, task: Task): boolean {
  return (
    task.user === call.caller.id ||
    (call.caller.token === undefined && userOf(task.user) === call.caller.user)
  );
}

/** GET /nodes/{node}/tasks: lists running tasks, then finished tasks. Both are sorted newest first (§7.4). */
function nodeTasks(call: Call): Paged {
  const { parameters, cluster, node } = call;
  const source = parameters.text('source') ?? 'archive';
  const mayAudit = call.hasPrivilege(`/nodes/${node.name}`, 'Sys.Audit');
  const tasks = cluster.tasks
    .all()
    .filter((task) => task.node === node.name && (mayAudit || owns(call, task)) && passesFilters(call, task))
    .reverse();
  const active = source === 'archive' ? [] : tasks.filter(isRunning);
  const archive = source === 'active' ? [] : tasks.filter((task) => !isRunning(task));
  const entries = [...active, ...archive].map((task) => ({
    ...identity(task),
    ...(isRunning(task)
      ? { user: task.user, status: 'RUNNING', saved: '0' }
      : { ...userAndToken(task), endtime: endTimeOf(call, task), status: task.exitStatus }),
  }));
  return paged(entries, parameters.number('start') ?? 0, parameters.number('limit') ?? 50);
}

function passesFilters(call: Call, task: Task): boolean {
  const { parameters } = call;
  const vmid = parameters.number('vmid');
  const type = parameters.text('typefilter');
  const user = parameters.text('userfilter');
  const statuses = parameters.text('statusfilter')?.split(/[,; ]/);
  return (
    (vmid === undefined || task.id === String(vmid)) &&
    (type === undefined || task.type === type) &&
    (user === undefined || task.user.includes(user)) &&
    task.startTime >= (parameters.number('since') ?? 0) &&
    task.startTime <= (parameters.number('until') ?? Number.POSITIVE_INFINITY) &&
    (!parameters.flag('errors') || outcomeOf(task) !== 'ok') &&
    (statuses === undefined || statuses.includes(outcomeOf(task)))
  );
}

function outcomeOf(task: Task): string {
  if (task.exitStatus === undefined || task.exitStatus === 'unexpected status') return 'unknown';
  if (task.exitStatus === 'OK') return 'ok';
  return task.exitStatus.startsWith('WARNINGS:') ? 'warning' : 'error';
}

/**
 * Returns the task named by the URL's `{upid}`. Throws a 400 if the task is unknown, and a 403 if the caller
 * may not access it (§7.2).
 */
function taskOf(call: Call, privilege: string): Task {
  const text = call.parameters.text('upid') ?? '';
  const parsed = parseUpid(text);
  if (!parsed) throw parameterError({ upid: 'unable to parse worker upid' });
  const task = parsed.node === call.node.name ? call.cluster.tasks.find(text) : undefined;
  if (!task) throw parameterError({ upid: 'no such task' });
  const path = `/nodes/${call.node.name}`;
  if (!owns(call, task) && !call.hasPrivilege(path, privilege)) throw permissionError(path, [privilege]);
  return task;
}

function status(call: Call) {
  const task = taskOf(call, 'Sys.Audit');
  return {
    ...identity(task),
    ...userAndToken(task),
    ...(isRunning(task) ? { status: 'running' } : { status: 'stopped', exitstatus: task.exitStatus }),
  };
}

function log(call: Call): Paged {
  const task = taskOf(call, 'Sys.Audit');
  const texts = task.log.length === 0 ? ['no content'] : task.log;
  const lines = texts.map((text, index) => ({ n: index + 1, t: text }));
  return paged(lines, call.parameters.number('start') ?? 0, call.parameters.number('limit') ?? 50);
}

/** Interrupts a task. If it does not end in time, it is killed and may leave its guest locked (§6.7). */
function stop(call: Call): Delayed {
  const task = taskOf(call, 'Sys.Modify');
  return { data: null, delayMs: call.cluster.tasks.interrupt(task) };
}

function identity({ upid, node, pid, pstart, startTime: starttime, type, id }: Task) {
  return { upid, node, pid, pstart, starttime, type, id };
}

function userAndToken(task: Task) {
  return { user: userOf(task.user), tokenid: tokenOf(task.user) };
}

function endTimeOf({ cluster }: Call, { node, endedAt = 0 }: Task): number {
  return Math.floor(clockOf(cluster.node(node), endedAt) / 1000);
}

const PAGE = { start: COUNT, limit: COUNT };
const TIME = { type: 'integer', optional: true } as const;

export const taskRoutes: readonly Route[] = [
  get('/cluster/tasks', clusterTasks),
  get('/nodes/{node}/tasks', nodeTasks, {
    parameters: {
      ...PAGE,
      source: { type: 'string', values: ['archive', 'active', 'all'], optional: true },
      vmid: { ...VMID, optional: true },
      typefilter: TEXT,
      userfilter: TEXT,
      statusfilter: TEXT,
      since: TIME,
      until: TIME,
      errors: FLAG,
    },
  }),
  get('/nodes/{node}/tasks/{upid}/status', status),
  get('/nodes/{node}/tasks/{upid}/log', log, { parameters: { ...PAGE, download: FLAG } }),
  remove('/nodes/{node}/tasks/{upid}', stop),
];
