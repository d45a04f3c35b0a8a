// @extended: It is slow.
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { parse } from 'yaml';
import { API_VERSION } from '../../src/api/resource.ts';
import { isRecord } from '../../src/lib/fields.ts';
import { createTestNamespace, sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';
import { installCrds } from '../support/crds/install-crds.ts';
import { blocksOf } from '../support/documentation/documented-blocks.ts';
import { DOCUMENTED_MANIFESTS } from '../support/documentation/documented-manifests.ts';
import { searchUnless } from '../support/properties/searches.ts';

// The installed API versions. Those of Flux, Argo CD and other projects are missing.
const KNOWN: ReadonlySet<unknown> = new Set(['v1', API_VERSION]);

const EXAMPLES = Map.groupBy(
  DOCUMENTED_MANIFESTS.flatMap(({ page, objects }) =>
    objects
      .filter(isRecord)
      .filter(({ apiVersion }) => KNOWN.has(apiVersion))
      .map((object) => ({ page, object })),
  ),
  ({ page }) => page,
);

/** The last test stores these files, so CI does without their dry runs. */
const isExampleFile = (page: string) => /^examples\/[\w-]+\.yaml$/.test(page);

describe('the examples of the documentation, on an API server', () => {
  let namespace: string;

  before(async () => {
    const controlPlane = await sharedControlPlane();
    namespace = await createTestNamespace('docs');
    await installCrds(controlPlane);
  });

  async function kubectl(args: readonly string[], objects: readonly object[] = []): Promise<string> {
    const controlPlane = await sharedControlPlane();
    const input = objects.map((object) => JSON.stringify(object)).join('\n---\n');
    const { code, stdout, stderr } = await controlPlane.kubectl(args, input);
    expect(stderr).to.equal('');
    expect(code).to.equal(0);
    return stdout;
  }

  function here({ metadata, ...rest }: Readonly<Record<string, unknown>>): object {
    return { ...rest, metadata: { ...(isRecord(metadata) ? metadata : {}), namespace } };
  }

  for (const [page, examples] of EXAMPLES) {
    it(`can be applied: ${page}${searchUnless(!isExampleFile(page))}`, async () => {
      const objects = examples.map(({ object }) => here(object));
      const stdout = await kubectl(['apply', '--dry-run=server', '--filename=-'], objects);
      expect(stdout.trim().split('\n')).to.have.lengthOf(objects.length);
    });
  }

  it('are stored when the files in examples/ are applied one after the other', async () => {
    const scope = '--namespace=pve-cslb-system';
    await kubectl(
      ['apply', '--filename=-'],
      [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'pve-cslb-system' } }],
    );
    const files = [...EXAMPLES.keys()]
      .filter(isExampleFile)
      .map((page) => `--filename=${fileURLToPath(new URL(`../../${page}`, import.meta.url))}`);
    await kubectl(['apply', scope, ...files]);
    const stored = await kubectl(['delete', 'pve,bpol,nmaint', '--all', scope, '--output=name']);
    expect(stored.trim().split('\n')).to.include.members([
      'pvecluster.pve-cslb.io/lab',
      'balancepolicy.pve-cslb.io/lab',
      'nodemaintenance.pve-cslb.io/disk',
      'nodemaintenance.pve-cslb.io/kernel',
    ]);
  });

  it('include a policy in docs/guides/policy.md that the command of that guide applies', async () => {
    const page = 'docs/guides/policy.md';
    const [, command = ''] = /^kubectl (apply .*) policy\.yaml$/m.exec(blocksOf(page, 'sh').join('')) ?? [];
    const args = [...command.split(' '), '-', `--namespace=${namespace}`, '--output=json'];
    const { spec } = JSON.parse(await kubectl(args, [parse(blocksOf(page, 'yaml')[0] ?? '')]));
    await kubectl(['delete', 'bpol', '--all', `--namespace=${namespace}`]);
    expect(spec).to.include.keys('tolerance', 'weights', 'exclusions').and.include({ mode: 'DryRun' });
  });
});
