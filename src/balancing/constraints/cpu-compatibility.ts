import { abbreviateList } from '../../lib/text/listing.ts';
import type { NodeStats } from '../model/cluster.ts';
import type { GuestCpu } from '../model/guest-examination.ts';
import { cpuTypeFeatures } from './cpu-types.ts';
import { HOST_ONLY_FLAGS } from './host-only-flags.ts';

/** The node stats that describe the CPU. */
export type NodeCpu = Pick<NodeStats, 'architecture' | 'cpuModel' | 'cpuFlags'>;

/**
 * Returns why a VM might crash or fail to start on the target's CPU, or undefined if the CPU is compatible.
 * PVE does not check this before a migration (docs/development/proxmox-api.md §6.6).
 *
 * - A VM that uses the host CPU needs the same model, with at least the same features.
 * - A VM with a named CPU type needs the features of that type which the source has.
 * - A VM with an unrecognised type needs all features of the source.
 */
export function cpuIncompatibility(
  cpu: GuestCpu | undefined,
  source: NodeCpu,
  target: NodeCpu,
): string | undefined {
  const mismatch = architectureMismatch(source, target);
  if (mismatch !== undefined || cpu === undefined) return mismatch;
  const fact = `its CPU type is ${cpu.type}`;
  const isArm = source.architecture === 'aarch64';
  const isNamed = cpu.kind === 'Named' || (cpu.kind === 'Default' && !isArm);
  if (!isNamed) {
    if (source.cpuModel !== target.cpuModel) return `${fact}, and the two nodes have different CPU models`;
    // ARM nodes report no CPU flags. Trying the migration is safe: on ARM, QEMU rejects an incompatible CPU,
    // and the VM keeps running on the source node.
    if (isArm && target.architecture === 'aarch64') return undefined;
    if (source.cpuModel === '' || source.cpuFlags.length === 0)
      return `${fact}, and the CPU of its node is not known`;
  } else if (target.cpuFlags.length === 0) return undefined;
  const sourceOnlyFlags = lackingFlags(source.cpuFlags, target.cpuFlags);
  if (sourceOnlyFlags.length === 0) return undefined;
  const type = cpu.kind === 'Default' ? 'kvm64' : (cpu.model ?? cpu.type);
  const neededFlags = isNamed ? cpuTypeFeatures(type, cpu.flags) : undefined;
  const missingFlags = sourceOnlyFlags.filter((flag) => neededFlags?.has(flag) ?? true);
  return missingFlags.length === 0 ? undefined : `${fact}, and it lacks ${abbreviateList(missingFlags)}`;
}

/** Returns why no guest of the source runs on the target, or undefined if their architectures may be the same. */
export function architectureMismatch(source: NodeCpu, target: NodeCpu): string | undefined {
  // Nodes report their architecture since PVE 8.1.
  const areBothKnown = source.architecture !== '' && target.architecture !== '';
  if (!areBothKnown || source.architecture === target.architecture) return undefined;
  return `its architecture is ${target.architecture}, and the guest needs ${source.architecture}`;
}

type Flags = readonly string[];

const lackingFlagCache = new WeakMap<Flags, WeakMap<Flags, Flags>>();

/** Returns the source's flags that a VM may see and the target lacks. It is memoised, because every VM needs it. */
export function lackingFlags(source: Flags, target: Flags): Flags {
  const byTarget = lackingFlagCache.get(source) ?? new WeakMap<Flags, Flags>();
  const cachedFlags = byTarget.get(target);
  if (cachedFlags) return cachedFlags;
  const targetFlags = new Set(target);
  const flags = source.filter((flag) => !targetFlags.has(flag) && !HOST_ONLY_FLAGS.has(flag));
  lackingFlagCache.set(source, byTarget.set(target, flags));
  return flags;
}
