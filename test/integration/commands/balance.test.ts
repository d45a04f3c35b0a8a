// @extended: It is slow.
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { checkoutProgram } from '../../support/commands/cslb-program.ts';
import { type LiveLab, liveLabs } from '../../support/commands/live-lab.ts';
import { type CslbRun, runCslb } from '../../support/commands/run-cslb.ts';

const ARGS = ['balance', '--tolerance', '0.3'];

describe('cslb balance', () => {
  const labs = liveLabs();

  function run(
    { env, clock }: LiveLab,
    args: readonly string[] = ARGS,
    more: Readonly<Record<string, string>> = {},
  ): Promise<CslbRun> {
    return runCslb(args, { env: { ...env, ...more }, clock: clock() });
  }

  function posts({ simulator }: LiveLab): readonly string[] {
    return simulator
      .requests()
      .filter(({ method }) => method !== 'GET')
      .map(({ path }) => path);
  }

  it('migrates until the cluster is balanced, and then nothing more @core', async () => {
    const lab = await labs.start();
    const first = await run(lab);
    // The load averages of the nodes lag behind.
    await lab.advance(3_600_000);
    const second = await run(lab);

    expect(first).to.deep.include({ code: 0, stderr: '' });
    expect(first.stdout).to.match(/1 of 1 migration succeeded\.\n$/);
    expect(second).to.deep.include({ code: 0, stderr: '' });
    expect(second.stdout).to.match(/^The imbalance of [\d.]+% is within the tolerance of 30\.0%\.\n$/);
    expect(posts(lab)).to.have.lengthOf(1);
  });

  it('reports in JSON what it did', async () => {
    const lab = await labs.start();
    const { code, stdout } = await run(lab, [...ARGS, '-o', 'json', '-q']);
    const report = JSON.parse(stdout);

    expect(code).to.equal(0);
    expect(report).to.deep.include({ good: true, dryRun: false, found: 'Imbalanced' });
    expect(report.migrations).to.have.lengthOf(1);
    expect(report.migrations[0]).to.deep.include({
      vmid: 101,
      source: 'pve1',
      target: 'pve3',
      outcome: 'Succeeded',
    });
  });

  it('migrates nothing in a dry run, whichever source asks for it @core', async () => {
    const lab = await labs.start();
    const file = labs.save('cslb.yaml', 'dry_run: true\n');
    const runs = [
      await run(lab, [...ARGS, '--dry-run']),
      await run(lab, ARGS, { CSLB_DRY_RUN: 'true' }),
      await run(lab, [...ARGS, '-c', file]),
    ];

    for (const { code, stdout } of runs) {
      expect(code).to.equal(0);
      expect(stdout).to.include('pve1 → pve3').and.to.include('nothing migrates');
    }
    expect(posts(lab)).to.deep.equal([]);
    expect(readdirSync(labs.folder)).not.to.include('state');
  });

  it('compares the current CPU loads with Optimize, and reads no history of guests', async () => {
    const guest = { type: 'qemu', node: 'pve1', cpus: 8, memory: '2Gi', demand: { cpu: 6 } } as const;
    const lab = await labs.start({ guests: [100, 101, 102].map((vmid) => ({ ...guest, vmid })) });
    const { code } = await run(lab, 'balance --strategy Optimize --percent-cpu 1 --percent-mem 0'.split(' '));

    expect(code).to.equal(0);
    expect(posts(lab)).to.have.lengthOf(2);
    expect(lab.simulator.requests().filter(({ path }) => /qemu.*rrddata/.test(path))).to.deep.equal([]);
  });

  it('migrates nothing under a policy without a mode, and says how to change that', async () => {
    const lab = await labs.start();
    const spec = { clusterRef: { name: 'lab' } };
    const policy = {
      apiVersion: 'pve-cslb.io/v1alpha1',
      kind: 'BalancePolicy',
      metadata: { name: 'lab' },
      spec,
    };
    const { code, stdout } = await run(lab, [
      'balance',
      '--policy',
      labs.save('lab.json', JSON.stringify(policy)),
    ]);

    expect(code).to.equal(0);
    expect(stdout).to.include('pve1 → pve3').and.include("set a policy's mode to Automatic");
    expect(posts(lab)).to.deep.equal([]);
  });

  it('names its own options if it gives advice', async () => {
    // Only an exchange of guests evens out pve1 and pve3.
    const guests = ['20Gi', '20Gi', '10Gi', '10Gi'].map((memory, at) => ({
      vmid: 100 + at,
      type: 'qemu' as const,
      node: at < 2 ? 'pve1' : 'pve3',
      cpus: 2,
      memory,
      demand: { cpu: 0.1, memory },
    }));
    const lab = await labs.start({ guests });
    const between = await run(lab, [...ARGS, '--exclude-node', 'pve2', '--exclude-vmid', '999']);

    expect(between.stdout + between.stderr)
      .to.match(/Optimize would take the spread from \d+ to \d+ points.*: try --strategy Optimize\./)
      .and.include('In the exclusions, `vmids` ')
      .and.not.match(/spec\.|status\.|BalancePolicy/);
  });

  it('leaves its migrations to the next run, if it is not to wait', async () => {
    const lab = await labs.start();
    const begun = await run(lab, [...ARGS, '--no-wait']);
    const followed = await run(lab);

    expect(begun.code).to.equal(0);
    expect(begun.stdout).to.include('1 migration in flight; the next run follows it.');
    expect(followed.code).to.equal(0);
    expect(followed.stdout).to.include("qemu/101 'db-1' pve1 → pve3: Migrated.");
    expect(posts(lab)).to.have.lengthOf(1);
  });

  it('works on a cluster only once at a time', async () => {
    const lab = await labs.start();
    const runs = await Promise.all([run(lab), run(lab), run(lab)]);
    const refused = runs.filter(({ code }) => code === 1);

    expect(refused).to.have.lengthOf(2);
    for (const { stdout } of refused) expect(stdout).to.match(/^Another run of cslb is in progress[^\n]+\n$/);
    expect(posts(lab)).to.have.lengthOf(1);
  });

  it('leaves its migrations to the next run when it is stopped', async () => {
    const lab = await labs.start();
    const { env, advance } = lab;
    const stop = new AbortController();
    // The command first sleeps after its migration has started.
    const sleep = async () => {
      stop.abort(new Error('Received SIGINT'));
      stop.signal.throwIfAborted();
    };
    const stopped = await runCslb(ARGS, { env, clock: lab.clock(sleep), signal: stop.signal });
    await advance(600_000);
    const followed = await run(lab);

    expect(stopped.code).to.equal(1);
    expect(stopped.stderr).to.match(/1 migration goes on, and the next run follows it\.\n/);
    expect(followed.code).to.equal(0);
    expect(followed.stdout).to.include("qemu/101 'db-1' pve1 → pve3: Migrated.");
    expect(posts(lab)).to.have.lengthOf(1);
  });

  it('can be called as pve-cslb', async () => {
    const program = join(labs.folder, 'pve-cslb');
    symlinkSync(fileURLToPath(new URL('../../../src/main.ts', import.meta.url)), program);
    const call = (...args: readonly string[]) => promisify(execFile)(process.execPath, [program, ...args]);

    expect((await call('--help')).stdout).to.include('Usage: cslb balance');
    expect((await call('--version')).stdout).to.match(/^cslb \d/);
  });

  it('writes long output to a pipe without truncating it', async () => {
    const idle = { type: 'lxc', cpus: 1, memory: '16Mi', demand: { cpu: 0, memory: '1Mi' } } as const;
    const containers = {
      count: 900,
      firstVmid: 1000,
      name: 'c-{n}',
      node: ['pve1', 'pve2', 'pve3'],
      ...idle,
    };
    const lab = await labs.start({ guestGroups: [containers] });
    const { binary, args, environment } = checkoutProgram([]);
    // The reader is still busy with the first byte when the pipe is full.
    const toSlowReader = ['-c', '"$0" "$@" | { head -c 1; cat; }', binary];
    const cslb = spawn('sh', [...toSlowReader, ...args, ...ARGS, '--dry-run', '--output', 'json'], {
      env: { ...environment, ...lab.env },
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    const answer = await text(cslb.stdout);

    expect(answer.length).to.be.above(65_536);
    expect(JSON.parse(answer).plan.skipped).to.have.lengthOf.above(800);
  });

  it('migrates although the disk of its log is full, and reports it', async () => {
    const lab = await labs.start();
    const { binary, args, environment } = checkoutProgram([]);
    const toFullDisk = ['-c', 'exec "$0" "$@" >/dev/full', binary];
    const cslb = spawn('sh', [...toFullDisk, ...args, ...ARGS, '--no-wait'], {
      env: { ...environment, ...lab.env },
    });
    const ended = once(cslb, 'close');
    const said = await text(cslb.stderr);

    expect(await ended).to.deep.equal([1, null]);
    expect(said).to.match(/^cslb: The output cannot be written: ENOSPC[^\n]+\n$/);
    expect(posts(lab)).to.have.lengthOf(1);
  });

  const runs = { version: 1, identity: 'lab', uid: 'a', runs: 1 };
  const records: Readonly<Record<string, string>> = {
    'broken JSON': '{"version": 1, ',
    'no status': JSON.stringify(runs),
    'a status with wrong types': JSON.stringify({
      ...runs,
      status: { history: 3, migrations: [{ vmid: 'x' }] },
    }),
  };
  for (const [what, text] of Object.entries(records)) {
    it(`explains what to do about a record with ${what}`, async () => {
      const lab = await labs.start();
      const { code, stderr } = await run(lab, [...ARGS, '--state', labs.save('state.json', text)]);

      expect(code).to.equal(2);
      expect(stderr).to.match(/^cslb: [^\n]+state\.json: is not a valid cslb state file[^\n]+\n$/);
      expect(stderr).to.include('forgets its history');
      expect(posts(lab)).to.deep.equal([]);
    });
  }

  it('says in one line that its record cannot be read', async () => {
    const lab = await labs.start();
    const file = labs.save('state.json', '');
    const nowhere = await run(lab, [...ARGS, '--state', join(file, 'state.json')]);

    expect(nowhere.code).to.equal(2);
    expect(nowhere.stderr).to.match(/^cslb: [^\n]+\n$/);
    expect(posts(lab)).to.deep.equal([]);
  });
});
