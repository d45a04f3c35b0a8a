import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { createScenario, parseScenario } from '../../../simulator/scenario/read-document.ts';
import { API_VERSION } from '../../../src/api/resource.ts';
import { plan } from '../../../src/commands/plan.ts';
import { validate } from '../../../src/commands/validate.ts';
import { fieldsOf } from '../../../src/lib/fields.ts';
import { isRecord } from '../../../src/lib/is-record.ts';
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

  it('have Argo CD sync waves that order the PveCluster before policies, and maintenances last', () => {
    const order = ['PveCluster', 'BalancePolicy', 'NodeMaintenance'];
    const waveOf = (object: unknown) =>
      fieldsOf(fieldsOf(fieldsOf(object).metadata).annotations)['argocd.argoproj.io/sync-wave'];
    const checked = new Set<string>();
    for (const { place, objects: documents } of DOCUMENTED_MANIFESTS) {
      if (!place.startsWith('examples/argocd/') && !documents.some(waveOf)) continue;
      // An object without the annotation is in wave 0, and so is a Secret from another file.
      let lastWave = 0;
      for (const kind of order) {
        const ofKind = documents.filter((each) => fieldsOf(each).kind === kind);
        const waves = ofKind.map((each) => Number(waveOf(each) ?? 0));
        for (const wave of waves) expect(wave, `${kind} in ${place}`).to.be.above(lastWave);
        if (waves.length > 0) checked.add(kind);
        lastWave = Math.max(lastWave, ...waves);
      }
    }
    expect([...checked]).to.have.members(order);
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

  for (const policy of ['minimal', 'approval', 'rules']) {
    it(`has a snapshot for which ${policy}.yaml proposes migrations`, async () => {
      const io = recordedIo({});
      const args = ['--snapshot', `${EXAMPLES}snapshot.json`, '--policy', `${EXAMPLES}${policy}.yaml`];
      expect(await plan.run([...args, '--exit-code'], io), io.written.stderr).to.equal(3);
    });
  }
});
