import { join } from 'node:path';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { ON_ZFS, ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { everythingScenario } from '../../support/simulator/everything.ts';

describe('cslb check', () => {
  const labs = liveLabs();

  it('gives the same result for a live cluster and its snapshot', async () => {
    const { env } = await labs.start(everythingScenario('9.2'));
    const file = join(labs.folder, 'lab.json');
    await runCslb(['snapshot', file], { env });
    const live = await runCslb(['check'], { env });

    expect(live.stderr).to.equal('');
    expect(live.stdout).to.match(/^Yes: the cluster survives the loss of any one node\./);
    expect(await runCslb(['check', '--snapshot', file])).to.deep.equal(live);
  });

  it('gives the cost of the worst single loss, and labels the guests that stay down', async () => {
    const guests = [vm(100, 'pve1', 2, ON_ZFS), vm(200, 'pve2', 2, ON_ZFS), vm(201, 'pve2', 2, ON_ZFS)];
    const { storages = [] } = ordinaryCluster([]);
    const { env } = await labs.start({
      storages,
      guests: [...guests, vm(101, 'pve1', 2), vm(202, 'pve2', 2), vm(300, 'pve3', 2)],
    });

    expect((await runCslb(['check'], { env })).stdout)
      .to.include(
        'At worst (pve2), 1 guest would fit elsewhere but must be started by hand, and 2 guests would stay down',
      )
      .and.include('100, 200, 201: disks on local storage');
  });
});
