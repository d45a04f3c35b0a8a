import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { createRandom } from '../../../src/lib/random.ts';
import { container, nodes, ON_ZFS, ordinaryCluster, vm } from '../maintenance/ordinary-clusters.ts';
import { createDice, type Dice } from '../soak/dice.ts';
import { HISTORY_MS, MINUTE_MS } from './balanced-cluster.ts';

export const DAY_MINUTES = 24 * 60;

/** Something that a user or a host does. `minute` counts from the operator's start. */
export type DayEvent = { readonly minute: number } & (
  | { readonly kind: 'Stop' | 'Start'; readonly vmid: number }
  | { readonly kind: 'Reboot'; readonly node: string }
  | { readonly kind: 'HostLoad'; readonly node: string; readonly cpus: number }
);

export interface DrawnDay {
  readonly title: string;
  readonly scenario: ScenarioDocument;
  readonly spec: object;
  readonly events: readonly DayEvent[];
  /** How long the user takes to approve a plan. */
  readonly approvalMinutes: number;
}

interface Hardware {
  readonly cpus: number;
  readonly gib: number;
  readonly hostGib: number;
}

const IDLE_HOST_CPUS = 0.1;
const at = (minute: number) => `${Math.round(HISTORY_MS / MINUTE_MS + minute)}m`;

/** Draws three nodes that can each hold all their guests at full size, a policy, and what happens in one day. */
export function drawDay(seed: number): DrawnDay {
  const dice = createDice(createRandom(seed));
  const { pick, between } = dice;
  const gib = pick([32, 64]);
  const hardware = { cpus: pick([4, 4, 8, 16]), gib, hostGib: pick([2, gib / 8, gib / 6.4]) };
  const base = { cpu: IDLE_HOST_CPUS, memory: `${hardware.hostGib}Gi` };
  const hosts = nodes(3, hardware.cpus, `${gib}Gi`).map((node) => ({ ...node, base }));
  const isHomeLab = pick([true, false, false]);
  const byNode = hosts.map((_, position) => drawGuests(dice, position + 1, hardware, isHomeLab));
  const stopped = new Set([pick(byNode)[0], pick(byNode.flat()), pick(byNode.flat())]);
  const [busyHost, busyFrom] = [pick(hosts).name, between(0, 1_200)];
  const events: DayEvent[] = [
    ...[...stopped].flatMap((guest): DayEvent[] => {
      const [vmid, minute] = [guest?.vmid ?? 0, between(0, 900)];
      return [
        { kind: 'Stop', vmid, minute },
        { kind: 'Start', vmid, minute: minute + between(40, 500) },
      ];
    }),
    { kind: 'Reboot', node: pick(hosts).name, minute: between(0, 1_300) },
    { kind: 'HostLoad', node: busyHost, minute: busyFrom, cpus: hardware.cpus * between(0.2, 1) },
    { kind: 'HostLoad', node: busyHost, minute: busyFrom + between(15, 120), cpus: IDLE_HOST_CPUS },
  ];
  const [strategy, mode] = [
    seed % 2 === 0 ? 'Cslb' : 'Optimize',
    pick(['Automatic', 'Automatic', 'Approve']),
  ];
  const hasWindow = pick([true, false, false]);
  const version = pick(['9.2', '9.2', '9.2', '8.4'] as const);
  const { judge: _, ...scenario } = ordinaryCluster(byNode.flat(), {
    nodes: hosts,
    cluster: { name: 'lab', version },
  });
  return {
    title: `${strategy}, ${mode}${hasWindow ? ' in windows' : ''}, ${hardware.cpus} threads, version ${version}${isHomeLab ? ', containers and local disks' : ''}`,
    scenario,
    spec: {
      ...{ strategy, mode },
      ...(hasWindow && { windows: [{ schedule: '0 */8 * * *', duration: '2h' }] }),
      ...(isHomeLab && { migration: { containers: 'Restart', localDisks: true } }),
    },
    events,
    approvalMinutes: between(2, 90),
  };
}

/** The first guest is a large VM, and the second one runs jobs. On some nodes, all guests have just booted. */
function drawGuests(dice: Dice, node: number, hardware: Hardware, isHomeLab: boolean): GuestDocument[] {
  const { pick, between } = dice;
  const fillsAt = pick([true, false, false]) ? between(130, 1_200) : undefined;
  const guests: GuestDocument[] = [];
  let leftGib = hardware.gib * between(0.72, 0.92) - hardware.hostGib;
  for (
    let size = hardware.gib * pick([0.125, 0.25, 0.375]);
    size <= leftGib;
    size = hardware.gib / pick([16, 8, 8])
  ) {
    leftGib -= size;
    const using = (share: number) => `${Math.round(1024 * size * share)}Mi`;
    const growsAt = fillsAt ?? between(0, DAY_MINUTES);
    const ramp = [
      { at: at(growsAt), value: using(fillsAt === undefined ? between(0.75, 0.98) : 0.25) },
      { at: at(growsAt + 10), value: using(0.98) },
    ];
    const runsJobs = guests.length === 1;
    const cpus = runsJobs ? hardware.cpus * pick([1, 1, 0.5]) : 2;
    const cpu = runsJobs ? drawJobs(dice, cpus) : hardware.cpus * between(0.002, 0.03);
    const create = isHomeLab && guests.length > 0 ? pick([vm, container]) : vm;
    guests.push(
      create(100 * node + guests.length, `pve${node}`, size, {
        ...{ cpus, demand: { cpu, memory: { ramp } }, config: { onboot: 1 } },
        ...(fillsAt !== undefined && { uptime: '1s' }),
        ...(isHomeLab && ON_ZFS),
      }),
    );
  }
  return guests;
}

function drawJobs({ between }: Dice, cpus: number) {
  const jobs = [between(0, 550), between(720, 1_250)].flatMap((start) => [
    { at: at(start), value: cpus },
    { at: at(start + between(10, 150)), value: 0.1 },
  ]);
  return { steps: [{ at: '0s', value: 0.1 }, ...jobs] };
}
