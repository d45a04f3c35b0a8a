// @extended
import { join } from 'node:path';
import { expect } from 'chai';
import { withWindowsVm } from '../../support/closed-loop/sized-cluster.ts';
import { type LiveLab, liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const POLICY = `{apiVersion: pve-cslb.io/v1alpha1, kind: BalancePolicy, metadata: {name: lab},
  spec: {clusterRef: {name: lab}}}`;
const MINUTE_MS = 60_000;

describe('the commands, beside a stopped guest', () => {
  const labs = liveLabs();

  function startLab(version: '8.4' | '9.2', traits = {}) {
    const { users: _, ...scenario } = withWindowsVm({ status: 'stopped', ...traits });
    return labs.start({ ...scenario, cluster: { name: 'lab', version } });
  }

  /** Returns whether `balance`, `plan`, and `plan` for an anonymised snapshot commit memory for guest 100. */
  async function commitsMemory({ env }: LiveLab) {
    const [policy, file] = [labs.save('policy.yaml', POLICY), join(labs.folder, 'lab.json')];
    expect(await runCslb(['snapshot', '--anonymise', file], { env })).to.include({ code: 0 });
    const outputs = [
      await runCslb(['balance', '--policy', policy], { env }),
      await runCslb(['plan', '--policy', policy], { env }),
      await runCslb(['plan', '--policy', policy, '--snapshot', file]),
    ];
    expect(outputs.map(({ code }) => code)).not.to.include(2);
    return outputs.map(({ stdout, stderr }) =>
      /has committed its free memory to \S+ \(100\)/.test(`${stdout}${stderr}`.replace(/\s+/g, ' ')),
    );
  }

  for (const [version, traits] of [
    ['9.2', {}],
    ['8.4', { type: 'lxc', config: {}, demand: { cpu: 0.1, memory: '23Gi' } }],
  ] as const) {
    it(`commit memory only once the guest has run, if only for five minutes, on version ${version}`, async () => {
      const lab = await startLab(version, traits);
      expect(await commitsMemory(lab)).to.deep.equal([false, false, false]);

      for (const status of ['running', 'stopped'] as const) {
        lab.simulator.control.setGuestStatus(100, status);
        await lab.advance(5 * MINUTE_MS);
      }

      expect(await commitsMemory(lab)).to.deep.equal([true, true, true]);
    });
  }

  for (const [version, minutes] of [
    ['9.2', 4],
    ['8.4', 200],
  ] as const) {
    it(`commit no memory during or after a backup of ${minutes} minutes, on version ${version}`, async () => {
      const lab = await startLab(version);
      lab.simulator.control.backup(100, minutes * MINUTE_MS);
      await lab.advance((minutes - 1) * MINUTE_MS);
      expect(lab.simulator.cluster.guests().find(({ vmid }) => vmid === 100)).to.include({
        status: 'prelaunch',
        lock: 'backup',
      });
      expect((await runCslb(['plan', '--exit-code'], { env: lab.env })).code).to.equal(3);

      await lab.advance(5 * MINUTE_MS);

      expect(await commitsMemory(lab)).to.deep.equal([false, false, false]);
    });
  }

  const steps = [
    { at: '0s', value: '512Mi' },
    { at: '610m', value: '23Gi' },
    { at: '615m', value: '512Mi' },
  ];
  for (const [use, memory, isCommitted] of [
    ['512Mi', '512Mi', false],
    ['23Gi', '23Gi', true],
    ['a peak of 23Gi for five minutes', { steps }, true],
  ] as const) {
    it(`keep the room that a container has used, if it has run for over a day with ${use}${searchUnless(use !== '23Gi')}`, async () => {
      const lab = await startLab('9.2', {
        type: 'lxc',
        config: {},
        status: 'running',
        demand: { cpu: 0.1, memory },
      });
      await lab.advance(26 * 60 * MINUTE_MS);
      lab.simulator.control.setGuestStatus(100, 'stopped');
      await lab.advance(5 * MINUTE_MS);
      expect(await commitsMemory(lab)).to.deep.equal([isCommitted, isCommitted, isCommitted]);
    });
  }

  it('commit memory for a VM whose run is too short for the statistics, but shows in the tasks', async () => {
    const lab = await startLab('8.4');
    lab.simulator.control.actAsUser(100, 'start');
    await lab.advance(5 * MINUTE_MS);
    lab.simulator.control.setGuestStatus(100, 'stopped');
    await lab.advance(90 * MINUTE_MS);
    expect(await commitsMemory(lab)).to.deep.equal([true, true, true]);
  });

  it('commit memory for a guest that last ran more than a day ago', async () => {
    const lab = await startLab('9.2', { status: 'running' });
    lab.simulator.control.setGuestStatus(100, 'stopped');
    await lab.advance(26 * 60 * MINUTE_MS);
    expect(await commitsMemory(lab)).to.deep.equal([true, true, true]);
  });

  it('leave a lately stopped VM the memory to start again, if cslb balance has no policy', async () => {
    const { env, clock, simulator, advance } = await startLab('9.2', { status: 'running' });
    simulator.control.setGuestStatus(100, 'stopped');
    await advance(20 * MINUTE_MS);
    const { stdout, stderr } = await runCslb(['balance'], { env, clock: clock() });
    expect(simulator.cluster.tasks().filter(({ target }) => target === 'pve1')).to.deep.equal([]);
    expect(`${stdout}${stderr}`.replace(/\s+/g, ' ')).to.match(
      /has committed its free memory to \S+ \(100\).*--policy/,
    );
  });

  it('commit memory if most of the week was not recorded', async () => {
    expect(await commitsMemory(await startLab('9.2', { uptime: '24h' }))).to.deep.equal([true, true, true]);
  });

  it("commit memory if the guest's statistics cannot be read", async () => {
    const lab = await startLab('9.2');
    lab.simulator.control.addFault({
      matches: { path: /100\/rrddata$/ },
      times: 100,
      effect: { kind: 'nullData' },
    });
    expect(await commitsMemory(lab)).to.deep.equal([true, true, true]);
  });
});
