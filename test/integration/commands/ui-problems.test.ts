import { expect } from 'chai';
import type { SavedPage } from '../../../src/presentation/ui-data.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { placement, policyWith } from '../../support/policies/cluster-states.ts';

describe('the web UI without Kubernetes', () => {
  const labs = liveLabs();

  it('reports an offline node, a stuck drain and missing failover capacity, and repeats no note', async () => {
    const guest = { type: 'qemu', cpus: 1, memory: '1Gi' } as const;
    const { env, simulator, advance } = await labs.start({
      guests: [
        { ...guest, vmid: 100, node: 'pve1', config: { hostpci0: '0000:41:00' } },
        { ...guest, vmid: 300, node: 'pve3' },
      ],
    });
    simulator.control.setNodeOffline('pve3');
    await advance(60_000);
    const { apiVersion, kind, spec } = policyWith(
      {},
      { strategy: 'Optimize', ...placement({ drainNodes: ['pve1'], failures: 1 }) },
    );
    const policy = labs.save(
      'policy.json',
      JSON.stringify({ apiVersion, kind, metadata: { name: 'lab' }, spec }),
    );
    const { stdout, stderr } = await runCslb(['plan', '--policy', policy, '--output', 'html'], { env });
    expect(stderr).to.equal('');
    const saved: SavedPage = JSON.parse(/id="saved">(.*)<\/script>/.exec(stdout)?.[1] ?? '');
    const { problems = [], why, notes = [] } = saved.state.clusters[0] ?? {};

    expect(problems.map((problem) => problem.kind)).to.deep.equal(['NodeDown', 'DrainStuck', 'NoFailover']);
    expect(problems[0]?.message).to.include('300');
    expect(problems[1]?.message).to.include('100').and.include('hostpci0');
    expect(notes.filter((note) => why?.includes(note))).to.deep.equal([]);
  });
});
