import { expect } from 'chai';
import { planReport } from '../../../../src/commands/plan/plan-report.ts';
import { DETAILED_POLICY_GAUGES, POLICY_GAUGES } from '../../../../src/operator/metrics/status-gauges.ts';
import { planStatusFields } from '../../../../src/policy/status/plan-status.ts';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

describe('a guest that the first round cannot move, but a later round does', () => {
  const guests = Array.from({ length: 8 }, (_, at) => vm(100 + at, 10, 0));
  const cluster = steadyNodes([...guests, ballast(200, 10), ballast(300, 10)]);
  const held = (vmid: number) =>
    ({ vmid, name: '', node: 'pve1', block: 'NoRoom', reason: 'no room' }) as const;
  const first = { ...planWith(cluster).plan, skipped: [held(101), held(107)] };
  const { migrations, predicted, nodes } = planWith(cluster, {}, { repeatsRounds: true }).plan;
  const plan = { ...first, forecast: { migrations: migrations.slice(1), predicted, nodes } };
  const status = planStatusFields(plan, '1-a', '2026-01-01T00:00:00Z');

  it('is listed as staying neither in the status nor in JSON', () => {
    expect(status.plan?.blocked).to.deep.equal([
      { reason: 'NoRoom', count: 1, examples: [{ vmid: 107, name: '' }] },
    ]);
    expect(planReport(plan)).to.deep.include({ skipped: [{ vmid: 107, reason: 'no room' }] });
  });

  it('changes the value of no gauge', () => {
    const withoutForecast = planStatusFields(first, '1-a', '2026-01-01T00:00:00Z');
    for (const [name, { read }] of [POLICY_GAUGES, DETAILED_POLICY_GAUGES].flatMap(Object.entries))
      expect(read(status, { now: () => 0 }), name).to.deep.equal(read(withoutForecast, { now: () => 0 }));
  });
});
