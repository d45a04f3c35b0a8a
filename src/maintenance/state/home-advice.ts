import { REMEDIES, type Remedy } from '../../api/remedies.ts';
import type { Guest } from '../../balancing/model/cluster.ts';
import { serviceId } from '../../balancing/model/high-availability.ts';
import { unique } from '../../lib/collections.ts';
import { present } from '../../lib/text/listing.ts';
import { shellQuote } from '../../lib/text/shell-quote.ts';
import { withoutBackticks } from '../../lib/text/untrusted-text.ts';
import type { HaOnReboot } from '../../proxmox/nodes/shutdown-impact.ts';
import { advise, type MaintenanceProgram } from './advice.ts';

/** Words the advice for guests that HA ties to a home node, and that block its maintenance. */

/** Which ways would let such guests leave. */
export interface HomeWays {
  readonly program: MaintenanceProgram;
  readonly reboots: boolean;
  readonly haOnReboot: HaOnReboot;
  readonly returnsGuests: boolean;
  /** Whether HA could move the guests in its maintenance mode, or under a `shutdown_policy=migrate` that is not set yet. */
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

/** Returns the advice that works for all of these nodes, and the remedy whose general advice it replaces. */
export function adviseOnHomes(
  all: readonly HomeWays[],
): { readonly remedy: Remedy; readonly message: string } | undefined {
  const [first] = all;
  if (!first) return undefined;
  const ways: HomeWays = {
    ...first,
    canHaMove: all.every(({ canHaMove }) => canHaMove),
    helpsOverfill: all.every(({ helpsOverfill }) => helpsOverfill),
    needsShutdown: all.some(({ needsShutdown }) => needsShutdown),
    needsHaShutdown: all.some(({ needsHaShutdown }) => needsHaShutdown),
  };
  const { program, reboots, haOnReboot, canHaMove, helpsOverfill, failingBack } = ways;
  // The general advice for a drain is HA's maintenance mode.
  if (!reboots && canHaMove) return undefined;
  const remedy = remedyOf(ways);
  const sentences = [
    canHaMove && `${REMEDIES.LetHaMigrate} That holds for every shutdown, until you set the policy back.`,
    !canHaMove &&
      remedy !== 'FreeCapacity' &&
      'Letting HA move them would not work: its targets cannot take all HA guests.',
    failingBack.length > 0
      ? describeFailbackWay(ways)
      : !canHaMove && "Make room on HA's targets, or shut guests down.",
    helpsOverfill &&
      'Or accept fuller nodes with `placement.overfill: Allow` in a BalancePolicy, which may be a DryRun.',
    reboots && haOnReboot === 'Freeze' && advise(program, 'AcceptHaDowntime'),
  ];
  return { remedy, message: present(sentences).join(' ') };
}

function remedyOf({ reboots, haOnReboot }: HomeWays): Remedy {
  if (!reboots) return 'UseHaMaintenance';
  return haOnReboot === 'Migrate' ? 'FreeCapacity' : 'LetHaMigrate';
}

function describeFailbackWay(ways: HomeWays): string {
  const { program, reboots, haOnReboot, returnsGuests, canHaMove, needsShutdown, needsHaShutdown } = ways;
  const { command, undo, isComplete } = failbackCommand(ways.failingBack);
  const lead = `${canHaMove ? 'Or turn' : 'Turn'} their failback off, so that the maintenance can move them`;
  return present([
    `${lead}: \`${command}\`.`,
    !isComplete && 'The next preview lists the remaining guests.',
    reboots && !returnsGuests && advise(program, 'ReturnGuests'),
    needsShutdown &&
      'Some guests still lack room then, and the next preview says which would have to go down.',
    reboots && needsHaShutdown && haOnReboot !== 'Freeze' && REMEDIES.LetHaFreeze,
    `After the maintenance, undo it: repeat the failback command with ${undo}.`,
  ]).join(' ');
}

/** A guest in a group of Proxmox VE 8 has no failback of its own, so its group is changed instead. */
function failbackCommand(guests: readonly Guest[]) {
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
    command: commands.join('; '),
    undo: changes.map(({ undo }) => undo).join(' and '),
    isComplete: changes.every(({ names }) => names.length <= MAX_LISTED),
  };
}
