// @extended: It reboots whole clusters, with a real sshd and Ansible.

import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'chai';
import { ensureControlPlane } from '../../scripts/tools/control-plane.mjs';
import { findCondition } from '../../src/api/condition-updates.ts';
import { waitingGate } from '../../src/api/gates.ts';
import { sharedControlPlane } from '../support/control-plane/shared-control-plane.ts';
import { blocksOf, expectShown, transcriptsOf } from '../support/documentation/documented-blocks.ts';
import {
  PATCH_NIGHT_COMMANDS as COMMANDS,
  PATCH_NIGHT,
  PATCH_NIGHT_RECIPES,
} from '../support/documentation/patch-night-commands.ts';
import {
  type CommandWorld,
  openCommandWorld,
  openQuickCommandWorld,
} from '../support/maintenance/command-world.ts';
import { ordinaryCluster, vm } from '../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../support/maintenance/standalone-command.ts';
import { createReaper, type Reaper } from '../support/processes/reaper.ts';
import { type CommandResult, runCommand } from '../support/processes/run-command.ts';
import { waitFor } from '../support/processes/wait-for.ts';
import {
  createSshUser,
  type SshUser,
  skipWithoutSsh,
  startSshServer,
} from '../support/proxmox-node/ssh-server.ts';
import { ANSIBLE, skipWithoutAnsible } from '../support/third-party/ansible.ts';

const RECIPES = fileURLToPath(new URL('../../examples/patch-night', import.meta.url));
const NODES = ['pve1', 'pve2', 'pve3'];
/** The programs of a node that only note their call. */
const PROGRAMS = ['apt-get', 'ceph', 'systemctl'];
/** The only real programs on a node's PATH. The stand-ins and Ansible need them. */
const HARMLESS_PROGRAMS = ['python3', 'sh', 'sleep', 'tee', 'uname'];
/** The programs that could take this machine down. They are stand-ins for the user's own shell too. */
const POWER_PROGRAMS = ['halt', 'init', 'kexec', 'poweroff', 'reboot', 'shutdown', 'systemctl', 'telinit'];
/** What would get past the stand-ins: a program's full path, and Ansible's modules that search for such a program. */
const BYPASS = /(?<!#!)\/s?bin\/\w+|^[ -]*(\w+\.\w+\.)?(reboot|shutdown):/m;
const UNATTENDED = [
  'apt-get update --error-on=any',
  'apt-get -y -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold dist-upgrade',
];

const CLUSTER = ordinaryCluster([vm(100, 'pve1', 4)]);

describe('the recipes of the patch night guide @root', function () {
  this.timeout(900_000);
  let folder: string;
  let reaper: Reaper;
  let user: SshUser;
  let world: CommandWorld;

  before(async function () {
    skipWithoutSsh(this);
    const recipes = globSync(`${RECIPES}/*.{sh,yml}`).map((file) => readFileSync(file, 'utf8'));
    for (const text of [...recipes, ...Object.values(COMMANDS)]) expect(text).to.not.match(BYPASS);
    folder = mkdtempSync(join(tmpdir(), 'patch-'));
    reaper = createReaper(folder);
    user = await createSshUser(folder);
    const bin = join(folder, 'node-bin');
    mkdirSync(bin);
    for (const name of PROGRAMS) {
      const script = `#!/bin/sh\necho "$NODE ${name} $*" | tee -a '${folder}/calls'\ntest ! -e '${folder}/broken'\n`;
      writeFileSync(join(bin, name), script, { mode: 0o755 });
    }
    for (const name of HARMLESS_PROGRAMS) symlinkSync(`/usr/bin/${name}`, join(bin, name));
    for (const name of POWER_PROGRAMS)
      writeFileSync(join(user.bin, name), '#!/bin/sh\nexit 1\n', { mode: 0o755 });
    const ports: Record<string, number> = {};
    for (const node of NODES)
      ports[node] = (await startSshServer(user, { NODE: node, PATH: bin }, reaper)).port;
    // No name may lead to this machine's own sshd.
    user.configure({ ...ports, '*': ports.pve1 ?? expect.fail('There is no server.') });
    // The sessions run on this machine, whose real programs must stay out of reach.
    for (const name of PROGRAMS) {
      const found = await runCommand('ssh', ['root@pve1', `command -v ${name}`], user.env);
      expect(found.stdout.trim(), found.stderr).to.equal(join(bin, name));
    }
    expect((await runCommand('ssh', ['root@pve1', 'echo "$PATH"'], user.env)).stdout.trim()).to.equal(bin);
  });

  after(async () => {
    await reaper?.reap();
  });

  beforeEach(() => {
    writeFileSync(join(folder, 'calls'), '');
    rmSync(join(folder, 'broken'), { force: true });
  });

  afterEach(() => world.close());

  const calls = () => readFileSync(join(folder, 'calls'), 'utf8').split('\n').filter(Boolean);
  const rebooted = () =>
    world
      .simulator()
      .cluster.tasks()
      .filter(({ type }) => type === 'stopall')
      .map(({ node }) => node);

  /** Expects that every node has rebooted once, and has had these calls before the next node had any. */
  function expectOnEachNode(expected: (node: string) => readonly string[]): void {
    expect(rebooted()).to.have.members(NODES);
    const order = [...new Set(calls().map((call) => call.slice(0, call.indexOf(' '))))];
    expect(order).to.have.members(NODES);
    expect(calls()).to.deep.equal(order.flatMap((node) => expected(node).map((call) => `${node} ${call}`)));
    expect(world.simulator().cluster.violations()).to.deep.equal([]);
  }

  /** Returns the arguments of a `cslb` command as a shell splits them, with the recipes at `./`. */
  async function argumentsOf(command: string): Promise<readonly string[]> {
    const { stdout } = await runCommand('sh', ['-c', `printf '%s\\n' ${command}`], {
      PATH: process.env.PATH,
    });
    return stdout.trim().replaceAll('./', `${RECIPES}/`).split('\n').slice(1);
  }

  async function runWithOperator(command: string) {
    return await world.run(await argumentsOf(command), { env: user.env, typed: ['y'] });
  }

  /** Runs the lines in one shell in the recipes' directory, and returns what they print. */
  async function runInShell(...lines: readonly string[]): Promise<string> {
    const script = [`cd '${RECIPES}'`, ...lines].join('\n').replaceAll('pve-cslb-system', world.namespace);
    const { code, stdout, stderr } = await runCommand('sh', ['-e', '-c', script], {
      PATH: `${await ensureControlPlane(process.env)}:${user.env.PATH}`,
      HOME: folder,
      KUBECONFIG: (await sharedControlPlane()).adminKubeconfig,
    });
    expect(code, stdout + stderr).to.equal(0);
    return stdout;
  }

  it('update all nodes over SSH, and then reboot only the node that has got a kernel', async () => {
    world = await openQuickCommandWorld(CLUSTER);
    await runCommand('sh', ['-c', COMMANDS.updateAll], user.env);
    expect(calls()).to.deep.equal(
      NODES.flatMap((node) => [`${node} apt-get update`, `${node} apt-get -y dist-upgrade`]),
    );
    world.simulator().control.installKernel('pve2', '7.0.9-1-pve');
    const cslb = standaloneCommand(world.simulator(), folder, world.pass);
    const { code } = await cslb(await argumentsOf(COMMANDS.rebootOutdated), { typed: ['y'] });
    expect([code, rebooted()]).to.deep.equal([0, ['pve2']]);
  });

  it('update each drained node over SSH, and print what the guide shows', async () => {
    world = await openQuickCommandWorld(CLUSTER);
    const cslb = standaloneCommand(world.simulator(), folder, world.pass);
    const { code, stdout, stderr } = await cslb(await argumentsOf(COMMANDS.updateDrained), {
      env: user.env,
      typed: ['y'],
    });
    expect(code, stdout + stderr).to.equal(0);
    expectOnEachNode(() => ['apt-get update', 'apt-get -y dist-upgrade']);
    expectShown(stdout, blocksOf(PATCH_NIGHT, 'text')[0]);
  });

  it('remove noout from one host by hand', async () => {
    world = await openCommandWorld(CLUSTER);
    await runInShell(COMMANDS.unsetNoout);
    expect(calls()).to.deep.equal(['pve1 ceph osd unset-group noout pve1']);
  });

  it('reboot a node once its gate is passed with kubectl, and not before', async () => {
    world = await openCommandWorld(CLUSTER);
    await runInShell(COMMANDS.apply);
    await world.pass(600_000);
    expect(rebooted()).to.deep.equal([]);
    expect(await runInShell(COMMANDS.checkReady)).to.include('patch-night condition met');
    const output = await runInShell(
      COMMANDS.waitForGate,
      COMMANDS.readId,
      COMMANDS.readGate,
      COMMANDS.passGate,
    );
    expectShown(output, transcriptsOf(PATCH_NIGHT)[0]?.output);
    await world.pass(1_200_000);
    expect(rebooted()).to.deep.equal(['pve2']);
    expect(await runInShell(COMMANDS.readGate)).to.equal('AfterReboot pve2');
  });

  it('set noout for one host at a time, after its updates, and show their output in kubectl cslb', async () => {
    world = await openQuickCommandWorld(CLUSTER);
    const { code, stdout, stderr } = await runWithOperator(COMMANDS.withNoout);
    expect(code, stdout + stderr).to.equal(0);
    expect(stdout).to.include(`pve2 ${UNATTENDED[1]}\n`);
    expectOnEachNode((node) => [
      ...UNATTENDED,
      `ceph osd set-group noout ${node}`,
      `ceph osd unset-group noout ${node}`,
    ]);
  });

  it('neither upgrade nor reboot a node whose package lists cannot be updated', async () => {
    world = await openQuickCommandWorld(CLUSTER);
    writeFileSync(join(folder, 'broken'), '');
    expect((await runWithOperator(COMMANDS.unattended)).code).to.equal(3);
    expect(calls()).to.have.lengthOf(1);
    expect(rebooted()).to.deep.equal([]);
  });

  it('list the guest that had yet to return when its maintenance was deleted', async () => {
    world = await openCommandWorld(CLUSTER);
    const { stdout } = await runWithOperator('cslb reboot pve1 --yes --return --before-reboot false');
    expect(stdout).to.include(COMMANDS.listLeftGuests.replace('pve-cslb-system', world.namespace));
    await runInShell('kubectl delete -n pve-cslb-system nmaint --all --wait=false');
    const listEvents = async () => {
      await world.pass(10_000);
      return await runInShell(COMMANDS.listLeftGuests);
    };
    expect(await waitFor('an Event', listEvents, Boolean)).to.include('/qemu/100/migrate --target pve1');
  });

  describe('with Ansible', () => {
    before(function () {
      skipWithoutAnsible(this);
    });

    /** Runs the playbook. Virtual time passes meanwhile, but not while a gate waits for the playbook. */
    async function runPlaybook(): Promise<CommandResult> {
      const { adminKubeconfig } = await sharedControlPlane();
      const tools = await ensureControlPlane(process.env);
      const inventory = join(folder, 'inventory.ini');
      writeFileSync(inventory, blocksOf(PATCH_NIGHT_RECIPES, 'ini')[0] ?? '');
      // By default, Ansible looks for a task's result a thousand times a second.
      writeFileSync(join(folder, '.ansible.cfg'), '[defaults]\ninternal_poll_interval = 0.05\n');
      const files: Readonly<Record<string, string>> = {
        'inventory.ini': inventory,
        'playbook.yml': join(RECIPES, 'playbook.yml'),
      };
      const [, ...args] = COMMANDS.playbook.split(' ').map((word) => files[word] ?? word);
      const variables = { cslb_namespace: world.namespace, poll_seconds: 4 };
      let hasEnded = false;
      const ended = runCommand(ANSIBLE, [...args, '--extra-vars', JSON.stringify(variables)], {
        PATH: `${tools}:${user.env.PATH}`,
        HOME: folder,
        GOGC: process.env.GOGC,
        LC_ALL: 'C.UTF-8',
        KUBECONFIG: adminKubeconfig,
        ANSIBLE_PIPELINING: 'true',
        ANSIBLE_SSH_ARGS: '-o ControlMaster=no',
        ANSIBLE_REMOTE_TMP: join(folder, 'remote'),
      }).finally(() => {
        hasEnded = true;
      });
      /** Whether the next move is the operator's. */
      async function isOperatorsTurn(): Promise<boolean> {
        const [maintenance] = await world.maintenances();
        if (!maintenance) return false;
        const gate = waitingGate(maintenance);
        if (gate) return Object.values(maintenance.metadata.annotations ?? {}).includes(gate.id);
        const { conditions } = maintenance.status ?? {};
        return (['Complete', 'Stalled'] as const).every(
          (type) => findCondition(conditions, type)?.status !== 'True',
        );
      }
      while (!hasEnded) {
        await waitFor(
          'the playbook has made its move',
          async () => hasEnded || (await isOperatorsTurn()),
          Boolean,
        );
        await world.pass(10_000);
      }
      return await ended;
    }

    it('pass both gates of each node, and remove the maintenance', async () => {
      world = await openCommandWorld(CLUSTER);
      const { code, stdout, stderr } = await runPlaybook();
      expect(code, stdout.slice(-3_000) + stderr).to.equal(0);
      expectOnEachNode(() => [...UNATTENDED, 'systemctl is-system-running --wait']);
      expect(await world.maintenances()).to.deep.equal([]);
    });

    it('fail the gate and reboot no node if a task fails', async () => {
      world = await openCommandWorld(CLUSTER);
      writeFileSync(join(folder, 'broken'), '');
      const { code, stdout } = await runPlaybook();
      expect(code, stdout.slice(-3_000)).to.equal(2);
      expect(calls()).to.have.lengthOf(1);
      await world.pass(600_000);
      expect((await world.maintenances())[0]?.status?.gate).to.include({ state: 'Failed' });
      expect(rebooted()).to.deep.equal([]);
    });
  });
});
