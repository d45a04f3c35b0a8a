import { expect } from 'chai';
import { runCslb } from '../../support/commands/run-cslb.ts';

describe('cslb validate', () => {
  const values = { policies: { lab: { spec: { clusterRef: { name: 'lab' }, mode: 'Automatik' } } } };
  for (const [what, kind, spec, warns] of [
    ['a HelmRelease with policies', 'HelmRelease', { values }, true],
    ['a HelmRelease of the policies chart', 'HelmRelease', { chartRef: { name: 'pve-cslb-policies' } }, true],
    ['an Application with policies', 'Application', { source: { helm: { valuesObject: values } } }, true],
    ["another chart's policies", 'HelmRelease', { values: { policies: { audit: { spec: {} } } } }, false],
  ] as const) {
    it(`skips ${what} ${warns ? 'with' : 'without'} a warning, and exits with 0`, async () => {
      const stdin = JSON.stringify({ apiVersion: 'example.com/v1', kind, metadata: { name: 'lab' }, spec });
      const { code, stdout, stderr } = await runCslb(['validate', '-'], { stdin });
      expect([code, stdout]).to.deep.equal([0, 'Checked 0 objects, 0 invalid. Skipped 1 of other kinds.\n']);
      expect(stderr).to.match(warns ? /WARNING: its clusters and policies are not checked/ : /^$/);
    });
  }
});
