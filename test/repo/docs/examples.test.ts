import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { createScenario, parseScenario } from '../../../simulator/scenario/read-document.ts';
import { API_VERSION } from '../../../src/api/resource.ts';
import { plan } from '../../../src/commands/plan.ts';
import { validate } from '../../../src/commands/validate.ts';
import { fieldsOf, isRecord } from '../../../src/lib/fields.ts';
import { readConnection } from '../../../src/resources/credentials.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { DOCUMENTED_MANIFESTS } from '../../support/documentation/documented-manifests.ts';
import { createFakeApiClient } from '../../support/kubernetes/fake-api-client.ts';
import { credentialsSecret, storedCluster } from '../../support/policies/stored-cluster.ts';

const objects = DOCUMENTED_MANIFESTS.flatMap((manifest) => manifest.objects).filter(isRecord);

const EXAMPLES = fileURLToPath(new URL('../../../examples/', import.meta.url));

describe('the examples of the documentation', () => {
  for (const { place, objects: documents } of DOCUMENTED_MANIFESTS) {
    it(`are valid: ${place}`, async () => {
      for (const document of documents) expect(document).to.include.keys('apiVersion', 'kind', 'metadata');
      const ours = documents.filter((each) => isRecord(each) && each.apiVersion === API_VERSION);
      if (ours.length === 0) return;
      const io = recordedIo({ stdin: ours.map((each) => JSON.stringify(each)).join('\n---\n') });
      expect(await validate.run(['-'], io), io.written.stderr).to.equal(0);
    });
  }

  it("include the README's policy, with the default strategy, a tolerance, weights and exclusions", () => {
    const policyOn = (wanted: string) =>
      fieldsOf(DOCUMENTED_MANIFESTS.find(({ page }) => page === wanted)?.objects[0]);
    expect(policyOn('examples/policy.yaml')).to.deep.equal(policyOn('README.md'));
    expect(policyOn('README.md').spec)
      .to.include({ strategy: 'Cslb' })
      .and.include.keys('tolerance', 'weights', 'exclusions');
  });

  it('have Secrets that the operator accepts', async () => {
    const secrets = objects.filter(({ kind }) => kind === 'Secret');
    expect(secrets).to.not.be.empty;
    for (const { type, stringData } of secrets) {
      const client = createFakeApiClient();
      const secret = { ...credentialsSecret('lab-pve', Object(stringData)), type };
      client.put(secret);
      const { credentials } = await readConnection(client, storedCluster(), new AbortController().signal);
      expect(credentials.kind).to.equal('Token');
    }
  });

  const ofKind = (wanted: string) => objects.filter(({ kind }) => kind === wanted);

  it("have no Argo CD sync waves, with which one object's health would block another's change", () => {
    expect(JSON.stringify(objects)).to.not.include('sync-wave');
  });

  it('retry every failed sync and install in place', () => {
    const retries = {
      Application: { 'spec.syncPolicy.retry.limit': -1, 'spec.syncPolicy.retry.refresh': true },
      Kustomization: { 'spec.retryInterval': '1m' },
      HelmRelease: { 'spec.install.strategy.name': 'RetryOnFailure' },
    };
    for (const [kind, fields] of Object.entries(retries)) {
      expect(ofKind(kind)).to.not.be.empty;
      for (const object of ofKind(kind)) expect(object).to.nested.include(fields);
    }
  });

  it('retry a failed upgrade of the operator, and roll back a failed upgrade of the policies', () => {
    const release = (name: string) =>
      ofKind('HelmRelease').find(({ metadata }) => fieldsOf(metadata).name === name);
    expect(release('pve-cslb-operator')).to.nested.include({
      'spec.upgrade.strategy.name': 'RetryOnFailure',
    });
    expect(release('lab')).to.nested.include({
      'spec.upgrade.strategy.name': 'RemediateOnFailure',
      'spec.upgrade.remediation.remediateLastFailure': true,
    });
  });

  it('let no stalled policy fail its HelmRelease, and have no field that Flux rejects with RemediateOnFailure', () => {
    const releases = ofKind('HelmRelease');
    expect(JSON.stringify(releases)).to.not.include('retryInterval');
    expect(releases.find(({ metadata }) => fieldsOf(metadata).name === 'lab')).to.nested.include({
      'spec.install.disableWait': true,
      'spec.upgrade.disableWait': true,
      'spec.rollback.disableWait': true,
    });
  });

  it('keep the policies of a HelmRelease equal to Git, also after a takeover', () => {
    expect(ofKind('HelmRelease').find(({ metadata }) => fieldsOf(metadata).name === 'lab')).to.nested.include(
      {
        'spec.install.serverSideApply': false,
        'spec.upgrade.serverSideApply': 'disabled',
        'spec.driftDetection.mode': 'enabled',
      },
    );
  });

  it('let Argo CD compare policies on the server, with the defaults of removed fields', () => {
    const application = ofKind('Application').find(({ metadata }) => fieldsOf(metadata).name === 'proxmox');
    expect(fieldsOf(application?.metadata).annotations).to.include({
      'argocd.argoproj.io/compare-options': 'ServerSideDiff=true,IncludeMutationWebhook=true',
    });
  });

  it("use the tutorial's namespace for GitOps, which Flux never deletes", () => {
    const gitOps = DOCUMENTED_MANIFESTS.filter(({ page }) => /^examples\/(flux|argocd|secrets)/.test(page));
    const text = JSON.stringify(gitOps.map((manifest) => manifest.objects));
    const namespaces = new Set(text.match(/(?<=[nN]amespaces?":\[?")[^"]+/g));
    expect([...namespaces]).to.have.members(['argocd', 'flux-system', 'pve-cslb-system']);
    expect(ofKind('Namespace').map(({ metadata }) => fieldsOf(metadata).annotations)).to.deep.equal([
      { 'kustomize.toolkit.fluxcd.io/prune': 'disabled' },
    ]);
  });
});

describe('examples/', () => {
  it('lists every example in its README', () => {
    const readme = readFileSync(`${EXAMPLES}README.md`, 'utf8');
    expect(readdirSync(EXAMPLES).filter((name) => !readme.includes(`(${name})`))).to.deep.equal([
      'README.md',
    ]);
  });

  it('has a valid simulator scenario', () => {
    const scenario = createScenario(parseScenario(readFileSync(`${EXAMPLES}skewed.yaml`, 'utf8')));
    expect(scenario.guests).to.not.be.empty;
  });

  for (const policy of ['minimal', 'policy', 'approval', 'rules']) {
    it(`has a snapshot for which ${policy}.yaml proposes migrations`, async () => {
      const io = recordedIo({});
      const args = ['--snapshot', `${EXAMPLES}snapshot.json`, '--policy', `${EXAMPLES}${policy}.yaml`];
      expect(await plan.run([...args, '--exit-code'], io), io.written.stderr).to.equal(3);
    });
  }
});
