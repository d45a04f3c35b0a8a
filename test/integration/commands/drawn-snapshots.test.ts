// @extended: It is slow.

import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { drawQuirkyCluster } from '../../support/simulator/quirky-clusters.ts';

const manifest = (kind: string, spec: string) =>
  `{apiVersion: pve-cslb.io/v1alpha1, kind: ${kind}, metadata: {name: lab}, spec: {clusterRef: {name: lab}, ${spec}}}`;
const MOVES_ALL = 'migration: {containers: Restart, localDisks: true}';
const POLICY = manifest('BalancePolicy', `mode: DryRun, tolerance: 1%, ${MOVES_ALL}`);
const withMaintenance = (spec: string) => `${POLICY}\n---\n${manifest('NodeMaintenance', spec)}`;

/** The commands that work on a snapshot, each with its input. */
const QUESTIONS: Readonly<Record<string, readonly [args: readonly string[], input: string]>> = {
  'default plan': [['plan'], manifest('BalancePolicy', 'mode: DryRun')],
  plan: [['plan', '-o', 'json'], POLICY],
  check: [['check', '-o', 'json'], POLICY],
  drain: [['plan'], withMaintenance('action: Drain, nodes: [pve1]')],
  reboot: [['plan'], withMaintenance("action: Reboot, nodes: ['*'], guestsThatCannotMove: Shutdown")],
};

describe('a plain snapshot', () => {
  const labs = liveLabs();

  async function answers(source: readonly string[], env: Readonly<Record<string, string>> = {}) {
    const found: Record<string, Awaited<ReturnType<typeof runCslb>>> = {};
    for (const [name, [args, stdin]] of Object.entries(QUESTIONS))
      found[name] = await runCslb([...args, '--policy', '-', ...source], { env, stdin });
    return found;
  }

  async function expectLiveAnswers(env: Readonly<Record<string, string>>) {
    const snapshot = (await runCslb(['snapshot'], { env })).stdout;
    const live = await answers([], env);

    expect(snapshot).not.to.include('PRIVATE');
    const recorded = await answers(['--snapshot', labs.save('lab.json', snapshot)]);
    expect(recorded).to.deep.equal(live);
    for (const [name, { stdout, stderr }] of Object.entries(live))
      expect(stdout, name + stderr).to.include('pve1');
    return { live, snapshot };
  }

  for (let seed = 1; seed <= 40; seed += 1) {
    it(`of drawn cluster ${seed} has no secret, and gives the live plan, check and previews${searchUnless(seed === 2)}`, async () => {
      const { scenario, disturb } = drawQuirkyCluster(seed);
      const { simulator, env, advance } = await labs.start(scenario);
      disturb(simulator.control);
      await advance(20_000);
      await expectLiveAnswers(env);
    });
  }

  it("keeps another tool's mark in a guest's notes, but not the notes", async () => {
    const config = { description: 'The password is PRIVATE. Managed by Terraform.' };
    const guests = [100, 101, 102].map((vmid) => vm(vmid, 'pve1', 16, { config }));
    const { env } = await labs.start({
      ...drawQuirkyCluster(1).scenario,
      guests,
      replication: [],
      backupJobs: [],
    });
    const { live } = await expectLiveAnswers(env);

    expect(live.drain?.stdout).to.include('Terraform');
  });
});
