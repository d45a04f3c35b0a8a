import { globSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { host, vms } from '../../support/commands/memory-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import {
  blocksOf,
  commandsOf,
  expectShown,
  inlineCommandsOf,
  transcriptsOf,
} from '../../support/documentation/documented-blocks.ts';
import {
  PATCH_NIGHT,
  PATCH_NIGHT_COMMANDS,
  PATCH_NIGHT_RECIPES,
} from '../../support/documentation/patch-night-commands.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));
const GUIDES = globSync(['docs/{guides,operations}/*.md', 'docs/{concepts,runbook}.md'], {
  cwd: ROOT,
}).toSorted();
const SNAPSHOT = 'examples/snapshot.json';
const POLICY_GUIDE = 'docs/guides/policy.md';

/**
 * How many blocks of output other tests compare with the product, by page. Transcripts of a command that reads the
 * example snapshot are not counted, because this file runs them all.
 */
const COMPARED_BLOCKS: Readonly<Record<string, number>> = {
  // test/e2e/maintenance-guides.test.ts
  'docs/guides/maintenance.md': 5,
  'docs/guides/scheduled-reboots.md': 1,
  // The same file, and test/integration/harm/own-doing.test.ts
  'docs/guides/harmed-guests.md': 2,
  // test/repo/docs/home-lab.test.ts
  'docs/guides/home-lab.md': 5,
  // test/e2e/patch-night.test.ts
  [PATCH_NIGHT]: 2,
  // test/e2e/troubleshooting.test.ts
  'docs/operations/troubleshooting.md': 8,
  // The advice about the ZFS cache, below.
  [POLICY_GUIDE]: 1,
};

function firstManifest(page: string): string {
  return blocksOf(page, 'yaml')[0] ?? '';
}

function readsSnapshot({ command }: { readonly command: string }): boolean {
  return command.endsWith(` --snapshot ${SNAPSHOT}`);
}

describe('the output that the guides show', () => {
  const labs = liveLabs();

  it('has no block that is not compared with the product', () => {
    const counts = GUIDES.map((page) => {
      const transcripts = transcriptsOf(page).filter((transcript) => !readsSnapshot(transcript));
      return [page, transcripts.length + blocksOf(page, 'text').length] as const;
    });
    expect(Object.fromEntries(counts.filter(([, count]) => count > 0))).to.deep.equal(COMPARED_BLOCKS);
  });

  /** Saves the page's first manifest, and returns its path. */
  function savePolicy(name: string, page: string): string {
    return labs.save(name, firstManifest(page));
  }

  for (const page of GUIDES) {
    for (const { command, output } of transcriptsOf(page).filter(readsSnapshot)) {
      it(`is what the command prints in ${page}: ${command}`, async () => {
        mkdirSync(join(labs.folder, 'base'));
        // A comparison is between the policy of the placement guide, and that policy without its rule.
        const policyPage = command.includes('--compare') ? 'docs/guides/placement.md' : page;
        const files: Readonly<Record<string, string>> = {
          [SNAPSHOT]: join(ROOT, SNAPSHOT),
          'policy.yaml': savePolicy('policy.yaml', policyPage),
          'base/policy.yaml': labs.save(
            'base/policy.yaml',
            firstManifest(policyPage).replace(/^ {2}placement:.*/ms, ''),
          ),
        };
        const [, ...words] = command.split(' ').map((word) => files[word] ?? word);
        const { code, stdout, stderr } = await runCslb(words);
        expect(code, stderr).to.equal(0);
        expectShown(stdout, output);
      });
    }
  }

  it('is the advice that a policy gives if a ZFS cache of Proxmox VE 8 counts as load @extended', async () => {
    const { env, clock } = await labs.start({
      cluster: { version: '8.4' },
      nodes: [host('pve1', 64, { zfsCache: '32Gi' }), host('pve2', 64), host('pve3', 64)],
      guests: vms(3, { firstVmid: 100, node: 'pve1', gib: 4 }),
    });
    const words = ['balance', '--policy', savePolicy('policy.yaml', POLICY_GUIDE), '--output', 'json'];
    const { stdout } = await runCslb(words, { env, clock: clock() });
    expectShown(JSON.parse(stdout).message, blocksOf(POLICY_GUIDE, 'text')[0]);
  });
});

describe(PATCH_NIGHT, () => {
  it('has exactly the commands that its end-to-end test runs', () => {
    const shown = [PATCH_NIGHT, PATCH_NIGHT_RECIPES].flatMap((page) => [
      ...commandsOf(page),
      ...inlineCommandsOf(page),
    ]);
    expect(shown).to.have.members(Object.values(PATCH_NIGHT_COMMANDS));
  });
});
