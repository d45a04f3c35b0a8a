import { IGNORE_TAG } from '../../balancing/model/exclusions.ts';
import { invalidInput } from '../../lib/errors.ts';
import { present } from '../../lib/text/listing.ts';
import type { StoredClusterFacts } from '../../presentation/cluster-facts.ts';
import type { PastMigration } from '../../presentation/cluster-view.ts';
import { introduceUndo, movesGuest, undoCommand } from '../../presentation/guest-migrations.ts';
import { reportedGuests } from '../../presentation/guest-reasons.ts';
import { findWayBack, type LastEvaluation } from '../../presentation/guest-since-migration.ts';
import { statusesOf } from '../../presentation/merged-history.ts';
import { relativeTime } from '../../presentation/relative-time.ts';
import { clusterHistory, lastEvaluationOf } from '../../presentation/view-migrations.ts';
import { findVmid, hasGuestReports, readGuestReports } from './shared/find-guest.ts';
import { type PolicyCommandInput, policyCommand, reportOf } from './shared/policy-command.ts';
import { selectedClusters, unreadableNotes } from './shared/selection.ts';

interface SearchedCluster {
  readonly facts: StoredClusterFacts;
  readonly evaluation: LastEvaluation;
}

export const undo = policyCommand({
  name: 'undo',
  words: ['GUEST', '[POLICY]'],
  about: [
    "Prints the Proxmox VE command that reverts a guest's last migration by a policy or maintenance, " +
      'and migrates nothing. GUEST is a VMID or a name.',
  ],
  examples: ['undo 104', 'undo web-1'],
  async execute(request) {
    const { io, wrap, commandFor } = request;
    const { vmid, clusters, hasSeveralClusters } = await resolveGuest(request);
    const { facts, evaluation, entry, otherClusters } = lastMigration(vmid, clusters);
    const { policy } = facts;
    const { source, target, maintenance } = entry;
    const { node, warnings: changes } = findWayBack(vmid, entry, evaluation);
    // Scripts expect a string, and an empty command does nothing.
    const command = node === undefined ? '' : undoCommand(requestFor(vmid, entry, evaluation));
    const report = {
      vmid,
      source,
      target,
      command,
      maintenance,
      ...(changes.length > 0 && { node: node ?? null, warnings: changes }),
    };
    const ended = relativeTime(entry.endTime, io.clock.now(), 'ends', 'ended');
    const cause = maintenance === undefined ? '' : ` for maintenance ${maintenance}`;
    const advice = `The policy may migrate it again. To keep it there, first give it the tag ${IGNORE_TAG}, or suspend the policy:`;
    const host = hasSeveralClusters ? `${node} of PveCluster ${facts.clusterKey}` : node;
    const ambiguity = `A guest with VMID ${vmid} was also migrated in PveCluster ${otherClusters.join(', ')}. To choose that one, give its name, its policy or its --namespace.`;
    const owner = facts.maintenances.find(({ metadata }) => metadata.name === maintenance);
    const instructions = [
      introduceUndo(entry.companions?.find((each) => each.vmid === vmid) ?? entry, host ?? ''),
      '',
      `    ${command}`,
      ...(policy ? ['', ...wrap(advice), '', `    ${commandFor('suspend', policy)}`] : []),
    ];
    return {
      lines: [
        ...wrap(`Guest ${vmid} was migrated${cause} from ${source} to ${target}, which ${ended}.`),
        ...changes.flatMap(wrap),
        ...(node === undefined ? [] : warnings(vmid, entry, facts)).flatMap(wrap),
        ...(otherClusters.length > 0 ? wrap(ambiguity) : []),
        ...(node === undefined ? ['There is nothing to migrate back.'] : instructions),
      ],
      reports: policy ? [reportOf(policy, report)] : [],
      ...(owner && { maintenances: [reportOf(owner, report)] }),
    };
  },
});

/** Returns the migration to reverse. If its guests have changed since, a companion must be requested by its own VMID. */
function requestFor(vmid: number, entry: PastMigration, evaluation: LastEvaluation): PastMigration {
  const hasChanged = [vmid, entry.vmid].some(
    (each) => findWayBack(each, entry, evaluation).warnings.length > 0,
  );
  return hasChanged ? { ...entry, ...entry.companions?.find((each) => each.vmid === vmid) } : entry;
}

/**
 * Resolves the GUEST argument to a VMID and the clusters whose history to search. VMIDs are only unique
 * within a cluster, so a guest name limits the search to the clusters that have a guest of that name.
 */
async function resolveGuest(request: PolicyCommandInput) {
  const { guest = '' } = request;
  const all = await Promise.all(
    (await selectedClusters(request)).map(async (facts) => {
      const reported = facts.policy ? await readGuestReports(request, facts.policy) : reportedGuests([]);
      const evaluation = lastEvaluationOf(facts, reported);
      if (hasGuestReports(reported)) return { facts, evaluation, guests: reported.guests, isComplete: true };
      const guests = clusterHistory(facts).flatMap((entry) => [entry, ...(entry.companions ?? [])]);
      return { facts, evaluation, guests, isComplete: false };
    }),
  );
  const vmid = findVmid(
    guest,
    all.flatMap(({ guests }) => [...guests]),
    all.every(({ isComplete }) => isComplete),
  );
  const matching = all.filter(
    ({ guests }) => guest === String(vmid) || guests.some(({ name }) => name === guest),
  );
  const hasSeveralClusters = new Set(all.map(({ facts }) => facts.clusterKey)).size > 1;
  return { vmid, clusters: matching, hasSeveralClusters };
}

/**
 * Returns the guest's last successful migration, and the other clusters that have migrated the same VMID.
 * @throws OperatorError `InvalidInput` if the history has no successful migration of the guest
 */
function lastMigration(vmid: number, clusters: readonly SearchedCluster[]) {
  const [last, ...earlier] = clusters
    .flatMap((cluster) => clusterHistory(cluster.facts).map((entry) => ({ ...cluster, entry })))
    .filter(({ entry }) => entry.outcome === 'Succeeded' && movesGuest(vmid, entry))
    .toSorted((a, b) => Date.parse(b.entry.endTime) - Date.parse(a.entry.endTime));
  const keys = new Set(earlier.map(({ facts }) => facts.clusterKey));
  if (last) return { ...last, otherClusters: [...keys].filter((key) => key !== last.facts.clusterKey) };
  throw invalidInput(
    [
      `the history has no successful migration of guest ${vmid}.`,
      ...unreadableNotes(clusters.map(({ facts }) => facts)),
    ].join(' '),
  );
}

function warnings(vmid: number, entry: PastMigration, facts: StoredClusterFacts): readonly string[] {
  const { source, companions = [] } = entry;
  const together = [entry, ...companions].map((each) => each.vmid).filter((other) => other !== vmid);
  const running = statusesOf(facts)
    .flatMap(({ migrations = [] }) => migrations)
    .find((each) => movesGuest(vmid, each));
  const role = facts.policy?.status?.nodes?.find(({ name }) => name === source)?.role;
  const isUnavailable = role === 'Offline' || role === 'Maintenance' || role === 'Unknown';
  const holder = facts.maintenances.find(({ status }) =>
    status?.nodes?.some(({ name, state }) => name === source && state !== 'Done' && state !== 'Waiting'),
  );
  return present([
    together.length > 0 &&
      `Proxmox HA moved it together with ${together.join(', ')}, and does so on the way back.`,
    running && `Wait: it is migrating from ${running.source} to ${running.target} right now.`,
    holder && `Wait: maintenance ${holder.metadata.name} is not done with ${source}.`,
    isUnavailable && `At the last evaluation ${source} could take no guests (${role}).`,
    ...unreadableNotes([facts]),
  ]);
}
