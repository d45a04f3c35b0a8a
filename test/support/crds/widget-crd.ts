import { type ApiClient, createApiClient } from '../../../src/kubernetes/client/api-client.ts';
import type { KubeConnection } from '../../../src/kubernetes/kubeconfig/kube-connection.ts';
import { loadKubeConfig } from '../../../src/kubernetes/kubeconfig/load-kubeconfig.ts';
import { systemClock } from '../../../src/lib/clock.ts';
import { silentLogger } from '../../../src/lib/logger.ts';
import type { ControlPlane } from '../control-plane/control-plane.ts';
import { untilServed } from '../control-plane/until-served.ts';
import { WIDGET } from '../kubernetes/widget.ts';

const [group = '', version = ''] = WIDGET.apiVersion.split('/');

/** Bounded numbers and a list that is replaced as a whole, as the project's own kinds have them. */
const SCHEMA = {
  type: 'object',
  properties: {
    spec: { type: 'object', properties: { size: { type: 'integer', maximum: 1_000 } } },
    status: {
      type: 'object',
      properties: {
        size: { type: 'integer', maximum: 1_000 },
        entries: { type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'atomic' },
      },
    },
  },
};

/** Installs the Widget CRD unless it is already installed. */
export async function serveWidgets(controlPlane: ControlPlane): Promise<void> {
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${WIDGET.plural}.${group}` },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind: WIDGET.kind, plural: WIDGET.plural, singular: 'widget' },
      versions: [
        {
          name: version,
          served: true,
          storage: true,
          subresources: { status: {} },
          schema: { openAPIV3Schema: SCHEMA },
        },
      ],
    },
  };
  await controlPlane.api.apply(crd, { fieldManager: 'test' });
  await untilServed(controlPlane, [crd.metadata.name]);
}

export interface Connection {
  readonly client: ApiClient;
  readonly kubeConfig: KubeConnection;
}

export const connectAsAdmin = ({ adminKubeconfig }: ControlPlane) => connectWith(adminKubeconfig);

export function connectWith(kubeconfig: string): Connection {
  const kubeConfig = loadKubeConfig({ kubeconfig });
  const client = createApiClient({
    kubeConfig,
    userAgent: 'pve-cslb-operator-test',
    requestTimeoutMs: 10_000,
    clock: systemClock,
    logger: silentLogger,
  });
  return { client, kubeConfig };
}
