import type { Cluster } from '../../../simulator/world/cluster.ts';
import type { Task } from '../../../simulator/world/tasks/task.ts';
import { ascending } from '../../../src/lib/collections.ts';
import { trueNodes } from '../../../test/support/closed-loop/true-loads.ts';
import { MINUTE_MS } from '../../../test/support/soak/sites/calendar.ts';

const LOADS_MS = 5 * MINUTE_MS;

/** Records the cluster's tasks and true loads from now on, beside what the product says. */
export function createStory(cluster: Cluster) {
  const notes: { readonly time: number; readonly text: string }[] = [];
  const tasks: Task[] = [];
  const lastTexts = new Map<string, string>();

  function note(text: string, time = cluster.now()): void {
    notes.push({ time, text });
  }

  function noteChange(subject: string, text: string): void {
    if (lastTexts.get(subject) !== text) note(`${subject}: ${text}`);
    lastTexts.set(subject, text);
  }

  function noteLoads(): void {
    const nodes = trueNodes(cluster);
    const percents = (resource: 'cpu' | 'memory') =>
      nodes.map((node) => Math.round(100 * node[resource])).join('/');
    noteChange('Loads', `CPU ${percents('cpu')} %, memory ${percents('memory')} %`);
    cluster.timeline.after(LOADS_MS, noteLoads);
  }

  for (const { name, guests } of trueNodes(cluster)) {
    const sizes = guests.map(
      ({ vmid, type, configuredBytes, cores }) =>
        `${type} ${vmid} (${configuredBytes / 2 ** 30}Gi, ${cores.toFixed(1)} CPUs)`,
    );
    note(`${name} runs ${sizes.join(', ')}`);
  }
  noteLoads();
  cluster.tasks.onStart((task) => tasks.push(task));
  return {
    note,
    /** Notes a subject's state, unless it is the same as the last time. */
    noteChange,
    lines: (): readonly string[] =>
      [...notes, ...tasks.map((task) => ({ time: task.startedAt, text: describeTask(task) }))]
        .sort(ascending(({ time }) => time))
        .map(({ time, text }) => `${timeOfDay(time)} ${text}`),
  };
}

function describeTask({ type, id, node, migration, endedAt, exitStatus }: Task): string {
  const place = migration ? `from ${node} to ${migration.target}` : `on ${node}`;
  const end = endedAt === undefined ? 'still running at the end' : `${exitStatus} at ${timeOfDay(endedAt)}`;
  return `Task: ${`${type} ${id}`.trim()} ${place}, ${end}`;
}

function timeOfDay(time: number): string {
  return new Date(time).toISOString().slice(11, 19);
}
