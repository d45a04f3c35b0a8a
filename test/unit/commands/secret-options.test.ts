import { expect } from 'chai';
import { CONNECTION_OPTIONS } from '../../../src/commands/connection/connection-options.ts';
import { withoutSecrets } from '../../../src/commands/option-table.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

const PROXY = 'http://ops:hun=ter2@127.0.0.1:3128';

describe('secret options', () => {
  for (const [given, printed] of [
    ['--token-secret hunter2 --quiet', '--quiet'],
    ['--quiet --proxmox-pass=hunter2 --insecure', '--quiet --insecure'],
    [`--proxmox-proxy ${PROXY} --quiet`, '--quiet'],
    [`--proxmox-proxy=${PROXY} --token-id cslb@pve!lab`, '--token-id cslb@pve!lab'],
    ['--proxmox-proxy http://127.0.0.1:3128 --quiet', '--proxmox-proxy http://127.0.0.1:3128 --quiet'],
    ['--token-secret-file token', '--token-secret-file token'],
  ] as const)
    it(`withoutSecrets turns "${given}" into "${printed}"`, () => {
      expect(withoutSecrets(given.split(' '), CONNECTION_OPTIONS).join(' ')).to.equal(printed);
    });

  it("an invalid --proxmox-proxy is rejected without repeating the proxy's password", async () => {
    const { code, stderr } = await runCslb(
      [
        'plan',
        '--proxmox-node',
        '127.0.0.1:1',
        '--token-id',
        'cslb@pve!lab',
        '--proxmox-proxy',
        'ops:hunter2@127.0.0.1',
      ],
      { env: { CSLB_TOKEN_SECRET: '11111111-2222-4333-8444-555555555555', CSLB_INSECURE: 'true' } },
    );
    expect(code).to.equal(2);
    expect(stderr).to.include('--proxmox-proxy must be a URL').and.not.to.include('hunter2');
  });
});
