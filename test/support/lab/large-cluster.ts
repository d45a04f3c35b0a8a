import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { CslbProgramFor } from '../commands/cslb-program.ts';
import { skewedCluster } from './balance-scenario.ts';
import { openLab } from './lab.ts';

const NODES = 50;
const GUESTS_PER_NODE = 20;

/**
 * Returns a cluster large enough to be planned in a worker thread. pve1 has three times as many guests as the
 * other nodes. Most guests are stopped, so that the operator reads and searches little.
 */
function largeCluster(name: string): ScenarioDocument {
  const names = Array.from({ length: NODES }, (_, index) => `pve${index + 1}`);
  const places = [...names, 'pve1', 'pve1'].flatMap((node) =>
    Array.from({ length: GUESTS_PER_NODE }, () => node),
  );
  return {
    ...skewedCluster(name),
    nodes: names.map((node) => ({ name: node, cpus: 16, memory: '64Gi', uptime: '10h' })),
    guests: places.map((node, index) => ({
      ...{ vmid: 1_000 + index, name: `guest-${index}`, type: 'qemu', node },
      cpus: 1,
      ...(index % GUESTS_PER_NODE === 0
        ? { memory: '8Gi', demand: { cpu: 0.1, memory: '6Gi' } }
        : { memory: '128Mi', status: 'stopped' as const }),
    })),
  };
}

/** Asserts that the operator plans a large cluster in a worker thread. */
export async function expectPlanningThread(program: CslbProgramFor): Promise<void> {
  const lab = await openLab('planning', { program });
  try {
    await lab.addCluster('large', largeCluster('large'));
    await lab.addPolicy('large', {
      mode: 'DryRun',
      maxMigrations: 1,
      tolerance: '1%',
      stabilization: { minimumGain: '0%' },
    });
    const operator = lab.startOperator();
    await lab.policyWhen('large', 'has a plan', ({ status }) => (status?.plan?.migrations.length ?? 0) > 0);
    const messages = operator.logs().map(({ msg }) => msg);
    expect(messages).to.include('Started a thread for planning');
    expect(messages.filter((message) => message.startsWith('Cannot start a thread'))).to.deep.equal([]);
  } finally {
    await lab.close();
  }
}
