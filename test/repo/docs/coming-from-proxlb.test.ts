// @extended: It is slow.
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { parse } from 'yaml';
import { loaded, vm } from '../../support/balancing/loaded-cluster.ts';
import { planWith } from '../../support/balancing/steady-nodes.ts';
import { blocksOf } from '../../support/documentation/documented-blocks.ts';

const PAGE = 'docs/guides/coming-from-proxlb.md';

/** The keys of each section in the example file of ProxLB 2.2 (credativ/ProxLB, commit d645ace). */
const EXAMPLE_KEYS = {
  proxmox_api: 'hosts user pass token_id token_secret ssl_verification timeout retries wait_time',
  proxmox_cluster: 'maintenance_nodes maintenance_nodes_schedule ignore_nodes overprovisioning',
  balancing: `enable enforce_affinity enforce_pinning parallel parallel_jobs live with_local_disks with_conntrack_state
    cpu_overcommit max_node_inflow balance_types max_job_validation memory_threshold cpu_threshold balanciness method mode
    balance_larger_guests_first node_resource_reserve psi pools`,
  service: 'daemon enable_ha schedule delay log_level',
  solver: 'solver',
};

describe(PAGE, () => {
  const rows = [...readFileSync(PAGE, 'utf8').matchAll(/^\| (.+) \| (.+) \|$/gm)];
  const translationOf = (key: string) =>
    rows.find(([, keys = '']) => new RegExp(`\`${key}[\`:]`).test(keys))?.[2];

  it("has a row for each key of ProxLB's example file", () => {
    const keys = Object.values(EXAMPLE_KEYS).flatMap((section) => section.split(/\s+/));
    expect(keys.filter((key) => translationOf(key) === undefined)).to.deep.equal([]);
  });

  /** Returns the moves for nodes with this much memory in use, with the page's translation of `memory_threshold: 75`. */
  function movesAt(...percentages: readonly number[]) {
    const { spec } = parse(blocksOf(PAGE, 'yaml')[0] ?? '');
    const [, field = ''] = /`(\w+)`/.exec(translationOf('memory_threshold') ?? '') ?? [];
    const guests = percentages.flatMap((used, at) =>
      Array.from({ length: used / 2 }, (_, index) =>
        vm(100 * (at + 1) + index, `pve${at + 1}`, 2, 0, { memoryMaxBytes: 2 * 2 ** 30 }),
      ),
    );
    return planWith(loaded(['pve1', 'pve2', 'pve3'], guests), { ...spec, [field]: '75%' }).moves;
  }

  it('translates the threshold so that an uneven cluster below it rests', () => {
    expect(movesAt(68, 36, 50)).to.deep.equal([]);
  });

  it('translates the threshold so that nodes above it still receive guests', () => {
    expect(movesAt(96, 76, 76)).to.not.be.empty;
  });

  it('says that the threshold skips a resource without weight, as it does', () => {
    const guests = Array.from({ length: 8 }, (_, at) => vm(100 + at, 'pve1', 2, 3));
    const movesWith = (cpu: number) =>
      planWith(loaded(['pve1', 'pve2'], guests), {
        strategy: 'Optimize',
        tolerance: '5%',
        ignoreBelow: '20%',
        weights: { cpu, memory: 1 },
      }).moves;
    expect(movesWith(0)).to.deep.equal([]);
    expect(movesWith(1)).to.not.be.empty;
    expect(translationOf('memory_threshold')).to.include('skips a resource whose weight is 0');
  });
});
