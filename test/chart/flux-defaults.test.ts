// @extended: It is slow.

import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { parseAllDocuments, stringify } from 'yaml';
import { type ChartLab, openChartLab, portValues } from '../support/chart/chart-lab.ts';
import { chartFolder } from '../support/chart/helm.ts';
import { policiesValues } from '../support/chart/policies-values.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import type { LabCluster } from '../support/lab/lab-cluster.ts';
import { isObserved, stateOf } from '../support/lab/lab-objects.ts';

const SYSTEM = 'pve-cslb-system';
const OPERATOR = 'pve-cslb-operator';
const EXAMPLES = ['operator.yaml', 'policies.yaml'];

/** The part of a HelmRelease that says how to install or to upgrade. */
interface Action {
  readonly disableWait?: boolean;
  readonly strategy: { readonly name: string };
}

interface HelmRelease {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly install: Action; readonly upgrade: Action };
}

const REMEDIATE = { strategy: { name: 'RemediateOnFailure' }, remediation: { retries: 2 } };
/** What a parent Kustomization merges into every HelmRelease of its repository. */
const DEFAULTS = {
  apiVersion: 'helm.toolkit.fluxcd.io/v2',
  kind: 'HelmRelease',
  metadata: { name: 'any' },
  spec: { install: REMEDIATE, upgrade: REMEDIATE },
};

// Kustomize, Helm and the operator are real. `reconcile` stands in for Flux's helm-controller.
describe('examples/flux, in a repository that forces RemediateOnFailure,', () => {
  let lab: ChartLab;
  let pve: LabCluster;
  let releases: readonly HelmRelease[];
  let policies: HelmRelease['spec'];

  before(async () => {
    lab = await openChartLab();
    for (const name of EXAMPLES)
      copyFileSync(new URL(`../../examples/flux/${name}`, import.meta.url), join(lab.directory, name));
    const patches = [{ target: { kind: 'HelmRelease' }, patch: stringify(DEFAULTS) }];
    writeFileSync(join(lab.directory, 'kustomization.yaml'), stringify({ resources: EXAMPLES, patches }));
    releases = parseAllDocuments(await lab.kubectl(['kustomize', lab.directory]))
      .map((document) => document.toJS())
      .filter(({ kind }) => kind === 'HelmRelease');
    policies = releases.find(({ metadata }) => metadata.name === 'lab')?.spec ?? expect.fail('No release.');

    const place = [`--namespace=${SYSTEM}`, '--create-namespace'];
    await lab.helm(['install', OPERATOR, chartFolder(OPERATOR), ...place], await portValues());
    await lab.startOperator(SYSTEM, OPERATOR);
    pve = await lab.simulate(skewedCluster('lab'));
  });

  after(() => lab.close());

  /** Applies a policy. Like Flux, it waits unless `disableWait` is set, and undoes a release that has failed. */
  async function reconcile(
    verb: 'install' | 'upgrade',
    spec: object,
    action = policies[verb],
  ): Promise<void> {
    const release = ['lab', `--namespace=${SYSTEM}`];
    const wait = action.disableWait ? [] : ['--wait', '--timeout=3s'];
    const values = policiesValues('lab', pve, { maxMigrations: 1, ...spec });
    await lab.helm([verb, ...release, chartFolder('pve-cslb-policies'), ...wait], values).catch((error) => {
      if (action.strategy.name !== 'RemediateOnFailure') throw error;
      return lab.helm([verb === 'install' ? 'uninstall' : 'rollback', ...release]);
    });
  }

  const policyWhen = (what: string, condition: string, state: string) =>
    lab
      .objects(SYSTEM)
      .policyWhen('lab', what, (policy) => isObserved(policy) && stateOf(policy, condition) === state);

  it('has no retryInterval, which Flux rejects beside that strategy', () => {
    const strategies = releases.flatMap(({ spec }) => [spec.install.strategy, spec.upgrade.strategy]);
    expect(strategies).to.deep.equal(Array.from({ length: 4 }, () => REMEDIATE.strategy));
  });

  it('keeps a policy that is not Ready at its installation', async () => {
    await reconcile('install', { windows: [{ schedule: '0 0 31 2 *', duration: '1h' }] });
    await policyWhen('is stalled', 'Stalled', 'True InvalidSpec');
  });

  describe('while a paused guest stalls the policy,', () => {
    const precaution = { exclusions: { vmids: [101, 102, 103] } };

    before(async () => {
      pve.simulator.control.addHarm({ effect: 'pause' });
      await reconcile('upgrade', {});
      await policyWhen('is stalled', 'Stalled', 'True GuestHarmed');
    });

    it('would lose a committed exclusion without disableWait', async () => {
      await reconcile('upgrade', precaution, { ...policies.upgrade, disableWait: false });
      const { spec } = await policyWhen('is stalled', 'Stalled', 'True GuestHarmed');
      expect(spec.exclusions?.vmids ?? []).to.deep.equal([]);
    });

    it('keeps a committed exclusion, so that no guest migrates once the stall has ended', async () => {
      await reconcile('upgrade', precaution);
      const { spec } = await policyWhen('is stalled', 'Stalled', 'True GuestHarmed');
      expect(spec.exclusions).to.deep.include(precaution.exclusions);

      pve.simulator.control.actAsUser(pve.migrations()[0]?.vmid ?? 0, 'resume');
      await lab
        .objects(SYSTEM)
        .policyWhen(
          'lab',
          'has planned again, and leaves the excluded guests alone',
          ({ status }) => status?.plan?.blocked?.some(({ reason }) => reason === 'Excluded') === true,
        );
      expect(pve.migrateRequests()).to.equal(1);
    });
  });
});
