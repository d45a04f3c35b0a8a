// @extended: It is slow.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { runCommand } from '../../../support/processes/run-command.ts';
import { copyCheckout } from '../../../support/release/checkout-copy.ts';
import { outputsIn } from '../../../support/release/run-workflow.ts';

describe('preparing a checkout for its release', () => {
  let checkout: string;

  beforeEach(() => {
    checkout = mkdtempSync(join(tmpdir(), 'pve-cslb-prepare-'));
    copyCheckout(checkout);
    // The workflow runs the script before any package is installed.
    rmSync(join(checkout, 'node_modules'));
    write('output', '');
    write(
      'CHANGELOG.md',
      '## [1.2.3]\n\nSee [the notes](docs/a.md#b) and [krew](https://krew.sigs.k8s.io).\n\n## [1.3.0-rc.1]\n\nSoon.\n',
    );
  });
  afterEach(() => rmSync(checkout, { recursive: true }));

  const read = (path: string) => readFileSync(join(checkout, path), 'utf8');
  const write = (path: string, text: string) => writeFileSync(join(checkout, path), text);

  async function prepare(version: string, variables: NodeJS.ProcessEnv = {}) {
    const committed = { version, repository: 'https://github.com/Acme/Balancer' };
    write('package.json', JSON.stringify({ ...JSON.parse(read('package.json')), ...committed }));
    const result = await runCommand(
      process.execPath,
      [join(checkout, 'scripts/release/publish/prepare.ts')],
      {
        REGISTRY: 'ghcr.io',
        GITHUB_SERVER_URL: 'https://github.com',
        GITHUB_REPOSITORY: 'Acme/Balancer',
        GITHUB_REF_NAME: `v${version}`,
        GITHUB_OUTPUT: join(checkout, 'output'),
        ...variables,
      },
    );
    return { ...result, outputs: outputsIn(join(checkout, 'output')) };
  }

  it('tags the image with the version, its minor version and latest, and prints no warning', async () => {
    const { stdout, stderr, outputs } = await prepare('1.2.3');
    expect(stdout + stderr).to.equal('');
    expect(outputs).to.include({
      tags: 'ghcr.io/acme/balancer:1.2.3,ghcr.io/acme/balancer:1.2,ghcr.io/acme/balancer:latest',
      prerelease: 'false',
    });
    expect(read('helm/pve-cslb-operator/Chart.yaml')).to.include("prerelease: 'false'");
  });

  it('moves no tag to a release candidate, and marks it as a pre-release', async () => {
    const { outputs } = await prepare('1.3.0-rc.1');
    expect(outputs).to.include({ tags: 'ghcr.io/acme/balancer:1.3.0-rc.1', prerelease: 'true' });
  });

  it("points the links of the release's text and of the charts to the tag", async () => {
    await prepare('1.2.3');
    const files = 'https://github.com/Acme/Balancer/blob/v1.2.3/docs';
    expect(read('notes.md')).to.include(
      `See [the notes](${files}/a.md#b) and [krew](https://krew.sigs.k8s.io).`,
    );
    expect(read('helm/pve-cslb-operator/values.yaml')).to.include(`runbookUrl: ${files}/runbook.md\n`);
    for (const chart of ['operator', 'policies'])
      expect(read(`helm/pve-cslb-${chart}/README.md`)).to.not.match(/\]\(\.\.|\.\/helm\/|\/main\//);
  });

  for (const [situation, version, variables, message] of [
    [
      'the tag is not the version',
      '1.2.3',
      { GITHUB_REF_NAME: 'v1.2.4' },
      'The tag is v1.2.4, but package.json has 1.2.3',
    ],
    ['the changelog lacks the version', '1.2.4', {}, 'CHANGELOG.md has no section for version 1.2.4'],
    [
      'no image can have the name of the repository',
      '1.2.3',
      { GITHUB_REPOSITORY: 'Acme/cslb-' },
      'named after "cslb-"',
    ],
    [
      'it runs outside of the workflow',
      '1.2.3',
      { GITHUB_SERVER_URL: '' },
      'only the release workflow runs this script',
    ],
  ] as const) {
    it(`fails with one line and stamps nothing if ${situation}`, async () => {
      const before = read('Dockerfile');
      const { code, stderr, outputs } = await prepare(version, variables);
      expect(stderr)
        .to.include(message)
        .and.match(/^.*\n$/);
      expect({ code, outputs, dockerfile: read('Dockerfile') }).to.deep.equal({
        code: 1,
        outputs: {},
        dockerfile: before,
      });
    });
  }
});
