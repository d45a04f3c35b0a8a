// @search: It builds every artefact once more. CI tests the image, the packages and the executable on their own.

import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { addressesOf, readProject } from '../../scripts/generate/addresses.ts';
import { explainSkip } from '../../scripts/test/skip-reasons.ts';
import { ensureControlPlane } from '../../scripts/tools/control-plane.mjs';
import { KREW } from '../../scripts/tools/krew.mjs';
import { ensureTools } from '../../scripts/tools/tools.mjs';
import { type ChartLab, openChartLab } from '../support/chart/chart-lab.ts';
import { chartFolder, helmPath } from '../support/chart/helm.ts';
import { blocksBelow } from '../support/documentation/documented-blocks.ts';
import { missingForImage } from '../support/image/requirements.ts';
import { runCommand } from '../support/processes/run-command.ts';
import { type LoopbackHosts, startLoopbackHosts } from '../support/release/loopback-hosts.ts';
import { createMachine, type Rehearsal, rehearseRelease } from '../support/release/rehearsal.ts';

const PROJECT = readProject(new URL('../../', import.meta.url));
const VERSION = PROJECT.version;
const REPOSITORY = 'Acme-Labs/Balancer';
const SYSTEM = 'pve-cslb-system';
/** The headings of the guide that install all commands. */
const WAYS_TO_INSTALL = [
  'npm package, for macOS and Linux',
  'Single executable, for Linux',
  'Debian package, for Proxmox nodes',
];

const guide = (heading: string) => blocksBelow('docs/development/releasing.md', heading);
const fromRelease = (heading: string) => guide(heading).at(-1);

describe(`a release of the repository ${REPOSITORY}, which package.json does not name,`, () => {
  let lab: ChartLab;
  let hosts: LoopbackHosts;
  let release: Rehearsal;
  let tools: readonly string[];
  /** The image's name with its tag, as the release must have pushed it. */
  let image: string;

  before(async function () {
    const hasRegistry = spawnSync('docker-registry', ['--version']).status === 0;
    const missing =
      missingForImage() ?? (hasRegistry ? undefined : "Install Debian's package docker-registry.");
    if (missing !== undefined) {
      explainSkip(missing);
      this.skip();
    }
    this.timeout('40m');
    lab = await openChartLab();
    hosts = await startLoopbackHosts(lab.directory, lab.reaper);
    image = `${hosts.registry}/acme-labs/balancer:${VERSION}`;
    release = await rehearseRelease(lab.directory, hosts, { repository: REPOSITORY, tag: `v${VERSION}` });
    tools = [dirname(process.execPath), dirname(await helmPath()), await ensureControlPlane(process.env)];
  });

  after(async () => {
    await hosts?.close();
    await lab?.close();
  });

  /** Returns the shell of a user on a new machine, who has set the variables from the release's text. */
  function newShell(...moreTools: readonly string[]) {
    const machine = createMachine(lab.directory, hosts, [...tools, ...moreTools]);
    const [, variables] = /```sh\n(.*?)```/s.exec(release.notes) ?? [];
    const environment = { ...machine, KUBECONFIG: lab.controlPlane.adminKubeconfig, KUBERC: 'off' };
    return async (script = 'false') => {
      const typed = script.replaceAll('/usr/local/bin', `${machine.HOME}/usr/local/bin`);
      const { code, stdout, stderr } = await runCommand(
        'bash',
        ['-ec', `cd\n${variables}${typed}`],
        environment,
      );
      expect(code, `${script}\n${stdout}${stderr}`).to.equal(0);
      return stdout;
    };
  }

  /** Returns a reference by digest to what the registry has under a name and tag. */
  async function resolved(reference: string): Promise<string> {
    const [, name, tag] = /^[^/]+\/(.*):(.*)$/.exec(reference) ?? [];
    const request = `--header 'Accept: application/vnd.oci.image.manifest.v1+json' https://${hosts.registry}/v2/${name}/manifests/${tag}`;
    const headers = await newShell()(`curl --fail --silent --head ${request}`);
    return `${hosts.registry}/${name}@${/^docker-content-digest: (\S+)/im.exec(headers)?.[1]}`;
  }

  const deployedImage = () =>
    lab.kubectl(['get', 'deployments', '-n', SYSTEM, '--output=jsonpath={..image}']);
  const downloads = () => join(hosts.served, REPOSITORY, 'releases/download', `v${VERSION}`);

  it("has a plugin that prints the guide's command for the published chart if the operator is missing", async () => {
    const shell = newShell();
    await shell(guide('Single executable, for Linux')[0]);
    const advice = await shell(`kubectl cslb init ${hosts.registry} --namespace ${SYSTEM} 2>&1 || true`);
    const command = await shell(`echo ${guide('The operator from a release')[0]}`);
    expect(advice)
      .to.include(`not installed: install it with \`${command.trim()}\``)
      .and.not.include('docker buildx');
  });

  it('has a chart that runs the image that was pushed', async () => {
    await newShell()(guide('The operator from a release')[0]);
    expect(await deployedImage()).to.equal(image);
    expect(await resolved(image)).to.equal(`${hosts.registry}/acme-labs/balancer@${release.image.digest}`);
  });

  it('has a chart whose notes install the published chart of the policies', async () => {
    const shell = newShell();
    await shell(guide('The operator from a release')[0]);
    // Only an installation prints the first steps, and the command above may have been an upgrade.
    const notes = await shell(`helm get notes pve-cslb-operator --namespace ${SYSTEM} --revision 1`);
    await shell(/^ +helm install .*$/m.exec(notes.replaceAll('\\\n', ''))?.[0]);
    await shell(guide('Upgrade')[0]);
    expect(await lab.kubectl(['get', 'bpol', '-n', SYSTEM, '--output=name'])).to.include('/lab');
  });

  it('replaces an operator that was built from a clone', async () => {
    const built = {
      image: { registry: 'registry.example', repository: 'pve-cslb-operator', tag: '1234567' },
    };
    await lab.helm(
      [
        'upgrade',
        '--install',
        'pve-cslb-operator',
        chartFolder('pve-cslb-operator'),
        '-n',
        SYSTEM,
        '--create-namespace',
      ],
      built,
    );
    await newShell()(guide('From a clone to a release')[0]);
    expect(await deployedImage()).to.equal(image);
  });

  it('signs and attests the image and both charts, and attests every file that runs', async () => {
    const charts = ['operator', 'policies'].map(
      (name) => `${hosts.registry}/acme-labs/charts/pve-cslb-${name}:${VERSION}`,
    );
    const pushed = await Promise.all([image, ...charts].map(resolved));
    const programs = readdirSync(downloads()).filter((name) => !/\.(sha256|txt|json|yaml)$/.test(name));
    expect(programs).to.have.length(4);
    expect(release.signed).to.have.members(pushed);
    expect(release.attested).to.have.members([...pushed, ...programs.map((name) => `release/${name}`)]);
  });

  it("is verified by the guide's commands under the names that it was published with", async () => {
    const calls = await newShell()(`FILE=cslb-linux-x64\n${guide('Verify a release')[0]}cat calls`);
    expect(calls)
      .to.include(`cosign verify ${image} `)
      .and.include(`cosign verify ${hosts.registry}/acme-labs/charts/pve-cslb-operator:${VERSION} `)
      .and.include(`${hosts.serverUrl}/${REPOSITORY}/.github/workflows/release.yaml@refs/tags/v${VERSION}\n`)
      .and.include(`--repo ${REPOSITORY}\n`);
  });

  it('names the owner from package.json in no artefact, and warns that the guides still do', async () => {
    const { owner, name } = addressesOf(PROJECT);
    const former = new RegExp(`${owner}/(${name}|charts)|${owner}@users`, 'i');
    const mentions = await newShell()(`
      for chart in operator policies; do helm pull "$CHARTS/pve-cslb-$chart" --version "$VERSION" --untar --untardir all; done
      cp '${downloads()}'/* all && cd all
      for archive in *gz; do tar --extract --file "$archive"; done
      dpkg-deb --raw-extract *.deb deb && gunzip --recursive deb/usr/share/doc
      grep --recursive --files-with-matches --ignore-case --extended-regexp '${former.source}' . || true`);
    expect(mentions).to.equal('');
    expect(release.notes + release.image.description).to.not.match(former);
    expect(release.image.description).to.include(`${hosts.serverUrl}/${REPOSITORY}`);
    expect(release.printed).to.include(
      `::warning::The charts and the manual in Git still name ${PROJECT.repository}`,
    );
  });

  for (const heading of WAYS_TO_INSTALL) {
    it(`installs cslb and the plugin with its completion as the guide says under "${heading}"`, async () => {
      const shell = newShell();
      await shell(fromRelease(heading)?.replace('x64', process.arch));
      expect(await shell('cslb --version; kubectl cslb --version')).to.equal(`cslb ${VERSION}\n`.repeat(2));
      expect(await shell('kubectl __complete cslb reb')).to.match(/^reboot\b/);
    });
  }

  for (const system of ['linux', 'darwin']) {
    it(`has a manifest from which krew installs the plugin on ${system}`, async () => {
      const shell = newShell(await ensureTools(KREW, process.env));
      await shell(`export KREW_OS=${system}\n${guide('krew, for the plugin alone')[0]}`);
      expect(await shell('kubectl cslb --version')).to.equal(`cslb ${VERSION}\n`);
      expect(await shell('kubectl __complete cslb reb')).to.match(/^reboot\b/);
    });
  }

  it('has an npm package that installs without a warning', async () => {
    const printed = await newShell()(`exec 2>&1\n${fromRelease('npm package, for macOS and Linux')}`);
    expect(printed).to.include('added 1 package').and.not.include('npm warn');
  });

  for (const heading of [...WAYS_TO_INSTALL, 'krew, for the plugin alone']) {
    it(`installs nothing from earlier downloads under "${heading}" if the new version does not exist`, async () => {
      const shell = newShell(await ensureTools(KREW, process.env));
      const block = fromRelease(heading)?.replace('x64', process.arch);
      const installed = await shell(`cp '${downloads()}'/* .; DOWNLOADS=$DOWNLOADS.missing; set +e
        ${block}find usr/local/bin usr/bin .krew/bin -mindepth 1`);
      expect(installed).to.equal('');
    });
  }

  it('is not installed by the guide if a download is damaged', async () => {
    const file = join(downloads(), `pve-cslb-operator-${VERSION}.tgz`);
    const whole = readFileSync(file);
    writeFileSync(file, Buffer.concat([whole, Buffer.alloc(1)]));
    const printed = await newShell()(
      `set +e\n${fromRelease('npm package, for macOS and Linux')}command -v cslb; true`,
    );
    writeFileSync(file, whole);
    expect(printed).to.equal(`pve-cslb-operator-${VERSION}.tgz: FAILED\n`);
  });
});
