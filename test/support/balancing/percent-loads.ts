import type { Guest } from '../../../src/balancing/model/cluster.ts';
import { gib, guest, type NodeTraits } from './cluster-model.ts';

const THREADS = 32;

/** A node with two threads a core, whose guests want these percentages of it. */
export function using(cpu: number, memory: number, traits: NodeTraits = {}): NodeTraits {
  return {
    load: (THREADS * cpu) / 100,
    cpuUsedShare: Math.min(1, cpu / 100),
    memoryUsedGib: memory,
    ...traits,
  };
}

/** A VM that uses these percentages of a node. A VMID's first digit is the guest's node. */
export function vm(vmid: number, cpu: number, memory: number, traits: Partial<Guest> = {}): Guest {
  const load = {
    cpuCount: THREADS,
    cpuUsedShare: cpu / 100,
    memoryBytes: gib(memory),
    memoryMaxBytes: gib(20),
  };
  return guest(vmid, `pve${String(vmid)[0]}`, { ...load, ...traits });
}
