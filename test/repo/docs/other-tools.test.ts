import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { parse } from 'yaml';
import { validatePolicy } from '../../../src/api/validation/validate-manifest.ts';
import type { GuestType } from '../../../src/balancing/model/cluster.ts';
import { describeToolRisks } from '../../../src/balancing/model/tool-ties.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { balanceSettings } from '../../../src/policy/settings.ts';
import { toolTies } from '../../../src/proxmox/guests/ties/tool-marks.ts';
import type { GuestConfig } from '../../../src/proxmox/responses/guest-responses.ts';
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

describe(`the marks and remedies in ${PAGE}`, () => {
  const page = readFileSync(PAGE, 'utf8').replaceAll(/(?<!\n)\n(?![\n|])/g, ' ');
  const quoted = (pattern: RegExp) => pattern.exec(page)?.[1] ?? expect.fail(`The page lacks ${pattern}`);
  const kindsOf = (type: GuestType, config: GuestConfig) =>
    toolTies(type, config, ['pve2']).map(({ kind }) => kind);

  for (const [row, option, mark] of [
    ['`bpg/proxmox`', 'agent', /`agent: (.+?)`/],
    ['Omni', 'tags', /A tag `(.+?)`/],
    ['kubemox', 'tags', /The tag `(.+?)`/],
    ['Karpenter', 'description', /The notes `(.+?)`/],
  ] as const) {
    it(`give a VM of ${row} the tie that the table names`, () => {
      const kind = quoted(new RegExp(`\\| ${row} \\|.*\\| \`(\\w+)\` \\|`));
      expect(kindsOf('qemu', { [option]: quoted(mark) })).to.deep.equal([kind]);
    });
  }

  it('tie a VM and a container whose notes have a word that the table lists', () => {
    for (const description of quoted(/The word (.+?) in a tag/).split(/, | or /)) {
      expect(kindsOf('qemu', { description }), description).to.deep.equal(['OtherTool']);
      expect(kindsOf('lxc', { description }), description).to.deep.equal(['NodeBoundTool']);
    }
  });

  it('tie an unrecognised guest by each tag that the page advises, so that a drain asks too', () => {
    const tags = quoted(/until you give them (.+?):/).match(/(?<=`)[\w-]+(?=`)/g) ?? [];
    expect(tags.flatMap((tag) => kindsOf('qemu', { tags: tag }))).to.deep.equal([
      'OtherTool',
      'NodeBoundTool',
    ]);
  });

  it("free a hand-made clone by a command that keeps the agent's settings", () => {
    const agent = quoted(/`qm set \d+ --agent (.+?)`/);
    expect(kindsOf('qemu', { agent })).to.deep.equal([]);
    expect(kindsOf('qemu', { agent: `enabled=${agent}` })).to.deep.equal(['OtherTool']);
  });

  it('include each setting of a provider that our messages name', () => {
    const settings =
      describeToolRisks(['OtherTool'])
        .join()
        .match(/(?<=`)\w[^`]*(?=`)/g) ?? [];
    expect(settings).to.have.length(3);
    for (const setting of settings) expect(page.replaceAll(/\s+/g, ' ')).to.include(setting);
  });
});
