import type { ClusterCertificates } from './access/cluster-certificates.ts';
import type { ClusterAccess } from './cluster-access.ts';
import { profileOf, type Release } from './scenario/profile.ts';

/** Lets tests update nodes and change the cluster's CA. `restartProxies` makes the nodes serve new certificates. */
export function createUpdateControl(
  { nodeOf, settle }: ClusterAccess,
  certificates: ClusterCertificates,
  restartProxies: () => Promise<void>,
) {
  return {
    /**
     * Installs the packages of a release on a node. Its API changes at once, and the release's kernel runs after the
     * next boot. The first update to 9.3 renews the CA, as in a cluster that was created before April 2026.
     */
    async updateNode(name: string, release: Release): Promise<void> {
      const node = nodeOf(name);
      const profile = profileOf(release);
      node.profile = profile;
      node.installedKernels = [...new Set([...node.installedKernels, profile.kernel])];
      if (profile.features.has('caRenewal')) await certificates.renewOnce();
    },
    /** Renews the CA's certificate with the same key and subject, and returns it as PEM. */
    async renewCa(): Promise<string> {
      settle();
      await certificates.renew();
      return certificates.current().authority.certificate;
    },
    /** Does what `pvecm ca rotate` does, and returns the new CA's certificate as PEM. Open connections are closed. */
    async rotateCa(): Promise<string> {
      settle();
      await certificates.rotate();
      await restartProxies();
      return certificates.current().authority.certificate;
    },
  };
}
