import type { Cluster } from '../world/cluster.ts';
import { type ClusterIdentity, createIdentity, type KeyPair, renewAuthority } from './certificates.ts';

/** The certificates that a running cluster has now (docs/development/proxmox-api.md §1.16 to §1.19). */
export interface ClusterCertificates {
  current(): ClusterIdentity;
  /** Returns the certificate that the cluster's CA has issued to a node. */
  ofNode(node: string): KeyPair;
  /** Returns the certificate with which a node serves the API. */
  servedBy(node: string): KeyPair;
  /** Issues a new CA certificate with the same key and subject. The nodes keep their certificates. */
  renew(): Promise<void>;
  /** Renews the CA, unless it has been renewed or rotated before. */
  renewOnce(): Promise<void>;
  /** Replaces the CA's key and subject, and the certificates that it has issued. Custom certificates stay. */
  rotate(): Promise<void>;
}

/** Holds the certificates of `initial`, or else new ones. Node certificates also name `host`. */
export async function createClusterCertificates(
  cluster: Cluster,
  host: string,
  initial?: ClusterIdentity,
): Promise<ClusterCertificates> {
  const nodes = [...cluster.nodes.values()].map(({ name, ip }) => ({
    name,
    addresses: host === '0.0.0.0' || host === '::' ? [ip] : [ip, host],
  }));
  const create = () => createIdentity(cluster.scenario.cluster.name, nodes, cluster.now());
  let identity = initial ?? (await create());
  let isRenewalDue = true;

  function ofNode(node: string): KeyPair {
    const certificate = identity.nodes[node];
    if (!certificate) throw new Error(`the identity has no certificate for node ${node}`);
    return certificate;
  }

  async function renew(): Promise<void> {
    isRenewalDue = false;
    identity = { ...identity, authority: await renewAuthority(identity.authority, cluster.now()) };
  }

  return {
    current: () => identity,
    ofNode,
    servedBy: (node) => identity.custom?.[node] ?? ofNode(node),
    renew,
    async renewOnce() {
      if (isRenewalDue) await renew();
    },
    async rotate() {
      isRenewalDue = false;
      identity = { ...identity, ...(await create()) };
    },
  };
}
