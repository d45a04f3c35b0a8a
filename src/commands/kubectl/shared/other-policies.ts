import { specInForce } from '../../../api/suspension.ts';
import { isDrained, policyExclusionOf } from '../../../balancing/model/exclusions.ts';
import { objectKey } from '../../../kubernetes/client/kubernetes-object.ts';
import { describeUnshared, unsharedEntries } from '../../../policy/unshared-exclusions.ts';
import type { ExplainedGuests } from '../../../presentation/guest-reasons.ts';
import { BALANCE_POLICIES, clusterKeyOf, type StoredPolicy } from '../../../resources/kinds.ts';
import { readGuestReports } from './find-guest.ts';
import { listObjects } from './objects.ts';
import type { Selection } from './selection.ts';

type GuestsByPolicy = ReadonlyMap<StoredPolicy, ExplainedGuests>;

const EXCLUDED = ['Excluded', 'NodeExcluded'];
/** The reasons with which a policy's own spec keeps a guest in place. */
const KEPT = [...EXCLUDED, 'ContainerNeedsRestart'];

/** Adds the policies of the same PveClusters that a POLICY argument has left out. */
export async function withOtherPolicies(
  selection: Selection,
  selected: GuestsByPolicy,
): Promise<GuestsByPolicy> {
  if (selection.policyName === undefined) return selected;
  const clusterKeys = new Set([...selected.keys()].map(clusterKeyOf));
  const all = new Map(selected);
  for (const policy of await listObjects<StoredPolicy>(selection.client, BALANCE_POLICIES, selection.scope)) {
    if (policy.metadata.name !== selection.policyName && clusterKeys.has(clusterKeyOf(policy)))
      all.set(policy, await readGuestReports(selection, policy));
  }
  return all;
}

/** Says which policy may move the guest although another excludes it, if `subject` is one of the two. */
export function describeDisagreements(
  vmid: number,
  subject: StoredPolicy,
  all: GuestsByPolicy,
): readonly string[] {
  const guestIn = (policy: StoredPolicy) => all.get(policy)?.guests.find((guest) => guest.vmid === vmid);
  const reasonOf = (policy: StoredPolicy) => guestIn(policy)?.reason ?? '';
  /** Whether `excluding` only keeps away from a node that `moving` drains, which is what the guides recommend. */
  function onlyAvoidsDrain(moving: StoredPolicy, excluding: StoredPolicy): boolean {
    const guest = guestIn(excluding);
    if (guest?.reason !== 'NodeExcluded' || !isDrained(guest.node, moving.spec.placement)) return false;
    return policyExclusionOf(guest, excluding.spec, { caseSensitiveTags: false }) === undefined;
  }
  function describe(moving: StoredPolicy, excluding: StoredPolicy): readonly string[] {
    if (!EXCLUDED.includes(reasonOf(excluding)) || KEPT.includes(reasonOf(moving))) return [];
    if (onlyAvoidsDrain(moving, excluding)) return [];
    if (unsharedEntries(specInForce(moving), excluding.spec).length === 0) return [];
    return [
      describeUnshared(moving.metadata.name, [
        { owner: excluding.metadata.name, excluded: [`guest ${vmid}`] },
      ]),
    ];
  }
  return [...all.keys()]
    .filter(
      (other) => clusterKeyOf(other) === clusterKeyOf(subject) && objectKey(other) !== objectKey(subject),
    )
    .flatMap((other) => [...describe(other, subject), ...describe(subject, other)]);
}
