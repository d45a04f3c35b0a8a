import { expect } from 'chai';
import { STOPPED } from '../../../src/api/resource.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import { howToResume } from '../../../src/resources/suspension-status.ts';

describe('the way to resume a stopped policy', () => {
  const metadata = { namespace: 'proxmox', name: 'lab', annotations: { [STOPPED]: 'true' } };
  const stopped = (suspend: boolean) =>
    ({
      kind: 'BalancePolicy',
      metadata: metadata,
      spec: { suspend },
    }) as unknown as StoredPolicy;

  it('needs no plugin if only the annotation stops the policy', () => {
    expect(howToResume(stopped(false))).to.equal(
      'To resume: kubectl annotate -n proxmox bpol lab pve-cslb.io/stopped-',
    );
  });

  it('says that a suspended policy stays suspended without the annotation', () => {
    expect(howToResume(stopped(true))).to.equal(
      'It is suspended too. To end only the stop: kubectl annotate -n proxmox bpol lab pve-cslb.io/stopped-',
    );
  });
});
