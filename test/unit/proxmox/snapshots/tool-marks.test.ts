import { expect } from 'chai';
import { anonymise } from '../../../../src/proxmox/snapshots/anonymise.ts';

describe("another tool's mark in an anonymised snapshot", () => {
  function storedOf(config: object) {
    const { snapshot } = anonymise({ responses: { '/nodes/pve1/qemu/100/config': config } });
    return Object.values(snapshot.responses)[0];
  }

  const MARKED = [
    [{ tags: 'billing;terraform' }, { tags: 'terraform' }],
    [{ tags: 'managed_by_OpenTofu' }, { tags: 'opentofu' }],
    [{ tags: 'billing;machine-request.acme-workers' }, { tags: 'machine-request.*' }],
    [{ tags: 'billing;tofu' }, { tags: 'tofu' }],
    [{ description: 'Managed by Pulumi' }, { description: 'Pulumi' }],
    [
      { agent: 'enabled=1,fstrim_cloned_disks=0,type=virtio' },
      { agent: 'enabled=1,fstrim_cloned_disks=0,type=virtio' },
    ],
    [{ tags: 'kubemox;billing' }, { tags: 'kubemox' }],
    [{ description: 'Password: hunter2\nManaged by Terraform.\n' }, { description: 'Terraform' }],
    [{ description: 'Do not edit outside of Terraform' }, { description: 'Terraform' }],
    [
      { description: 'Karpenter managed instance, class=acme' },
      { description: 'Karpenter managed instance' },
    ],
  ] as const;

  for (const [config, stored] of MARKED) {
    it(`keeps only the mark of ${JSON.stringify(config)}, also when it is anonymised again`, () => {
      expect(storedOf(config)).to.deep.equal(stored);
      expect(storedOf(stored)).to.deep.equal(stored);
    });
  }

  it('drops tags, notes and an agent option without a mark', () => {
    expect(storedOf({ tags: 'billing', description: 'Password: hunter2', agent: '1' })).to.deep.equal({});
  });
});
