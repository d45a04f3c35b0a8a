import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { API_VERSION } from '../../../src/api/resource.ts';
import { serviceId } from '../../../src/balancing/model/high-availability.ts';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { createProxmoxClient } from '../../../src/proxmox/client/client.ts';
import { trueNodes } from '../closed-loop/true-loads.ts';
import { recordedIo } from '../commands/command-io.ts';
import { OPERATOR_TOKEN } from '../lab/balance-scenario.ts';
import { type SocketlessCluster, startSocketlessCluster } from '../soak/sites/socketless-cluster.ts';
import { commandClock } from '../virtual-time/command-clock.ts';
import { createVirtualClock } from '../virtual-time/virtual-clock.ts';

/** Labs whose HA guests have a home node, and a user who runs `cslb` there and pastes the commands that it prints. */

export const MIGRATE = { options: { ha: { shutdown_policy: 'migrate' } } } as const;

const STEP_MS = 20_000;
const MAX_RUN_MS = 4 * 3_600_000;

export interface HomeRules {
  readonly version?: '8.4' | '9.1' | '9.2';
  /** Returns the nodes of the rule for the guests of one home, such as `pve1:2`. */
  nodesOf(home: string): readonly string[];
  readonly strict?: boolean;
}

/** A rule that prefers the home, and then the next of three nodes. */
export const homeThenNext = (home: string) => [`${home}:2`, `pve${(Number(home.at(-1)) % 3) + 1}:1`];
export const homeOnly = (home: string) => [home];

/** Gives each HA guest its node as a home, by a group on 8.4 and by a rule on later versions. */
export function withHomes(
  guests: readonly GuestDocument[],
  { version = '9.2', nodesOf, strict = false }: HomeRules,
): Pick<ScenarioDocument, 'cluster' | 'guests' | 'ha'> {
  const cluster = { name: 'lab', version };
  const managed = guests.filter(({ ha }) => ha);
  const homes = [...Map.groupBy(managed, ({ node }) => node)].map(([home, some]) => ({
    name: `home-${home}`,
    nodes: nodesOf(home),
    resources: some.map(({ type = 'qemu', vmid }) => serviceId({ type, vmid })),
  }));
  if (version !== '8.4')
    return {
      cluster,
      guests,
      ha: { rules: homes.map((home) => ({ ...home, type: 'node-affinity', strict })) },
    };
  return {
    cluster,
    guests: guests.map((guest) =>
      guest.ha ? { ...guest, ha: { ...guest.ha, group: `home-${guest.node}` } } : guest,
    ),
    ha: { groups: homes.map(({ name, nodes }) => ({ name, nodes, restricted: strict })) },
  };
}

/** Returns the commands in a message. */
export function commandsIn(text: string): readonly string[] {
  return [...text.matchAll(/`((?:for id|ha-manager|pvesh) [^`]+)`/g)].map(([, command = '']) => command);
}

/** Runs a command in a real shell, and applies the calls of `ha-manager` and `pvesh` to the simulated cluster. */
export function paste({ cluster, control }: Pick<SocketlessCluster, 'cluster' | 'control'>, command: string) {
  const script = `ha-manager() { echo "$*"; }; pvesh() { echo "$*"; }; ${command}`;
  for (const call of execFileSync('bash', ['-c', script], { encoding: 'utf8' }).trim().split('\n')) {
    const [, policy] = /^set \/cluster\/options --ha shutdown_policy=(\w+)$/.exec(call) ?? [];
    const [, id, failback, state] =
      /^set (\w+:\d+) (?:--failback ([01])|--state (stopped))$/.exec(call) ?? [];
    const [, name, nofailback] = /^groupset (\S+) --nofailback ([01])$/.exec(call) ?? [];
    const [, change, node] = /^crm-command node-maintenance (enable|disable) (\S+)$/.exec(call) ?? [];
    const service = [...cluster.guests.values()].find((guest) => serviceId(guest) === id)?.service;
    const group = cluster.ha.groups.find((each) => each.name === name);
    if (policy) control.setOptions({ ha: { shutdown_policy: policy } });
    else if (node) control.setMaintenance(node, change === 'enable');
    else if (service && state) service.resource = { ...service.resource, state: 'stopped' };
    else if (service && cluster.ha.groupsMigrated)
      service.resource = { ...service.resource, failback: failback === '1' };
    else if (group) Object.assign(group, { nofailback: nofailback === '1' });
    else throw new Error(`Proxmox refuses: ${call}`);
  }
}

export async function openHaLab(scenario: ScenarioDocument) {
  const clock = createVirtualClock(Date.UTC(2026, 0, 4));
  const proxmox = await startSocketlessCluster(scenario, { ...clock, sleep: async () => undefined });
  const { cluster } = proxmox;
  let peakMemory = 0;

  async function pass(milliseconds: number): Promise<void> {
    await clock.advance(milliseconds);
    proxmox.settle();
    peakMemory = Math.max(peakMemory, ...trueNodes(cluster).map(({ memory }) => memory));
  }

  /** Runs several commands that share their state file. */
  async function withStateFile<T>(
    use: (cslb: (words: string, spec?: object) => ReturnType<typeof run>) => Promise<T>,
  ) {
    const home = mkdtempSync(join(tmpdir(), 'cslb-ha-'));
    try {
      return await use((words, spec = {}) => run(home, words, spec));
    } finally {
      rmSync(home, { recursive: true });
    }
  }

  async function run(home: string, words: string, spec: object) {
    const policy = join(home, 'policy.json');
    const manifest = { apiVersion: API_VERSION, kind: 'BalancePolicy', metadata: { name: 'lab' } };
    writeFileSync(policy, JSON.stringify({ ...manifest, spec: { clusterRef: { name: 'lab' }, ...spec } }));
    const stop = new AbortController();
    const endTime = clock.now() + MAX_RUN_MS;
    const io = recordedIo({
      env: { HOME: home, CSLB_TOKEN_ID: OPERATOR_TOKEN.id, CSLB_TOKEN_SECRET: OPERATOR_TOKEN.secret },
      typed: ['y'],
      signal: stop.signal,
      clock: commandClock(clock, async (milliseconds) => {
        await pass(Math.max(milliseconds, STEP_MS));
        if (clock.now() > endTime) stop.abort(new Error('Interrupted'));
      }),
    });
    const endpoints = proxmox.urls.flatMap((url) => ['--proxmox-node', url]);
    const instant = commandClock(clock, async () => undefined);
    const code = await runCommandLine(
      [...words.split(' '), '--policy', policy, ...endpoints],
      {
        ...io,
        openProxmox: (connection) =>
          createProxmoxClient({ ...connection, clock: instant }, () => proxmox.transport),
      },
      COMMANDS,
    );
    return { code, text: io.written.stdout.replaceAll(/\s+/g, ' '), ...io.written };
  }

  await pass(20 * 60_000);
  return {
    cluster,
    control: proxmox.control,
    now: () => clock.now(),
    /** Runs `cslb` under a policy with this spec and with a new state file, and answers its question with yes. */
    cslb: (words: string, spec?: object) => withStateFile((cslb) => cslb(words, spec)),
    withStateFile,
    pass,
    paste: (command: string) => paste(proxmox, command),
    /** The highest share of its memory that a node has truly used so far. */
    peakMemory: () => peakMemory,
    nodesInMaintenanceMode: () =>
      [...cluster.nodes.values()].filter(({ maintenanceMode }) => maintenanceMode).map(({ name }) => name),
    migrations: () => cluster.tasks.all().flatMap(({ migration }) => migration ?? []),
    /** The guests that do not run on the node where they began. */
    displaced: () =>
      (scenario.guests ?? [])
        .filter(({ vmid, node }) => {
          const guest = cluster.guests.get(vmid);
          return guest?.node !== node || guest.status !== 'running';
        })
        .map(({ vmid }) => vmid),
  };
}

/** Returns the highest share in the lines "fills memory" of a preview. */
export function fullestInPreview(text: string): number {
  return Math.max(
    0,
    ...[...text.matchAll(/pve\d to ([\d.]+)%/g)].map(([, percent]) => Number(percent) / 100),
  );
}
