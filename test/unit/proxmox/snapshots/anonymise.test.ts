import { expect } from 'chai';
import { anonymise } from '../../../../src/proxmox/snapshots/anonymise.ts';

const scrubbed = (responses: Record<string, unknown>) => anonymise({ responses }).snapshot.responses;

describe('an anonymised snapshot', () => {
  it('keeps CPU flags and custom models, without their names', () => {
    const model = { 'reported-model': 'EPYC', flags: '+avx512f' };
    expect(
      scrubbed({
        '/nodes/pve1/qemu/100/config': { cpu: 'x86-64-v2,hv-vendor-id=acme,flags=+aes;-pcid' },
        '/nodes/pve1/qemu/101/config': { cpu: 'cputype=custom-acme,flags=+aes' },
        '/cluster/qemu/custom-cpu-models/custom-acme': { ...model, cputype: 'custom-acme' },
      }),
    ).to.deep.equal({
      '/nodes/node1/qemu/100/config': { cpu: 'x86-64-v2,flags=+aes;-pcid' },
      '/nodes/node1/qemu/101/config': { cpu: 'cputype=custom-model1,flags=+aes' },
      '/cluster/qemu/custom-cpu-models/custom-model1': model,
    });
  });

  it("keeps HA's shutdown policy, on which the preview of a reboot depends", () => {
    const options = { '/cluster/options': { ha: { shutdown_policy: 'migrate' } } };
    expect(scrubbed(options)).to.deep.equal(options);
  });

  it('distinguishes tasks with warnings from failed ones', () => {
    const tasks = (...statuses: string[]) => ({ '/cluster/tasks': statuses.map((status) => ({ status })) });
    expect(scrubbed(tasks('WARNINGS: 2', 'WARNINGS: acme'))).to.deep.equal(tasks('WARNINGS: 2', 'failed'));
  });
});
