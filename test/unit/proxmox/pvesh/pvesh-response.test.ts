import { expect } from 'chai';
import { contentOf, isFileSystemDown } from '../../../../src/proxmox/client/http-response.ts';
import { errorOf, ProxmoxError } from '../../../../src/proxmox/client/proxmox-error.ts';
import { toHttpResponse } from '../../../../src/proxmox/pvesh/pvesh-response.ts';

const TIME = Date.UTC(2026, 0, 1);

function answer(
  output: { readonly stdout?: string; readonly stderr?: string },
  exitCode = 0,
  path = '/version',
) {
  const request = { endpoint: 'localhost', method: 'GET', path, headers: {} } as const;
  return toHttpResponse(request, { stdout: '', stderr: '', ...output, exitCode, time: TIME });
}

interface Case {
  readonly what: string;
  readonly stderr: readonly string[];
  readonly exitCode?: number;
  readonly path?: string;
  readonly code: string;
  readonly says: RegExp;
}

const USAGE = 'pvesh get <api_path> [OPTIONS] [FORMAT_OPTIONS]';
const CASES: readonly Case[] = [
  {
    what: 'a path that it does not know',
    stderr: ["No 'get' handler defined for '/cluster/ha/rules'"],
    exitCode: 1,
    code: 'NotImplemented',
    says: /not implemented/,
  },
  {
    what: 'the same of another node',
    stderr: ["proxy handler failed: No 'get' handler defined for '/nodes/pve2/new'"],
    path: '/nodes/pve2/new',
    code: 'NotImplemented',
    says: /not implemented/,
  },
  {
    what: 'a missing privilege',
    stderr: ['403 Permission check failed (/vms/100, VM.Migrate)'],
    code: 'Forbidden',
    says: /lacks VM\.Migrate on \/vms\/100/,
  },
  {
    what: 'any other error, after warnings',
    stderr: ['perl: warning: Setting locale failed.', 'VM is locked (backup)'],
    code: 'ServerError',
    says: /returned an error for GET \/version: VM is locked \(backup\)$/,
  },
  {
    what: 'an error of another node',
    stderr: ['proxy handler failed: VM is locked (backup)'],
    path: '/nodes/pve2/qemu/100/config',
    code: 'ServerError',
    says: /: VM is locked \(backup\)$/,
  },
  // Recorded from pve-manager 9.2.11. The exit code is the errno that was left.
  {
    what: 'a guest that is not there, with an exit code of its own',
    stderr: ["Configuration file 'nodes/pve1/qemu-server/999.conf' does not exist"],
    exitCode: 2,
    code: 'ServerError',
    says: /999\.conf' does not exist$/,
  },
  {
    what: 'a node that has no address',
    stderr: [
      "hostname lookup 'pve9' failed - failed to get address info for: pve9: Temporary failure in name resolution",
    ],
    exitCode: 11,
    code: 'ServerError',
    says: /hostname lookup 'pve9' failed/,
  },
  {
    what: 'a parameter that it does not know',
    stderr: ['Unknown option: foo', '400 unable to parse option', USAGE],
    exitCode: 2,
    code: 'InvalidRequest',
    says: /unable to parse option/,
  },
  {
    what: 'a node that cannot be reached',
    stderr: ['proxy handler failed: ssh: connect to host 192.0.2.2 port 22: No route to host'],
    path: '/nodes/pve2/status',
    code: 'NodeUnreachable',
    says: /No route to host/,
  },
  {
    what: 'a node that does not answer in time',
    stderr: [],
    exitCode: 124,
    path: '/nodes/pve2/status',
    code: 'NodeUnreachable',
    says: /no response in time/,
  },
  {
    what: 'a cluster file system that is down',
    stderr: [
      'ipcc_send_rec[1] failed: Connection refused',
      'Unable to load access control list: Connection refused',
    ],
    exitCode: 111,
    code: 'NodeUnreachable',
    says: /check that pve-cluster runs/,
  },
];

describe('the responses of pvesh', () => {
  it('have data and the time of the node, whatever was printed before', () => {
    const stdout = 'trying to acquire lock...\n OK\n{"version":"9.1.2"}\n';

    expect(contentOf(answer({ stdout, stderr: 'a warning\n' }))).to.deep.equal({
      data: { version: '9.1.2' },
      proxmoxTime: TIME,
    });
    expect(contentOf(answer({})).data).to.equal(null);
  });

  it('name each wrong parameter', () => {
    const path = '/nodes/pve2/tasks/UPID/status';
    for (const last of [USAGE, `proxy handler failed: ${USAGE}`]) {
      const stderr = `400 Parameter verification failed.\nupid: no such task\n${last}\n`;
      const error = errorOf(answer({ stderr }, 255, path), 'root@pam', (text) => text);

      expect(error)
        .to.be.instanceOf(ProxmoxError)
        .and.to.deep.include({
          code: 'InvalidRequest',
          fields: { upid: 'no such task' },
          proxmoxTime: TIME,
        });
    }
  });

  for (const { what, stderr, exitCode = 255, path, code, says } of CASES) {
    it(`report ${what}`, () => {
      const error = errorOf(
        answer({ stderr: stderr.join('\n') }, exitCode, path),
        'root@pam',
        (text) => text,
      );

      expect(error.code).to.equal(code);
      expect(error.message).to.match(says);
    });
  }

  it('tell a stopped pve-cluster from an unreachable node, so that the next host is tried', () => {
    const isDown = (stderr: string) => isFileSystemDown(answer({ stderr }, 111, '/nodes/pve2/status'));
    expect(isDown('ipcc_send_rec[1] failed: Connection refused\n')).to.equal(true);
    expect(isDown('ssh: connect to host pve2 port 22: No route to host\n')).to.equal(false);
  });
});
