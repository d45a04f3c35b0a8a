import { assessCeph } from './ceph.ts';
import type { CephState } from './ceph-state.ts';
import { assessKubernetes, type KubernetesCluster } from './kubernetes.ts';
import type { Outage, OutageFinding, OutageVerdict, Reading } from './outage.ts';
import { assessQuorum, type Quorum } from './quorum.ts';

/** The services that depend on several nodes of a Proxmox cluster. */
export interface ClusterServices {
  readonly quorum: Reading<Quorum>;
  /** The Ceph state. Its value is undefined if the nodes are known to run no Ceph. */
  readonly ceph: Reading<CephState | undefined>;
  /** The nodes that serve a storage, or might. Only the failover check reads them, and omits an empty list. */
  readonly servedStorages?: readonly ServedStorages[];
}

/** The names of the storages whose server is a node of the cluster, such as an NFS export of that node. */
export interface ServedStorages {
  readonly node: string;
  readonly storages: Reading<readonly string[]>;
}

/** The input of an outage assessment. */
export interface OutageFacts extends ClusterServices {
  /**
   * The Kubernetes clusters whose nodes run as Proxmox guests. If this is absent, Kubernetes is not checked.
   */
  readonly kubernetes?: Reading<readonly KubernetesCluster[]> | undefined;
}

export interface OutageAssessment {
  readonly verdict: OutageVerdict;
  /**
   * The reasons for the verdict, with `Unsafe` findings before `Unknown` ones. Empty if the verdict is
   * `Safe`.
   */
  readonly objections: readonly OutageFinding[];
  /** Findings that are worth reporting but do not affect the verdict. */
  readonly notes: readonly OutageFinding[];
}

/**
 * Decides whether the rest of the cluster keeps working during an outage. The verdict is `Safe` only if every
 * fact could be read.
 */
export function assessOutage(outage: Outage, facts: OutageFacts): OutageAssessment {
  const findings = [
    ...assessQuorum(outage, facts.quorum),
    ...assessCeph(outage, facts.ceph),
    ...(facts.kubernetes ? assessKubernetes(outage, facts.kubernetes) : []),
  ];
  const having = (verdict: OutageVerdict) => findings.filter((finding) => finding.verdict === verdict);
  const objections = [...having('Unsafe'), ...having('Unknown')];
  return { verdict: objections[0]?.verdict ?? 'Safe', objections, notes: having('Safe') };
}
