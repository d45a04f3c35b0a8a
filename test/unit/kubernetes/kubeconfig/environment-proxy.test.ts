import { expect } from 'chai';
import { proxyInEnvironment } from '../../../../src/kubernetes/kubeconfig/environment-proxy.ts';

const PROXY = { HTTPS_PROXY: 'proxy.example:3128' };

describe('the proxy that the environment names', () => {
  const proxyFor = (url: string, env: Readonly<Record<string, string>>) =>
    proxyInEnvironment(new URL(url), env);

  it('is that of the scheme, in upper or lower case', () => {
    expect(proxyFor('https://k8s.example', PROXY)).to.equal('http://proxy.example:3128');
    expect(proxyFor('https://k8s.example', { https_proxy: 'socks5://p:1080' })).to.equal('socks5://p:1080');
    expect(proxyFor('http://k8s.example', PROXY)).to.equal(undefined);
    expect(proxyFor('https://k8s.example', {})).to.equal(undefined);
  });

  // These cases follow kubectl's interpretation of NO_PROXY.
  for (const [noProxy, exempt, others] of [
    ['*', ['k8s.example', '10.0.0.1'], []],
    ['k8s.example', ['k8s.example', 'lab.k8s.example'], ['my-k8s.example']],
    ['.example', ['k8s.example'], ['example']],
    ['*.example', ['k8s.example'], ['example']],
    ['other, K8S.example:6443', ['k8s.example:6443'], ['k8s.example', 'k8s.example:8443']],
    ['10.0.0.0/8,fd00::/8', ['10.1.2.3:6443', '[fd00::1]'], ['11.0.0.1', '[fe80::1]', 'k8s.example']],
    ['10.0.0.1', ['10.0.0.1:6443'], ['10.0.0.11']],
    ['[fd00::1]:443,fd00::2', ['[fd00::1]', '[fd00::2]:6443'], ['[fd00::1]:6443']],
    ['', ['localhost:6443', '127.0.0.1', '[::1]'], ['k8s.example']],
    ['10.0.0.0/99,x/y', [], ['10.0.0.1']],
  ] as const) {
    it(`is not used for what NO_PROXY='${noProxy}' means`, () => {
      const env = { ...PROXY, NO_PROXY: noProxy };
      const direct = (host: string) => proxyFor(`https://${host}`, env) === undefined;
      expect([...exempt, ...others].filter(direct)).to.deep.equal(exempt);
    });
  }
});
