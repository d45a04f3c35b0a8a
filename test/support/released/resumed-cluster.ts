import { X509Certificate } from 'node:crypto';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import type { MigrationEntry } from '../../../src/api/generated/balance-policy.ts';
import { keyOfAuthority } from '../../../src/proxmox/access/identity.ts';
import { pveRequest } from '../simulator/pve-request.ts';
import type { Token } from '../simulator/scenarios.ts';

type Migration = Pick<MigrationEntry, 'vmid' | 'type' | 'source' | 'target' | 'upid'>;

/**
 * Returns the recorded cluster without the bandwidth limit that kept its migrations in flight for the
 * recording.
 */
export function quickCluster({ migrationBandwidth: _, ...cluster }: ScenarioDocument): ScenarioDocument {
  return cluster;
}

/**
 * Restarts recorded migrations on a simulated cluster.
 * @returns The new UPID for each recorded one.
 */
export async function startMigrations(
  migrations: readonly Migration[],
  simulator: Simulator,
  token: Token,
): Promise<ReadonlyMap<string, string>> {
  const upids = new Map<string, string>();
  for (const { vmid, type, source, target, upid } of migrations) {
    if (upid === undefined) continue;
    const form = { target, [type === 'qemu' ? 'online' : 'restart']: '1' };
    const path = `/nodes/${source}/${type}/${vmid}/migrate`;
    const { status, reason, body } = await pveRequest(simulator, path, { method: 'POST', token, form });
    if (status !== 200) throw new Error(`${path}: ${status} ${reason}`);
    upids.set(upid, JSON.parse(body).data);
  }
  return upids;
}

/** Returns a certificate's fingerprint in the format of a cluster identity. */
export function fingerprintOf(pem: string): string {
  return new X509Certificate(pem).fingerprint256;
}

/** Returns the digest of a certificate's key in the format of a cluster identity. */
export function keyDigestOf(pem: string): string {
  return keyOfAuthority(new X509Certificate(pem));
}

/** Returns a copy of the value with these names replaced in all strings. */
export function renamed<T>(value: T, names: ReadonlyMap<string, string>): T {
  const inJson = (text: string) => JSON.stringify(text).slice(1, -1);
  let text = JSON.stringify(value);
  for (const [old, now] of names) text = text.replaceAll(inJson(old), inJson(now));
  return JSON.parse(text);
}
