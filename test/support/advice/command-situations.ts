import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { Control } from '../../../simulator/control.ts';
import { balancePolicy, type PolicySpec } from '../lab/lab-objects.ts';
import { MINUTE_MS } from '../maintenance/host-world.ts';
import { ordinaryCluster } from '../maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../maintenance/standalone-command.ts';
import type { ProxmoxPart } from '../scenarios/document.ts';
import { proxmoxDocument } from '../scenarios/proxmox-document.ts';
import { openSite, type SimulatedSite } from './advice-world.ts';
import {
  atStart,
  FULL_NODES,
  NEARLY_FULL_CEPH,
  ONLY_CONTAINERS,
  outdated,
  PAUSING,
  RESETTING,
  SERVING_STORAGE,
  WITH_CONTAINER,
  WITH_GPU,
  WITH_HA_GPU,
} from './clusters.ts';
import { readerOf } from './reader.ts';
import { situation } from './situation.ts';

interface CommandSetup {
  readonly proxmox?: ProxmoxPart;
  /** The arguments of `cslb`. */
  readonly words: string;
  /** The spec in the file of `--policy`. */
  readonly policy?: PolicySpec;
  /** The cause that the output must state. `cslb` prints no reasons. */
  readonly says: RegExp;
  /** When the user presses Ctrl-C, if the command waits. Defaults to an hour. */
  readonly patienceMinutes?: number;
}

type CommandUser = ReturnType<typeof commandUser>;
type CommandWay = (user: CommandUser, control: Control) => Promise<unknown>;

/**
 * Returns a situation of `cslb`. After the way out, `balance` must have made a further migration, and `reboot` must
 * have rebooted each node that it names once, and no other.
 */
function commandSituation(title: string, setup: CommandSetup, ways: Readonly<Record<string, CommandWay>>) {
  return situation(title, ways, async (way, _, folder) => {
    const { users = [] } = ordinaryCluster([]);
    const site = await openSite({ ...proxmoxDocument('lab', setup.proxmox), users });
    try {
      await followAdvice(site, folder, setup, way);
    } finally {
      await site.close();
    }
  });
}

async function followAdvice(site: SimulatedSite, folder: string, setup: CommandSetup, way: CommandWay) {
  const { cluster, control } = site.simulator();
  const cslb = standaloneCommand(site.simulator(), folder, site.pass);
  const policyFile = join(folder, 'policy.yaml');
  const words = setup.policy ? `${setup.words} --policy ${policyFile}` : setup.words;
  writeFileSync(policyFile, JSON.stringify(balancePolicy({ name: 'lab', namespace: 'lab' }, setup.policy)));
  const migrations = () => cluster.tasks().filter(({ source }) => source !== undefined).length;
  await site.pass(MINUTE_MS);
  const givesUpAt = site.clock.now() + (setup.patienceMinutes ?? 60) * MINUTE_MS;
  const { text } = await cslb(words, { stopsWhen: () => site.clock.now() > givesUpAt });
  expect(text).to.match(setup.says);

  const before = migrations();
  await way(commandUser(text, site, { cslb, words, policyFile }), control);
  const [command, ...operands] = setup.words.split(' ');
  if (command === 'balance') return void expect(migrations(), text).to.be.above(before);
  const rebooted = cluster.tasks().flatMap(({ type, node }) => (type === 'stopall' ? [node] : []));
  expect(rebooted, text).to.deep.equal(operands.filter((word) => word.startsWith('pve')));
}

interface Shell {
  readonly cslb: ReturnType<typeof standaloneCommand>;
  /** The arguments that the user has typed. */
  readonly words: string;
  readonly policyFile: string;
}

function commandUser(output: string, site: SimulatedSite, { cslb, words, policyFile }: Shell) {
  const reader = readerOf(output, site);

  async function succeeds(args: string): Promise<void> {
    const { code, text } = await cslb(args);
    expect(code, `After "${output}", cslb ${args} says "${text}"`).to.equal(0);
  }

  return {
    ...reader,
    /** Runs the user's own command again, with further arguments. */
    runsAgain: (...added: readonly string[]) => succeeds([words, ...added].join(' ')),
    /** Runs the printed `cslb` command that has these words. */
    runs: (printed: string) => succeeds(reader.command(printed).replace(/^cslb /, '')),
    editsPolicy(spec: PolicySpec): void {
      const policy = JSON.parse(readFileSync(policyFile, 'utf8'));
      writeFileSync(policyFile, JSON.stringify({ ...policy, spec: { ...policy.spec, ...spec } }));
    },
  };
}

const WITH_THE_FLAG: Readonly<Record<string, CommandWay>> = {
  'with the flag that it asks for': (user) =>
    user.runsAgain(user.reads(/accepts no downtime: add (--[\w-]+)/)),
};

const AT_THE_TIME: Readonly<Record<string, CommandWay>> = {
  async 'when it runs at the time that it names'(user) {
    await user.waitsUntilTheTime();
    await user.runsAgain();
  },
};

export const dryRun = commandSituation(
  'cslb balance with the policy of a dry run',
  { words: 'balance', policy: { mode: 'DryRun' }, says: /dry run/ },
  {
    'with the mode that it names'(user) {
      user.reads(/mode to Automatic/);
      user.editsPolicy({ mode: 'Automatic' });
      return user.runsAgain();
    },
  },
);

export const suspended = commandSituation(
  'cslb balance with a suspended policy',
  { words: 'balance', policy: { suspend: true }, says: /is suspended/ },
  {
    'without the named field'(user) {
      user.reads(/To resume, remove `suspend` from the policy's file/);
      user.editsPolicy({ suspend: false });
      return user.runsAgain();
    },
  },
);

export const stabilizing = commandSituation(
  'cslb balance with a new imbalance',
  { words: 'balance', policy: { stabilization: { window: '5m' } }, says: /imbalance/ },
  AT_THE_TIME,
);

export const outsideWindow = commandSituation(
  'cslb balance outside its window',
  {
    words: 'balance',
    policy: { windows: [{ schedule: '5 12 * * *', duration: '1h', timeZone: 'UTC' }] },
    says: /No window is open/,
  },
  AT_THE_TIME,
);

export const onlyContainers = commandSituation(
  'cslb balance that may not restart containers',
  {
    proxmox: ONLY_CONTAINERS,
    words: 'balance --strategy Optimize --containers never',
    says: /Several guests cannot leave pve1/,
  },
  { 'with the printed flag': (user) => user.runsAgain(user.reads(/set (--containers \w+)/)) },
);

export const pausedGuest = commandSituation(
  'cslb balance whose migration has left a guest paused',
  {
    proxmox: PAUSING,
    words: 'balance',
    policy: { migration: { concurrency: { total: 1 } } },
    says: /is paused/,
  },
  {
    async 'after the printed repair'(user) {
      await user.runsOnNode('qm resume');
      await user.runsAgain();
    },
    async 'after the command that accepts the harm'(user) {
      await user.runs('--accept-harm');
      await user.runsAgain();
    },
  },
);

const AFTER_A_STALL = /Once that is fixed, run this command again with (--\w+)/;
const REBOOT = 'reboot pve3 --yes';

export const container = commandSituation(
  'cslb reboot of a node with a container',
  { proxmox: WITH_CONTAINER, words: REBOOT, says: /restart 301/ },
  WITH_THE_FLAG,
);

export const gpu = commandSituation(
  'cslb reboot of a node whose VM has a GPU',
  { proxmox: WITH_GPU, words: REBOOT, says: /uses devices/ },
  WITH_THE_FLAG,
);

export const haGpu = commandSituation(
  'cslb reboot of a node whose HA guest has a GPU',
  { proxmox: WITH_HA_GPU, words: REBOOT, says: /uses devices/ },
  WITH_THE_FLAG,
);

export const fullNodes = commandSituation(
  'cslb reboot beside full nodes',
  { proxmox: FULL_NODES, words: REBOOT, says: /other nodes lack/ },
  WITH_THE_FLAG,
);

export const servedStorage = commandSituation(
  'cslb reboot of a node that serves a storage',
  { proxmox: SERVING_STORAGE, words: REBOOT, says: /serves the storage tank/ },
  { 'with the printed flag': (user) => user.runsAgain(user.reads(/with (--storage-may-be-off \w+)/)) },
);

export const cephWarning = commandSituation(
  'cslb reboot while Ceph warns',
  { proxmox: NEARLY_FULL_CEPH, words: REBOOT, says: /Ceph reports OSD_NEARFULL/, patienceMinutes: 1 },
  {
    async 'after the printed command'(user) {
      await user.runsOnNode('ceph health mute');
      await user.runsAgain();
    },
  },
);

export const offlineNode = commandSituation(
  'cslb reboot beside an offline node',
  {
    proxmox: outdated({ hotNodes: 2, ...atStart({ nodeOffline: 'pve6' }) }),
    words: REBOOT,
    says: /Not available/,
    patienceMinutes: 1,
  },
  {
    'once that node is back'(user, { setNodeOnline }) {
      setNodeOnline(user.reads(/(\w+) \(the node is offline\).* Bring it back/));
      return user.runsAgain();
    },
  },
);

export const resetNode = commandSituation(
  'cslb reboot after which the node has reset itself',
  { proxmox: RESETTING, words: 'reboot pve3 pve4 --yes', says: /pve3 has reset itself/ },
  {
    async 'after a repair and the printed command'(user, { repairNode }) {
      repairNode(user.reads(/Repair (\w+), and then run/));
      await user.runs('--retry');
    },
    async 'after a repair and the command that its last lines name'(user, { repairNode }) {
      repairNode('pve3');
      await user.runsAgain(user.reads(AFTER_A_STALL));
    },
  },
);

export const lostNode = commandSituation(
  'cslb reboot from which a node does not return',
  {
    proxmox: outdated(atStart({ failBoot: 'pve3' }), ['pve3', 'pve4']),
    words: 'reboot pve3 pve4 --yes',
    says: /did not return/,
  },
  {
    async 'when it runs again after that node has recovered'(user, { setNodeOnline }) {
      setNodeOnline(user.reads(/(\w+) did not return/));
      await user.runsAgain(user.reads(AFTER_A_STALL));
    },
  },
);

export const failedStep = commandSituation(
  "cslb reboot whose user's step has failed",
  { proxmox: outdated(), words: `${REBOOT} --before-reboot false`, says: /exited with code 1/ },
  {
    'when it runs again with a step that succeeds'(user) {
      user.reads(/run this command again, which repeats that step/);
      return user.runsAgain('--before-reboot', 'true');
    },
  },
);
