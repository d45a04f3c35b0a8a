import { GROUP } from '../../../api/resource.ts';
import type { PlacementDomain } from '../../../balancing/model/placement.ts';
import { matchesAnyGlob } from '../../../lib/text/glob.ts';

/** The topology labels that tell the Kubernetes scheduler where a node runs. */

/** The names of the labels. */
export interface LabelNames {
  readonly host: string;
  readonly domain: string;
  /** The well-known zone label. Absent for objects on which it cannot be set. */
  readonly zone?: string;
}

const ZONE_LABEL = 'topology.kubernetes.io/zone';

export const NODE_LABELS: LabelNames = {
  host: `topology.${GROUP}/host`,
  domain: `topology.${GROUP}/domain`,
  zone: ZONE_LABEL,
};
/** The labels for Machines. Cluster API copies labels with this prefix from a Machine to its Node. */
export const MACHINE_LABELS: LabelNames = {
  host: 'node.cluster.x-k8s.io/pve-cslb-host',
  domain: 'node.cluster.x-k8s.io/pve-cslb-domain',
};

/**
 * What the zone label can contain: the name of the Proxmox host, or the name of the host's failure domain.
 * CSI drivers for Proxmox expect the host name.
 */
export const ZONES = ['Host', 'Domain'] as const;
export type ZoneSource = (typeof ZONES)[number];

export interface NodeLabels {
  /** The namespaces whose PveClusters may label the operator's own Nodes and Machines. */
  readonly namespaces: readonly string[];
  readonly zone: ZoneSource | undefined;
}

/**
 * Whether the operator may set the zone label on another cluster's Node. A zone that a CSI driver or that
 * cluster's owner has set is never overwritten. A missing zone is set only if the PveCluster's namespace is
 * trusted.
 */
export function maySetForeignZone(labels: Readonly<Record<string, string>>, isTrusted: boolean): boolean {
  const zone = labels[ZONE_LABEL];
  if (zone === undefined) return isTrusted;
  return zone === labels[NODE_LABELS.host] || zone === labels[NODE_LABELS.domain];
}

/** The labels to change. Null removes a label, as in a merge patch. */
export type LabelChange = Readonly<Record<string, string | null>>;

/** Returns the label changes for a node on this host, or undefined if its labels are up to date. */
export function labelChange(
  labels: Readonly<Record<string, string>>,
  names: LabelNames,
  host: string,
  domains: readonly PlacementDomain[],
  zone: ZoneSource | undefined,
): LabelChange | undefined {
  const domain = domains.find(({ nodes }) => matchesAnyGlob(nodes, host))?.name;
  const zoneName = zone === 'Domain' ? domain : host;
  const wanted: LabelChange = {
    [names.host]: host,
    [names.domain]: domain ?? null,
    ...(zone && zoneName && names.zone && { [names.zone]: zoneName }),
  };
  const changed = Object.entries(wanted).filter(([name, value]) => (labels[name] ?? null) !== value);
  return changed.length === 0 ? undefined : Object.fromEntries(changed);
}
