import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { serviceId } from '../../../src/balancing/model/high-availability.ts';
import type { SiteHa } from './site.ts';

/** Whether the guest is one of the two in three that a site replicates, or puts under HA. */
export function isProtected({ vmid }: GuestDocument): boolean {
  return (vmid % 100) % 3 !== 2;
}

/** Puts the cluster's protected guests under HA, each with its present node as its home. */
export function withHa(
  cluster: ScenarioDocument,
  { version, rules: kind, hasFailback, shutdownPolicy }: SiteHa,
): ScenarioDocument {
  const { guests = [] } = cluster;
  const names = cluster.nodes.map(({ name }) => name);
  const homes = names.map((node, position) => ({
    name: `home-${node}`,
    nodes: kind === 'home' ? [node] : [`${node}:2`, `${names[(position + 1) % names.length]}:1`],
    resources: guests
      .filter((guest) => guest.node === node && isProtected(guest))
      .map(({ type = 'qemu', vmid }) => serviceId({ type, vmid })),
  }));
  const hasGroups = version === '8.4';
  const isStrict = kind === 'strict';
  const resourceOf = ({ node }: GuestDocument) =>
    hasGroups ? { group: `home-${node}` } : { failback: hasFailback };
  return {
    ...cluster,
    cluster: { ...cluster.cluster, version },
    guests: guests.map((guest) =>
      isProtected(guest) ? { ...guest, ha: { state: 'started', ...resourceOf(guest) } } : guest,
    ),
    ha: hasGroups
      ? {
          groups: homes.map(({ name, nodes }) => ({
            name,
            nodes,
            restricted: isStrict,
            nofailback: !hasFailback,
          })),
        }
      : { rules: homes.map((home) => ({ ...home, type: 'node-affinity', strict: isStrict })) },
    options: { ...cluster.options, ha: { shutdown_policy: shutdownPolicy } },
  };
}
