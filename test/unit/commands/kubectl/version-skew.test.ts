import { expect } from 'chai';
import { VERSION } from '../../../../src/api/version.ts';
import { runKubectlCslb } from '../../../support/commands/run-kubectl-cslb.ts';
import { type PolicyServer, startPolicyServer } from '../../../support/kubernetes/policy-server.ts';
import { demoPolicy } from '../../../support/policies/demo-policy.ts';
import { demoCluster } from '../../../support/policies/stored-cluster.ts';

describe('kubectl cslb beside an operator of another version', () => {
  let server: PolicyServer;
  beforeEach(async () => {
    server = await startPolicyServer();
    server.put(demoPolicy({}), demoCluster('0.0.1'));
  });
  afterEach(() => server.close());

  async function run(line: string) {
    const { code, stdout, stderr } = await runKubectlCslb(server, line.split(' '));
    return { code, text: `${stdout}${stderr}`.replaceAll(/\s+/g, ' ') };
  }
  const stored = () => server.read('proxmox/lab') ?? expect.fail('The policy is gone.');

  for (const [version, says] of [
    ['0.0.1', `The operator has version 0.0.1, and kubectl cslb has ${VERSION}.`],
    [undefined, 'The operator states no version'],
  ] as const) {
    it(`warns in status, and exits with 0: ${says}`, async () => {
      server.put(demoCluster(version));
      const { code, text } = await run('status');
      expect(code).to.equal(0);
      expect(text).to.include(says);
    });

    for (const line of ['drain pve1 --yes', 'reboot --dry-run']) {
      // The server answers the creation of a draft or a maintenance with 404, which would give another error.
      it(`creates nothing in ${line}: ${says}`, async () => {
        server.put(demoCluster(version));
        const { code, text } = await run(line);
        expect(code).to.equal(2);
        expect(text).to.include(`nothing was started. ${says}`);
      });
    }
  }

  it('does not warn in status once the versions are equal', async () => {
    server.put(demoCluster(VERSION));
    expect((await run('status')).text).to.not.include('version');
  });

  it('sets only the annotation in a stop that this operator does not confirm, and warns', async () => {
    const { code, text } = await run('stop --all');
    expect([code, stored().spec.suspend]).to.deep.equal([0, false]);
    expect(stored().metadata.annotations).to.have.all.keys('pve-cslb.io/stopped');
    expect(text).to.include('has NOT confirmed');
  });

  for (const lines of [
    ['suspend', 'stop --all'],
    ['stop --all', 'suspend'],
  ]) {
    it(`keeps a suspension at the end of a stop, after ${lines.join(' and ')}`, async () => {
      for (const line of [...lines, 'resume --all']) await run(line);
      expect([stored().spec.suspend, stored().metadata.annotations]).to.deep.equal([true, {}]);
    });
  }
});
