import { permissions, seesAllGuests } from '../access/missing-privileges.ts';
import { parseCrushRules } from '../nodes/crush-rules.ts';
import { reduceReport } from '../nodes/system-report.ts';
import { matches } from '../responses/schema.ts';
import { byFixedKey, hostAddress, keep, listOf, nameOf, record, type Scrubber, text } from './scrubber.ts';

const cephName = nameOf('ceph');
const host = text((name, rename) => rename('node', name.split('.')[0] ?? ''));
/** Anonymises a Ceph CRUSH bucket type, because admins may define types with names of their own. */
const bucketType = text((type, rename) => (type === 'osd' ? type : rename('ceph', type)));

const bucket: Scrubber = record({
  ...keep('status'),
  type: bucketType,
  name: text((name, rename) => (/^osd\.\d+$/.test(name) ? name : rename('ceph', name))),
  device_class: cephName,
  children: listOf((child, rename) => bucket(child, rename)),
});

/** Keeps only the rules of a CRUSH map. */
const crushMap = text((map, rename) =>
  [...parseCrushRules(map)]
    .map(([id, selections]) => {
      const steps = selections.flatMap(({ root, deviceClass, steps: choices }) => [
        `take ${rename('ceph', root)}${deviceClass === undefined ? '' : ` class ${rename('ceph', deviceClass)}`}`,
        ...choices.map(({ count, type }) => `choose firstn ${count} type ${bucketType(type, rename)}`),
        'emit',
      ]);
      return `rule rule${id} { id ${id} step ${steps.join(' step ')} }`;
    })
    .join(' '),
);

const cephStatus = record({
  health: record({
    ...keep('status'),
    checks: byFixedKey(record({ ...keep('severity'), summary: record({ message: text(() => 'left out') }) })),
  }),
  quorum_names: listOf(cephName),
  monmap: record({ mons: listOf(record({ name: cephName })) }),
  pgmap: record({ pgs_by_state: listOf(record(keep('state_name'))) }),
});

const poolName = text((name, rename) => (name === '.mgr' ? name : rename('ceph', name)));

/**
 * The scrubbers (anonymising functions) for the responses that only the node failover check reads, by path.
 */
export const FAILOVER_SCRUBBERS: readonly (readonly [RegExp, Scrubber])[] = [
  [
    /^\/access\/permissions$/,
    (held) => (matches(permissions, held) && seesAllGuests(held) ? { '/vms': { 'VM.Audit': 1 } } : {}),
  ],
  [
    /^\/cluster\/config\/nodes$/,
    listOf(record({ ...keep('quorum_votes'), node: nameOf('node') }, [[/^ring\d_addr$/, hostAddress]])),
  ],
  [/^\/cluster\/config\/qdevice$/, record(keep('State', 'Algorithm'))],
  [/^\/nodes\/[^/]+\/report$/, reduceReport],
  [/^\/cluster\/ceph\/metadata$/, record({ osd: listOf(record({ hostname: host })) })],
  [/^\/nodes\/[^/]+\/ceph\/status$/, cephStatus],
  [/^\/nodes\/[^/]+\/ceph\/osd$/, record({ root: bucket })],
  [/^\/nodes\/[^/]+\/ceph\/(mon|mds)$/, listOf(record({ ...keep('state'), name: cephName, host }))],
  [/^\/nodes\/[^/]+\/ceph\/pool$/, listOf(record({ ...keep('crush_rule'), pool_name: poolName }))],
  [/^\/nodes\/[^/]+\/ceph\/crush$/, crushMap],
];
