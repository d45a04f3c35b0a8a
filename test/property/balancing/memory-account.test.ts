// @extended: It is slow.

import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import fc from 'fast-check';
import type { ClusterView } from '../../../simulator/cluster-view.ts';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { sumBy } from '../../../src/lib/collections.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { host, policyArguments } from '../../support/commands/memory-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { sampledRuns } from '../../support/properties/searches.ts';

const NODE_GIB = 64;
const RESERVE = 0.05;
const RELIEVE_ABOVE = 0.85;

const guest = fc.record({
  type: fc.constantFrom('qemu' as const, 'qemu' as const, 'qemu' as const, 'lxc' as const),
  gib: fc.constantFrom(4, 8, 12, 16),
  usedFraction: fc.constantFrom(0.4, 0.7, 1),
  // A Windows VM holds all of its memory, or the minimum down to which its balloon may shrink it.
  config: fc.constantFrom<Readonly<Record<string, string | number>>>(
    {},
    { balloon: 0 },
    { ostype: 'win11', balloon: 0 },
    { ostype: 'win11' },
    { ostype: 'win11', balloon: 2048 },
  ),
  allowsKsm: fc.boolean(),
});

const node = (fills: readonly number[], ksmShares: readonly number[] = [0, 0.2, 0.4, 0.6]) =>
  fc.record({
    ksmShare: fc.constantFrom(...ksmShares),
    cacheGib: fc.constantFrom(0, 8, 32),
    /** How much of the node's memory its guests may be configured with. */
    fill: fc.constantFrom(...fills),
    guests: fc.array(guest, { minLength: 12, maxLength: 12 }),
  });

// The first node is full, and the others have about as much room as its guests need.
const mixes = fc.record({
  version: fc.constantFrom('8.4' as const, '9.2' as const),
  nodes: fc.tuple(node([0.93], [0, 0.4, 0.6, 0.7]), node([0.3, 0.5, 0.6]), node([0.5, 0.7, 0.93])),
  /** Whether some VMs take no part in KSM, so that nothing shows whose pages are merged. */
  isUneven: fc.boolean(),
  task: fc.constantFrom('Balance', 'Drain', 'Overfill'),
  parallel: fc.constantFrom(1, 3),
});
type Mix = typeof mixes extends fc.Arbitrary<infer T> ? T : never;

/** A drain of full VMs whose merged pages no balloon driver shows, to nodes without room for all of them. */
function hiddenPages(version: Mix['version'], cacheGib: 0 | 32): [Mix] {
  const vm = { type: 'qemu', gib: 8, usedFraction: 1, config: { balloon: 0 }, allowsKsm: true } as const;
  const guests = Array.from({ length: 7 }, () => vm);
  const target = { ksmShare: 0, cacheGib, fill: 0.5, guests };
  const source = { ksmShare: 0.6, cacheGib, fill: 0.93, guests };
  return [{ version, nodes: [source, target, target], isUneven: false, task: 'Drain', parallel: 1 }];
}

function scenarioOf({ version, nodes, isUneven }: Mix): Partial<ScenarioDocument> {
  return {
    cluster: { version },
    migrationBandwidth: '4Gi',
    nodes: nodes.map(({ ksmShare, cacheGib }, at) =>
      host(`pve${at + 1}`, NODE_GIB, { ksmShare, ...(cacheGib > 0 && { zfsCache: `${cacheGib}Gi` }) }),
    ),
    guests: nodes.flatMap(({ fill, guests }, at) => {
      let leftGib = fill * NODE_GIB;
      return guests.flatMap(({ type, gib, usedFraction, config, allowsKsm }, position): GuestDocument[] => {
        const heldGib = type === 'qemu' && config.ostype ? gib : gib * usedFraction;
        if (heldGib > leftGib) return [];
        leftGib -= heldGib;
        const demand = { cpu: 0.1, memory: `${Math.round(gib * usedFraction * 1024)}Mi` };
        const options = { ...config, ...(isUneven && !allowsKsm && { 'allow-ksm': 0 }) };
        const placed = { vmid: 100 * (at + 1) + position, node: `pve${at + 1}` };
        return [
          {
            ...placed,
            type,
            cpus: 2,
            memory: `${gib}Gi`,
            demand,
            ...(type === 'qemu' && { config: options }),
          },
        ];
      });
    }),
  };
}

function specOf({ version, nodes, task, parallel }: Mix) {
  const cacheGib = Math.max(...nodes.map((each) => each.cacheGib));
  const drain = { drainNodes: ['pve1'], overfill: task === 'Overfill' ? 'Allow' : 'Never' };
  return {
    mode: 'Automatic',
    maxMigrations: 30,
    weights: { cpu: 0, memory: 1 },
    relieveAbove: { memory: `${100 * RELIEVE_ABOVE}%` },
    migration: { containers: 'Restart', concurrency: { total: parallel, perNode: parallel } },
    placement: { reserve: { memory: `${100 * RESERVE}%` }, ...(task !== 'Balance' && drain) },
    ...(version === '8.4' && cacheGib > 0 && { load: { zfsCache: `${cacheGib}Gi` } }),
  };
}

/** Returns how full a node truly is once the guests on their way have arrived, before KSM merges any of them. */
function fillOf(cluster: ClusterView, target: string): number {
  const view = cluster.nodes().find(({ name }) => name === target);
  if (view === undefined) throw new Error(`there is no node ${target}`);
  const running = cluster.tasks().filter((task) => task.target === target && task.endTime === undefined);
  const arriving = cluster
    .guests()
    .filter(({ vmid, node }) => node !== target && running.some((task) => task.vmid === vmid));
  const presentBytes = view.memoryUsedBytes - view.zfsCacheBytes - view.memoryArrivedBytes;
  return (presentBytes + sumBy(arriving, (each) => each.hostMemoryBytes)) / view.memoryTotalBytes;
}

describe('cslb balance, with any mix of KSM, ZFS cache and balloon drivers on Proxmox VE 8 and 9', () => {
  const labs = liveLabs();

  it('fills no target beyond its limit @sampled', async () => {
    const runs = sampledRuns(12);
    const fills: number[] = [];
    const property = fc.asyncProperty(mixes, async (mix) => {
      const { simulator, env, clock } = await labs.start(scenarioOf(mix));
      const { cluster } = simulator;
      const found: number[] = [];
      cluster.onTask(({ target }) => target !== undefined && found.push(fillOf(cluster, target)));
      const args = ['balance', ...policyArguments(labs, specOf(mix))];
      const { stdout, stderr } = await runCslb([...args, '-o', 'json'], {
        env: { ...env, XDG_STATE_HOME: mkdtempSync(join(labs.folder, 'state-')) },
        clock: clock(),
      });
      expect(stdout, stderr).to.include('"migrations"');
      // The threshold is judged by estimates. The reserve also holds if nothing shows whose pages are merged.
      const limit = mix.task === 'Overfill' || mix.isUneven ? 1 - RESERVE : RELIEVE_ABOVE;
      expect(Math.max(0, ...found)).to.be.at.most(limit);
      expect(cluster.violations()).to.deep.equal([]);
      fills.push(...found);
    });
    const examples = [hiddenPages('9.2', 0), hiddenPages('9.2', 32), hiddenPages('8.4', 32)];
    await fc.assert(property, { examples, ...runs, endOnFailure: true, unbiased: true });
    expect(fills.filter((fill) => fill > 0.75)).to.have.length.above(runs.numRuns / 4);
  });
});
