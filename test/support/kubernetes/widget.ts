import type { KubernetesObject } from '../../../src/kubernetes/client/kubernetes-object.ts';
import type { ResourceKind } from '../../../src/kubernetes/client/resource-kind.ts';

/** A kind for testing generic code. */
export const WIDGET: ResourceKind = { apiVersion: 'test.pve-cslb.io/v1', plural: 'widgets', kind: 'Widget' };

export interface Widget extends KubernetesObject {
  readonly spec?: { readonly size?: number };
  readonly status?: { readonly size?: number; readonly entries?: readonly string[] };
}

/** Returns a Widget as a user writes it. */
export function newWidget(name: string, size = 1, uid?: string) {
  return {
    apiVersion: WIDGET.apiVersion,
    kind: WIDGET.kind,
    metadata: { name, namespace: 'lab', ...(uid === undefined ? {} : { uid }) },
    spec: { size },
  };
}

/** Returns a Widget as the API server stores it. */
export function storedWidget(name: string, resourceVersion: string, size = 1, uid = `uid-${name}`): Widget {
  return {
    apiVersion: WIDGET.apiVersion,
    kind: WIDGET.kind,
    metadata: { name, namespace: 'lab', uid, resourceVersion },
    spec: { size },
  };
}
