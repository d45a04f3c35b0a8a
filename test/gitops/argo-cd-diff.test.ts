import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect } from 'chai';
import { parseAllDocuments, stringify } from 'yaml';
import { type ChartLab, openChartLab } from '../support/chart/chart-lab.ts';
import { installCrds } from '../support/crds/install-crds.ts';
import { type ArgoCd, startArgoCd } from '../support/gitops/argo-cd.ts';
import { policyManifest, SYSTEM, storedSpec, withDefaults } from '../support/gitops/first-policy.ts';
import { createGitRepository, type GitRepository } from '../support/gitops/sources.ts';
import { waitFor } from '../support/processes/wait-for.ts';

const BARE_SPEC = { clusterRef: { name: 'lab' } };
const SETTINGS = { mode: 'Automatic', suspend: true, migration: { containers: 'Restart' } };

for (const hasServerSideDiff of [true, false]) {
  describe(`examples/argocd in an installation ${hasServerSideDiff ? 'with' : 'without'} server-side diff`, () => {
    let lab: ChartLab;
    let argo: ArgoCd;
    let git: GitRepository;

    const commit = (spec: object) => git.commit('proxmox.yaml', stringify(policyManifest(spec)));

    async function synced(revision: string): Promise<void> {
      await argo.refresh('proxmox');
      const state = '{.status.sync.status} {.status.sync.revision} {.status.operationState.phase}';
      await waitFor(
        'the commit is synced',
        () => lab.kubectl(['get', 'application/proxmox', '--namespace=argocd', `--output=jsonpath=${state}`]),
        (text) => text === `Synced ${revision} Succeeded`,
      );
    }

    before(async () => {
      lab = await openChartLab();
      await installCrds(lab.controlPlane);
      await lab.kubectl(['create', 'namespace', SYSTEM]);
      git = createGitRepository(lab);
      argo = await startArgoCd(lab, resolve('examples/argocd/argocd-cm.yaml'), { hasServerSideDiff });
      const revision = commit({ ...BARE_SPEC, ...SETTINGS });
      const [, application] = parseAllDocuments(readFileSync('examples/argocd/applications.yaml', 'utf8'));
      const manifest = String(application).replace('https://git.example/platform.git', git.url);
      await lab.kubectl(['apply', '--filename=-'], manifest);
      await synced(revision);
    });

    after(() => lab.close());

    it('applies a commit that only removes settings', async () => {
      expect(await storedSpec(lab)).to.include({ mode: 'Automatic', suspend: true });
      await synced(commit(BARE_SPEC));
      expect(await storedSpec(lab)).to.deep.equal(await withDefaults(lab, BARE_SPEC));
    });

    it('is in sync after the last item of a list has been commented out', async () => {
      await synced(commit({ ...BARE_SPEC, exclusions: { nodes: ['pve2'] } }));
      await synced(commit({ ...BARE_SPEC, exclusions: { nodes: null } }));
      expect(await storedSpec(lab)).to.deep.equal(await withDefaults(lab, BARE_SPEC));
    });
  });
}
