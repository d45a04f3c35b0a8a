import { type ControlPlane, startControlPlane } from './control-plane.ts';

let shared: Promise<ControlPlane> | undefined;
let namespaces = 0;

/**
 * Returns this mocha run's shared control plane, and starts it on first use. Tests that kill its API server
 * must leave it running and ready.
 */
export function sharedControlPlane(): Promise<ControlPlane> {
  shared ??= startControlPlane();
  return shared;
}

/** Creates a namespace that no other test of this run uses; returns its name, `<prefix>-<number>`. */
export async function createTestNamespace(prefix: string): Promise<string> {
  const { api } = await sharedControlPlane();
  namespaces += 1;
  const name = `${prefix}-${namespaces}`;
  await api.create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  return name;
}

export async function stopSharedControlPlane(): Promise<void> {
  const started = shared;
  shared = undefined;
  // If the startup failed, there is nothing to stop, and the tests have already reported the error.
  const controlPlane = await started?.catch(() => undefined);
  await controlPlane?.stop();
}
