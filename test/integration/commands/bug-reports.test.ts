// @extended: It is slow.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect } from 'chai';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { readSnapshot } from '../../../src/commands/connection/loaded-cluster.ts';
import { previewPlan } from '../../../src/commands/plan/plan-preview.ts';
import { BUG_NOTICE } from '../../../src/commands/terminal/terminal-logger.ts';
import { examineInBackground, REFRESH_MS } from '../../../src/commands/ui/plan-feed.ts';
import { createProxmoxClient, type ProxmoxClient } from '../../../src/proxmox/client/client.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

const REPORT = `cslb: x is undefined\n${BUG_NOTICE}`;
const ignore = () => undefined;

function fail(): never {
  throw new TypeError('x is undefined');
}

describe('a command that goes on after a programming error', () => {
  const labs = liveLabs();

  /** Returns a cluster with an empty node, in which Cslb finds no migration. */
  async function loadStuckCluster() {
    const guests = [100, 101, 102, 103].map(
      (vmid) => ({ vmid, type: 'qemu', node: `pve${1 + (vmid % 2)}`, cpus: 1, memory: '16Gi' }) as const,
    );
    const { env } = await labs.start({ guests });
    const { stdout } = await runCslb(['snapshot'], { env });
    const io = recordedIo({ onBug: ignore });
    return { cluster: await readSnapshot(labs.save('lab.json', stdout), io), written: io.written };
  }

  it('reports it once if it occurs in the comparison with Optimize', async () => {
    const { cluster, written } = await loadStuckCluster();
    const placement = { ...cluster.policy.spec.placement, drainNodes: ['pve1'] };
    const spec = { ...cluster.policy.spec, strategy: 'Cslb', placement } as const;
    const broken = { ...cluster, policy: { ...cluster.policy, spec }, onSearching: fail };
    const { plan } = await previewPlan(broken, [], 'ReadIfFew');
    await previewPlan(broken, [], 'ReadIfFew');
    expect(plan.advice?.message).to.include('Optimize could not be compared');
    expect(written.stderr).to.equal(REPORT);
  });

  it('reports it if cslb ui meets it while it reads guests in the background', async () => {
    const { cluster, written } = await loadStuckCluster();
    const broken = { ...cluster, examine: fail };
    examineInBackground(broken)(broken);
    await nextTurn();
    expect(written.stderr).to.equal(REPORT);
  });

  it('reports it if cslb ui meets it while it reads the cluster again', async () => {
    const lab = await labs.start({ guests: [] });
    const stop = new AbortController();
    let refreshes = 0;
    const clock = lab.clock(async (milliseconds) => {
      if (milliseconds === REFRESH_MS) refreshes += 1;
      if (refreshes > 1) stop.abort();
      await nextTurn();
    });
    const io = recordedIo({ env: lab.env, clock, signal: stop.signal, onBug: ignore });
    const openProxmox: typeof createProxmoxClient = (connection): ProxmoxClient => {
      const client = createProxmoxClient(connection);
      return { ...client, get: (...request) => (refreshes > 0 ? fail() : client.get(...request)) };
    };
    expect(await runCommandLine(['ui', '--no-browser'], { ...io, openProxmox }, COMMANDS)).to.equal(0);
    expect(io.written.stderr).to.equal(REPORT);
  });
});
