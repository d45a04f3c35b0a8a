// @extended
import { join } from 'node:path';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { ordinaryCluster, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { nodeEnvironment, withNodeShells } from '../../support/proxmox-node/simulated-nodes.ts';

const HOUR_MS = 3_600_000;
const DAY_MS = 86_400_000;
const RESCHEDULE = 'This run migrates nothing because of the backup job: schedule it at another time';

describe('the commands, in the minute of a backup job', () => {
  const labs = liveLabs();

  async function startLab(schedule: string) {
    const guests = [100, 101, 102, 103, 104, 105, 106, 200, 300].map((vmid) =>
      vm(vmid, `pve${String(vmid)[0]}`, 8),
    );
    const { judge: _, ...scenario } = ordinaryCluster(guests, {
      ...withNodeShells(),
      backupJobs: [{ id: 'all', schedule }],
    });
    const lab = await labs.start(scenario);
    await lab.advance(DAY_MS - (lab.simulator.clock.now() % DAY_MS));
    return lab;
  }

  it('name the job in a plan, also from an anonymised snapshot', async () => {
    const { env } = await startLab('daily');
    const file = join(labs.folder, 'lab.json');
    await runCslb(['snapshot', '--anonymise', file], { env });
    const outputs = [await runCslb(['plan'], { env }), await runCslb(['plan', '--snapshot', file])];
    const jobs = outputs.map(({ stdout }) => /backup\s+job\s+'(\w+)',\s+scheduled/.exec(stdout)?.[1]);
    expect(jobs).to.deep.equal(['all', 'backup1']);
  });

  it('wait for a job that starts with every run of the timer, and then balance', async () => {
    const { env, clock } = await startLab('*/15');
    const { stdout, code } = await runCslb(['balance', '--max-migrations', '1'], { env, clock: clock() });
    expect(stdout).to.match(
      /Waiting until .*, because backup job 'all', scheduled for .* is pending.*Plan, imbalance/s,
    );
    expect(code).to.equal(0);
  });

  it('read a schedule with a space and an asterisk over pvesh', async () => {
    const lab = await startLab('mon..sun *:00');
    const node = await nodeEnvironment(lab.simulator, labs.folder, 'pve1');
    const env = { ...node.env, XDG_STATE_HOME: labs.folder };
    const args = ['balance', '--dry-run', '--proxmox-backend', 'local', '-o', 'json'];
    const { stdout } = await runCslb(args, { env, clock: lab.clock() }).finally(node.stop);
    expect(JSON.parse(stdout).message).to.include("backup job 'all', scheduled for");
  }).timeout(120_000);

  it('do not wait for a frequent job with --no-wait after a run that found the cluster balanced', async () => {
    const { env, clock, simulator } = await startLab('hourly');
    await runCslb(['balance', '--exclude-node', 'pve1'], { env, clock: clock() });
    const start = simulator.clock.now();
    const { stdout, code } = await runCslb(['balance', '--no-wait'], { env, clock: clock() });
    expect(stdout).to.include(RESCHEDULE).and.not.include('Waiting');
    expect(simulator.clock.now() - start).to.be.below(10_000);
    expect(code).to.equal(0);
  });

  for (const keepsState of [true, false]) {
    it(`balance in every run with --no-wait that meets a frequent job, ${keepsState ? 'with' : 'without'} the last state file`, async () => {
      const { env, clock, advance, simulator } = await startLab('hourly');
      const totalMigrations = [];
      for (const run of ['first', 'second']) {
        await runCslb(['balance', '--no-wait', '--quiet', '--max-migrations', '1'], {
          env: keepsState ? env : { ...env, XDG_STATE_HOME: join(labs.folder, run) },
          clock: clock(),
        });
        await advance(HOUR_MS - (simulator.clock.now() % HOUR_MS));
        totalMigrations.push(simulator.cluster.tasks().filter(({ source }) => source !== undefined).length);
      }
      expect(totalMigrations).to.deep.equal([1, 2]);
    });
  }

  for (const [hours, found, isReported] of [
    [20, 'no work', false],
    [23, 'no work', true],
    [12, 'work', false],
    [13, 'work', false],
    [14, 'work', true],
  ] as const) {
    it(`${isReported ? 'name the job' : 'print nothing'} with --quiet ${hours} hours after a run that found ${found}`, async () => {
      const { env, clock, advance } = await startLab(`${found === 'work' ? '0,' : ''}${hours}:00`);
      const flags = found === 'work' ? [] : ['--exclude-node', 'pve1'];
      expect((await runCslb(['balance', ...flags], { env, clock: clock() })).code).to.equal(0);
      const cronDelayMs = 1_000;
      await advance(hours * HOUR_MS + cronDelayMs);
      const { stderr } = await runCslb(['balance', '--quiet'], { env, clock: clock() });
      expect(stderr).to.match(isReported ? /schedule it at another time/ : /^$/);
    });
  }

  for (const state of ['due', 'running']) {
    it(`tell a nightly run to avoid a job that is ${state}, even with --quiet`, async () => {
      const { env, clock, advance, simulator } = await startLab('daily');
      async function runNight(...flags: readonly string[]) {
        if (state === 'running') {
          simulator.control.backupJob('pve1', { durationMs: 300_000 });
          await advance(180_000);
        }
        return runCslb(['balance', ...flags], { env, clock: clock() });
      }
      const first = await runNight();
      await advance(DAY_MS);
      const second = await runNight('--quiet');

      expect(first.stdout).to.include(RESCHEDULE).and.not.include('goes on after');
      expect(second.stderr).to.include(RESCHEDULE);
      expect([first.code, second.code]).to.deep.equal([0, 0]);
      expect((await runCslb(['plan'], { env })).stdout).to.not.match(/This\s+run/);
    });
  }

  it('print nothing with --quiet in the first run, or within 12 hours of the last run', async () => {
    const { env, clock, advance } = await startLab('0,11:00');
    for (const pauseMs of [0, 11 * HOUR_MS]) {
      await advance(pauseMs);
      const { code, stdout, stderr } = await runCslb(['balance', '--quiet'], { env, clock: clock() });
      expect([code, stdout, stderr]).to.deep.equal([0, '', '']);
    }
    expect((await runCslb(['balance'], { env, clock: clock() })).stdout).to.include(RESCHEDULE);
  });

  it('say even with --quiet that nothing migrates because the jobs cannot be listed', async () => {
    const { env, clock, simulator } = await startLab('daily');
    simulator.control.addFault({
      matches: { path: /cluster\/backup$/ },
      times: Number.POSITIVE_INFINITY,
      effect: { kind: 'nullData' },
    });
    const { code, stderr } = await runCslb(['balance', '--quiet'], { env, clock: clock() });
    expect(stderr).to.include('the backup jobs could not be read').and.include('pvesh get /cluster/backup');
    expect(code).to.equal(0);
  });

  it('leave the migrations to the next run if the job is rare', async () => {
    const { env, clock } = await startLab('daily');
    const { stdout } = await runCslb(['balance', '-o', 'json'], { env, clock: clock() });
    expect(JSON.parse(stdout).message).to.include("backup job 'all', scheduled for");
  });
});
