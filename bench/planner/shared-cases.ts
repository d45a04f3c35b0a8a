import { globSync, readFileSync } from 'node:fs';
import { basename } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { validatePolicy } from '../../src/api/validation/validate-manifest.ts';
import type { GuestExamination } from '../../src/balancing/model/guest-examination.ts';
import type { PlanSettings } from '../../src/migrations/plan/planning-input.ts';
import { balanceSettings } from '../../src/policy/settings.ts';
import { examineGuest } from '../../src/proxmox/guests/examine-guest.ts';
import { type Inventory, readInventory } from '../../src/proxmox/inventory/inventory.ts';
import { type GuestOnNode, guestPath } from '../../src/proxmox/responses/guest-responses.ts';
import { createSnapshotReader } from '../../src/proxmox/snapshots/snapshot.ts';
import type { PlannerCase } from './case.ts';
import type { LocalBytes } from './oracle/verdict.ts';

/** A case recorded as a snapshot, with the planner's inputs besides the cluster model. */
export interface RecordedCase extends PlannerCase {
  readonly inventory: Inventory;
  readonly settings: PlanSettings;
  /** Examines a guest, as `cslb plan` does before it proposes a move. */
  readonly examine: (guest: GuestOnNode) => Promise<GuestExamination>;
  /** Reads local disk sizes from the guest's configuration, independently of the code under test. */
  readonly localBytes: LocalBytes;
}

/** A case in test/fixtures/planner. */
export interface SharedCase extends RecordedCase {
  readonly greedyReference: Reached;
  readonly before: Pick<Reached, 'memorySpread' | 'cpuSpread' | 'violations'>;
}

/** A case in test/fixtures/planner/known-plans. */
export interface KnownPlan extends RecordedCase {
  /** The cost of a known plan, in GiB. */
  readonly costAtMost: number | undefined;
}

/** A planner's result, with spreads in percentage points. */
interface Reached {
  readonly moves: number;
  readonly gib: number;
  readonly localGib: number;
  readonly cost: number;
  readonly memorySpread: number;
  readonly cpuSpread: number;
  readonly violations: number;
}

interface CaseFile {
  readonly policy: unknown;
  readonly snapshot: { readonly responses: Readonly<Record<string, unknown>> };
}

const FOLDER = fileURLToPath(new URL('../../test/fixtures/planner/', import.meta.url));

export function readSharedCases(): Promise<readonly SharedCase[]> {
  return readCases<Pick<SharedCase, 'before' | 'greedyReference'>>(FOLDER);
}

export function readKnownPlans(): Promise<readonly KnownPlan[]> {
  return readCases<Pick<KnownPlan, 'costAtMost'>>(`${FOLDER}known-plans/`);
}

/** @typeParam Known The files' fields other than the snapshot and the policy. */
function readCases<Known extends object>(folder: string): Promise<readonly (RecordedCase & Known)[]> {
  const files = globSync(`${folder}*.json.gz`).sort();
  return Promise.all(
    files.map(async (file) => {
      const recorded: CaseFile & Known = JSON.parse(gunzipSync(readFileSync(file)).toString());
      return { ...recorded, ...(await readCase(basename(file, '.json.gz'), recorded)) };
    }),
  );
}

async function readCase(name: string, { policy, snapshot }: CaseFile): Promise<RecordedCase> {
  const validation = validatePolicy(policy);
  if (validation.kind !== 'Valid') throw new Error(`The policy of ${name} is not valid.`);
  const reader = createSnapshotReader(snapshot);
  const inventory = await readInventory(reader);
  const { signal } = new AbortController();
  const settings = balanceSettings(validation.object.spec);
  return {
    name,
    family: name.replace(/-\d+$/, ''),
    inventory,
    cluster: inventory.cluster,
    // The recorded reference plans also stop at the tolerance.
    settings: { ...settings, targetSpread: settings.tolerance },
    reachable: false,
    examine: (guest) => examineGuest(reader, guest, signal),
    localBytes: (guest) => localBytesOf(snapshot.responses, guestPath(guest, 'config')),
  };
}

const UNITS: Readonly<Record<string, number>> = { M: 2 ** 20, G: 2 ** 30, T: 2 ** 40 };

/** Sums the sizes of local disks such as `scsi0: local-lvm:vm-100-disk-0,size=16G`. */
function localBytesOf(responses: CaseFile['snapshot']['responses'], path: string): number {
  const config = JSON.stringify(responses[path] ?? {});
  return [...config.matchAll(/"local-lvm:[^"]*?size=(\d+)([MGT])/g)].reduce(
    (sum, [, size, unit]) => sum + Number(size) * (UNITS[unit ?? 'G'] ?? 0),
    0,
  );
}
