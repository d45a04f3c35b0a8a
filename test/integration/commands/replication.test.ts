// @extended: It is slow.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { policyArguments } from '../../support/commands/memory-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { harmWorlds } from '../../support/maintenance/harm-world.ts';
import { answerWith, failReads, outdatedCluster } from '../../support/maintenance/host-world.ts';
import { container, HA, ON_ZFS } from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';

const CAUSE = 'No common base snapshot on volume(s) zfs:subvol-102-disk-0';
const ERROR = `${CAUSE}\nPlease remove the problematic volume(s) from the replication target or delete and re-create the whole job 102-0`;
const NAMED =
  /The replication of ct-102 \(102\) to pve2 fails, so [^.]+\. Its error: No common base snapshot/;
const UNKNOWN = 'It is unknown whether the replication of 102 works';
const STATE_PATH = /^\/nodes\/[^/]+\/replication$/;
const PREVIEW = 'drain pve1 --dry-run --restart-containers';

describe('the commands with a replicated container', () => {
  const labs = liveLabs();

  async function start(
    jobs: readonly { readonly guest: number; readonly target: string; readonly error?: string }[],
    traits: Partial<GuestDocument> = {},
  ) {
    const vmids = [...new Set(jobs.map(({ guest }) => guest))];
    const guests = vmids.map((vmid) => container(vmid, 'pve1', 4, { ...ON_ZFS, ...traits }));
    const lab = await labs.start(outdatedCluster(guests, { replication: jobs }));
    return { ...lab, cslb: standaloneCommand(lab.simulator, labs.folder, lab.advance) };
  }
  const broken = (traits?: Partial<GuestDocument>) =>
    start([{ guest: 102, target: 'pve2', error: ERROR }], traits);
  const drainPolicy = () =>
    policyArguments(labs, {
      migration: { containers: 'Restart', replicatedDisks: true },
      placement: { drainNodes: ['pve1'] },
    });

  it('name a failing job and its error in the preview, the plan and the check, which still answers yes', async () => {
    const { cslb } = await broken();

    const [preview, plan] = [await cslb(PREVIEW), await cslb(['plan', ...drainPolicy()])];
    const [check, json] = [await cslb('check'), await cslb('check -o json')];

    expect(preview.text).to.match(NAMED).and.include('restart the container for nothing');
    expect(plan.text).to.match(NAMED);
    expect(check.text).to.match(NAMED).and.include('a restart there loses all changes since 20');
    expect(JSON.parse(json.stdout).notes[0]).to.match(NAMED);
    expect([preview.code, check.code]).to.deep.equal([0, 0]);
  });

  it("put the note after a migration's reason, as a sentence of its own", async () => {
    const { cslb } = await broken();

    const { stdout } = await cslb(['plan', ...drainPolicy(), '-o', 'json']);

    expect(JSON.parse(stdout).migrations[0].reason).to.match(/^pve1 .*[^.]\. The replication of ct-102/);
  });

  it('say nothing about a job that works, and nothing in a preview about a job to another target', async () => {
    const { cslb } = await start([
      { guest: 102, target: 'pve2' },
      { guest: 102, target: 'pve3', error: ERROR },
    ]);
    const policy = policyArguments(labs, { exclusions: { nodes: ['pve3'] } });

    const { text } = await cslb([...PREVIEW.split(' '), ...policy]);

    expect(text)
      .to.include('102 ct-102')
      .and.not.match(/replication of/);
  });

  it('describe three failing jobs, list the others, and read the state once for all guests of the node', async () => {
    const jobs = Array.from({ length: 8 }, (_, at) => ({ guest: 102 + at, target: 'pve2', error: ERROR }));
    const { cslb, simulator } = await start(jobs);

    const { text } = await cslb('check');

    expect(text.match(/to pve2 fails/g)).to.have.length(3);
    expect(text).to.include('The replication of 105, 106, 107, 108, 109 is not current either');
    expect(simulator.requests().filter(({ path }) => STATE_PATH.test(path))).to.have.length(1);
  });

  it('name a job that has never completed a run', async () => {
    const { cslb, simulator } = await start([{ guest: 102, target: 'pve2' }]);
    answerWith(simulator, STATE_PATH, [
      { id: '102-0', guest: 102, target: 'pve2', fail_count: 0, last_sync: 0 },
    ]);

    expect((await cslb('check')).text).to.include('has not completed a run yet');
    expect((await cslb(PREVIEW)).text).to.include('the migration copies all its disks');
  });

  for (const [fault, effect] of [
    ['is forbidden', { kind: 'answer', status: 403, reason: 'Permission check failed', body: '' }],
    ['is malformed', { kind: 'nullData' }],
    ['times out', { kind: 'answer', status: 596, reason: 'Connection timed out', body: '' }],
  ] as const) {
    it(`say that the state is unknown, and go on, if its read ${fault}`, async () => {
      const { cslb, simulator } = await start([{ guest: 102, target: 'pve2' }]);
      simulator.control.addFault({ matches: { method: 'GET', path: STATE_PATH }, times: 1_000, effect });

      const [check, preview] = [await cslb('check'), await cslb(PREVIEW)];

      expect([check.code, preview.code], check.text + preview.text).to.deep.equal([0, 0]);
      expect(check.text).to.include(UNKNOWN);
      expect(preview.text).to.include(UNKNOWN);
    });
  }

  it('drain the node although the state cannot be read', async () => {
    const { cslb, simulator } = await start([{ guest: 102, target: 'pve2' }]);
    failReads(simulator, STATE_PATH);

    const { code, text } = await cslb('drain pve1 --yes --restart-containers');

    expect(code, text).to.equal(0);
  });

  it('name the job from a snapshot, without its error if anonymised, and as unknown if the snapshot lacks it', async () => {
    const { cslb } = await broken();
    const [plain, anonymous] = [join(labs.folder, 'plain.json'), join(labs.folder, 'anonymous.json')];
    await cslb(['snapshot', plain]);
    await cslb(['snapshot', anonymous, '--anonymise']);
    const recorded = JSON.parse(readFileSync(plain, 'utf8'));
    delete recorded.responses['/nodes/pve1/replication'];
    const notesOf = async (file: string) =>
      JSON.parse((await runCslb(['check', '--snapshot', file, '-o', 'json'])).stdout).notes.join(' ');

    expect(await notesOf(plain)).to.match(NAMED);
    expect(await notesOf(anonymous)).to.match(/\(102\) to \S+ fails, so a restart there loses/);
    expect(readFileSync(anonymous, 'utf8')).not.to.include('No common base');
    expect(await notesOf(labs.save('old.json', JSON.stringify(recorded)))).to.include(UNKNOWN);
  });

  for (const [kind, traits] of [
    ['a container', {}],
    ['an HA container', HA],
  ] as const) {
    it(`say that a failed migration has restarted ${kind}`, async () => {
      const { cslb, simulator } = await broken(traits);
      const failedAt = () => simulator.cluster.tasks().find(({ type }) => type === 'vzmigrate')?.endTime;
      const stopsWhen = () => simulator.clock.now() > (failedAt() ?? Number.POSITIVE_INFINITY) + 120_000;

      const { text } = await cslb('drain pve1 --yes --restart-containers', { stopsWhen });

      expect(text).to.include(`${CAUSE}. The container was restarted on its source.`);
      expect(simulator.cluster.guests()[0]).to.include({ node: 'pve1', status: 'running' });
    });
  }

  it('move a guest back at once whose job has failed while its target rebooted', async () => {
    const { cslb, simulator } = await start([{ guest: 102, target: 'pve2' }]);
    const failed = { guest: 102, fail_count: 1, last_sync: 1, error: 'exit code 255' };
    answerWith(
      simulator,
      STATE_PATH,
      ['pve1', 'pve2'].map((target) => ({ ...failed, target })),
    );

    const { code, text } = await cslb('reboot pve1 --yes --restart-containers --return');

    expect(code, text).to.equal(0);
    expect(simulator.cluster.tasks().filter(({ type }) => type === 'vzmigrate')).to.have.length(2);
    expect(simulator.cluster.guests()[0]).to.include({ node: 'pve1', status: 'running' });
  });
});

describe('the operator with a container whose replication fails', () => {
  const open = harmWorlds();

  it("names the job in a maintenance's preview, a plan and SurvivesNodeLoss, until it works again", async () => {
    const replication = [{ guest: 102, target: 'pve2', error: ERROR }];
    const migration = { containers: 'Restart', replicatedDisks: true };
    const scenario = outdatedCluster([container(102, 'pve1', 4, ON_ZFS)], { replication });
    const world = await open(scenario, { suspend: true, nodes: ['pve1'], migration });
    const survives = () => findCondition(world.policy().conditions, 'SurvivesNodeLoss');

    await world.minutes(3, () => world.status().preview !== undefined);
    expect(world.status().preview?.notes[0]?.message).to.match(NAMED);

    world.removeMaintenance();
    world.balance({ mode: 'Approve', migration, placement: { failures: 1, drainNodes: ['pve1'] } });
    await world.minutes(6);
    expect(world.policy().plan?.migrations[0]?.reason).to.match(NAMED);
    expect(survives()?.message).to.match(NAMED);

    world.control.failReplication(102, undefined);
    await world.minutes(15);
    expect(survives()?.message).not.to.include('replication of');
  });
});
