import { abbreviateList } from '../../lib/text/listing.ts';
import { type Outage, type OutageFinding, type Reading, unreadableFinding } from './outage.ts';

/** A Kubernetes cluster with nodes that run as Proxmox guests. */
export interface KubernetesCluster {
  /** The cluster's name; '' for the cluster in which the operator runs. */
  readonly name: string;
  readonly etcdMembers: readonly KubernetesMember[];
  readonly apiServers: readonly KubernetesMember[];
  /** The operator's pod. Undefined unless it runs on a node that may go down. */
  readonly operator: OperatorPod | undefined;
  /**
   * Whether the only affected kubelet runs directly on the Proxmox host, not in a guest. That kubelet comes
   * back with the host. Downtime that waiting cannot avoid is then only reported, and does not block the
   * shutdown.
   */
  readonly isHostOnly?: boolean;
}

export interface KubernetesMember {
  readonly name: string;
  /**
   * The Proxmox node whose outage would stop this member. Undefined if the member runs elsewhere, or if its
   * VM is migrated away before the outage.
   */
  readonly shutsDownWith: string | undefined;
  /** Why the member is unavailable, as a phrase that follows its name: "is not Ready". */
  readonly unavailable: string | undefined;
}

export interface OperatorPod {
  readonly node: KubernetesMember;
  /**
   * The Kubernetes nodes that stay up. `obstacle` says why the pod cannot run on a node, as a phrase that
   * follows the node's name.
   */
  readonly alternatives: readonly {
    readonly name: string;
    readonly obstacle: string | undefined;
    readonly isPermanent: boolean;
  }[];
}

/**
 * Checks that each Kubernetes cluster keeps an etcd majority and an API server, and that the operator's pod
 * still has a node to run on.
 */
export function assessKubernetes(
  outage: Outage,
  clusters: Reading<readonly KubernetesCluster[]>,
): readonly OutageFinding[] {
  if (clusters.kind === 'Unreadable') {
    const { detail, isPermanent = false } = clusters;
    return [{ ...unreadableFinding('Kubernetes', 'The state of Kubernetes', detail), isPermanent }];
  }
  return clusters.value.flatMap(({ name, etcdMembers, apiServers, operator, isHostOnly }) => {
    const cluster = name === '' ? 'this Kubernetes cluster' : `the Kubernetes cluster '${name}'`;
    const majority = Math.floor(etcdMembers.length / 2) + 1;
    return [
      ...assessRole(outage, cluster, { role: 'etcd members', members: etcdMembers, needed: majority }),
      ...assessRole(outage, cluster, { role: 'API servers', members: apiServers, needed: 1 }),
      ...(operator ? assessOperator(outage, operator) : []),
    ].map(
      (finding): OutageFinding =>
        isHostOnly && finding.isPermanent
          ? { subject: 'Kubernetes', verdict: 'Safe', message: finding.message }
          : finding,
    );
  });
}

interface Role {
  readonly role: string;
  readonly members: readonly KubernetesMember[];
  readonly needed: number;
}

function assessRole(outage: Outage, cluster: string, { role, members, needed }: Role): OutageFinding[] {
  const lost = members.filter((member) => goesDown(member, outage));
  const others = members.filter((member) => !goesDown(member, outage));
  const away = others.flatMap(({ name, unavailable }) => (unavailable ? `${name} ${unavailable}` : []));
  const left = others.length - away.length;
  if (lost.length === 0 || left >= needed) return [];
  const isPermanent = others.length < needed;
  const names = abbreviateList(lost.map(({ name }) => name));
  const detail = away.length > 0 ? ` (${abbreviateList(away, 2, '; ')})` : '';
  return [
    {
      subject: 'Kubernetes',
      verdict: 'Unsafe',
      message: `Without ${names}, ${cluster} would have ${left} of its ${members.length} ${role} and needs ${needed}${detail}`,
      ...(isPermanent && {
        isPermanent,
        remedy: `run more ${role} on other hosts, or reboot this one yourself`,
      }),
    },
  ];
}

function assessOperator(outage: Outage, { node, alternatives }: OperatorPod): OutageFinding[] {
  if (!goesDown(node, outage) || alternatives.some(({ obstacle }) => obstacle === undefined)) return [];
  const reasons = alternatives.map(({ name, obstacle }) => `${name} ${obstacle}`);
  const detail = reasons.length > 0 ? ` (${abbreviateList(reasons, 2, '; ')})` : '';
  return [
    {
      subject: 'Kubernetes',
      verdict: 'Unsafe',
      message: `The operator runs on ${node.name}, and no other Kubernetes node can take its pod${detail}`,
      remedy: "add a worker on another host, or set the chart's `tolerations`",
      isPermanent: alternatives.every(({ isPermanent }) => isPermanent),
    },
  ];
}

function goesDown({ shutsDownWith }: KubernetesMember, { nodes }: Outage): boolean {
  return shutsDownWith !== undefined && nodes.includes(shutsDownWith);
}
