import { waitFor } from '../processes/wait-for.ts';
import type { AdminApi } from './admin-api.ts';
import type { ControlPlane } from './control-plane.ts';

/** The media type of aggregated discovery, which kubectl uses to find kinds. */
const DISCOVERY = 'application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList';

interface DiscoveredGroup {
  readonly metadata: { readonly name?: string };
  readonly versions: readonly DiscoveredVersion[];
}

interface DiscoveredVersion {
  readonly version: string;
  readonly resources: readonly { readonly resource: string }[];
}

/**
 * Waits until discovery lists these kinds, given by plural and group. A CRD becomes Established shortly
 * before its kind is served.
 */
export async function untilServed({ api }: ControlPlane, kinds: readonly string[]): Promise<void> {
  await waitFor(
    `${kinds.join(' and ')} are served`,
    () => Promise.all(kinds.map((kind) => isServed(api, kind))),
    (served) => served.every(Boolean),
  );
}

async function isServed(api: AdminApi, kind: string): Promise<boolean> {
  const [plural = '', ...rest] = kind.split('.');
  const group = rest.join('.');
  const { items } = await api.call<{ readonly items: readonly DiscoveredGroup[] }>({
    method: 'GET',
    path: '/apis',
    accept: DISCOVERY,
  });
  const versions = items.find(({ metadata }) => metadata.name === group)?.versions ?? [];
  const found = versions.find(({ resources }) => resources.some(({ resource }) => resource === plural));
  if (!found) return false;
  const path = `/apis/${group}/${found.version}/${plural}?limit=1`;
  const { status } = await api.ask({ method: 'GET', path });
  return status === 200;
}
