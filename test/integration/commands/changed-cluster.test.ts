// @extended: It is slow.
import { hash } from 'node:crypto';
import { readdirSync, readFileSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { guestsOn, openScheduledSite } from '../../support/commands/scheduled-site.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { fingerprintOf, renamed } from '../../support/released/resumed-cluster.ts';

const MINUTE_MS = 60_000;
const OTHER_FINGERPRINT = Array.from({ length: 32 }, () => 'AB').join(':');

describe("cslb, after a change of the cluster's CA,", () => {
  const labs = liveLabs();
  const directory = () => join(labs.folder, '.local/state/cslb');
  const stateFiles = () =>
    readdirSync(directory())
      .filter((name) => name.endsWith('.json'))
      .map((name) => join(directory(), name));
  const readState = (file = stateFiles()[0] ?? '') => JSON.parse(readFileSync(file, 'utf8'));

  /** Writes a state under the identity and the name that builds up to 733725b have given it. */
  function storeUnderFingerprint(state: { readonly identity: string }, fingerprint: string): string {
    const identity = `lab/${fingerprint}`;
    const file = join(directory(), `balance-lab-${hash('sha256', identity).slice(0, 8)}.json`);
    writeFileSync(file, JSON.stringify(renamed(state, new Map([[state.identity, identity]]))));
    return file;
  }

  async function openSite(gibibytes: readonly number[]) {
    const site = await openScheduledSite(labs, { guests: guestsOn('pve1', 100, gibibytes) });
    const { control, caCertificate } = site.simulator;
    const config = join(labs.folder, '.config/cslb/config.yaml');
    return {
      ...site,
      control,
      config,
      storeFingerprint(fingerprint = fingerprintOf(caCertificate)): string {
        const state = readState();
        for (const file of stateFiles()) rmSync(file);
        return storeUnderFingerprint(state, fingerprint);
      },
      /** Makes the commands connect without a stored CA. */
      forgetCa: () =>
        writeFileSync(
          config,
          readFileSync(config, 'utf8').replace(/^ca_file: .*$/m, 'proxmox_no_verify_ssl: true'),
        ),
      async rotateCa(): Promise<void> {
        const [, caFile = ''] = /^ca_file: (.*)$/m.exec(readFileSync(config, 'utf8')) ?? [];
        writeFileSync(caFile, await control.rotateCa());
      },
    };
  }

  async function stoppedAtHarm(args: readonly string[] = []) {
    const site = await openSite([4, 4, 4, 4, 4, 4, 4]);
    site.setMode('Automatic');
    site.control.addHarm({ when: 'arrival', effect: 'pause' });
    const balance = async () => {
      await site.advance(20 * MINUTE_MS);
      return await site.run(['balance', '--config-file', site.config, ...args]);
    };
    await balance();
    await balance();
    async function expectStop(): Promise<void> {
      expect((await balance()).stderr).to.include('--accept-harm');
      expect(site.migrationTasks()).to.have.lengthOf(1);
    }
    return { ...site, balance, expectStop };
  }

  /** Returns the words of the printed command that begins with this text, without the program. */
  function printedWords(message: string, start: string): readonly string[] {
    const [, line = expect.fail(message)] = new RegExp(`\`(${start}[^\`]+)\``).exec(message) ?? [];
    return line.split(' ').slice(1);
  }

  for (const steps of [['renewal'], ['renewal', 'upgrade'], ['upgrade', 'run', 'renewal']] as const) {
    it(`keeps a stop at harm and the history through these steps: ${steps.join(', ')}${searchUnless(steps.length > 1)}`, async () => {
      const site = await stoppedAtHarm();
      const { history } = readState().status;
      if (steps.length > 1) site.storeFingerprint();
      for (const step of steps) {
        if (step === 'renewal') await site.control.renewCa();
        if (step === 'run') await site.expectStop();
      }
      await site.expectStop();

      expect(stateFiles()).to.have.lengthOf(1);
      expect(readState().status.history).to.deep.equal(history).and.have.lengthOf(1);
    });
  }

  it("returns a drain's guests after a renewal and our upgrade", async () => {
    const site = await openSite([4, 4]);
    await site.run(['drain', 'pve1', '--yes']);
    site.storeFingerprint();
    await site.control.renewCa();
    const { code, stderr } = await site.run(['drain', '--end', '--return', '--yes']);

    expect(code, stderr).to.equal(0);
    expect([100, 101].map(site.simulator.cluster.nodeOf)).to.deep.equal(['pve1', 'pve1']);
  });

  for (const hasCa of [true, false]) {
    it(`returns no guest by a drain with an unknown fingerprint until it is confirmed, ${hasCa ? 'with' : 'without'} a stored CA`, async () => {
      const site = await openSite([4, 4]);
      await site.run(['drain', 'pve1', '--yes']);
      site.storeFingerprint(OTHER_FINGERPRINT);
      if (!hasCa) site.forgetCa();
      const state = readState();
      const end = () => site.run(['drain', '--end', '--return', '--yes']);
      const refusal = await end();
      expect(site.migrationTasks()).to.have.lengthOf(2);
      expect(readState()).to.deep.equal(state);

      await site.run(printedWords(refusal.stderr, 'cslb balance'));
      await end();
      expect([100, 101].map(site.simulator.cluster.nodeOf)).to.deep.equal(['pve1', 'pve1']);
    });

    it(`shows a mere history with an unknown fingerprint only once it is confirmed, ${hasCa ? 'with' : 'without'} a stored CA`, async () => {
      const site = await openSite([4, 4, 4, 4, 4, 4, 4]);
      site.setMode('Automatic');
      await site.run(['balance', '--config-file', site.config]);
      site.storeFingerprint(OTHER_FINGERPRINT);
      if (!hasCa) site.forgetCa();
      const { code, stderr } = await site.run(['history']);
      expect(code, stderr).to.equal(2);

      await site.run(printedWords(stderr, 'cslb balance'));
      expect((await site.run(['history'])).stdout).to.include('g10');
    });
  }

  it('takes its own file after a renewal, and not the newer file of a cluster with the same name', async () => {
    const site = await stoppedAtHarm();
    utimesSync(site.storeFingerprint(), 0, 0);
    storeUnderFingerprint({ ...readState(), status: {}, watch: {} }, OTHER_FINGERPRINT);
    await site.control.renewCa();
    await site.expectStop();
  });

  it('keeps the name and the first identity of its file, so that nodes with different builds can share it', async () => {
    const site = await stoppedAtHarm();
    const file = site.storeFingerprint();
    const { identity } = readState();
    await site.expectStop();

    expect(stateFiles()).to.deep.equal([file]);
    expect(readState()).to.include({ identity });
  });

  it("takes the file of the CA's fingerprint, and not the newer file of a cluster with the same name", async () => {
    const site = await stoppedAtHarm();
    const file = site.storeFingerprint();
    utimesSync(file, 0, 0);
    const namesake = storeUnderFingerprint({ ...readState(), status: {}, watch: {} }, 'AA:BB');
    const text = readFileSync(namesake, 'utf8');
    await site.expectStop();
    await site.control.renewCa();
    utimesSync(file, 0, 0);
    await site.expectStop();

    expect(readFileSync(namesake, 'utf8')).to.equal(text);
  });

  it('takes the newest of several files from before a renewal and our upgrade', async () => {
    const site = await stoppedAtHarm();
    site.storeFingerprint();
    const state = { ...readState(), status: {}, watch: {} };
    for (const fingerprint of ['AA', 'BB', 'CC']) utimesSync(storeUnderFingerprint(state, fingerprint), 0, 0);
    await site.control.renewCa();
    await site.expectStop();
  });

  it('refuses a new key in each command, and keeps the stop at harm once it is confirmed', async () => {
    const site = await stoppedAtHarm();
    const state = readState();
    await site.rotateCa();
    const refusals = [];
    for (const line of ['balance', 'drain pve1 --yes', 'history'])
      refusals.push(await site.run(line.split(' ')));
    expect(refusals.map(({ code }) => code)).to.deep.equal([2, 2, 2]);
    expect(readState()).to.deep.equal(state);

    const confirmed = await site.run(printedWords(refusals[1]?.stderr ?? '', 'cslb balance'));
    expect(confirmed.code, confirmed.stderr).to.equal(0);
    await site.expectStop();
    expect((await site.run(['history'])).stdout).to.include('g10');
  });

  it('gives another cluster of the same name a file of its own, and keeps the former one', async () => {
    const site = await stoppedAtHarm();
    const [file] = stateFiles();
    const state = readState();
    await site.rotateCa();
    const [newFile = ''] = printedWords((await site.balance()).stderr, 'touch');
    writeFileSync(newFile, '');
    await site.balance();

    expect(site.migrationTasks()).to.have.lengthOf(2);
    expect(readState(file)).to.deep.equal(state);
  });

  it('refuses a --state file of another cluster until it is set aside', async () => {
    const file = join(labs.folder, 'state.json');
    const site = await stoppedAtHarm(['--state', file]);
    await site.rotateCa();
    const [from = '', to = ''] = printedWords((await site.balance()).stderr, 'mv');
    expect(site.migrationTasks()).to.have.lengthOf(1);
    renameSync(from, to);
    await site.balance();

    expect(site.migrationTasks()).to.have.lengthOf(2);
  });
});
