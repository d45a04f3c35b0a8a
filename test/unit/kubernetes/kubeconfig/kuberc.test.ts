import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { loadKubeConfig } from '../../../../src/kubernetes/kubeconfig/load-kubeconfig.ts';
import { messageOf } from '../../../../src/lib/errors.ts';

const API_VERSION = 'client.authentication.k8s.io/v1';
const HEADER = 'apiVersion: kubectl.config.k8s.io/v1beta1\nkind: Preference\n';
const policy = (name: string) => `${HEADER}credentialPluginPolicy: ${name}\n`;
const allowlist = (entry: string) => `${policy('Allowlist')}credentialPluginAllowlist: [{${entry}}]\n`;

describe("kuberc's credential plugin policy", () => {
  let home: string;
  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), 'cslb-kuberc-'));
    const credential = JSON.stringify({
      apiVersion: API_VERSION,
      kind: 'ExecCredential',
      status: { token: 't' },
    });
    for (const name of ['bin', 'other'])
      save(`${name}/login`, `#!/bin/sh\nprintf ${name} > ~/ran\necho '${credential}'\n`);
  });
  afterEach(() => rmSync(home, { recursive: true }));

  /** Saves a file in the home directory, for which `~` stands in the text. */
  function save(name: string, text: string): string {
    const file = join(home, name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text.replaceAll('~', home), { mode: 0o755 });
    return file;
  }

  /** Returns the directory of the plugin that ran, and the error message if the login failed. */
  async function logIn(kuberc: string | undefined, { exec = {}, env = {}, actsAsKubectl = true } = {}) {
    if (kuberc !== undefined) save('.kube/kuberc', kuberc);
    const log = save('ran', '');
    save(
      '.kube/config',
      JSON.stringify({
        clusters: [{ name: 'lab', cluster: { server: 'https://127.0.0.1:6443' } }],
        users: [{ name: 'lab', user: { exec: { apiVersion: API_VERSION, command: 'login', ...exec } } }],
        contexts: [{ name: 'lab', context: { cluster: 'lab', user: 'lab' } }],
        'current-context': 'lab',
      }),
    );
    const connection = loadKubeConfig({
      env: { HOME: home, PATH: join(home, 'bin'), ...env },
      actsAsKubectl,
    });
    const error = await connection.prepare().then(() => '', messageOf);
    await connection.close();
    return { ran: readFileSync(log, 'utf8'), error };
  }

  for (const [title, kuberc, options] of [
    ['no kuberc', undefined],
    ['a broken kuberc that has no policy', 'aliases: ['],
    ['AllowAll', policy('AllowAll')],
    ['its name in the allowlist', allowlist('command: login')],
    ['its path in the allowlist', allowlist('command: ~/bin/login')],
    ['its path in the kubeconfig', allowlist('command: login'), { exec: { command: '~/bin/login' } }],
    ['the older field `name`', allowlist('name: login')],
    [
      'another PATH in the kubeconfig',
      allowlist('command: login'),
      { exec: { env: [{ name: 'PATH', value: '~/other' }] } },
    ],
    ['KUBERC=off', policy('DenyAll'), { env: { KUBERC: 'off' } }],
    ['KUBECTL_KUBERC=false', policy('DenyAll'), { env: { KUBECTL_KUBERC: 'false' } }],
    ['the operator, which has no kuberc', policy('DenyAll'), { actsAsKubectl: false }],
  ] as const) {
    it(`runs the user's plugin with ${title}`, async () => {
      expect(await logIn(kuberc, options)).to.deep.equal({ ran: 'bin', error: '' });
    });
  }

  for (const [title, advice, kuberc, options] of [
    ['DenyAll', 'from DenyAll', policy('DenyAll')],
    ['DenyAll in a later document', 'from DenyAll', `kind: Other\n---\n${policy('DenyAll')}`],
    ['an allowlist that lacks it', 'add it to', allowlist('command: aws')],
    [
      'the same name in another directory',
      'add it to',
      allowlist('command: login'),
      { exec: { command: '~/other/login' } },
    ],
    ['a missing allowlist', 'add it to', policy('Allowlist')],
    ['an allowlist without its policy', 'needs', `${HEADER}credentialPluginAllowlist: [{command: login}]`],
    ['a misspelled policy', 'set credentialPluginPolicy', policy('denyall')],
    ['a broken kuberc that has a policy', 'valid Preference', `${policy('DenyAll')}aliases: [`],
    ['a missing file in KUBERC', 'ENOENT', undefined, { env: { KUBERC: 'no-such-kuberc' } }],
  ] as const) {
    it(`runs no plugin with ${title}`, async () => {
      const { ran, error } = await logIn(kuberc, options);
      expect(ran).to.equal('');
      expect(error).to.include('kuberc does not allow the credential plugin').and.include(advice);
    });
  }
});
