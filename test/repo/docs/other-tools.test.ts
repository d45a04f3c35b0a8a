import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { parse } from 'yaml';
import { validatePolicy } from '../../../src/api/validation/validate-manifest.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { balanceSettings } from '../../../src/policy/settings.ts';
import { loaded, vm } from '../../support/balancing/loaded-cluster.ts';
import { planWith } from '../../support/balancing/steady-nodes.ts';
import { DOCUMENTED_MANIFESTS } from '../../support/documentation/documented-manifests.ts';

const PAGE = 'docs/guides/other-tools.md';

/** A guest as each tool creates it, in the order of the page's policies. */
const GUESTS = Object.entries({
  'Cluster API': { pool: 'autoscaled' },
  'a CI controller': { pool: 'ci-runners' },
  Veeam: { name: 'veeam-worker-pve1' },
  'a hosting panel': { pool: 'customers' },
} as const);

describe(PAGE, () => {
  const policies = DOCUMENTED_MANIFESTS.filter(({ page }) => page === PAGE).flatMap(({ objects }) => objects);

  for (const [position, [tool, traits]] of GUESTS.entries()) {
    it(`has a policy that excludes the guests of ${tool}, and no other guest`, () => {
      const validation = validatePolicy(policies[position]);
      if (validation.kind !== 'Valid') expect.fail(JSON.stringify(validation.problems));
      const cluster = loaded(['pve1', 'pve2'], [vm(101, 'pve1', 4, 0, traits), vm(102, 'pve1', 4)]);
      const { skipped } = makePlan(cluster, balanceSettings(validation.object.spec));
      expect(skipped.filter(({ block }) => block === 'Excluded').map(({ vmid }) => vmid)).to.deep.equal([
        101,
      ]);
    });
  }

  /** Returns the moves with the setting that the page's table gives for a tag of ProxBalance. */
  function movesWith(tag: string, guests: Parameters<typeof loaded>[1], tolerance: string) {
    const row =
      readFileSync(PAGE, 'utf8')
        .split('\n')
        .find((line) => line.startsWith(`| \`${tag}`)) ?? '';
    const setting = parse(/`([^`]+)` \|$/.exec(row)?.[1] ?? '');
    const [, strategy = 'Cslb'] = /also set `strategy: (\w+)`/.exec(readFileSync(PAGE, 'utf8')) ?? [];
    return planWith(loaded(['pve1', 'pve2'], guests), { strategy, tolerance, ...setting }).moves;
  }

  it("keeps the guests in place that ProxBalance's tags ignore", () => {
    const guests = [['ignore'], ['no-auto-migrate'], []].map((tags, at) =>
      vm(101 + at, 'pve1', 20, 0, { tags }),
    );
    expect(movesWith('ignore', guests, '1%')).to.deep.equal(['103 pve2']);
  });

  it("separates and joins guests as ProxBalance's tags do", () => {
    const pair = (tag: string, second: string) =>
      ['pve1', second].map((on, at) => vm(101 + at, on, 4, 0, { tags: [tag] }));
    expect(movesWith('exclude_', pair('exclude_db', 'pve1'), '100%')).to.have.length(1);
    expect(movesWith('affinity_', pair('affinity_web', 'pve2'), '100%')).to.have.length(1);
  });
});
