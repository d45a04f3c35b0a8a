import { createIdentity, type KeyPair } from '../../../simulator/access/certificates.ts';
import { type Simulator, type SimulatorOptions, startSimulator } from '../../../simulator/simulator.ts';

export interface Impostor extends Simulator {
  /** PEM of the CA that signed its certificates. */
  readonly signer: string;
}

/**
 * Starts a cluster that reports another cluster's CA, but has no certificate signed by it. This resembles
 * both an attacker's endpoint and the real cluster with certificates from a public CA.
 */
export async function startImpostor(options: SimulatorOptions, claimed: KeyPair): Promise<Impostor> {
  const { cluster, nodes } = options.scenario;
  const { name = 'pve' } = cluster ?? {};
  const named = nodes.map((node) => ({ name: node.name, addresses: ['127.0.0.1'] }));
  const own = await createIdentity(name, named, Date.now());
  const simulator = await startSimulator({ ...options, identity: { ...own, authority: claimed } });
  return { ...simulator, signer: own.authority.certificate };
}
