import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { blocksOf } from '../documentation/documented-blocks.ts';
import type { LiveLabs } from './live-lab.ts';
import { type CslbRun, runCslb } from './run-cslb.ts';

type GuestDocument = NonNullable<ScenarioDocument['guests']>[number];

export const MIB = 2 ** 20;
export const HOUR_MS = 3_600_000;
export const NODES = ['pve1', 'pve2', 'pve3'].map((name) => ({ name, cpus: 8, memory: '32Gi' }));
const STORAGES = [
  { name: 'local-zfs', type: 'zfspool', content: 'images,rootdir', size: '2Ti' },
  { name: 'nas', type: 'nfs', content: 'images,rootdir', shared: true, size: '8Ti' },
] as const;

/** Returns guests of one node that use nearly all of their memory. The VMIDs count up from `firstVmid`. */
export function guestsOn(
  node: string,
  firstVmid: number,
  gibibytes: readonly number[],
  { type = 'qemu', storage = 'nas', ...more }: Partial<GuestDocument> & { readonly storage?: string } = {},
): GuestDocument[] {
  return gibibytes.map((size, at) => ({
    vmid: firstVmid + at,
    name: `g${firstVmid + at}`,
    type,
    node,
    cpus: 2,
    memory: `${size}Gi`,
    config: { onboot: 1 },
    demand: { cpu: 0.1, memory: `${Math.round(size * 980)}Mi` },
    disks: [{ storage, size: '8Gi' }],
    ...more,
  }));
}

export const LOCAL_CONTAINER = { type: 'lxc', storage: 'local-zfs' } as const;

export type ScheduledSite = Awaited<ReturnType<typeof openScheduledSite>>;

/** Starts three nodes of 32 GiB, and runs `cslb init` on a machine called `tools`, as the home lab guide does. */
export async function openScheduledSite(labs: LiveLabs, scenario: Partial<ScenarioDocument>) {
  const users = [{ name: 'root@pam', password: 'sesame' }];
  const lab = await labs.start({ nodes: NODES, storages: [...STORAGES], users, ...scenario });
  await lab.advance(900_000);
  const { simulator } = lab;
  const env = { HOME: labs.folder, HOSTNAME: 'tools' };
  const run = (args: readonly string[], typed?: readonly string[]) =>
    runCslb(args, { env, clock: lab.clock(), ...(typed && { typed }) });
  const login = ['--endpoint', simulator.url, '--ca-file', lab.env.CSLB_CA_FILE ?? ''];
  const init = await run(['init', simulator.url, ...login, '--maintenance'], ['sesame', 'y']);
  expect(init.code, init.stderr).to.equal(0);
  const policyFile = join(labs.folder, '.config/cslb/policy.yaml');
  const crontab = blocksOf('docs/guides/home-lab.md', 'crontab').join();
  const [, line = ''] = /^\*\/15 \* \* \* \* cslb (.*)$/m.exec(crontab) ?? [];
  /** Runs the guide's crontab line once. */
  const cron = () => run(line.split(' '));
  return {
    ...lab,
    env,
    run,
    cron,
    /** Runs a command, and interrupts it as Ctrl-C does once `isDue` holds. */
    runUntil(args: readonly string[], isDue: () => boolean) {
      const stop = new AbortController();
      const clock = lab.clock(async (milliseconds) => {
        await lab.advance(milliseconds);
        if (isDue()) stop.abort(new Error('interrupted'));
      });
      return runCslb(args, { env, clock, signal: stop.signal });
    },
    policyFile,
    setMode: (mode: string) =>
      writeFileSync(
        policyFile,
        readFileSync(policyFile, 'utf8').replace(/^ {2}mode: \w+/m, `  mode: ${mode}`),
      ),
    addToSpec: (text: string) => appendFileSync(policyFile, `  ${text}\n`),
    migrationTasks: () => simulator.cluster.tasks().filter(({ type }) => /^(q|vz)migrate$/.test(type)),
    /** Runs the crontab line at fixed times, and returns the runs that printed something or exited with another code than 0. */
    async mailsDuring(hours: number, stepHours: number, beforeRun?: (hour: number) => void) {
      const start = simulator.clock.now();
      const mails: (CslbRun & { readonly hour: number })[] = [];
      for (let hour = 0; hour < hours; hour += stepHours) {
        beforeRun?.(hour);
        await lab.advance(Math.max(0, start + (hour + stepHours) * HOUR_MS - simulator.clock.now()));
        const result = await cron();
        if (result.code !== 0 || result.stdout + result.stderr !== '') mails.push({ ...result, hour });
      }
      return mails;
    },
  };
}
