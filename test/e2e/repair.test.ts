// @extended: It runs an operator for each test.

import { expect } from 'chai';
import { findCondition } from '../../src/api/condition-updates.ts';
import { NODE_MAINTENANCES } from '../../src/resources/kinds.ts';
import { sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';
import {
  type CommandWorld,
  openCommandWorld,
  openQuickCommandWorld,
} from '../support/maintenance/command-world.ts';
import { container, ON_ZFS, ordinaryCluster, vm } from '../support/maintenance/ordinary-clusters.ts';
import { argoCdVerdict } from '../support/third-party/argo-cd-health.ts';
import { kstatus } from '../support/third-party/kstatus.ts';

const MINUTE_MS = 60_000;
const GUESTS = [
  vm(100, 'pve1', 4),
  vm(200, 'pve2', 4),
  vm(300, 'pve3', 2, ON_ZFS),
  container(301, 'pve3', 1),
];
const DRAIN = 'drain pve3 --yes --restart-containers --copy-local-disks';
const NAME = 'drain-lab-pve3';
const MANIFEST = `
apiVersion: pve-cslb.io/v1alpha1
kind: NodeMaintenance
metadata: {name: fan}
spec:
  clusterRef: {name: lab}
  nodes: [pve3]
  action: Drain
  migration: {containers: Restart, localDisks: true}
`;

let world: CommandWorld;

const guestsOfNode = () =>
  world
    .simulator()
    .cluster.guests()
    .flatMap(({ vmid, node }) => (node === 'pve3' ? [vmid] : []));

describe('the repair of a node, with a real API server,', function () {
  this.timeout(600_000);
  beforeEach(async () => {
    world = await openCommandWorld(ordinaryCluster(GUESTS));
  });
  afterEach(() => world.close());

  const condition = async (type: 'Ready' | 'Complete') =>
    findCondition((await world.maintenances())[0]?.status?.conditions, type);
  const kubectl = async (words: readonly string[], input?: string) =>
    (await sharedControlPlane()).kubectl([...words, '--namespace', world.namespace], input);
  const patch = (name: string, spec: object) =>
    kubectl(['patch', 'nmaint', name, '--type', 'merge', '--patch', JSON.stringify({ spec })]);
  const applyAs = (manager: string, manifest: string) =>
    kubectl(['apply', '--server-side', `--field-manager=${manager}`, '--filename=-'], manifest);

  it('brings all guests home with the command in Ready, and refuses to become a reboot', async () => {
    await kubectl(['apply', '--filename=-'], MANIFEST);
    await world.pass(15 * MINUTE_MS);
    expect([(await condition('Complete'))?.status, guestsOfNode()]).to.deep.equal(['True', []]);
    world.simulator().control.setNodeOffline('pve3');
    await world.pass(2 * MINUTE_MS);

    const [, command = ''] = /back: kubectl (.*)$/.exec((await condition('Ready'))?.message ?? '') ?? [];
    const { code, stderr } = await kubectl(command.replaceAll("'", '').split(' '));
    expect(code, stderr).to.equal(0);
    const wait = () => kubectl(['wait', '--for=condition=Complete', 'nmaint/fan', '--timeout=1s']);
    expect((await wait()).code).to.equal(1);
    await world.pass(3 * MINUTE_MS);
    expect((await condition('Ready'))?.message).to.include('once it has been up for five minutes');
    const [waiting = expect.fail('The maintenance is gone.')] = await world.maintenances();
    expect([kstatus(waiting), (await argoCdVerdict(waiting)).status]).to.deep.equal(['Current', 'Healthy']);
    expect((await patch('fan', { action: 'Reboot' })).stderr).to.include(
      'cannot be changed to or from Reboot',
    );
    expect((await patch('fan', { nodes: ['pve2'] })).stderr).to.include('cannot be changed in `nodes`');

    world.simulator().control.setNodeOnline('pve3');
    await world.pass(20 * MINUTE_MS);
    expect([(await wait()).code, guestsOfNode()]).to.deep.equal([0, [300, 301]]);
  });

  it('brings all guests home with the command that the plugin prints, which then deletes the object', async () => {
    const { stdout } = await world.run(DRAIN);
    const [, command = ''] = /move the guests back:\n {2}kubectl cslb (.*)/.exec(stdout) ?? [];
    const { control } = world.simulator();
    control.setNodeOffline('pve3');
    await world.pass(2 * MINUTE_MS);
    let isOn = false;
    const { code, text, stderr } = await world.run(command, {
      onWait(printed) {
        if (isOn || !printed.includes('is offline')) return;
        isOn = true;
        control.setNodeOnline('pve3');
      },
    });
    expect([code, guestsOfNode()], text + stderr).to.deep.equal([0, [300, 301]]);
    expect(text)
      .to.include('Waiting: pve3 is not available: the node is offline.')
      .and.include('301 ct-301 has moved to pve3')
      .and.include(`Every guest is back on its node. Deleted the NodeMaintenance ${NAME}.`);
    expect(text.match(/is offline/g)).to.have.length(1);
    expect(await world.maintenances()).to.deep.equal([]);
    expect(text).to.not.include('stays empty');
  });

  it('drains the node again if the commit of a return is reverted, and then takes a second return @search', async () => {
    const returning = MANIFEST.replace('Drain', 'Return');
    for (const [manifest, guests] of [
      [MANIFEST, []],
      [returning, [300, 301]],
      [MANIFEST, []],
      [returning, [300, 301]],
    ] as const) {
      const { code, stderr } = await applyAs('kustomize-controller', manifest);
      expect(code, stderr).to.equal(0);
      await world.pass(15 * MINUTE_MS);
      expect([(await condition('Complete'))?.status, guestsOfNode()]).to.deep.equal(['True', guests]);
    }
  });

  it('says what to commit for an object from Git, follows that commit, and keeps the object', async () => {
    await applyAs('kustomize-controller', MANIFEST);
    await world.pass(15 * MINUTE_MS);
    expect((await condition('Ready'))?.message).to.include('set spec.action to Return in Git.');
    for (const [words, advice] of [
      ['drain --end --return', 'commit `action: Return`'],
      ['drain --end', 'remove it there'],
    ] as const) {
      const { code, stderr } = await world.run(words);
      expect([code, stderr.includes(advice)], stderr).to.deep.equal([2, true]);
    }
    expect((await world.maintenances())[0]?.spec.action).to.equal('Drain');
    await applyAs('kustomize-controller', MANIFEST.replace('Drain', 'Return'));
    const { code, text } = await world.run('drain --end --return');
    expect([code, guestsOfNode()], text).to.deep.equal([0, [300, 301]]);
    expect(text).to.include('You can now remove the NodeMaintenance fan from Git.');
    expect(await world.maintenances()).to.have.length(1);
  });

  it('does not replace a return from Git, or an open one, by a new drain of the same name', async () => {
    const own = MANIFEST.replace('fan', NAME).replace('Drain', 'Return');
    await applyAs('kustomize-controller', own);
    await world.pass(MINUTE_MS);
    const fromGit = await world.run(DRAIN);
    expect([fromGit.code, fromGit.stderr.includes('remove it there first')], fromGit.stderr).to.deep.equal([
      2,
      true,
    ]);
    await kubectl(['delete', 'nmaint', NAME, '--wait=false']);
    await world.pass(MINUTE_MS);

    await world.run(DRAIN);
    await patch(NAME, { action: 'Return', suspend: true });
    await world.pass(MINUTE_MS);
    const { code, stderr } = await world.run(DRAIN);
    expect([code, stderr.includes(`kubectl delete nmaint ${NAME}`)], stderr).to.deep.equal([2, true]);
    expect((await world.maintenances())[0]?.spec.action).to.equal('Return');
  });

  it('needs the node if several are drained, and only deletes the drain without --return', async () => {
    expect((await world.run('drain --end')).text).to.include('There is no drain');
    expect((await world.run('drain pve3 --return')).stderr).to.include(
      'run `kubectl cslb drain --end --return`',
    );
    await world.run(DRAIN);
    await kubectl(['apply', '--filename=-'], MANIFEST.replace('pve3', 'pve2'));
    const { code, stderr } = await world.run('drain --end --return');
    expect([code, stderr.includes('pve3 of lab, pve2 of lab')], stderr).to.deep.equal([2, true]);
    await world.patch(NODE_MAINTENANCES, 'fan', { spec: { suspend: true } });
    expect((await world.run('drain pve3 --end')).text).to.include(`Deleted the NodeMaintenance ${NAME}.`);
    await world.pass(MINUTE_MS);
    expect((await world.maintenances()).map(({ metadata }) => metadata.name)).to.deep.equal(['fan']);
    expect(guestsOfNode()).to.deep.equal([]);
  });
});

describe('the repair of a node, with an API server in memory,', function () {
  this.timeout(600_000);
  beforeEach(async () => {
    world = await openQuickCommandWorld(ordinaryCluster(GUESTS));
  });
  afterEach(() => world.close());

  it("exits with 3 if a guest stays away, and keeps that guest's home through another drain", async () => {
    await world.run(DRAIN);
    world.simulator().control.configureGuest(300, { hostpci0: '0000:01:00' });
    const { code, text } = await world.run('drain --end --return');
    expect([code, guestsOfNode()], text).to.deep.equal([3, [301]]);
    expect(text).to.include('300 vm-300 did not return: ').and.include('/qemu/300/migrate --target pve3');
    expect((await world.run('drain --end --return')).code).to.equal(3);
    expect([(await world.run(DRAIN)).code, guestsOfNode()]).to.deep.equal([0, []]);
    world.simulator().control.configureGuest(300, { hostpci0: undefined });
    const second = await world.run('drain --end --return');
    expect([second.code, guestsOfNode()], second.text).to.deep.equal([0, [300, 301]]);
  });

  it('repeats a return that has left a guest away if the command is run again', async () => {
    await world.run(DRAIN);
    const { control } = world.simulator();
    control.configureGuest(300, { hostpci0: '0000:01:00' });
    expect((await world.run('drain --end --return')).code).to.equal(3);
    control.configureGuest(300, { hostpci0: undefined });
    const { code, text } = await world.run('drain --end --return');
    expect([code, guestsOfNode()], text).to.deep.equal([0, [300, 301]]);
  });
});
