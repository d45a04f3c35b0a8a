import { expect } from 'chai';
import { keepRunningInstructions } from '../../../../scripts/demo/output/invitation.ts';

describe('what the demo says while everything continues running', () => {
  it('has commands to paste, and what may surprise users', () => {
    const lab = { adminKubeconfig: '/tmp/lab/admin.kubeconfig' };
    const lines = keepRunningInstructions(lab, 20).split('\n');
    const status = lines.indexOf('  kubectl cslb status --namespace proxmox');
    expect(lines[status - 2]).to.match(/^ {2}export PATH=\/tmp\/lab:/);
    expect(lines[status - 1]).to.equal('  export KUBECONFIG=/tmp/lab/admin.kubeconfig');
    expect(lines).to.include('  kubectl edit bpol lab --namespace proxmox');
    expect(lines.join(' '))
      .to.include('runs 20 times faster')
      .and.to.include('only the namespace proxmox, and may read only the Secret lab-pve');
  });
});
