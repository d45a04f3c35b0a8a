import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { runCommandLine } from '../../../../src/commands/command-line.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../../../src/commands/kubectl/kubectl-commands.ts';
import { manualUrl } from '../../../../src/lib/manual.ts';
import { recordedIo } from '../../../support/commands/command-io.ts';
import { runCslb } from '../../../support/commands/run-cslb.ts';

describe('a web UI that cannot start', () => {
  let folder: string;
  let server: Server;
  let httpStatus: number;

  async function refusal(args: readonly string[], kubeconfig: string): Promise<string> {
    const io = recordedIo({ env: { KUBECONFIG: kubeconfig } });
    const code = await runCommandLine(['ui', ...args], io, KUBECTL_COMMANDS, KUBECTL_CSLB);
    expect({ code, stdout: io.written.stdout }).to.deep.equal({ code: 2, stdout: '' });
    return io.written.stderr;
  }

  /** Returns a kubeconfig for an API server that answers every request with this status. */
  function kubeconfigFor(status: number): string {
    httpStatus = status;
    const { port } = server.address() as AddressInfo;
    const config = {
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': 'lab',
      clusters: [{ name: 'lab', cluster: { server: `http://127.0.0.1:${port}` } }],
      users: [{ name: 'me', user: { token: 'secret' } }],
      contexts: [{ name: 'lab', context: { cluster: 'lab', user: 'me' } }],
    };
    const file = join(folder, 'config');
    writeFileSync(file, JSON.stringify(config));
    return file;
  }

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'cslb-ui-'));
    server = createServer((_, response) => {
      const status = {
        kind: 'Status',
        apiVersion: 'v1',
        status: 'Failure',
        message: 'refused',
        code: httpStatus,
      };
      response.writeHead(httpStatus, { 'content-type': 'application/json' }).end(JSON.stringify(status));
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
  });

  after(async () => {
    server.close();
    server.closeAllConnections();
    rmSync(folder, { recursive: true });
  });

  it('names the kubeconfig that is missing', async () => {
    expect(await refusal([], join(folder, 'none'))).to.match(
      /^kubectl cslb: No Kubernetes API server is known: give --kubeconfig[^\n]*\n$/,
    );
  });

  it('reports that the operator is not installed', async () => {
    expect(await refusal(['--namespace', 'lab'], kubeconfigFor(404))).to.equal(
      `kubectl cslb: this Kubernetes cluster does not know BalancePolicies: install the operator first (${manualUrl('docs/guides/install.md')}), or choose another --context.\n`,
    );
  });

  it('asks for a new login if Kubernetes rejects the old one, also without --namespace', async () => {
    expect(await refusal([], kubeconfigFor(401))).to.include('does not accept your login');
  });

  it('rejects an invalid port before it reads anything', async () => {
    const { code, stderr } = await runCslb(['ui', '--snapshot', join(folder, 'none.json'), '--port', 'http']);
    expect({ code, stderr }).to.deep.equal({
      code: 2,
      stderr: "cslb: --port 'http': must be a number from 1 to 65535.\n",
    });
  });

  it('asks for a cluster', async () => {
    const { code, stderr } = await runCslb(['ui']);
    expect({ code, stderr }).to.deep.equal({
      code: 2,
      stderr:
        'cslb: ui needs a cluster: run `cslb init HOST` once, or give --proxmox-node HOST or --snapshot FILE.\n',
    });
  });
});
