import { MAINTENANCE_LIMITS } from '../../api/generated/status-limits.ts';
import { maintenanceModeCommand, REMEDIES, type Remedy, shutdownPolicyCommand } from '../../api/remedies.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { serviceId } from '../../balancing/model/high-availability.ts';
import { unique } from '../../lib/collections.ts';
import { manualUrl } from '../../lib/manual.ts';
import { present } from '../../lib/text/listing.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import { withoutBackticks } from '../../lib/text/untrusted-text.ts';
import type { HaOnReboot } from '../../proxmox/nodes/shutdown-impact.ts';
import { advise, type MaintenanceProgram } from './advice.ts';

/** Words the advice for guests that HA ties to a home node, and that block its maintenance. */

/** Which ways would let such guests leave. */
export interface HomeWays {
  readonly node: string;
  readonly program: MaintenanceProgram;
  readonly reboots: boolean;
  readonly haOnReboot: HaOnReboot;
  /**
   * Whether HA could move the guests: for a reboot under a `shutdown_policy=migrate` that is not set yet, and for a
   * drain in HA's maintenance mode. That mode is no way for a reboot, because the next node would wait until it ends.
   */
  readonly canHaMove: boolean;
  /** Whether HA's targets have enough free memory, so that only the memory limit is in the way. */
  readonly helpsOverfill: boolean;
  /** The guests on all of the maintenance's nodes whose failback is in the way, sorted by VMID. */
  readonly failingBack: readonly Guest[];
  /** Whether guests have to go down for room even without failback. */
  readonly needsShutdown: boolean;
  /** Whether HA guests are among those. */
  readonly needsHaShutdown: boolean;
}

/** The most guests or groups that a command lists, so that the advice fits into a status. */
const MAX_LISTED = 40;

/** A preview's advice is for a maintenance that may be started with other flags. A stall's is for one that has its settings. */
type Occasion = 'Preview' | 'Stall';

/** Returns the advice that works for all of these nodes, and the remedy whose general advice it replaces. */
export function adviseOnHomes(
  all: readonly HomeWays[],
  occasion: Occasion,
): { readonly remedy: Remedy; readonly message: string } | undefined {
  const [firstWays] = all;
  if (!firstWays) return undefined;
  const ways: HomeWays = {
    ...firstWays,
    canHaMove: all.every(({ canHaMove }) => canHaMove),
    helpsOverfill: all.every(({ helpsOverfill }) => helpsOverfill),
    needsShutdown: all.some(({ needsShutdown }) => needsShutdown),
    needsHaShutdown: all.some(({ needsHaShutdown }) => needsHaShutdown),
  };
  const { program, reboots, haOnReboot, canHaMove, helpsOverfill, failingBack } = ways;
  const remedy = remedyOf(ways);
  const haWay = canHaMove ? describeHaWay(ways) : undefined;
  const sentences = [
    haWay,
    !canHaMove &&
      remedy !== 'FreeCapacity' &&
      'Letting HA move them may not work: as things stand, its targets cannot take all HA guests.',
    failingBack.length > 0
      ? describeFailbackWay(ways, haWay === undefined ? 'Turn' : 'Or turn')
      : !canHaMove && "Make room on HA's targets, or shut guests down.",
    helpsOverfill &&
      'Or accept fuller nodes with `placement.overfill: Allow` in a BalancePolicy, which may be a DryRun.',
    reboots &&
      haOnReboot === 'Freeze' &&
      (occasion === 'Preview'
        ? advise(program, 'AcceptHaDowntime')
        : `Or accept their downtime. ${advise(program, 'ShutDownHaGuests')}`),
  ];
  return { remedy, message: present(sentences).join(' ') };
}

function remedyOf({ reboots, haOnReboot }: HomeWays): Remedy {
  if (!reboots) return 'UseHaMaintenance';
  return haOnReboot === 'Migrate' ? 'FreeCapacity' : 'LetHaMigrate';
}

/** Says how to let HA move the guests. */
function describeHaWay({ node, reboots }: HomeWays): string {
  if (reboots)
    return `${REMEDIES.LetHaMigrate} That holds for every shutdown, until you restore shutdown_policy.`;
  return `Let HA's maintenance mode move them: ${maintenanceModeCommand('enable', node)}. Once you have ended the drain, end that mode too: ${maintenanceModeCommand('disable', node)}.`;
}

function describeFailbackWay(ways: HomeWays, verb: 'Turn' | 'Or turn'): string {
  const { reboots, haOnReboot, needsShutdown, needsHaShutdown } = ways;
  const { change, undo } = failbackSteps(ways);
  return present([
    `${verb} their failback off, so that the maintenance chooses their targets: ${change}`,
    undo,
    needsShutdown &&
      'Some guests may still lack room then, and the next preview says which would have to go down.',
    reboots &&
      needsHaShutdown &&
      haOnReboot !== 'Freeze' &&
      `So also run ${shutdownPolicyCommand('conditional')}, and restore shutdown_policy afterwards.`,
  ]).join(' ');
}

/** Names the way in which guests that a preview shuts down could stay up. The note must not be cut before its undo. */
export function adviseAgainstShutdown(ways: HomeWays): string {
  const { change, undo } = failbackSteps(ways);
  const way = "Fewer guests go down if you turn HA's failback off first";
  const fullText = `${way}: ${change} ${undo}`;
  return fullText.length <= MAINTENANCE_LIMITS['preview.notes[].message']
    ? fullText
    : `${way}: see ${manualUrl('docs/guides/maintenance.md#ha-guests-with-a-home-node')}`;
}

/** A guest in a group of Proxmox VE 8 has no failback of its own, so its group is changed instead. */
function failbackSteps({ failingBack: guests, reboots }: HomeWays): {
  readonly change: string;
  readonly undo: string;
} {
  const ids = guests.filter(({ ha }) => ha?.group === undefined).map(serviceId);
  const groups = unique(guests.flatMap(({ ha }) => ha?.group ?? [])).map((name) =>
    shellQuote(withoutBackticks(name)),
  );
  const changes = [
    { names: ids, verb: 'set', option: '--failback 0', undo: '--failback 1' },
    { names: groups, verb: 'groupset', option: '--nofailback 1', undo: '--nofailback 0' },
  ].filter(({ names }) => names.length > 0);
  const commands = changes.map(({ names, verb, option }) =>
    names.length === 1
      ? `ha-manager ${verb} ${names[0]} ${option}`
      : `for id in ${names.slice(0, MAX_LISTED).join(' ')}; do ha-manager ${verb} $id ${option}; done`,
  );
  return {
    change: present([
      `\`${commands.join('; ')}\`.`,
      changes.some(({ names }) => names.length > MAX_LISTED) &&
        'The next preview has such a command for the remaining guests.',
    ]).join(' '),
    undo: `${reboots ? 'After the maintenance' : 'Once you have ended the drain'}, undo that command by repeating it with ${changes.map(({ undo }) => undo).join(' and ')}.`,
  };
}
