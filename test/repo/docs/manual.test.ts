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
  it('has at most 50,000 words for users, as `wc -w` counts them', () => {
    const pages = MANUAL.filter((page) => /^docs\/(?!development\/)/.test(page));
    expect(pages).to.include('docs/reference/api.md');
    expect(pages.flatMap((page) => read(page).match(/\S+/g) ?? []).length).to.be.at.most(50_000);
  });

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

  it('has the other commands that install the plugin, and the operator with its image, only on the pages on installing and releasing', () => {
    const commands =
      /^(npm pack|npm install|docker build|apt install|helm .*--install pve-cslb-operator).*/gm;
    const pages = matchesOf(commands).map(({ page }) => page);
    expect([...new Set(pages)]).to.have.members(['docs/guides/install.md', 'docs/development/releasing.md']);
  });

  it('needs no published release for a command of the README or a guide', () => {
    const mentions = matchesOf(/git clone|ghcr\.io|\$(DOWNLOADS|VERSION|CHARTS)/g);
    expect(
      mentions.filter(({ page }) => /^(README|docs\/(guides|getting-started))/.test(page)),
    ).to.deep.equal([]);
  });

  it("uses Cslb in the README's five steps, and mentions Optimize only after them", () => {
    const [steps, rest] = read('README.md').split('**5. ');
    expect(steps).to.include('cslb init ').and.not.include('--strategy').and.not.include('Optimize');
    expect(rest).to.include('`Optimize`');
  });

  it('uses Cslb in the tutorial, and mentions Optimize only at its end', () => {
    const [steps, rest] = read('docs/getting-started.md').split('## Next steps');
    expect(steps).to.include('cslb init ').and.not.include('--strategy').and.not.include('Optimize');
    expect(rest).to.include('`Optimize`');
  });

  it('has the two commands, a whole policy, the platforms and the origin on the first screen of the README', () => {
    const screen = read('README.md').split('\n').slice(0, 36).join('\n');
    expect(screen).to.include('npm run demo\nnpm test\n');
    expect(screen).to.match(/kind: BalancePolicy.*tolerance:.*weights:.*exclusions:/s);
    expect(screen).to.match(/In a clone of this repository.*Linux or macOS.*WSL/s);
    expect(screen).to.include('(https://github.com/padthaitofuhot/pve-cslb)').and.include('Travis Wichert');
  });

  it("explains the takeover of init's objects only in the GitOps guide, with its condition", () => {
    const pages = matchesOf(/--server-side=false/g).map(({ page }) => page);
    expect([...new Set(pages)]).to.deep.equal(['docs/guides/gitops.md']);
    expect(read('docs/guides/gitops.md')).to.include('The release must be new.');
  });

  it('leaves what concerns earlier builds to the changelog', () => {
    const mentions = matchesOf(/(older|earlier)\s(operator|commit|`cslb)/gi);
    expect(
      mentions.filter(({ page }) => /^(README|docs\/(guides|getting-started))/.test(page)),
    ).to.deep.equal([]);
  });

  it('tells a new user at once that the upgrade steps are not needed, and names no commit in them', () => {
    expect(read('CHANGELOG.md'))
      .to.include('### Upgrade steps\n\nA new installation needs none of these steps.')
      .and.not.match(/\b[\da-f]{7,}\b/);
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

  it('sets the strategy Optimize only in guides and examples that need it', () => {
    const files = globSync(['docs/guides/*.md', 'examples/**/*.{yaml,md}'], { cwd: ROOT });
    const setsOptimize = /^ +strategy: Optimize|strategy[ =]Optimize/m;
    const needsOptimize = /^ +rules:|drainNodes:|kubernetesNodes: Apart|proxlbTags:|ignoreBelow:/m;
    const needless = [...files, ...CHART_PAGES].filter(
      (file) => setsOptimize.test(read(file)) && !needsOptimize.test(read(file)),
    );
    expect(needless).to.deep.equal([]);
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
