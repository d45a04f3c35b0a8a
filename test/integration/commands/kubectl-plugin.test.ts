// @extended: It is slow.

import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { startPolicyServer } from '../../support/kubernetes/policy-server.ts';
import { demoPolicy } from '../../support/policies/demo-policy.ts';
import { runCommand } from '../../support/processes/run-command.ts';

const CREDENTIAL = {
  kind: 'ExecCredential',
  apiVersion: 'client.authentication.k8s.io/v1',
  status: { token: 'secret' },
};
const LOGIN = {
  apiVersion: CREDENTIAL.apiVersion,
  command: 'sh',
  args: ['-c', `echo 'Log in with your browser.' >&2; echo '${JSON.stringify(CREDENTIAL)}'`],
  interactiveMode: 'IfAvailable',
};

describe('kubectl-cslb', () => {
  it('is the plugin that kubectl looks for', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'kubectl-plugin-'));
    const program = join(folder, 'kubectl-cslb');
    symlinkSync(fileURLToPath(new URL('../../../src/main.ts', import.meta.url)), program);
    const server = await startPolicyServer();
    server.put(demoPolicy({}));
    try {
      const { users: _, ...config } = JSON.parse(readFileSync(server.kubeconfig, 'utf8'));
      const kubeconfig = join(folder, 'config');
      writeFileSync(
        kubeconfig,
        JSON.stringify({ ...config, users: [{ name: 'admin', user: { exec: LOGIN } }] }),
      );
      // Like kubectl, pass KUBECONFIG on and run the program by its path.
      const env = { ...process.env, KUBECONFIG: kubeconfig, KUBERC: 'off' };
      const { stdout, stderr } = await promisify(execFile)(process.execPath, [program, 'status'], { env });
      expect(stdout).to.include('BalancePolicy lab in namespace proxmox');
      expect(stderr, 'what a credential plugin says').to.equal('Log in with your browser.\n');

      const kuberc = join(folder, 'kuberc');
      writeFileSync(
        kuberc,
        'apiVersion: kubectl.config.k8s.io/v1beta1\nkind: Preference\ncredentialPluginPolicy: DenyAll',
      );
      const denied = await runCommand(process.execPath, [program, 'status'], { ...env, KUBERC: kuberc });
      expect(denied.code).to.equal(2);
      expect(denied.stderr)
        .to.include('does not allow the credential plugin sh')
        .and.not.include('Log in with');
    } finally {
      await server.close();
      rmSync(folder, { recursive: true });
    }
  });
});
