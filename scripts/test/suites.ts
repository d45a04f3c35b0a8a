import { availableParallelism } from 'node:os';
import type { MochaSuite } from './mocha-suite.ts';
import type { Workload } from './schedule.ts';
import type { Tier } from './tiers.ts';

export interface Suite extends MochaSuite {
  readonly workload: Workload;
  /** The most processes outside the core tier. Each compiles the sources, and many start a control plane. */
  readonly parts: number;
  /**
   * The files that get a second process in the core tier, if the machine has the cores for it. They run the same code,
   * and share its cached plans.
   */
  readonly coreGroup?: RegExp;
}

/** A machine with fewer cores gets fewer parts in proportion. */
const CORES_FOR_ALL_PARTS = 4;

const SEED_HOOKS = ['test/support/properties/seed-hooks.ts'];
const CONTROL_PLANE_HOOKS = ['test/support/control-plane/e2e-hooks.ts'];
const IMAGE_HOOKS = ['test/support/image/image-hooks.ts'];
const POLICY_WORLD_TESTS = /^test\/unit\/(operator\/(controllers|kubernetes-nodes)|guards|maintenance)\//;

/**
 * The suites in the order in which they start. The shortest parts come last, so that all end at about the same time.
 * The timeouts only catch tests that hang. They are generous because a busy machine can be many times slower.
 */
export const MOCHA_SUITES: readonly Suite[] = [
  { name: 'image', workload: 'waiting', parts: 1, timeoutSeconds: 1_200, require: IMAGE_HOOKS },
  { name: 'chart', workload: 'waiting', parts: 3, timeoutSeconds: 1_200, require: CONTROL_PLANE_HOOKS },
  { name: 'e2e', workload: 'waiting', parts: 6, timeoutSeconds: 1_200, require: CONTROL_PLANE_HOOKS },
  { name: 'property', workload: 'computing', parts: 2, timeoutSeconds: 1_200, require: SEED_HOOKS },
  { name: 'integration', workload: 'computing', parts: 4, timeoutSeconds: 1_200, require: [] },
  {
    name: 'unit',
    workload: 'computing',
    parts: 2,
    coreGroup: POLICY_WORLD_TESTS,
    timeoutSeconds: 600,
    require: SEED_HOOKS,
  },
  { name: 'repo', workload: 'computing', parts: 1, timeoutSeconds: 600, require: SEED_HOOKS },
];

/** When its searches run, each of these files is a part of its own, and starts before the rest of its suite. */
export const LONG_FILES: readonly string[] = [
  'test/integration/drawn-sites.test.ts',
  'test/integration/mutations.test.ts',
  'test/property/operator/controllers/balance-policy/closed-loop.test.ts',
  'test/property/operator/controllers/balance-policy/closed-loop-cslb.test.ts',
];

/** Divides the files of a suite among its processes. */
export function splitSuite(
  { parts, coreGroup }: Suite,
  files: readonly string[],
  tier: Tier | undefined,
  cores = availableParallelism(),
): readonly (readonly string[])[] {
  const count = Math.ceil(parts * Math.min(1, cores / CORES_FOR_ALL_PARTS));
  if (tier === 'core') {
    const { grouped, others } = Object.groupBy(files, (file) =>
      count > 1 && coreGroup?.test(file) ? 'grouped' : 'others',
    );
    return [grouped, others].filter((part) => part !== undefined);
  }
  const { long = [], others = [] } = Object.groupBy(files, (file) =>
    tier !== 'extended' && LONG_FILES.includes(file) ? 'long' : 'others',
  );
  return [...long.map((file) => [file]), ...distribute(others, count)];
}

/** Distributes files round-robin, because slow test files are often adjacent. */
function distribute(files: readonly string[], count: number): readonly (readonly string[])[] {
  return Array.from({ length: Math.min(count, files.length) }, (_, part) =>
    files.filter((_file, index) => index % count === part),
  );
}
