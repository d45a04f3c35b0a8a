// @extended: It is slow.
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { API_VERSION } from '../../../src/api/resource.ts';
import { equalVms, oneBusyVm } from '../../support/closed-loop/uneven-clusters.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

describe('cslb plan for a spread that no placement can end', () => {
  const labs = liveLabs();

  async function plan({ users: _, ...scenario }: ScenarioDocument, spec: object = {}) {
    const { env, clock } = await labs.start(scenario);
    const policy = {
      ...{ apiVersion: API_VERSION, kind: 'BalancePolicy', metadata: { name: 'lab' } },
      spec: { clusterRef: { name: 'lab' }, strategy: 'Optimize', ...spec },
    };
    const file = labs.save('policy.json', JSON.stringify(policy));
    const { stdout } = await runCslb(['plan', '--policy', file], { env, clock: clock() });
    return stdout.replaceAll(/\s+/g, ' ');
  }

  it('swaps no equal VMs on Proxmox VE 8', async () => {
    expect(await plan(equalVms())).to.include('no helpful migration was found');
  });

  it('names the one busy VM although the other guests are containers, which may not move', async () => {
    const { guests = [], ...scenario } = oneBusyVm();
    const mixed = guests.map((guest, at) => (at === 0 ? guest : { ...guest, type: 'lxc' as const }));

    expect(await plan({ ...scenario, guests: mixed })).to.include("Guest 100 'recorder' alone uses");
  });

  it('names the one busy VM', async () => {
    expect(await plan(oneBusyVm(), { tolerance: '15%' })).to.include(
      "Guest 100 'recorder' alone uses 46.9% of the CPU of pve1, which makes the load uneven.",
    );
  });
});
