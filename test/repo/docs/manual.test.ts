import { globSync, readFileSync } from 'node:fs';
import { expect } from 'chai';
import { parse } from 'yaml';
import { POLICY_DEFAULTS } from '../../../src/api/generated/balance-policy-defaults.ts';
import { balanceSettings } from '../../../src/policy/settings.ts';
import { CRD_FILES } from '../../support/crds/crd-files.ts';
import { blocksBelow, blocksOf } from '../../support/documentation/documented-blocks.ts';

const ROOT = new URL('../../../', import.meta.url);
const MANUAL = globSync(['README.md', 'docs/**/*.md'], { cwd: ROOT });
const CHART_PAGES = globSync(['helm/*/README.md', 'helm/*/templates/NOTES.txt'], { cwd: ROOT });

function read(page: string): string {
  return readFileSync(new URL(page, ROOT), 'utf8');
}

/** Returns each match in the manual and the charts' pages, with its page. */
function matchesOf(pattern: RegExp): readonly { readonly page: string; readonly text: string }[] {
  const matches = [...MANUAL, ...CHART_PAGES].flatMap((page) =>
    [...read(page).replaceAll('\\\n', '').matchAll(pattern)].map(([text]) => ({ page, text })),
  );
  expect(matches).to.not.be.empty;
  return matches;
}

describe('the manual', () => {
  it("installs cslb in the README with the installation guide's command", () => {
    const [command] = blocksBelow('docs/guides/install.md', 'npm package, for macOS and Linux');
    expect(blocksOf('README.md', 'sh')).to.include(command);
  });

  it('uses the namespace pve-cslb-system for everything but the Machines of Cluster API', () => {
    const commands = matchesOf(/(kubectl|helm) [^`\n]*(--namespace| -n)[ =][a-z].*/g);
    const others = commands.filter(({ text }) => !/[ =]pve-cslb-system\b|machines\.cluster/.test(text));
    expect(others).to.deep.equal([]);
  });

  it('names a namespace in every kubectl command that addresses one of our objects', () => {
    const commands = matchesOf(
      /^kubectl (?!cslb|delete crd).*\b(bpol|nmaint|balancepolicy|pvecluster|guestreports)\b.*/gm,
    );
    expect(commands.filter(({ text }) => !/--namespace| -n |--all-namespaces/.test(text))).to.deep.equal([]);
  });

  it('calls the Proxmox user cslb@pve, as init does', () => {
    // The simulator's sample scenario also has an admin.
    const users = matchesOf(/[\w-]+@pve\b(?![\d.])/g);
    expect(users.filter(({ text }) => text !== 'cslb@pve' && text !== 'admin@pve')).to.deep.equal([]);
  });

  it('has no comment in a shell block, because an interactive zsh would pass it to the command', () => {
    const blocks = matchesOf(/^```sh\n.*?^```$/gms);
    expect(blocks.filter(({ text }) => /\s# /.test(text))).to.deep.equal([]);
  });

  it('needs no published release for a command of the README or a guide', () => {
    const mentions = matchesOf(/git clone|ghcr\.io|\$(DOWNLOADS|VERSION|CHARTS)/g);
    expect(
      mentions.filter(({ page }) => /^(README|docs\/(guides|getting-started))/.test(page)),
    ).to.deep.equal([]);
  });

  it('compares the strategies by the figures of the benchmarks', () => {
    const [cslb, optimize] = ['Cslb', 'Optimize'].map((name) => {
      const row = new RegExp(`^\\| \`${name}\`[^|]*\\| (.*) \\|$`, 'm').exec(read('docs/benchmarks.md'));
      const [hours = 0, , migrations = 0] = row?.[1]?.split(' | ').map(Number) ?? [];
      return { hours, migrations };
    });
    const saving = (less = 0, more = 0) => `about ${5 * Math.round(20 * (1 - less / more))}%`;
    expect(read('docs/guides/policy.md'))
      .to.include(`\`Optimize\` needs ${saving(optimize?.migrations, cslb?.migrations)} fewer migrations`)
      .and.include(`and leaves nodes above 90% for ${saving(optimize?.hours, cslb?.hours)} less time`);
  });

  for (const page of ['README.md', 'helm/pve-cslb-operator/templates/NOTES.txt']) {
    it(`connects all three nodes in ${page}, so that one of them may reboot`, () => {
      const lists = read(page).match(/endpoints[:=].*/g) ?? expect.fail('no endpoints');
      for (const list of lists) expect(new Set(list.match(/pve\d\.example/g)), list).to.have.length(3);
    });
  }

  it('asks for the same oldest version of Helm on every page', () => {
    expect(new Set(matchesOf(/Helm 3\.\d+/g).map(({ text }) => text))).to.have.lengthOf(1);
  });

  it('agrees with kubectl explain on what the ratio of the weights does', () => {
    const { schema } = CRD_FILES.find(({ kind }) => kind === 'BalancePolicy') ?? expect.fail('no CRD');
    for (const text of [
      schema.properties?.spec?.properties?.weights?.description,
      read('docs/guides/policy.md'),
    ]) {
      expect(text).to.include('in their ratio').and.include('ratio only nudges the search');
    }
  });

  for (const [wish, counted] of [
    ['Both resources', ['cpu', 'memory']],
    ['Only memory', ['memory']],
    ['Only CPU', ['cpu']],
  ] as const) {
    it(`recommends weights that count ${counted.join(' and ')} for the wish "${wish}"`, () => {
      const row = new RegExp(`^\\| ${wish} .*\`(\\{.*\\})\``, 'm').exec(read('docs/guides/policy.md'));
      const { weights } = balanceSettings({
        ...POLICY_DEFAULTS,
        weights: parse(row?.[1] ?? expect.fail(wish)),
      });
      expect((['cpu', 'memory'] as const).filter((name) => weights[name] > 0)).to.deep.equal(counted);
    });
  }
});
