import type { X509Certificate } from 'node:crypto';
import type { ClusterMember } from '../responses/cluster.ts';
import { apiPath, type BoundReader, ifReadable } from '../responses/reader.ts';
import { unexpectedResponse } from '../responses/schema.ts';
import { certificates, parsePem } from './identity.ts';

export interface NodeCertificate {
  readonly name: string;
  readonly ip: string | undefined;
  /** The certificate that the node serves. Undefined if it could not be read. */
  readonly certificate: X509Certificate | undefined;
}

export interface ClusterCertificates {
  readonly rootCa: X509Certificate;
  /** The certificate that the endpoint presented. It may belong to a reverse proxy instead of a node. */
  readonly presented: X509Certificate;
  readonly nodes: readonly NodeCertificate[];
}

/** Reads the cluster's CA and every online node's certificate through the connected endpoint. */
export async function readClusterCertificates(
  reader: BoundReader,
  members: readonly ClusterMember[],
): Promise<ClusterCertificates> {
  // Use the connected node's real name in the request. For `localhost`, Proxmox returns only the CA.
  const connected = members.find(({ isLocal }) => isLocal);
  if (!connected) throw unexpectedResponse('/cluster/status', 'it marks no node as local');
  const { rootCa, served, presented } = await readNode(reader, connected.name);
  const nodes = members
    .toSorted((left, right) => left.name.localeCompare(right.name, 'en', { numeric: true }))
    .map(async ({ name, ip, isOnline, isLocal }) => {
      if (isLocal) return { name, ip, certificate: served };
      const found = isOnline ? await ifReadable(readNode(reader, name), reader.signal) : undefined;
      return { name, ip, certificate: found?.served };
    });
  return { rootCa, presented: presented ?? served, nodes: await Promise.all(nodes) };
}

async function readNode(reader: BoundReader, node: string) {
  const path = apiPath('nodes', node, 'certificates', 'info');
  const { data, certificate: presented } = await reader.read(certificates, path);
  const pemOf = (name: string) => data.find(({ filename }) => filename === name)?.pem;
  try {
    return {
      rootCa: parsePem(pemOf('pve-root-ca.pem') ?? ''),
      served: parsePem(pemOf('pveproxy-ssl.pem') ?? pemOf('pve-ssl.pem') ?? ''),
      presented,
    };
  } catch {
    throw unexpectedResponse(path, "it lacks the cluster's CA or the node's certificate");
  }
}
