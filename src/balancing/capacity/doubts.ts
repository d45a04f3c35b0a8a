import { abbreviateList, countOf } from '../../lib/text/listing.ts';
import { examined, type Guest } from '../model/cluster.ts';
import type { FailoverProblem } from '../model/failover-verdict.ts';
import type { FailoverModel } from './model/failover-model.ts';
import type { Loss } from './model/loss.ts';
import type { LossPlacement, Restart } from './model/verdict.ts';
import { hiddenStorage } from './recovery/restart.ts';

function doubt(message: string, remedy?: string): FailoverProblem {
  return { answer: 'Unknown', cause: 'Data', message, remedy };
}

function listed(guests: readonly Pick<Guest, 'vmid'>[]): string {
  return `${countOf(guests.length, 'guest')} (${abbreviateList(guests.map(({ vmid }) => String(vmid)))})`;
}

/**
 * Returns an `Unknown` problem for each kind of unreadable data that could change where guests restart after
 * a node failure.
 */
export function findDoubts(known: FailoverModel, placement: LossPlacement): readonly FailoverProblem[] {
  const { nodes, unreadable, ha, failoverFacts } = known.cluster;
  const { loss, restarts, migrations, unplaced } = placement;
  // Data from every node matters in two cases. If a guest is unplaced, an unreadable node might have capacity
  // for it. If HA restarts a guest, HA's choice of node depends on the guests of all nodes.
  const allMatter = unplaced.length > 0 || restarts.some(({ by }) => by === 'HA');
  const matters = (node: string) => allMatter || loss.nodes.includes(node) || !known.index.node(node);
  const stale = nodes.find(({ name, availability }) => availability === 'Unknown' && matters(name));
  const unlisted = unreadable.filter(
    ({ node }) => matters(node) && known.index.node(node)?.availability !== 'Offline',
  );
  const unexamined = [...restarts, ...migrations]
    .map(({ guest }) => guest)
    .filter((guest) => !examined(guest));
  const doubtful = restarts.find((restart) => restartDoubt(restart, known, restarts));
  return [
    failoverFacts?.seesAllGuests === false &&
      doubt('guests may be affected that the credentials cannot see', 'grant VM.Audit on /vms'),
    stale?.availability === 'Unknown' &&
      doubt(
        `the outcome depends on ${stale.name}, which could not be read (${stale.detail.replace(/\.$/, '')})`,
      ),
    offlineDoubt(known, loss),
    unlisted.length > 0 && doubt(`the outcome depends on ${listed(unlisted)} that could not be read`),
    ha.hold !== undefined &&
      ha.disarmedVmids === undefined &&
      ha.services.length > 0 &&
      doubt(`it is unknown what HA does, because ${ha.hold}`),
    unexamined.length > 0 &&
      doubt(`the outcome depends on ${listed(unexamined)} whose configuration has not been read`),
    doubtful && restartDoubt(doubtful, known, restarts),
  ].flatMap((found) => found || []);
}

/** The HA states of a guest between the failure of its node and HA's attempt to recover it. */
const AWAITS_RECOVERY: readonly (string | undefined)[] = ['started', 'fence'];

/**
 * Returns an `Unknown` problem if the outcome depends on guests of offline nodes. Proxmox reports neither
 * which of those guests were running nor how much memory they need.
 */
function offlineDoubt({ offlineGuests, index }: FailoverModel, loss: Loss): FailoverProblem | undefined {
  const pending = offlineGuests.filter(({ ha }) => AWAITS_RECOVERY.includes(ha?.state));
  if (pending.length > 0) {
    return doubt(
      `the outcome depends on ${listed(pending)} that HA has yet to recover from an offline node`,
      'check again in a few minutes',
    );
  }
  const isPast = loss.nodes.every((name) => index.node(name)?.availability === 'Offline');
  const down = isPast ? offlineGuests.filter(({ node }) => loss.nodes.includes(node)) : [];
  if (down.length === 0) return undefined;
  return doubt(`the outcome depends on ${listed(down)} that cannot be read on an offline node`);
}

function restartDoubt(
  { guest, node, by }: Restart,
  known: FailoverModel,
  all: readonly Restart[],
): FailoverProblem | undefined {
  const { vmid, ha } = guest;
  if (by === 'HA' && ha?.fault !== undefined)
    return doubt(`it is unknown where HA starts ${vmid}, because ${ha.fault}`);
  const storage = hiddenStorage(by === 'HA' ? guest : (known.index.guest(vmid) ?? guest), known.index);
  if (storage !== undefined) {
    return doubt(
      `it is unknown whether ${node} has storage ${storage} of ${vmid}`,
      `grant Datastore.Audit on /storage/${storage}`,
    );
  }
  const { unverifiedNodes, mappedDevices } = examined(guest) ?? {};
  if (unverifiedNodes?.includes(node)) {
    return doubt(
      `it is unknown whether ${node} has the networks of ${vmid}`,
      'grant SDN.Audit on /sdn/zones if it uses a VNet',
    );
  }
  if (mappedDevices === undefined) return undefined;
  if (mappedDevices.nodes === undefined) {
    return doubt(
      `it is unknown whether ${node} has the mapped devices of ${vmid}`,
      'use Proxmox VE 8.4 or later, grant VM.Migrate, and check while the guest is not locked',
    );
  }
  const neighbours = [
    ...(known.guests.get(node) ?? []),
    ...all.filter((each) => each.node === node).map((each) => each.guest),
  ];
  const wanted = exclusiveMappings(guest);
  const competitor = neighbours.find(
    (other) =>
      other.vmid !== vmid &&
      other.status !== 'stopped' &&
      exclusiveMappings(other).some((name) => wanted.includes(name)),
  );
  return (
    competitor &&
    doubt(
      `${vmid} needs a mapped device on ${node} that ${competitor.vmid} may occupy`,
      'keep the two apart with a rule',
    )
  );
}

/**
 * Returns the guest's PCI and USB resource mappings. Guests can compete for these, because a node might have
 * just one such device. Directory mappings are left out, because guests can share them.
 */
function exclusiveMappings(guest: Guest): readonly string[] {
  const devices = examined(guest)?.mappedDevices?.devices ?? [];
  return devices.filter(({ key }) => !key.startsWith('virtiofs')).map(({ mapping }) => mapping);
}
