// @extended: It is slow.
import { expect } from 'chai';
import type { Simulator } from '../../../simulator/simulator.ts';
import { type LiveLab, liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { guestsOn, harmWorlds } from '../../support/maintenance/harm-world.ts';
import {
  container,
  HA,
  MAINTENANCE_PRIVILEGES,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { pveRequest } from '../../support/simulator/pve-request.ts';
import { OPERATOR_TOKEN, userWithToken } from '../../support/simulator/scenarios.ts';

const ADMIN = { id: 'jane@pve!laptop', secret: '33333333-2222-3333-4444-555555555555' };
const ROOT = { name: 'root@pam', password: 'root-password' };
const ADMINS = [userWithToken(ADMIN, [{ path: '/', privileges: ['VM.Audit', 'VM.Migrate'] }]), ROOT];
const OLD = { uptime: '200h' };

/** Three small nodes. pve3 has a container that cannot move. */
function smallCluster(counts: readonly number[], traits: Parameters<typeof guestsOn>[2] = {}) {
  const guests = [
    ...guestsOn(vm, counts, { ...OLD, ...traits }),
    container(399, 'pve3', 1, { ...OLD, ...ON_ZFS }),
  ];
  const scenario = ordinaryCluster(guests, { nodes: nodes(3, 8, '32Gi') });
  return { ...scenario, users: [...(scenario.users ?? []), ...ADMINS] };
}

function vmsOn({ cluster }: Simulator, name: string): readonly number[] {
  return cluster.guests().flatMap(({ vmid, node, type }) => (node === name && type === 'qemu' ? [vmid] : []));
}

async function emptyByHand(simulator: Simulator): Promise<void> {
  for (const vmid of vmsOn(simulator, 'pve3')) {
    const request = { method: 'POST', token: ADMIN, form: { target: 'pve1', online: '1' } };
    expect((await pveRequest(simulator, `/nodes/pve3/qemu/${vmid}/migrate`, request)).status).to.equal(200);
  }
}

describe('a policy whose node an admin empties and reboots', () => {
  const open = harmWorlds();

  for (const [strategy, kind, traits] of [
    ['Cslb', 'HA guests', HA],
    ['Optimize', 'plain guests', {}],
  ] as const) {
    it(`refills the node only after its boot, with ${strategy} and ${kind}`, async () => {
      // pve2 has too few CPUs for any VM, so only pve3 can relieve pve1.
      const hosts = nodes(3, 8, '32Gi').map((node) => (node.name === 'pve2' ? { ...node, cpus: 2 } : node));
      const scenario = { ...smallCluster([6, 0, 2], { ...traits, cpus: 4 }), nodes: hosts };
      const world = await open(scenario, { suspend: true });
      world.removeMaintenance();
      await emptyByHand(world.simulator);
      world.balance({ strategy });

      await world.minutes(15);
      expect(vmsOn(world.simulator, 'pve3')).to.deep.equal([]);
      expect(world.policyReady()).to.include({ status: 'True' });
      expect(world.policyReady()?.message).to.match(/^pve3 receives no guests until .* because jane@pve/);
      expect(world.policy().evaluation?.strategyFault).to.equal(undefined);

      world.control.reboot('pve3');
      expect(await world.minutes(25, () => vmsOn(world.simulator, 'pve3').length > 0)).to.equal(true);
    });
  }

  for (const strategy of ['Cslb', 'Optimize'] as const) {
    it(`brings the admin's VMs back after the boot if no other guest may move, with ${strategy}`, async () => {
      const scenario = smallCluster([0, 0, 5]);
      const bound = guestsOn(container, [2, 2, 0], { ...OLD, ...ON_ZFS });
      // pve2 has too few CPUs for any VM, so only pve3 can relieve pve1.
      const hosts = nodes(3, 8, '32Gi').map((node) => (node.name === 'pve2' ? { ...node, cpus: 1 } : node));
      const guests = [...(scenario.guests ?? []), ...bound];
      const world = await open({ ...scenario, nodes: hosts, guests }, { suspend: true });
      world.removeMaintenance();
      await emptyByHand(world.simulator);
      world.balance({ strategy, stabilization: { guestCooldown: '5m' } });
      await world.minutes(8);

      world.control.reboot('pve3');

      expect(await world.minutes(30, () => vmsOn(world.simulator, 'pve3').length > 0)).to.equal(true);
    });
  }
});

describe('the commands on a cluster with work by hand', () => {
  const labs = liveLabs();

  /** Starts the cluster with the token that the lab gives to commands. */
  function start(...cluster: Parameters<typeof smallCluster>): Promise<LiveLab> {
    const own = userWithToken(OPERATOR_TOKEN, [{ path: '/', privileges: MAINTENANCE_PRIVILEGES }]);
    return labs.start({ ...smallCluster(...cluster), users: [own, ...ADMINS] });
  }

  async function output(lab: LiveLab, args: readonly string[], env = lab.env): Promise<string> {
    const { code, stdout, stderr } = await runCslb(args, { env, clock: lab.clock() });
    expect(code, stdout + stderr).to.equal(0);
    return stdout.replaceAll(/\s+/g, ' ');
  }

  const startTask = ({ simulator }: LiveLab, node: string, type: string, id = '') =>
    simulator.control.runTask({ node, type, id, user: ROOT.name, durationMs: 60_000 });

  it('balance refills an emptied node only after --retry-nodes, and plan names the wait', async () => {
    const lab = await start([8, 2, 1]);
    await emptyByHand(lab.simulator);
    await lab.advance(300_000);

    expect(await output(lab, ['plan'])).to.include('pve3 receives no guests until');
    expect(await output(lab, ['balance', '--dry-run'])).to.include(
      'run this command once with --retry-nodes',
    );
    await output(lab, ['balance', '--max-migrations', '1']);
    expect(vmsOn(lab.simulator, 'pve3')).to.deep.equal([]);

    await output(lab, ['balance', '--retry-nodes', '--max-migrations', '1']);
    expect(vmsOn(lab.simulator, 'pve3')).to.have.lengthOf(1);
    expect(await output(lab, ['balance', '--dry-run'])).to.not.include('receives no guests');
  });

  describe('after so many further tasks that the cluster no longer lists the migrations', () => {
    async function openConsoles(lab: LiveLab): Promise<void> {
      await lab.advance(120_000);
      for (let count = 0; count < 25; count += 1) startTask(lab, 'pve3', 'vncproxy', '399');
      await lab.advance(180_000);
    }

    for (const [kind, traits] of [
      ['plain guests', {}],
      ['HA guests', HA],
    ] as const) {
      it(`balance and a snapshot still find the node that an admin has emptied of ${kind}`, async () => {
        const lab = await start([8, 2, 1], traits);
        await emptyByHand(lab.simulator);
        await openConsoles(lab);

        const snapshot = labs.save('lab.json', await output(lab, ['snapshot', '--anonymise']));
        expect(await output(lab, ['plan', '--snapshot', snapshot])).to.include('node3 receives no guests');
        await output(lab, ['balance', '--max-migrations', '1']);
        expect(vmsOn(lab.simulator, 'pve3')).to.deep.equal([]);
      });
    }

    it('balance sends the node no guest while its tasks cannot be read, and uses it once they can', async () => {
      const lab = await start([9, 9, 0]);
      await openConsoles(lab);
      const effect = { kind: 'answer', status: 500, reason: 'Input/output error', body: undefined } as const;
      lab.simulator.control.addFault({ matches: { path: /^\/nodes\/pve3\/tasks$/ }, times: 99, effect });

      expect(await output(lab, ['plan'])).to.include('pve3 receives no guests until its tasks can be read');

      lab.simulator.control.clearFaults();
      await output(lab, ['balance', '--max-migrations', '1']);
      expect(vmsOn(lab.simulator, 'pve3')).to.have.lengthOf(1);
    });

    it('plan opens a snapshot of an earlier release, which lacks the tasks of the node', async () => {
      const lab = await start([9, 9, 0]);
      await openConsoles(lab);
      const snapshot = JSON.parse(await output(lab, ['snapshot']));
      expect(snapshot.responses).to.have.property('/nodes/pve3/tasks');
      delete snapshot.responses['/nodes/pve3/tasks'];

      const plan = await output(lab, ['plan', '--snapshot', labs.save('old.json', JSON.stringify(snapshot))]);
      expect(plan).to.include('→ pve3');
    });
  });

  it("an anonymised snapshot still tells an admin's migration from ours and from HA's", async () => {
    const lab = await start([3, 3, 1]);
    const { control } = lab.simulator;
    control.runTask({ node: 'pve1', type: 'qmigrate', id: '100', user: OPERATOR_TOKEN.id, durationMs: 1 });
    control.setHaState(200, 'started');
    startTask(lab, 'pve2', 'qmigrate', '200');
    await emptyByHand(lab.simulator);
    await lab.advance(90_000);

    const snapshot = await output(lab, ['snapshot', '--anonymise']);
    const plan = await output(lab, ['plan', '--snapshot', labs.save('lab.json', snapshot)]);

    expect(snapshot).to.not.match(/jane|balancer/);
    expect(plan.match(/node\d(?= receives no guests)/g)).to.deep.equal(['node3']);
  });

  for (const [type, action, node, counts] of [
    ['migrateall', 'Bulk Migrate', 'pve3', [9, 2, 0]],
    ['suspendall', 'Bulk Suspend', 'pve1', [7, 1, 1]],
  ] as const) {
    it(`balance leaves a node alone during its ${action}, and check answers as before`, async () => {
      const lab = await start(counts);
      const check = () => runCslb(['check'], { env: lab.env, clock: lab.clock() });
      const [guests, answer] = [vmsOn(lab.simulator, node), await check()];
      startTask(lab, node, type);

      expect(await check()).to.deep.equal(answer);
      expect(await output(lab, ['plan'])).to.include(`${node} takes no part until its ${action} has ended`);
      await output(lab, ['balance', '--max-migrations', '1']);
      expect(vmsOn(lab.simulator, node)).to.deep.equal(guests);

      await lab.advance(90_000);
      await output(lab, ['balance', '--max-migrations', '1']);
      expect(vmsOn(lab.simulator, node)).to.not.deep.equal(guests);
    });
  }

  it("balance as root tells an admin's migration from those of an ended drain and an earlier run", async () => {
    const lab = await start([6, 1, 3]);
    const { CSLB_TOKEN_ID: _, CSLB_TOKEN_SECRET: __, ...rest } = lab.env;
    const asRoot = (...args: string[]) =>
      output(lab, args, { ...rest, CSLB_PROXMOX_USER: ROOT.name, CSLB_PROXMOX_PASS: ROOT.password });
    await asRoot('drain', 'pve2', '--yes');
    await asRoot('drain', '--end');
    expect(await asRoot('balance', '--dry-run')).to.not.include('receives no guests');
    await asRoot('balance', '--max-migrations', '1');
    expect(vmsOn(lab.simulator, 'pve2')).to.have.lengthOf(1);
    expect(await asRoot('balance', '--dry-run')).to.not.include('receives no guests');

    startTask(lab, 'pve3', 'qmigrate', '302');
    lab.simulator.control.moveGuest(302, 'pve2');
    await lab.advance(90_000);
    expect(await asRoot('balance', '--dry-run')).to.include('pve3 receives no guests until');
  });
});
