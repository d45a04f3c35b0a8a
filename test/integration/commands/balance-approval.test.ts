// @extended: It is slow.
import { expect } from 'chai';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { type LiveLab, liveLabs } from '../../support/commands/live-lab.ts';

const POLICY = `apiVersion: pve-cslb.io/v1alpha1
kind: BalancePolicy
metadata: {name: lab}
spec: {clusterRef: {name: lab}, strategy: Optimize, mode: Approve, maxMigrations: 1, approvalTimeout: 10m}
`;

describe('cslb balance with a policy in mode Approve', () => {
  const labs = liveLabs();
  let lab: LiveLab;
  beforeEach(async () => {
    lab = await labs.start();
  });

  const migrations = () => lab.simulator.requests().filter(({ method }) => method === 'POST').length;

  /** Runs the command. Without `answer`, there is no terminal. */
  async function balance(answer?: () => Promise<string | undefined>, ...flags: readonly string[]) {
    const io = recordedIo({ env: lab.env, clock: lab.clock() });
    const prompt = (question: string) => {
      io.stderr.write(question);
      expect(migrations()).to.equal(0);
      return answer?.() ?? expect.fail('There is no terminal.');
    };
    const args = ['balance', '--policy', labs.save('policy.yaml', POLICY), ...flags];
    const code = await runCommandLine(args, { ...io, canPrompt: answer !== undefined, prompt }, COMMANDS);
    return { code, ...io.written };
  }

  it('shows the plan beside the question, even with --quiet, and migrates after a yes', async () => {
    const { code, stderr } = await balance(async () => 'y', '--quiet');
    expect(stderr).to.match(/pve1 → pve\d.*\nStart 1 migration\? \[y\/N\] $/s);
    expect([code, migrations()]).to.deep.equal([0, 1]);
  });

  it('migrates nothing after a no, an empty line or the end of input', async () => {
    for (const reply of ['n', '', undefined]) {
      const { code, stdout } = await balance(async () => reply);
      expect(stdout).to.equal('The plan was not approved, so none of its migrations started.\n');
      expect([code, migrations()]).to.deep.equal([0, 0]);
    }
  });

  it('plans and asks again if the yes comes after approvalTimeout', async () => {
    const replies = [() => lab.advance(3_600_000).then(() => 'y'), async () => 'n'];
    const { stderr } = await balance(async () => replies.shift()?.());
    expect(stderr).to.match(/Start 1 migration.*out of date.*Start 1 migration/s);
    expect(migrations()).to.equal(0);
  });

  it('offers another guest if a backup has locked the approved one', async () => {
    async function lockAndApprove() {
      const { stdout } = await balance(undefined, '--dry-run');
      lab.simulator.control.lockGuest(Number(/qemu\/(\d+)/.exec(stdout)?.[1]), 'backup');
      await lab.advance(20_000);
      return 'y';
    }
    const replies = [lockAndApprove, async () => 'y'];
    const { stderr } = await balance(async () => replies.shift()?.());
    expect(stderr).to.match(/Start 1 migration.*out of date.*Start 1 migration/s);
    expect(migrations()).to.equal(1);
  });

  it('exits with 3 without a terminal, migrates nothing, and prints the plan and its command', async () => {
    for (const flags of [[], ['--quiet'], ['--no-wait'], ['--output', 'json']]) {
      const { code, stderr } = await balance(undefined, ...flags);
      expect(stderr).to.match(/pve1 → pve\d.*run on a terminal:\n {2}cslb balance --policy /s);
      expect([code, migrations()]).to.deep.equal([3, 0]);
    }
  });

  it('neither asks nor warns in a dry run', async () => {
    expect(await balance(async () => 'y', '--dry-run')).to.include({ code: 0, stderr: '' });
    expect(await balance(undefined, '--dry-run')).to.include({ code: 0, stderr: '' });
    expect(migrations()).to.equal(0);
  });
});
