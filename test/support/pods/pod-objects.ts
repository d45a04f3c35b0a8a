import { readFileSync } from 'node:fs';
import type { V1Pod, V1PodTemplateSpec, V1ServiceAccount } from '@kubernetes/client-node';
import type { ControlPlane } from '../control-plane/control-plane.ts';

/** Emulates controllers, admission plugins and the kubelet for pods whose processes run on this host. */

const API_ACCESS = 'kube-api-access';
const API_ACCESS_PATH = '/var/run/secrets/kubernetes.io/serviceaccount';
const ROOT_CA = 'kube-root-ca.crt';

/** Creates a pod as the controller of its owner would, and returns it as the API server stored it. */
export async function createPod(
  controlPlane: ControlPlane,
  namespace: string,
  name: string,
  template: V1PodTemplateSpec,
): Promise<V1Pod> {
  await publishRootCa(controlPlane, namespace);
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...template.metadata, name, namespace },
    spec: withApiAccess(template.spec, await automounts(controlPlane, namespace, template)),
  };
  return controlPlane.api.create(pod);
}

async function automounts(
  { api }: ControlPlane,
  namespace: string,
  { spec }: V1PodTemplateSpec,
): Promise<boolean> {
  const name = spec?.serviceAccountName ?? 'default';
  const account = await api.read<V1ServiceAccount>('v1', 'ServiceAccount', namespace, name);
  return spec?.automountServiceAccountToken ?? account.automountServiceAccountToken ?? true;
}

/** The volume that the admission plugin ServiceAccount, which does not run here, would add. */
function withApiAccess(spec: V1PodTemplateSpec['spec'], automount: boolean): V1PodTemplateSpec['spec'] {
  if (!spec || !automount) return spec;
  const mount = { name: API_ACCESS, mountPath: API_ACCESS_PATH, readOnly: true };
  const sources = [
    { serviceAccountToken: { path: 'token', expirationSeconds: 3607 } },
    { configMap: { name: ROOT_CA, items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
    { downwardAPI: { items: [{ path: 'namespace', fieldRef: { fieldPath: 'metadata.namespace' } }] } },
  ];
  return {
    ...spec,
    volumes: [...(spec.volumes ?? []), { name: API_ACCESS, projected: { sources } }],
    containers: spec.containers.map((container) => ({
      ...container,
      volumeMounts: [...(container.volumeMounts ?? []), mount],
    })),
  };
}

/** The ConfigMap that kube-controller-manager, which does not run here, puts into each namespace. */
async function publishRootCa({ api, certificateAuthority }: ControlPlane, namespace: string): Promise<void> {
  const data = { 'ca.crt': readFileSync(certificateAuthority, 'utf8') };
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: ROOT_CA, namespace }, data };
  await api.apply(object, { fieldManager: 'root-ca-cert-publisher' });
}
