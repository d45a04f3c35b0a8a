/** Returns a Node as its kubelet would register it, as far as the installation guide reads it. */
export function kubernetesNode(architecture: string) {
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: { name: 'worker' },
    status: { nodeInfo: { architecture } },
  };
}
