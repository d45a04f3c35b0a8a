/** An accepted difference from a release, because two releases disagree and no version can match both. */
interface ReviewedBreak {
  /** The release that behaved differently. */
  readonly release: string;
  readonly reason: string;
  /**
   * An excerpt of the note in docs/operations/upgrading.md or docs/development/older-builds.md. Every changed outcome of a borderline case needs
   * one.
   */
  readonly upgradeNote?: string;
  /** The messages as the tests report them. */
  readonly breaks: readonly string[];
}

/** The releases from the first `cslb check` up to 05df31f. */
const RELEASES_WITH_CHECK = ['1905cd4', '23be6e9', '4fddbe7', '3a1ffec', 'af43b06', '05df31f'];

/** The accepted differences. Add one only if no code change can avoid it. */
export const REVIEWED_BREAKS: readonly ReviewedBreak[] = [
  {
    release: '7f9d7f4',
    reason: 'With 0ecce1a, two tools can own a rule each. That needs a list with a key.',
    breaks: [
      'BalancePolicy: .spec.placement.rules had x-kubernetes-list-type "atomic", now "map"',
      'BalancePolicy: .spec.placement.rules had x-kubernetes-list-map-keys undefined, now ["name"]',
    ],
  },
  {
    release: '7f9d7f4',
    reason:
      '0ecce1a has no defaults here, so that tools that apply from Git see no difference. Without the field, the operator does the same.',
    breaks: [
      'BalancePolicy: .spec.weights had default {"cpu":40,"memory":60}, now undefined',
      'BalancePolicy: .spec.placement.rules[].guests.vmids had default [], now undefined',
      'BalancePolicy: .spec.placement.rules[].guests.tags had default [], now undefined',
      'BalancePolicy: .spec.placement.rules[].guests.pools had default [], now undefined',
      'BalancePolicy: .spec.placement.rules[].nodes had default [], now undefined',
      'BalancePolicy: .spec.placement.rules[].enforcement had default "Required", now undefined',
      'BalancePolicy: .spec.windows[].timeZone had default "UTC", now undefined',
    ],
  },
  {
    release: '7f9d7f4',
    reason:
      'Policies that were created with 0ecce1a rely on its defaults. Stored policies keep the 0% that they have.',
    breaks: [
      'BalancePolicy: .spec.stabilization.minimumGain had default "0%", now "1%"',
      'BalancePolicy: .spec.placement.overcommit.memory is new and has a default, which changes stored objects',
    ],
  },
  {
    release: '0ecce1a',
    reason: 'It had moved the columns of 7f9d7f4, which are back in their places.',
    breaks: [
      'BalancePolicy: kubectl get had the columns Cluster Mode Ready Reason Balanced Imbalance Evaluated Age, now Cluster Mode Ready Balanced Imbalance Migrations Age Reason',
      'BalancePolicy: kubectl get --output wide had the columns Cluster Mode Ready Reason Balanced Imbalance Evaluated Age Migrations Message, now Cluster Mode Ready Balanced Imbalance Migrations Age Message Reason Evaluated',
    ],
  },
  {
    release: '0ecce1a',
    reason: 'It filled the other nodes beyond relieveAbove, where the kernel may kill guests.',
    upgradeNote: 'A NodeMaintenance waits with `NoRoom`',
    breaks: [
      'Reboot of a node, two thirds full: completes, now waits',
      'Drain of a node, two thirds full: completes, now waits',
    ],
  },
  {
    release: '0ecce1a',
    reason:
      'It reported success for a node that the guest would overfill. Scripts for 1905cd4 rely on the 3.',
    upgradeNote: '`cslb place` exits with 3',
    breaks: ['cslb place --memory 45Gi --cpus 2, a quarter full: exit code 0, now exit code 3'],
  },
  {
    release: '0ecce1a',
    reason:
      'It sent guests to the node that the user meant to exclude. Unlike a tag, a node exists without guests.',
    upgradeNote: 'A misspelled node in the exclusions',
    breaks: [
      'cslb balance -q, excluding a misspelled node: exit code 0 and migrations, now exit code 2',
      'cslb plan, excluding a misspelled node: exit code 0, now exit code 2',
      'cslb place --memory 1Gi --cpus 1, excluding a misspelled node: exit code 0, now exit code 2',
    ],
  },
  {
    release: '1905cd4',
    reason: 'It reported success for guests with which the policy no longer holds.',
    upgradeNote: 'use up the capacity for `placement.failures`',
    breaks: ['cslb place, using up the capacity for placement.failures: exit code 0, now exit code 3'],
  },
  ...RELEASES_WITH_CHECK.map((release) => ({
    release,
    reason: 'It answered yes for a cluster whose guests would hang.',
    upgradeNote: 'Unset the flags `nodown` and `pause`',
    breaks: ['nodown', 'pause'].map(
      (flag) => `cslb check, with Ceph's flag ${flag}: exit code 0, now exit code 3`,
    ),
  })),
  ...['0ecce1a', ...RELEASES_WITH_CHECK].map((release) => ({
    release,
    reason: 'It moved guests out of reach of the shutdown, so they kept running.',
    upgradeNote: "Run the datacenter's Bulk Shutdown",
    breaks: ['cslb balance -q, during a Bulk Shutdown: exit code 0 and migrations, now exit code 0'],
  })),
];

/** Exactly what a test has to find for this release about one kind, or one borderline case. */
export function reviewedBreaks(release: string, kind: string): readonly string[] {
  return REVIEWED_BREAKS.filter((each) => each.release === release)
    .flatMap(({ breaks }) => breaks)
    .filter((sentence) => sentence.startsWith(`${kind}: `));
}

/**
 * The endpoint that serves all of a release's series. One endpoint cannot serve both releases
 * (docs/development/decisions/monitoring.md#two-endpoints).
 */
export const METRICS_ENDPOINTS: Readonly<Record<string, '/metrics/detailed'>> = {
  '7f9d7f4': '/metrics/detailed',
};
