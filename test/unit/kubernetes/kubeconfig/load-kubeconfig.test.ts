import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { stringify } from 'yaml';
import { loadKubeConfig } from '../../../../src/kubernetes/kubeconfig/load-kubeconfig.ts';
import { isOperatorError } from '../../../../src/lib/errors.ts';

type Source = Parameters<typeof loadKubeConfig>[0];

/** One context of this name, with a cluster and a user of the same name. */
function kubeconfig(
  name: string,
  cluster: object = {},
  user: object = { token: `token-of-${name}` },
): string {
  return stringify({
    clusters: [{ name, cluster: { server: `https://${name}.example:6443`, ...cluster } }],
    users: [{ name, user }],
    contexts: [{ name, context: { cluster: name, user: name, namespace: `of-${name}` } }],
    'current-context': name,
  });
}

describe('a kubeconfig', () => {
  const folder = mkdtempSync(join(tmpdir(), 'pve-cslb-kubeconfig-'));
  after(() => rmSync(folder, { recursive: true }));

  function save(name: string, text: string): string {
    const file = join(folder, name);
    writeFileSync(file, text);
    return file;
  }
  const lab = save('lab', kubeconfig('lab'));
  const other = save('other', kubeconfig('other'));

  async function shown(source: Source): Promise<unknown> {
    const connection = loadKubeConfig({ env: {}, ...source });
    const { headers } = await connection.prepare();
    await connection.close();
    return headers;
  }

  function refusal(source: Source): string {
    try {
      loadKubeConfig({ env: {}, ...source });
    } catch (error) {
      if (isOperatorError(error, 'InvalidInput')) return error.message;
      throw error;
    }
    throw new Error('the kubeconfig was taken');
  }

  it('has the current context of the first file in KUBECONFIG, and the entries of all', () => {
    const env = { KUBECONFIG: `${lab}:${join(folder, 'missing')}::${other}` };
    expect(loadKubeConfig({ env })).to.include({ server: 'https://lab.example:6443', namespace: 'of-lab' });
    expect(loadKubeConfig({ env, context: 'other' }).server).to.equal('https://other.example:6443');
    // The operator's --kubeconfig option takes its value from the same variable.
    expect(loadKubeConfig({ env, kubeconfig: env.KUBECONFIG }).server).to.equal('https://lab.example:6443');
  });

  it('takes an entry from the first file that has it', async () => {
    const again = save('again', kubeconfig('lab', { server: 'https://again.example' }, { token: 'again' }));
    const env = { KUBECONFIG: `${lab}:${again}` };
    expect(loadKubeConfig({ env }).server).to.equal('https://lab.example:6443');
    expect(await shown({ env })).to.deep.equal({ authorization: 'Bearer token-of-lab' });
  });

  it('is only the named file if one is named', () => {
    const env = { KUBECONFIG: lab };
    expect(loadKubeConfig({ env, kubeconfig: other }).server).to.equal('https://other.example:6443');
  });

  it('sends no credentials to a server without TLS, unless configured to', async () => {
    const open = { server: 'http://127.0.0.1:8001' };
    const plain = save('plain', kubeconfig('lab', open));
    const wanted = save('wanted', kubeconfig('lab', { ...open, 'insecure-skip-tls-verify': true }));
    expect(await shown({ kubeconfig: plain })).to.deep.equal({});
    expect(await shown({ kubeconfig: wanted })).to.deep.equal({ authorization: 'Bearer token-of-lab' });
  });

  it('gives a token from its file, which may be renewed', async () => {
    const file = save('with-token-file', kubeconfig('lab', {}, { tokenFile: 'token' }));
    const connection = loadKubeConfig({ env: {}, kubeconfig: file });
    save('token', 'old\n');
    const first = await connection.prepare();
    save('token', 'new\n');
    const second = await connection.prepare();
    await connection.close();

    expect([first.headers, second.headers]).to.deep.equal([
      { authorization: 'Bearer old' },
      { authorization: 'Bearer new' },
    ]);
    expect(second.dispatcher, 'the connections stay').to.equal(first.dispatcher);
  });

  it('may have names that look like numbers', () => {
    const numbers = kubeconfig('lab').replace(/\blab$/gm, '007');
    expect(loadKubeConfig({ env: {}, kubeconfig: save('numbers', numbers), context: '7' })).to.include({
      server: 'https://lab.example:6443',
    });
  });

  it('has certificates in it that win over the files beside them', async () => {
    const cluster = { 'certificate-authority': 'missing', 'certificate-authority-data': 'Q0E=' };
    const user = {
      username: 'jane',
      'client-certificate': 'missing',
      'client-certificate-data': 'Q0VSVA==',
      'client-key': 'missing',
      'client-key-data': 'S0VZ',
    };
    const file = save('both', kubeconfig('lab', cluster, user));
    expect(await shown({ kubeconfig: file })).to.deep.equal({ authorization: `Basic ${btoa('jane:')}` });
  });

  const refused: readonly (readonly [string, () => Source, RegExp])[] = [
    ['a named file that is missing', () => ({ kubeconfig: join(folder, 'missing') }), /missing: ENOENT/],
    ['a file that is not YAML', () => ({ kubeconfig: save('broken', '{') }), /^Cannot load .*broken: /],
    [
      'two clusters with one name',
      () => ({
        kubeconfig: save(
          'twice',
          kubeconfig('lab').replace(/^clusters:\n(.*?)^users/ms, 'clusters:\n$1$1users'),
        ),
      }),
      /^Cannot load .*twice: Duplicate cluster: lab$/,
    ],
    ['an unknown context', () => ({ kubeconfig: lab, context: 'two' }), /no context 'two'; it has lab$/],
    ['nothing at all', () => ({}), /give --kubeconfig, set KUBECONFIG/],
    [
      'a context without cluster',
      () => ({ kubeconfig: save('no-cluster', kubeconfig('lab').replace('cluster: lab', 'cluster: gone')) }),
      /names no cluster for context 'lab'/,
    ],
    [
      'groups of nobody',
      () => ({ kubeconfig: save('groups', kubeconfig('lab', {}, { 'as-groups': ['admins'] })) }),
      /need `as`/,
    ],
    [
      'a kind of login that is gone',
      () => ({ kubeconfig: save('gcp', kubeconfig('lab', {}, { 'auth-provider': { name: 'gcp' } })) }),
      /'gcp' of user 'lab' no longer exists: use a credential plugin/,
    ],
  ];
  for (const [what, source, message] of refused) {
    it(`explains what is wrong with ${what}`, () => {
      expect(refusal(source())).to.match(message);
    });
  }
});
