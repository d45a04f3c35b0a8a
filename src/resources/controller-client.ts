import type { ApiClient } from '../kubernetes/client/api-client.ts';
import type {
  KubernetesObject,
  NamespacedName,
  NewKubernetesObject,
} from '../kubernetes/client/kubernetes-object.ts';
import type { OwnKind } from './kinds.ts';

/**
 * The restricted API client for controllers. It can change only the operator's custom resources, and cannot
 * evict pods. Write access to Nodes, Cluster API Machines and pods is granted separately by `NodeAccess`.
 */
export interface ControllerClient extends Pick<ApiClient, 'get' | 'list'> {
  readonly applyStatus: <T extends KubernetesObject>(
    kind: OwnKind,
    object: KubernetesObject & { readonly status: object },
    fieldManager: string,
    signal: AbortSignal,
  ) => Promise<T>;
  readonly create: <T extends NewKubernetesObject>(
    kind: OwnKind,
    object: T,
    signal: AbortSignal,
  ) => Promise<T & KubernetesObject>;
  readonly update: <T extends KubernetesObject>(kind: OwnKind, object: T, signal: AbortSignal) => Promise<T>;
  readonly patch: <T extends KubernetesObject>(
    kind: OwnKind,
    object: NamespacedName,
    body: object,
    signal: AbortSignal,
  ) => Promise<T>;
  readonly delete: (kind: OwnKind, object: NamespacedName, signal: AbortSignal) => Promise<void>;
}
