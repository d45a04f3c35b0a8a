import { BALANCE_POLICY, NODE_MAINTENANCE, PVE_CLUSTER } from '../../../src/api/resource.ts';
import type { StructuralSchema } from '../../../src/api/validation/structural-schema.ts';
import type { GeneratedFile } from '../generated-file.ts';
import { readDefinition } from '../kind-definition.ts';

/** The status fields that the operator cuts to size. `[]` stands for the entries of a list. */
const KINDS = [
  {
    name: 'POLICY_LIMITS',
    resource: BALANCE_POLICY,
    paths: [
      'conditions[].message',
      'cooldowns',
      'cooldowns[].failures',
      'dailyMigrations',
      'departures',
      'displaced',
      'emptiedNodes',
      'emptiedNodes[].fewestGuests',
      'emptiedNodes[].user',
      'evaluation.violations',
      'evaluation.warnings',
      'evaluation.warnings[]',
      'failingTargets',
      'failingTargets[].failures',
      'halfwayGuests',
      'hardToMigrate',
      'harmCopy',
      'history[].companions[].name',
      'history[].message',
      'loadSeries',
      'migrations[].name',
      'migrations[].reason',
      'movedBack',
      'movedBack[].count',
      'movedBack[].user',
      'nodes',
      'nodes[].failover.message',
      'plan.basis.closedNodes',
      'plan.basis.controlPlanesMayLeave',
      'plan.basis.relieves',
      'plan.basis.relieves[].busyVmids',
      'plan.blocked',
      'plan.blocked[].examples',
      'plan.blocked[].examples[].name',
      'plan.laterMigrations',
      'plan.migrations',
      'plan.migrations[].name',
      'plan.migrations[].reason',
      'summary[]',
    ],
  },
  {
    name: 'MAINTENANCE_LIMITS',
    resource: NODE_MAINTENANCE,
    paths: [
      'away',
      'displaced',
      'harmCopy',
      'hold.cordoned',
      'homes',
      'homes[].guests',
      'interrupted',
      'nodes',
      'nodes[].guests',
      'nodes[].guests[].name',
      'nodes[].guests[].reason',
      'nodes[].message',
      'preview.advice.message',
      'preview.blockers',
      'preview.blockers[].message',
      'preview.blockers[].vmids',
      'places.guests',
      'preview.guests',
      'preview.guests[].name',
      'preview.guests[].reason',
      'preview.notes',
      'preview.notes[].message',
      'preview.targets',
      'reboot.bridges',
      'reboot.bridges[]',
      'reboot.cephDaemons',
      'reboot.cephDaemons[]',
      'reboot.cpuFlags',
      'reboot.guests',
      'reboot.interfaces',
      'reboot.interfaces[]',
      'reboot.storages',
      'reboot.zones',
      'reboot.zones[]',
    ],
  },
  {
    name: 'CLUSTER_LIMITS',
    resource: PVE_CLUSTER,
    paths: [
      'harmedGuests',
      'harmedGuests[].detail',
      'harmedGuests[].refusal',
      'history',
      'incidents',
      'kubernetes.nodes',
      'kubernetes.problem',
      'possiblyHarmedGuests',
      'provenNodes',
      'reboots',
      'runs',
      'runs[].moves',
      'stops',
      'watchedGuests',
      'watchedGuests[].name',
    ],
  },
] as const;

/** Generates the limits of status fields, so that the code cannot exceed what the CRDs accept. */
export function generateStatusLimits(root: URL): GeneratedFile {
  const tables = KINDS.map(({ name, resource, paths }) => {
    const { schema } = readDefinition(root, resource);
    const lines = paths.map((path) => `  '${path}': ${limitOf(schema, `status.${path}`)},\n`);
    return `/** The most entries, the most characters or the highest value of a ${resource.kind}'s status fields. */
export const ${name} = {\n${lines.join('')}} as const;\n`;
  });
  const banner = '// Generated from crds/ by `npm run generate`. Do not edit.\n';
  return { path: 'src/api/generated/status-limits.ts', text: [banner, ...tables].join('\n') };
}

function limitOf(schema: StructuralSchema, path: string): number {
  const field = path
    .replaceAll('[]', '.[]')
    .split('.')
    .reduce<StructuralSchema | undefined>(
      (parent, key) => (key === '[]' ? parent?.items : parent?.properties?.[key]),
      schema,
    );
  const limit = field?.maxItems ?? field?.maxLength ?? field?.maximum;
  if (limit === undefined) throw new Error(`A CRD has no limit for ${path}: add one, or remove the path.`);
  return limit;
}
