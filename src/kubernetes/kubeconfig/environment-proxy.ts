import { BlockList, isIP } from 'node:net';
import type { Environment } from '../../lib/environment.ts';
import type { KubeConnectionSettings } from './kubeconfig.ts';

/** Returns the URL of the proxy for a server, or '' for a direct connection. */
export function proxyFor(server: string, { env, actsAsKubectl }: KubeConnectionSettings): string {
  const url = new URL(server);
  return (actsAsKubectl && proxyInEnvironment(url, env)) || '';
}

/** Returns the proxy for a URL, interpreting `HTTPS_PROXY`, `HTTP_PROXY` and `NO_PROXY` as kubectl does. */
export function proxyInEnvironment(url: URL, env: Environment): string | undefined {
  const scheme = url.protocol === 'https:' ? 'HTTPS' : 'HTTP';
  const proxy = inEitherCase(env, `${scheme}_PROXY`);
  if (proxy === undefined || isExempt(url, inEitherCase(env, 'NO_PROXY') ?? '')) return undefined;
  return proxy.includes('://') ? proxy : `http://${proxy}`;
}

function inEitherCase(env: Environment, name: string): string | undefined {
  return env[name] || env[name.toLowerCase()] || undefined;
}

function isExempt({ hostname, port, protocol }: URL, noProxy: string): boolean {
  const host = hostname.replace(/^\[|\]$/g, '').replace(/\.$/, '');
  const address = isIP(host) === 0 ? undefined : host;
  if (host === 'localhost' || (address !== undefined && isWithin(address, '127.0.0.0/8', '::1/128')))
    return true;
  const ownPort = port || (protocol === 'https:' ? '443' : '80');
  return noProxy
    .toLowerCase()
    .split(',')
    .map((entry) => entry.trim())
    .some((entry) => {
      if (entry === '*') return true;
      if (address !== undefined && entry.includes('/')) return isWithin(address, entry);
      const [, name = entry, forPort = ownPort] =
        /^\[?(.*?)\]?(?::(\d+))?$/.exec(isIP(entry) ? `[${entry}]` : entry) ?? [];
      if (name === '' || forPort !== ownPort) return false;
      if (address !== undefined || isIP(name) !== 0) return address === name;
      const domain = name.replace(/^\*?\./, '');
      return host.endsWith(`.${domain}`) || (host === domain && domain === name);
    });
}

function isWithin(address: string, ...ranges: readonly string[]): boolean {
  const list = new BlockList();
  for (const range of ranges) {
    const [network = '', prefix] = range.split('/');
    const version = isIP(network);
    const bits = Number(prefix);
    if (version !== 0 && bits >= 0 && bits <= (version === 4 ? 32 : 128)) {
      list.addSubnet(network, bits, version === 4 ? 'ipv4' : 'ipv6');
    }
  }
  return list.check(address, isIP(address) === 4 ? 'ipv4' : 'ipv6');
}
