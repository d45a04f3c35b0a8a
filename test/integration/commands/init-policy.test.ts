// @extended
import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { withWindowsVm } from '../../support/closed-loop/sized-cluster.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';

const OWN_POLICY = `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab},
  spec: {clusterRef: {name: lab}, tolerance: 77%}}`;

describe('the policy of cslb init', () => {
  const labs = liveLabs();
  const configFile = () => join(labs.folder, 'config.yaml');
  const initPolicy = () => join(labs.folder, 'policy.yaml');
  const edit = (file: string, pattern: RegExp, text: string) =>
    writeFileSync(file, readFileSync(file, 'utf8').replace(pattern, text));
  const addAboveInit = (line: string) => edit(configFile(), /^policy:/m, `${line}\npolicy:`);

  async function startLab() {
    const lab = await labs.start({ ...withWindowsVm(), users: [{ name: 'root@pam', password: 'sesame' }] });
    const { url, caCertificate } = lab.simulator;
    const attempt = ([command = '', ...args]: readonly string[]) =>
      runCslb([command, '--config-file', configFile(), ...args], {
        env: { HOME: labs.folder },
        clock: lab.clock(),
      });
    async function run(...args: readonly string[]): Promise<string> {
      const { code, stdout, stderr } = await attempt(args);
      expect(code, stderr).to.equal(0);
      return stdout + stderr;
    }
    const login = [
      '--password-file',
      labs.save('password', 'sesame'),
      '--ca-file',
      labs.save('ca.pem', caCertificate),
    ];
    return { ...lab, run, attempt, init: () => run('init', url, '--endpoint', url, '--yes', ...login) };
  }

  it("keeps a stopped VM's room for a user who follows the next steps", async () => {
    const { init, run, simulator, advance } = await startLab();
    expect(await init())
      .to.include(`cslb plan --config-file ${configFile()}`)
      .and.include(`rm -f ${configFile()} ${join(labs.folder, 'policy.yaml')}`);
    edit(initPolicy(), /mode: Approve/, 'mode: Automatic');
    simulator.control.setGuestStatus(100, 'stopped');
    await advance(600_000);

    expect(await run('balance'))
      .to.include('pve1 has committed its free memory to windows (100)')
      .and.not.include('dry run');
  });

  it("neither replaces, uses nor removes a user's policy.yaml", async () => {
    const own = labs.save('policy.yaml', OWN_POLICY);
    expect(await (await startLab()).init())
      .to.include('policy-2.yaml')
      .and.include('tolerance 20%')
      .and.not.include(own);
    expect(readFileSync(own, 'utf8')).to.equal(OWN_POLICY);
  });

  it('keeps its edits when init runs again', async () => {
    const { init } = await startLab();
    await init();
    appendFileSync(join(labs.folder, 'policy.yaml'), '  tolerance: 66%\n');
    expect(await init())
      .to.include('everything is already set up')
      .and.include('tolerance 66%');
  });

  it('gives way to a policy that a script appends to the configuration file', async () => {
    const { init } = await startLab();
    await init();
    appendFileSync(configFile(), `policy: ${labs.save('own.yaml', OWN_POLICY)}\n`);
    expect(await init()).to.include('tolerance 77%');
  });

  it("gives way to a user's DryRun policy that the configuration file names on an earlier line", async () => {
    const { init, run, simulator } = await startLab();
    await init();
    const own = labs.save('own.yaml', OWN_POLICY.replace('tolerance: 77%', 'tolerance: 1%, mode: DryRun'));
    addAboveInit(`policy: ${own}`);
    simulator.control.setGuestStatus(100, 'stopped');

    expect(await run('balance', '--no-wait'))
      .to.match(/This is a dry run.*tolerance of 1\.0%|tolerance of 1\.0%.*This is a dry run/)
      .and.not.include('warning');
    expect(await init())
      .to.include('tolerance 1%')
      .and.not.match(/rm -f .*own\.yaml/);
  });

  it("gives way to a user's edited copy with the same file name in another directory", async () => {
    const { init, run } = await startLab();
    await init();
    const copy = join(labs.folder, 'git', 'policy.yaml');
    mkdirSync(join(labs.folder, 'git'));
    writeFileSync(copy, `${readFileSync(initPolicy(), 'utf8')}  tolerance: 77%\n`);
    addAboveInit('policy: ~/git/policy.yaml');

    expect(await run('plan'))
      .to.include('tolerance 77%')
      .and.not.include('warning');
  });

  it("may be deleted without a warning if a moved configuration file also names a user's policy", async () => {
    const { init, run } = await startLab();
    await init();
    rmSync(initPolicy());
    addAboveInit(`policy: ${labs.save('own.yaml', OWN_POLICY)}`);
    const copy = join(labs.folder, 'etc', 'cslb.yaml');
    mkdirSync(join(labs.folder, 'etc'));
    copyFileSync(configFile(), copy);

    expect(await run('plan', '--config-file', copy))
      .to.include('tolerance 77%')
      .and.not.include('warning');
  });

  it('is used without a warning if the user overwrites its file, and the configuration file names that file again', async () => {
    const { init, run } = await startLab();
    await init();
    writeFileSync(initPolicy(), OWN_POLICY);
    appendFileSync(configFile(), `policy: ${initPolicy()}\npolicy: ~/policy.yaml\n`);

    expect(await run('plan'))
      .to.include('tolerance 77%')
      .and.not.include('warning');
  });

  it('is ignored if a later line of the configuration file sets `policy:` to nothing', async () => {
    const { init, run } = await startLab();
    await init();
    appendFileSync(initPolicy(), '  tolerance: 77%\n');
    expect(await run('plan')).to.include('tolerance 77%');
    appendFileSync(configFile(), 'policy:\n');
    expect(await run('plan')).to.include('tolerance 20%');
  });

  it("causes a warning if it has been edited, but the configuration file names a user's policy instead", async () => {
    const { init, run } = await startLab();
    await init();
    appendFileSync(initPolicy(), '  exclusions: {vmids: [100]}\n');
    const own = labs.save('own.yaml', OWN_POLICY);
    appendFileSync(configFile(), `policy: ${own}\n`);

    expect(await run('plan'))
      .to.include('tolerance 77%')
      .and.include(
        `names ${own} instead of the policy of cslb init, so your changes to ${initPolicy()} have no effect`,
      );
  });
  it("gives way to the last of a user's two policies, with a warning unless the run is quiet or has --policy", async () => {
    const { init, run, attempt } = await startLab();
    await init();
    const first = labs.save('first.yaml', OWN_POLICY.replace('77%', '66%'));
    const second = labs.save('second.yaml', OWN_POLICY);
    addAboveInit(`policy: ${first}`);
    appendFileSync(configFile(), `policy: ${second}\ndry_run: true\n`);

    for (const command of [['balance'], ['plan'], ['check'], ['reboot', '--dry-run']]) {
      const { code, stderr } = await attempt(command);
      expect(code, stderr).to.not.equal(2);
      expect(stderr).to.include(
        `cslb: warning: \`policy: ${second}\` in ${configFile()} overrides \`policy: ${first}\`: keep only one line \`policy\`.\n`,
      );
    }
    expect(await run('plan')).to.include('tolerance 77%');
    expect(await init()).to.include('tolerance 77%');
    expect(await run('balance', '--quiet')).to.equal('');
    expect(await run('balance', '--policy', first)).to.not.include('warning');
    expect(await run('plan', '--policy', first))
      .to.include('tolerance 66%')
      .and.not.include('warning');
  });

  it('replaces no link of the user, even if its target does not exist yet', async () => {
    symlinkSync('later.yaml', initPolicy());
    symlinkSync('secret.yaml', configFile());
    expect(await (await startLab()).init()).to.include('policy-2.yaml');

    expect([initPolicy(), configFile()].map((link) => readlinkSync(link))).to.deep.equal([
      'later.yaml',
      'secret.yaml',
    ]);
    expect(readFileSync(join(labs.folder, 'secret.yaml'), 'utf8')).to.include('token_secret');
  });

  it('leaves a run with --quiet silent when the configuration file overrides its strategy', async () => {
    const { init, run } = await startLab();
    await init();
    addAboveInit('strategy: Optimize\ndry_run: true');
    expect(await run('balance', '--quiet')).to.equal('');
  });

  it('sets the strategy, and causes a warning if the configuration file overrides that strategy', async () => {
    const { init, run } = await startLab();
    expect(await init()).to.not.include('overrides');
    edit(initPolicy(), /strategy: Cslb/, 'strategy: Optimize');
    expect(await run('plan')).to.include('Strategy: Optimize');
    addAboveInit('strategy: Cslb');

    for (const command of [['plan'], ['balance', '--dry-run']])
      expect(await run(...command)).to.include(
        `cslb: warning: \`strategy: Cslb\` in ${configFile()} overrides \`strategy: Optimize\` in ${initPolicy()}: remove one of the two.\n`,
      );
    edit(configFile(), /^strategy.*/m, '');
    expect(await run('plan'))
      .to.include('Strategy: Optimize')
      .and.not.include('warning');
  });
});
