import type { MigrationRequest } from '../../../src/proxmox/guests/migration.ts';
import type { StoredMaintenance, StoredPolicy } from '../../../src/resources/kinds.ts';
import type { FakeProxmoxCluster } from '../proxmox-cluster/fake-proxmox-cluster.ts';

/** Reports a migrate request that has no stored intent, or whose guest is already migrating. */
export function requestViolations(
  { vmid, node, target }: MigrationRequest,
  objects: readonly (StoredPolicy | StoredMaintenance)[],
  proxmox: FakeProxmoxCluster,
): readonly string[] {
  const violations: string[] = [];
  const intents = objects
    .flatMap(({ status }) => status?.migrations ?? [])
    .filter((entry) => entry.vmid === vmid);
  const [intent] = intents;
  if (intents.length !== 1 || intent?.source !== node || intent.target !== target || intent.upid) {
    violations.push(`POST of ${vmid} ${node} → ${target} with the intents ${JSON.stringify(intents)}`);
  }
  const open = proxmox.tasks.find(
    (task) =>
      task.vmid === vmid &&
      (task.user === proxmox.user || task.request !== undefined) &&
      task.endTime > proxmox.now(),
  );
  if (open) violations.push(`POST of ${vmid} while ${open.upid} is open`);
  return violations;
}
