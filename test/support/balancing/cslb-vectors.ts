import { readFileSync } from 'node:fs';
import type { GuestType } from '../../../src/balancing/model/cluster.ts';
import type { Responses } from '../proxmox-api/recorded-inventory.ts';

/** A state recorded with what pve-cslb 1.4.0 computed for it. */
export interface CslbVector {
  readonly name: string;
  readonly settings: {
    readonly tolerance: number;
    readonly maxMigrations: number;
    readonly excludeNodes: readonly string[];
    readonly excludeVmids: readonly number[];
    readonly excludeTypes: readonly GuestType[];
  };
  readonly expected: {
    /**
     * The weights that pve-cslb actually used, which can differ from its settings
     * (docs/guides/coming-from-pve-cslb.md).
     */
    readonly percentCpu: number;
    readonly percentMem: number;
    readonly nodeWeights: Readonly<Record<string, number>>;
    readonly guestWeights: Readonly<Record<string, number>>;
    readonly mean: number;
    readonly stdev: number;
    readonly balanced: boolean;
    readonly proposals: readonly {
      readonly vmid: number;
      readonly type: GuestType;
      readonly source: string;
      readonly target: string;
    }[];
  };
  readonly snapshot: { readonly responses: Readonly<Record<string, unknown>> };
}

const FILE = new URL('../../fixtures/cslb/vectors.json', import.meta.url);

export const cslbVectors: readonly CslbVector[] = JSON.parse(readFileSync(FILE, 'utf8')).cases;

export function vectorNamed(name: string): CslbVector {
  const vector = cslbVectors.find((each) => each.name === name);
  if (!vector) throw new Error(`there is no vector ${name}`);
  return vector;
}

/** Returns a mutable copy of the vector's API responses. */
export function responsesOf(vector: CslbVector): Responses {
  return structuredClone(vector.snapshot.responses);
}

/** Returns the equivalent BalancePolicy. As in pve-cslb, containers may move and there is no minimum gain. */
export function policyOf({ settings, expected }: CslbVector, more: object = {}): object {
  return {
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'BalancePolicy',
    metadata: { name: 'vector' },
    spec: {
      clusterRef: { name: 'vector' },
      mode: 'Automatic',
      tolerance: `${settings.tolerance * 100}%`,
      weights: { cpu: expected.percentCpu * 100, memory: expected.percentMem * 100 },
      exclusions: {
        nodes: settings.excludeNodes,
        vmids: settings.excludeVmids,
        types: settings.excludeTypes,
      },
      maxMigrations: settings.maxMigrations,
      migration: { containers: 'Restart' },
      stabilization: { minimumGain: '0%' },
      placement: { overcommit: { memory: 'Unlimited' } },
      ...more,
    },
  };
}

type Moves = CslbVector['expected']['proposals'];

const move = (type: GuestType, vmid: number, source: string, target: string) => ({
  vmid,
  type,
  source,
  target,
});

/** The moves of Cslb in the unbalanced clusters in which pve-cslb moved nothing. */
export const WHERE_STUCK: Readonly<Record<string, Moves>> = {
  'tolerance-1024': [move('lxc', 101, 'pve01', 'pve02')],
  'exclude-1038': [move('qemu', 104, 'pve02', 'pve01')],
  'tight-1044': [move('lxc', 107, 'pve01', 'pve05'), move('qemu', 113, 'pve03', 'pve02')],
  'sparse-1058': [move('qemu', 102, 'pve02', 'pve01'), move('qemu', 104, 'pve05', 'pve03')],
};

/** The decisions that differ because a target keeps headroom, or because a node above 92 % memory comes first. */
const WITH_MEMORY_RULES: Readonly<Record<string, Moves>> = {
  // pve-cslb took pve01 to 92.8 %.
  'hetero-1090': [move('qemu', 123, 'pve08', 'pve05'), move('qemu', 122, 'pve07', 'pve01')],
  // pve-cslb relieved pve01, but not pve02 at 92.6 %.
  'tight-1045': [move('qemu', 103, 'pve01', 'pve04'), move('qemu', 106, 'pve02', 'pve03')],
  // pve-cslb gave the only target a guest of pve04 at 93.0 %, and not one of pve02 at 95.6 %.
  'tight-1047': [move('qemu', 109, 'pve02', 'pve03')],
  // pve-cslb relieved pve01, but not pve03 at 94.3 %.
  'tight-1048': [move('qemu', 101, 'pve01', 'pve04'), move('qemu', 113, 'pve03', 'pve06')],
};

/** Returns pve-cslb's moves, without the extra one that it makes beyond its limit. */
export function recordedMoves({ settings, expected }: CslbVector): Moves {
  return expected.proposals.slice(0, settings.maxMigrations);
}

/** Returns the moves of Cslb by default: those of pve-cslb, apart from the deliberate differences. */
export function expectedMoves(vector: CslbVector): Moves {
  return WITH_MEMORY_RULES[vector.name] ?? WHERE_STUCK[vector.name] ?? recordedMoves(vector);
}
