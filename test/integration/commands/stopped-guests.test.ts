// @extended
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect } from 'chai';
import { readSnapshot } from '../../../src/commands/connection/loaded-cluster.ts';
import { planningFor } from '../../../src/commands/plan/loaded-planning.ts';
import { REFRESH_MS } from '../../../src/commands/ui/plan-feed.ts';
import { NO_OTHER_MIGRATIONS } from '../../../src/migrations/migration-context.ts';
import { planPolicy } from '../../../src/policy/evaluation/plan-policy.ts';
import { planStatusFields } from '../../../src/policy/status/plan-status.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { type LiveLab, liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { policySpec } from '../../support/policies/policy-spec.ts';
import { nodeEnvironment, withNodeShells } from '../../support/proxmox-node/simulated-nodes.ts';

const BALANCE = [
  'balance',
  '--policy',
  'packaging/debian/policy.yaml',
  '--strategy',
  'Optimize',
  '-o',
  'json',
];
const UNEVEN = [7, 1, 1];

describe('the history of stopped guests', function () {
  this.timeout(120_000);
  const labs = liveLabs();

  /** Starts three nodes of 64 GiB with so many running and retired VMs of 8 GiB. A VMID begins with its node's number. */
  function startLab(running: readonly number[], retired: readonly number[]) {
    const vms = (counts: readonly number[], base: number, traits = {}) =>
      counts.flatMap((length, node) =>
        Array.from({ length }, (_, at) => vm(base * (node + 1) + at, `pve${node + 1}`, 8, traits)),
      );
    const guests = [...vms(running, 100), ...vms(retired, 1_000, { status: 'stopped' })];
    const { judge: _, ...scenario } = ordinaryCluster(guests, withNodeShells());
    return labs.start(scenario);
  }

  /** Returns the VMID of each request for a retired VM's statistics. */
  function readVmids({ simulator }: LiveLab): readonly number[] {
    return simulator
      .requests()
      .flatMap(({ path }) => /(\d{4})\/rrddata$/.exec(path)?.[1] ?? [])
      .map(Number);
  }

  async function balance({ env, clock }: LiveLab, ...args: readonly string[]) {
    return JSON.parse((await runCslb([...BALANCE, ...args], { env, clock: clock() })).stdout);
  }

  it('is not read in a balanced cluster @core', async () => {
    const lab = await startLab([3, 3, 3], [8, 8, 8]);
    expect(await runCslb(['plan', '--exit-code'], { env: lab.env })).to.include({ code: 0 });
    expect(readVmids(lab)).to.deep.equal([]);
  });

  it('is read neither on a source, nor on a target that has room for all its guests', async () => {
    const lab = await startLab(UNEVEN, [6, 6, 2]);
    expect((await balance(lab)).plan.migrations).to.have.length(4);
    expect([...new Set(readVmids(lab))]).to.have.members([2000, 2001, 2002, 2003, 2004, 2005]);
  });

  it('gives the plan of HTTPS over pvesh, where each load of the API takes a second', async () => {
    const lab = await startLab(UNEVEN, [15, 15, 15]);
    const node = await nodeEnvironment(lab.simulator, labs.folder, 'pve1');
    const now = Math.floor(lab.simulator.clock.now() / 1_000);
    const loads = labs.save('loads', '');
    writeFileSync(join(labs.folder, 'bin/nice'), `#!/bin/sh\nprintf x >>'${loads}'\nexec "$@"\n`);
    writeFileSync(
      join(labs.folder, 'bin/date'),
      `#!/bin/sh\nread -r x <'${loads}'\necho $((${now} + \${#x}))\n`,
    );
    const env = { ...node.env, XDG_STATE_HOME: labs.folder };

    const { plan } = await balance({ ...lab, env }, '--proxmox-backend', 'local').finally(node.stop);

    expect(plan?.migrations)
      .to.have.length(4)
      .and.deep.equal((await balance(lab)).plan.migrations);
    expect(readFileSync(loads, 'utf8').length).to.be.below(35);
  });

  it('is read for the other guests if the first guests have no statistics', async () => {
    const lab = await startLab(UNEVEN, [0, 10, 0]);
    lab.simulator.control.addFault({
      matches: { path: /200[0-2]\/rrddata$/ },
      times: 100,
      effect: { kind: 'nullData' },
    });
    const { migrations } = (await balance(lab)).plan;
    expect(migrations.map(({ target }: { target: string }) => target)).to.include('pve2');
  });

  it('is named as the cause if it cannot be read', async () => {
    const lab = await startLab(UNEVEN, [0, 7, 7]);
    lab.simulator.control.addFault({
      matches: { path: /\d{4}\/rrddata$/ },
      times: 100,
      effect: { kind: 'nullData' },
    });
    expect((await balance(lab)).message)
      .to.include('which are stopped and whose history could not be read')
      .and.not.match(/may start again|for a week/);
  });

  it('is read again by cslb ui only for the guests that have run meanwhile', async () => {
    const lab = await startLab(UNEVEN, [0, 7, 0]);
    const stop = new AbortController();
    const started = [2000, 2001, 2002, 2003, 2004, 2005];
    const counts: number[] = [];
    const clock = lab.clock(async (milliseconds) => {
      if (milliseconds !== REFRESH_MS) return await nextTurn();
      if (counts.push(readVmids(lab).length) === 4) stop.abort();
      for (const vmid of started)
        lab.simulator.control.setGuestStatus(vmid, counts.length === 2 ? 'running' : 'stopped');
      await lab.advance(120_000);
    });

    await runCslb(['ui', '--no-browser', '--strategy', 'Optimize'], {
      env: lab.env,
      clock,
      signal: stop.signal,
    });

    expect(readVmids(lab).slice(counts[0])).to.have.members(started);
  });

  it('is read for the targets of a waiting plan, although the latest plan moves nothing', async () => {
    const lab = await startLab(UNEVEN, [7, 7, 0]);
    const file = join(labs.folder, 'lab.json');
    await runCslb(['snapshot', file], { env: lab.env });
    async function plan(tolerance: string, status = {}) {
      const loaded = await readSnapshot(file, recordedIo());
      const spec = policySpec({ mode: 'Approve', strategy: 'Optimize', tolerance });
      const request = {
        spec,
        status,
        others: NO_OTHER_MIGRATIONS,
        unavailableTargets: [],
        isRequested: false,
      };
      return await planPolicy(planningFor(loaded), { ...request, inventory: loaded.inventory }, {});
    }
    const waiting = planStatusFields((await plan('20%')).plan, '1-waiting', '2026-01-01T00:00:00Z');

    const latest = await plan('90%', waiting);

    expect(latest.plan.migrations).to.deep.equal([]);
    for (const { commitments } of [latest.cluster, latest.clusterWithCooldowns])
      expect(commitments?.dormantVmids).to.include(2000).and.not.include(1000);
  });
});
