import { policyBalancer } from '../../../bench/time/policy-balancer.ts';
import { type Replay, replay } from '../../../bench/time/replay.ts';
import { loadProfileOf, type Trace, type TraceGuest } from '../../../bench/time/trace.ts';

export const DAY = 288;

/** `busy` gives the busy CPUs of each step; the history has negative steps. */
export type Vm = readonly [node: number, busy: (step: number) => number, gib?: number];

/** Builds a trace for three nodes with 20 CPUs and 100 GiB. The VMIDs start at 100. */
export function traceOf(steps: number, vms: readonly Vm[]): Trace {
  const guests = vms.map(([node, busy, gib = 2]): TraceGuest => {
    const cpuPermille = Array.from({ length: DAY + steps }, (_, step) => 100 * busy(step - DAY));
    return {
      node,
      cpus: 10,
      memoryMiB: gib * 1_024,
      cpuPermille,
      heldMiB: cpuPermille.map(() => gib * 1_024),
    };
  });
  return { stepSeconds: 300, historySteps: DAY, nodes: { count: 3, cpus: 20, memoryGiB: 100 }, guests };
}

export const steady = (cpus: number) => () => cpus;
export const during = (first: number, end: number, cpus: number) => (step: number) =>
  step >= first && step < end ? cpus : 0;
export const hourly = (cpus: number) => (step: number) => ((step + DAY) % 12 === 6 ? cpus : 0);
export const times = (count: number, vm: Vm) => Array.from({ length: count }, () => vm);
export const run = (trace: Trace, spec: object = {}, restartSteps?: number) =>
  replay(loadProfileOf(trace), policyBalancer(spec, restartSteps));
/** Replays the trace with `containers: Restart`, and with these guests as containers. */
export function runWithContainers(trace: Trace, vmids: readonly number[], spec: object = {}) {
  const { start, ...profile } = loadProfileOf(trace);
  const guests = start.guests.map((guest) =>
    vmids.includes(guest.vmid) ? { ...guest, type: 'lxc' as const } : guest,
  );
  const balancer = policyBalancer({ migration: { containers: 'Restart' }, ...spec });
  return replay({ ...profile, start: { ...start, guests } }, balancer);
}
export const stepsOf = ({ moves }: Replay) => moves.map(({ step }) => step - DAY);
export const conditionAt = ({ steps }: Replay, step: number, type: string) =>
  steps[step]?.conditions?.find((each) => each.type === type);
