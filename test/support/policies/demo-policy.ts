import type {
  BalancePolicyStatus,
  HistoryEntry,
  MigrationEntry,
} from '../../../src/api/generated/balance-policy.ts';
import type { NodeMaintenanceStatus } from '../../../src/api/generated/node-maintenance.ts';
import { validateManifest, validatePolicy } from '../../../src/api/validation/validate-manifest.ts';
import type { StoredMaintenance, StoredPolicy } from '../../../src/resources/kinds.ts';

/** A policy as the demo reads it from the API server. */
export function demoPolicy(status: BalancePolicyStatus): StoredPolicy {
  const metadata = { name: 'lab', namespace: 'proxmox', uid: 'u', resourceVersion: '1', generation: 1 };
  const validation = validatePolicy({
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'BalancePolicy',
    metadata: { name: 'lab', namespace: 'proxmox' },
    spec: { clusterRef: { name: 'lab' }, mode: 'Automatic' },
  });
  if (validation.kind !== 'Valid') throw new Error('the policy of the test is not valid');
  return { ...validation.object, metadata, status };
}

/** A NodeMaintenance that reboots all nodes for a new kernel. */
export function demoMaintenance(status: NodeMaintenanceStatus): StoredMaintenance {
  const metadata = { name: 'kernel', namespace: 'proxmox' };
  const validation = validateManifest({
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'NodeMaintenance',
    metadata,
    spec: { clusterRef: { name: 'lab' }, nodes: ['*'], action: 'Reboot' },
  });
  if (validation.kind !== 'Valid' || validation.object.kind !== 'NodeMaintenance') {
    throw new Error('the maintenance of the test is not valid');
  }
  return { ...validation.object, metadata: { ...metadata, uid: 'm', resourceVersion: '1' }, status };
}

export function runningEntry(vmid: number, changes: Partial<MigrationEntry> = {}): MigrationEntry {
  return {
    id: `run-${vmid}`,
    vmid,
    type: 'qemu',
    name: `vm-${vmid}`,
    source: 'pve1',
    target: 'pve2',
    state: 'Running',
    identity: 'lab',
    intentTime: '2026-01-01T00:00:00Z',
    ...changes,
  };
}

export function endedEntry(vmid: number, changes: Partial<HistoryEntry> = {}): HistoryEntry {
  return {
    id: `run-${vmid}`,
    vmid,
    type: 'qemu',
    name: `vm-${vmid}`,
    source: 'pve1',
    target: 'pve2',
    outcome: 'Succeeded',
    message: 'Migrated.',
    startTime: '2026-01-01T00:00:00Z',
    endTime: '2026-01-01T00:01:35Z',
    ...changes,
  };
}
