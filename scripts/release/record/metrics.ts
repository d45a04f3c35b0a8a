import { NODE_MAINTENANCES } from '../../../src/resources/kinds.ts';
import { skewedCluster } from '../../../test/support/lab/balance-scenario.ts';
import { openLab } from '../../../test/support/lab/lab.ts';
import { nodeMaintenance } from '../../../test/support/lab/lab-objects.ts';
import { waitFor } from '../../../test/support/processes/wait-for.ts';
import { seriesIn } from '../../../test/support/released/series.ts';

/** Returns the metric series of an operator that has migrated a guest and is draining a node. */
export async function metrics(): Promise<readonly string[]> {
  const lab = await openLab('metrics');
  try {
    const operator = lab.startOperator(['--metrics-address', '127.0.0.1:0']);
    await lab.addCluster('lab', skewedCluster('lab'));
    await lab.addPolicy('lab');
    await lab.policyWhen('lab', 'has migrated', ({ status }) => status?.history?.length === 1);
    const drain = nodeMaintenance(lab.named('drain'), { nodes: ['pve3'], action: 'Drain' });
    await lab.create(NODE_MAINTENANCES, drain);
    const url = `http://127.0.0.1:${operator.portOf('/metrics')}/metrics`;
    const read = async () => (await fetch(url)).text();
    const text = await waitFor('the maintenance has metrics', read, (page) => page.includes('"drain"'));
    return seriesIn(text);
  } finally {
    await lab.close();
  }
}
