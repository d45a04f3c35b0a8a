import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect } from 'chai';
import { parseAllDocuments, stringify } from 'yaml';
import { type ChartLab, openChartLab } from '../support/chart/chart-lab.ts';
import { installCrds } from '../support/crds/install-crds.ts';
import { type ArgoCd, startArgoCd } from '../support/gitops/argo-cd.ts';
import {
  applyByHand,
  FIELD_OF_INIT,
  PLAIN_SPEC,
  policyManifest,
  SYSTEM,
  storedSpec,
  withDefaults,
} from '../support/gitops/first-policy.ts';
import { createGitRepository, type GitRepository } from '../support/gitops/sources.ts';
import { waitFor } from '../support/processes/wait-for.ts';

describe('a policy that has moved from kubectl into examples/argocd', () => {
  const lastCommit = { ...PLAIN_SPEC, tolerance: '12%' };
  let lab: ChartLab;
  let argo: ArgoCd;
  let git: GitRepository;

  const commit = (spec: object) => git.commit('proxmox.yaml', stringify(policyManifest(spec)));

  async function synced(revision: string): Promise<void> {
    const state = '{.status.operationState.phase} {.status.operationState.syncResult.revision}';
    await waitFor(
      'the commit is synced',
      () => lab.kubectl(['get', 'application/proxmox', '--namespace=argocd', `--output=jsonpath=${state}`]),
      (text) => text === `Succeeded ${revision}`,
    );
  }

  before(async () => {
    lab = await openChartLab();
    await installCrds(lab.controlPlane);
    await lab.kubectl(['create', 'namespace', SYSTEM]);
    git = createGitRepository(lab);
    argo = await startArgoCd(lab, resolve('examples/argocd/argocd-cm.yaml'));
    const revision = commit(await applyByHand(lab));
    const [, application] = parseAllDocuments(readFileSync('examples/argocd/applications.yaml', 'utf8'));
    const manifest = String(application).replace('https://git.example/platform.git', git.url);
    await lab.kubectl(['apply', '--filename=-'], manifest);
    await synced(revision);
  });

  after(() => lab.close());

  it("loses kubectl's fields when a commit removes them, but keeps the value of init, as the guide warns", async () => {
    const revision = commit(lastCommit);
    await argo.refresh('proxmox');
    await synced(revision);
    expect(await storedSpec(lab)).to.deep.equal(await withDefaults(lab, { ...lastCommit, ...FIELD_OF_INIT }));
  });

  it('gets its mode back after a patch, but keeps a patched field that Git lacks', async () => {
    const patch = JSON.stringify({ spec: { mode: 'Automatic', maxMigrations: 1 } });
    await lab.kubectl(['patch', 'bpol/lab', `--namespace=${SYSTEM}`, '--type=merge', `--patch=${patch}`]);
    const isHealed = (spec: object) => 'mode' in spec && spec.mode === 'DryRun';
    expect(await waitFor('the mode is back', () => storedSpec(lab), isHealed)).to.include({
      maxMigrations: 1,
    });
  });

  it('is created again after its deletion', async () => {
    await lab.kubectl(['delete', 'bpol/lab', `--namespace=${SYSTEM}`]);
    const spec = await waitFor('the policy is back', () => storedSpec(lab), Boolean);
    expect(spec).to.deep.equal(await withDefaults(lab, lastCommit));
  });
});
