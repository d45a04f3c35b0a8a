import type { V1Pod, V1Service, V1ServiceList } from '@kubernetes/client-node';
import type { ControlPlane } from '../control-plane/control-plane.ts';
import type { ServicePorts } from './container-program.ts';

/** Maps a namespace's Services to ports on this host, in place of DNS and kube-proxy. */
export async function servicePorts(
  { api, serverUrl }: ControlPlane,
  namespace: string,
  pods: readonly V1Pod[],
): Promise<ServicePorts> {
  const path = await api.pathOf('v1', 'Service', namespace);
  const { items: services } = await api.call<V1ServiceList>({ method: 'GET', path });
  const entries = services.flatMap((service) => {
    const pod = pods.find((candidate) => isSelected(service, candidate));
    if (!pod) return [];
    return (service.spec?.ports ?? []).map(({ port, targetPort }) => [
      `${service.metadata?.name}.${namespace}.svc:${port}`,
      containerPort(pod, targetPort ?? port),
    ]);
  });
  return { ...Object.fromEntries(entries), 'kubernetes.default.svc:443': Number(new URL(serverUrl).port) };
}

function isSelected({ spec }: V1Service, { metadata }: V1Pod): boolean {
  return Object.entries(spec?.selector ?? {}).every(([key, value]) => metadata?.labels?.[key] === value);
}

function containerPort({ spec }: V1Pod, target: string | number): number {
  if (typeof target === 'number') return target;
  const ports = (spec?.containers ?? []).flatMap(({ ports = [] }) => ports);
  const found = ports.find(({ name }) => name === target);
  if (found) return found.containerPort;
  throw new Error(`No container has a port ${target}.`);
}
