import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { parseBytes } from '../../../src/lib/bytes.ts';
import type { liveLabs } from '../commands/live-lab.ts';
import { standaloneCommand } from '../maintenance/standalone-command.ts';
import { type BalancedCluster, MINUTE_MS } from './balanced-cluster.ts';

/** Follows the advice to free memory, in clusters whose guests 201, 202 and so on fill pve1, pve2 and so on. */

/** Lets those guests give up exactly the amounts that the text asks for. Returns whether it asks for any. */
export function freePrintedMemory(
  text: string,
  { guests = [] }: ScenarioDocument,
  control: Pick<BalancedCluster['proxmox']['control'], 'setDemand'>,
): boolean {
  const amounts = [...text.matchAll(/(?:free|and) ([\d.]+[MG]i) on pve(\d)/g)];
  for (const [, amount = '', node] of amounts) {
    const vmid = 200 + Number(node);
    const usedBytes = parseBytes(String(guests.find((guest) => guest.vmid === vmid)?.demand?.memory));
    if (usedBytes === undefined) throw new Error(`Guest ${vmid} has no fixed demand for memory`);
    control.setDemand(vmid, { memory: usedBytes - (parseBytes(amount) ?? 0) });
  }
  return amounts.length > 0;
}

/** Runs `cslb balance` with Optimize. If it asks for memory, frees that, and runs the command again. */
export async function followBalanceCommand(
  labs: ReturnType<typeof liveLabs>,
  scenario: ScenarioDocument,
  spec: object = {},
) {
  const { simulator, advance } = await labs.start(scenario);
  const policy = JSON.stringify({
    apiVersion: 'pve-cslb.io/v1alpha1',
    kind: 'BalancePolicy',
    metadata: { name: 'lab' },
    spec: { clusterRef: { name: 'lab' }, strategy: 'Optimize', mode: 'Automatic', ...spec },
  });
  const cslb = standaloneCommand(simulator, labs.folder, advance);
  const balance = () => cslb(['balance', '--policy', labs.save('policy.yaml', policy)]);
  const { text } = await balance();
  const asksForMemory = freePrintedMemory(text, scenario, simulator.control);
  if (asksForMemory) {
    // The size of a ZFS cache is read from the node's history, which lags behind. An exchange also uses the averages.
    await advance((text.includes('exchanging') ? 16 : 3) * MINUTE_MS);
    await balance();
  }
  const sources = simulator.cluster
    .tasks()
    .filter(({ type }) => type === 'qmigrate')
    .map(({ node }) => node);
  return { text, asksForMemory, sources };
}
