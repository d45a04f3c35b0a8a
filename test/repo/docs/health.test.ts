import { expect } from 'chai';
import { type ConditionUpdate, withConditions } from '../../../src/api/condition-updates.ts';
import { isRecord } from '../../../src/lib/fields.ts';
import { CLUSTER_SITUATIONS } from '../../support/documentation/cluster-situations.ts';
import { DOCUMENTED_MANIFESTS } from '../../support/documentation/documented-manifests.ts';
import { POLICY_SITUATIONS } from '../../support/documentation/policy-situations.ts';
import {
  type ArgoCdHealth,
  argoCdActions,
  argoCdVerdict,
  HEALTH_SCRIPT,
  runArgoCdAction,
} from '../../support/third-party/argo-cd-health.ts';
import { documentedExpressions, fluxVerdict } from '../../support/third-party/flux-health.ts';
import { type KStatus, kstatus } from '../../support/third-party/kstatus.ts';

const NOW = Date.UTC(2026, 0, 1);

const KINDS: readonly (readonly [string, typeof CLUSTER_SITUATIONS])[] = [
  ['PveCluster', CLUSTER_SITUATIONS],
  ['BalancePolicy', POLICY_SITUATIONS],
];

/** The Flux status that the documented expressions give for each Argo CD health. */
const FLUX: Readonly<Record<ArgoCdHealth, KStatus>> = {
  Healthy: 'Current',
  Suspended: 'Current',
  Progressing: 'InProgress',
  Degraded: 'Failed',
};

function objectWith(updates: readonly ConditionUpdate[], suspend: boolean) {
  const conditions = withConditions(undefined, updates, 2, NOW);
  return {
    metadata: { name: 'lab', generation: 2 },
    spec: { suspend },
    status: { observedGeneration: 2, conditions },
  };
}

describe('the documented health checks', () => {
  for (const [kind, situations] of KINDS) {
    const expressions = documentedExpressions(kind);

    for (const [name, updates, expected] of situations) {
      it(`evaluate a ${kind} that is ${name}: ${expected.argoCd}, with kstatus ${expected.kstatus}`, async () => {
        const object = objectWith(updates, name === 'suspended');
        const judgement = await argoCdVerdict(object);
        expect(judgement.status).to.equal(expected.argoCd);
        expect(judgement.message).to.match(/(\.|: kubectl .*[^.])$/);
        expect(kstatus(object)).to.equal(expected.kstatus);
        expect(fluxVerdict(object, expressions)).to.equal(FLUX[expected.argoCd]);
      });
    }

    for (const [name, changes] of [
      ['nobody has seen yet', { status: { observedGeneration: -1 } }],
      ['was changed since', { metadata: { name: 'lab', generation: 3 } }],
    ] as const) {
      it(`call a ${kind} that ${name} in progress, whatever its conditions`, async () => {
        for (const [, updates] of situations) {
          const object = { ...objectWith(updates, false), ...changes };
          expect(await argoCdVerdict(object)).to.have.property('status', 'Progressing');
          expect(kstatus(object)).to.equal('InProgress');
          expect(fluxVerdict(object, expressions)).to.equal('InProgress');
        }
      });
    }

    it(`say that a ${kind} is being deleted`, async () => {
      const object = objectWith(situations[1]?.[1] ?? [], false);
      const metadata = { ...object.metadata, deletionTimestamp: '2026-01-01T00:00:00Z' };
      expect(await argoCdVerdict({ ...object, metadata })).to.deep.equal({
        status: 'Progressing',
        message: 'It is being deleted.',
      });
      expect(kstatus({ ...object, metadata })).to.equal('Terminating');
    });
  }

  it('use the tested Argo CD script for every kind', () => {
    const config = DOCUMENTED_MANIFESTS.flatMap(({ objects }) => objects)
      .filter(isRecord)
      .find(
        ({ kind, metadata }) => kind === 'ConfigMap' && isRecord(metadata) && metadata.name === 'argocd-cm',
      );
    expect(config).to.have.property('data').that.includes({
      'resource.customizations.health.pve-cslb.io_PveCluster': HEALTH_SCRIPT,
      'resource.customizations.health.pve-cslb.io_BalancePolicy': HEALTH_SCRIPT,
      'resource.customizations.health.pve-cslb.io_NodeMaintenance': HEALTH_SCRIPT,
    });
  });

  it('handle objects without a status, as with CRDs of an earlier release', async () => {
    const object = { metadata: { name: 'lab', generation: 1 }, spec: {} };
    expect(await argoCdVerdict(object)).to.have.property('status', 'Progressing');
  });
});

describe('the documented Argo CD action approve', () => {
  it('is offered outside a window only for a plan with migrations in the mode Approve', async () => {
    for (const [mode, plan, disabled] of [
      ['Approve', { migrationCount: 1 }, false],
      ['Approve', { migrationCount: 0 }, true],
      ['Approve', undefined, true],
      ['Automatic', { migrationCount: 1 }, true],
    ] as const) {
      const status = { activity: 'OutsideWindow', plan };
      const { approve } = await argoCdActions({
        kind: 'BalancePolicy',
        metadata: {},
        spec: { mode },
        status,
      });
      expect(approve).to.deep.equal({ disabled, params: [{ name: 'planId' }] });
    }
  });

  const policy = { metadata: {}, status: { plan: { id: '1-waiting' } } };

  it('approves the waiting plan if the user gives its ID', async () => {
    const { metadata } = await runArgoCdAction('approve', policy, { planId: '1-waiting' });
    expect(metadata).to.deep.equal({ annotations: { 'pve-cslb.io/approve': '1-waiting' } });
  });

  for (const [situation, object, parameters] of [
    ['the reviewed plan has been replaced', policy, { planId: '1-reviewed' }],
    ['the user gives no ID', policy, {}],
    ['no plan waits', { metadata: {} }, {}],
  ] as const) {
    it(`fails if ${situation}`, async () => {
      const outcome = await runArgoCdAction('approve', object, parameters).catch(String);
      expect(outcome).to.include('Nothing was approved');
    });
  }
});

describe('the documented Argo CD action resume', () => {
  const STOPPED = { 'pve-cslb.io/stopped': '2026-01-08T03:00:00Z' };
  const stoppedBy = (commands: string) => ({ ...STOPPED, 'kubectl.pve-cslb.io/stopped-by': commands });
  const resume = (metadata: object, suspend: boolean, status = {}) =>
    runArgoCdAction('resume', { metadata, spec: { suspend }, status });

  it('keeps a spec.suspend, also if an earlier build has set it with the stop', async () => {
    for (const metadata of [{ annotations: STOPPED }, { annotations: stoppedBy('stop,spec') }]) {
      const resumed = await resume(metadata, true);
      expect(resumed.spec.suspend).to.equal(true);
      expect(JSON.stringify(resumed)).to.not.include('pve-cslb.io/stopped');
    }
  });

  it('keeps the suspension of kubectl cslb suspend', async () => {
    const { metadata } = await resume({ annotations: stoppedBy('suspend,stop') }, false);
    expect(metadata).to.deep.equal({ annotations: stoppedBy('suspend') });
  });

  it('keeps an inherited suspension of kubectl cslb suspend', async () => {
    const suspension = { cause: 'Stop', inheritedFrom: 'uid-1', stoppedBy: 'suspend,stop' };
    const { metadata } = await resume({}, false, { suspension });
    expect(metadata).to.deep.equal({ annotations: { 'kubectl.pve-cslb.io/stopped-by': 'suspend' } });
  });

  it('is offered for a suspension whose stop has ended with plain kubectl, and ends it', async () => {
    const metadata = { annotations: { 'kubectl.pve-cslb.io/stopped-by': 'suspend,stop' } };
    const actions = await argoCdActions({ kind: 'NodeMaintenance', metadata, status: {} });
    expect(actions.resume).to.deep.equal({ disabled: false });
    expect(JSON.stringify(await resume(metadata, false))).to.not.include('stopped-by');
  });

  it('is offered for an inherited stop, and ends it', async () => {
    const status = { suspension: { cause: 'Stop', inheritedFrom: 'uid-1' } };
    const actions = await argoCdActions({ kind: 'NodeMaintenance', metadata: {}, status });
    expect(actions.resume).to.deep.equal({ disabled: false });
    const { metadata } = await resume({}, false, status);
    expect(metadata).to.deep.equal({ annotations: { 'pve-cslb.io/resumed': 'true' } });
  });
});
