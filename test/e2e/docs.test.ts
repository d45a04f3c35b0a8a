import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { API_VERSION } from '../../src/api/resource.ts';
import { isRecord } from '../../src/lib/fields.ts';
import { createTestNamespace, sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';
import { installCrds } from '../support/crds/install-crds.ts';
import { DOCUMENTED_MANIFESTS, isChange } from '../support/documentation/documented-manifests.ts';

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
    it(`can be applied: ${page}`, async () => {
      const objects = examples.map(({ object }) => here(object));
      const stdout = await kubectl(['apply', '--dry-run=server', '--filename=-'], objects);
      expect(stdout.trim().split('\n')).to.have.lengthOf(objects.length);
    });
  }

  it('are stored when the files in examples/ are applied one after the other', async () => {
    const scope = `--namespace=${await createTestNamespace('examples')}`;
    const files = [...EXAMPLES.keys()]
      .filter((page) => /^examples\/[\w-]+\.yaml$/.test(page))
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

  it('can be put into a policy by the command of docs/guides/policy.md, if they show only a change', async () => {
    const page = readFileSync(new URL('../../docs/guides/policy.md', import.meta.url), 'utf8');
    const [, command = ''] = /^kubectl (patch .*) change\.yaml$/m.exec(page) ?? [];
    const [whole, ...others] = DOCUMENTED_MANIFESTS.filter(
      (manifest) => manifest.page === 'docs/guides/policy.md',
    );
    const change = others.find(({ shown }) => shown.every(isChange));
    const directory = mkdtempSync(join(tmpdir(), 'pve-cslb-docs-'));
    const file = join(directory, 'change.yaml');
    writeFileSync(file, JSON.stringify(change?.shown[0]));
    try {
      await kubectl(['create', '--filename=-'], whole?.objects.filter(isRecord).map(here));
      const args = [...command.split(' '), file, `--namespace=${namespace}`, '--output=json'];
      const { spec } = JSON.parse(await kubectl(args));
      expect(spec).to.include({ mode: 'Automatic' });
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
