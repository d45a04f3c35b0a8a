import { expect } from 'chai';
import type { BalancePolicySpec } from '../../../src/api/generated/balance-policy.ts';
import { validatePolicy } from '../../../src/api/validation/validate-manifest.ts';
import { OperatorError } from '../../../src/lib/errors.ts';
import { balanceSettings } from '../../../src/policy/settings.ts';

function specOf(spec: object): BalancePolicySpec {
  const validation = validatePolicy({
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'BalancePolicy',
    metadata: { name: 'lab' },
    spec: { clusterRef: { name: 'lab' }, mode: 'Automatic', ...spec },
  });
  if (validation.kind === 'Invalid') throw new Error(JSON.stringify(validation.problems));
  return validation.object.spec;
}

describe('balanceSettings', () => {
  it('are those of pve-cslb by default, with containers left alone', () => {
    expect(balanceSettings(specOf({}))).to.deep.equal({
      strategy: 'Cslb',
      goals: ['Rules', 'Drain', 'Relief', 'Preferences', 'Balance'],
      maxMigrationsPerDay: undefined,
      loadWindowMs: 0,
      usesCpuHistory: false,
      tolerance: 0.2,
      weights: { cpu: 40, memory: 60 },
      exclusions: { nodes: [], vmids: [], types: [], tags: [], pools: [] },
      maxMigrations: 5,
      containers: 'Never',
      localDisks: false,
      placement: { rules: [], drainNodes: [], memoryReserveFraction: 0, memoryOvercommitRatio: 1 },
      minimumGain: 0.01,
      targetSpread: 0.1,
      continues: false,
      relieveAbove: { memory: 0.92, cpu: 0.95 },
      targetMemoryLimit: 0.9,
      sharedRelief: {
        contentionThreshold: 0.85,
        loadWindowMs: 900_000,
        relievesTightMemory: true,
        usesCpuHistory: true,
      },
      ignoreBelow: 0,
    });
  });

  it('relieve no full node with a tolerance of 100 %, unless the policy says so', () => {
    const settingsOf = (spec: object) =>
      balanceSettings(specOf({ strategy: 'Optimize', tolerance: '100%', ...spec }));
    expect(settingsOf({})).to.deep.include({
      goals: ['Rules', 'Drain', 'Relief', 'Preferences'],
      relieveAbove: { memory: 0.92, cpu: 0.95 },
      targetOnlyThresholds: ['memory', 'cpu'],
    });
    expect(settingsOf({ relieveAbove: { memory: '85%' } })).to.deep.include({
      relieveAbove: { memory: 0.85, cpu: 0.95 },
      targetOnlyThresholds: ['cpu'],
    });
  });

  it('have a limit for the pressure of nodes only if the policy gives one', () => {
    const relieveAbove = { memoryPressure: '10%' };
    const spec = specOf({ strategy: 'Optimize', relieveAbove, load: { window: '30m' } });
    expect(balanceSettings(spec)).to.deep.include({
      relieveAbove: { memory: 0.92, cpu: 0.95 },
      pressureAbove: { memory: 0.1 },
      pressureWindowMs: 1_800_000,
    });
  });

  it('take over what the policy says', () => {
    const exclusions = { nodes: ['a*'], vmids: [100], types: ['lxc'], tags: ['t'], pools: ['p'] };
    const rule = { name: 'db', type: 'Pin', guests: { tags: ['db'] }, nodes: ['pve1'] };
    const settings = balanceSettings(
      specOf({
        strategy: 'Optimize',
        tolerance: '12.5%',
        relieveAbove: { memory: '85%' },
        ignoreBelow: '40%',
        weights: { cpu: 0, memory: 1 },
        exclusions,
        maxMigrations: 7,
        migration: { containers: 'Restart', localDisks: true, replicatedDisks: true },
        load: { cpuSpeeds: [{ nodes: ['laptop'], speed: '40%' }] },
        stabilization: { minimumGain: '2.5%' },
        placement: {
          rules: [rule],
          drainNodes: ['pve3'],
          overfill: 'Never',
          reserve: { memory: '10%' },
          overcommit: { memory: 'Unlimited', cpu: '400%' },
        },
      }),
    );
    expect(settings).to.deep.include({
      strategy: 'Optimize',
      tolerance: 0.125,
      relieveAbove: { memory: 0.85, cpu: 0.95 },
      ignoreBelow: 0.4,
      maxMigrations: 7,
      containers: 'Restart',
      localDisks: true,
      replicatedDisks: true,
      cpuSpeeds: [{ nodes: ['laptop'], speed: 0.4 }],
      exclusions,
      minimumGain: 0.025,
      placement: {
        rules: [{ ...rule, guests: { vmids: [], tags: ['db'], pools: [] }, enforcement: 'Required' }],
        drainNodes: ['pve3'],
        waitsForCapacity: true,
        memoryReserveFraction: 0.1,
        cpuOvercommitRatio: 4,
      },
    });
    expect(settings.weights).to.deep.equal({ cpu: 0, memory: 1 });
  });

  it('reject a spec that got past its validation', () => {
    const spec = specOf({});
    for (const wrong of [
      { tolerance: '20' },
      { tolerance: '-1%' },
      { relieveAbove: { memory: '90' } },
      { ignoreBelow: 'never' },
      { weights: { cpu: 0, memory: 0 } },
      { stabilization: { ...spec.stabilization, minimumGain: '5' } },
      { placement: { ...spec.placement, reserve: { memory: 'all' } } },
      { placement: { ...spec.placement, overcommit: { memory: 'all' } } },
    ]) {
      expect(() => balanceSettings({ ...spec, ...wrong }))
        .to.throw(OperatorError)
        .with.property('code', 'InvalidSpec');
    }
  });
});
