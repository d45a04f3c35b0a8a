// @extended: It is slow.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { parse } from 'yaml';
import { createIdentity } from '../../simulator/access/certificates.ts';
import { API_VERSION } from '../../src/api/resource.ts';
import { validateManifest } from '../../src/api/validation/validate-manifest.ts';
import { chartFolder, runHelm } from '../support/chart/helm.ts';
import { objectOf, renderChart } from '../support/chart/render-chart.ts';
import { blocksOf } from '../support/documentation/documented-blocks.ts';
import { DOCUMENTED_VALUES } from '../support/documentation/documented-values.ts';

const ROOT = new URL('../../', import.meta.url);
const PAGES = ['docs/guides/install.md', 'docs/guides/proxmox.md'];

/** The words of each `helm` command in a block of shell. */
function helmCommands(): readonly (readonly string[])[] {
  const text = PAGES.map((page) => readFileSync(new URL(page, ROOT), 'utf8'))
    .join('')
    .replaceAll(/ *\\\n */g, ' ');
  return [...text.matchAll(/^ *helm ((?:install|upgrade) .*)$/gm)].map(({ 1: rest = '' }) => rest.split(' '));
}

describe('what the documentation installs', () => {
  it('includes releases of both charts, also through Flux and Argo CD', () => {
    const places = DOCUMENTED_VALUES.map(({ place, chart }) => `${place.split(',')[0]}: ${chart}`);
    expect(places).to.deep.equal([
      'docs/guides/gitops.md: pve-cslb-policies',
      'docs/guides/proxmox.md: pve-cslb-policies',
      'examples/argocd/applications.yaml: pve-cslb-operator',
      'examples/flux/operator.yaml: pve-cslb-operator',
      'examples/flux/policies.yaml: pve-cslb-policies',
    ]);
  });

  for (const { place, chart, values } of DOCUMENTED_VALUES) {
    it(`is taken by ${chart} and renders valid objects: ${place}`, async () => {
      const objects = await renderChart({ chart, values });
      const ours = objects.filter(({ apiVersion }) => apiVersion === API_VERSION);
      expect(ours.map(({ kind }) => kind).toSorted()).to.deep.equal(
        chart === 'pve-cslb-policies' ? ['BalancePolicy', 'PveCluster'] : [],
      );
      for (const object of ours) expect(validateManifest(object)).to.have.property('kind', 'Valid');
    });
  }

  it('uses only valid helm options and existing charts', async () => {
    const commands = helmCommands();
    expect(commands).to.not.be.empty;
    for (const [verb = '', ...options] of commands) {
      const [release = '', chart = ''] = options.filter((word) => !word.startsWith('--'));
      const [, name] = /^\.\/helm\/(pve-cslb-(?:operator|policies))$/.exec(chart) ?? [];
      expect(name, chart).to.be.a('string');
      expect(release).to.equal(name === 'pve-cslb-operator' ? name : 'lab');
      const { stdout } = await runHelm([verb, '--help']);
      const flags = options.filter((word) => word.startsWith('--'));
      for (const flag of flags) expect(stdout).to.include(`${flag} `);
    }
  });

  it('can put the CA into the values from a file, as the commands do', async () => {
    const [values] = DOCUMENTED_VALUES;
    const directory = mkdtempSync(join(tmpdir(), 'pve-cslb-ca-'));
    const file = join(directory, 'ca.crt');
    const { authority } = await createIdentity('lab', [], Date.now());
    writeFileSync(file, `${authority.certificate.trimEnd()}\n`);
    const args = [`--set-file=clusters.lab.ca.certificate=${file}`];
    const rendering = { chart: 'pve-cslb-policies', values: values?.values ?? {}, args };
    const objects = await renderChart(rendering).finally(() => rmSync(directory, { recursive: true }));
    const cluster = objects.find(({ kind }) => kind === 'PveCluster');
    expect(cluster).to.have.nested.property('spec.tls.caRef.name', 'lab-ca');
    expect(objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`)).to.include('ConfigMap lab-ca');
  });
});

describe('the values for grafana-operator in helm/pve-cslb-operator/README.md', () => {
  const chart = 'pve-cslb-operator';
  const namespace = 'balancing';

  for (const release of [chart, 'balancer'])
    it(`refer to the ConfigMap and key of the dashboard, in a release named ${release}`, async () => {
      const shown =
        blocksOf('helm/pve-cslb-operator/README.md', 'yaml').find((block) =>
          block.includes('GrafanaDashboard'),
        ) ?? '';
      const objects = await renderChart({ chart, release, namespace, values: parse(shown) });
      const { metadata, spec } = objectOf(objects, 'GrafanaDashboard');
      const { name, key } = (spec as { configMapRef: { name: string; key: string } }).configMapRef;
      const map = objectOf(
        objects.filter((each) => each.metadata.name === name),
        'ConfigMap',
      );
      // Helm puts an object without a namespace into that of the release.
      expect(map.metadata.namespace).to.equal(metadata.namespace ?? namespace);
      const { [key]: text = 'null' } = map.data as Readonly<Record<string, string>>;
      const dashboard = readFileSync(`${chartFolder(chart)}/files/dashboards/pve-cslb.json`, 'utf8');
      expect(JSON.parse(text)).to.deep.equal(JSON.parse(dashboard));
    });
});
