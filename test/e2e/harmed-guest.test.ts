// @extended: It is slow.
import { expect } from 'chai';
import { sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';
import { type CommandWorld, openCommandWorld } from '../support/maintenance/command-world.ts';
import { container, ON_ZFS, ordinaryCluster } from '../support/maintenance/ordinary-clusters.ts';

describe('a container that exits a minute after kubectl cslb drain has moved it', function () {
  this.timeout(600_000);
  let world: CommandWorld;
  let drain: Awaited<ReturnType<CommandWorld['run']>>;

  before(async () => {
    world = await openCommandWorld(ordinaryCluster([container(100, 'pve1', 1, ON_ZFS)]));
    world.simulator().control.addHarm({ effect: 'crash', after: '1m' });
    drain = await world.run('drain pve1 --yes --restart-containers --copy-local-disks');
  });
  after(() => world.close());

  it('makes the drain exit with 3 and print the command that starts the container', () => {
    expect(drain.code).to.equal(3);
    expect(`${drain.stdout}${drain.stderr}`).to.contain('`pct start 100`').and.not.contain('Complete');
  });

  it('is reported first by `status` and `why`', async () => {
    expect((await world.run('status')).stdout.split('\n')[1]).to.match(
      /^Critical: .*100.* needs attention \(noticed \w+ ago\)\. Guest 100 /,
    );
    expect((await world.run('why 100')).text).to.match(/^Guest 100 \(ct-100\) is stopped on pve/);
  });

  it('is accepted as harm by the printed command, whose annotation has the field manager cslb', async () => {
    const [, command = ''] = /`kubectl (annotate [^`]*)`/.exec(`${drain.stdout}${drain.stderr}`) ?? [];
    const { kubectl } = await sharedControlPlane();
    expect(await kubectl(command.split(' '))).to.include({ code: 0 });
    await world.pass(60_000);

    expect((await world.run('status')).text).to.not.contain('Critical');
    const jsonpath =
      '--output=jsonpath={.metadata.managedFields[?(@.fieldsV1.f:metadata.f:annotations)].manager}';
    const owners = await kubectl(['get', 'pvecluster', 'lab', '-n', world.namespace, jsonpath]);
    expect(owners.stdout).to.equal('cslb');
  });
});
