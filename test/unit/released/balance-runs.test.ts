import { createHash } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { type LiveLab, openLiveLab } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { readRelease, readReleases, releaseTag } from '../../support/released/release-folder.ts';
import {
  fingerprintOf,
  keyDigestOf,
  quickCluster,
  renamed,
  startMigrations,
} from '../../support/released/resumed-cluster.ts';
import { startDirectSimulator } from '../../support/simulator/direct-reads.ts';
import { OPERATOR_TOKEN } from '../../support/simulator/scenarios.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

const MOVES_BACK = {
  evaluation: {
    result: 'Balanced',
    strategyFault: { kind: 'MovesBack', message: 'Cslb moves guests back and forth.' },
  },
};

describe('cslb balance', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'cslb-runs-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const recorded = readReleases().map(({ name, situations }) => [name, situations.balance, {}] as const);
  const movesBack = [
    'a release with the fault MovesBack',
    readRelease('4fddbe7').situations.balance,
    MOVES_BACK,
  ] as const;
  for (const [name, balance, added] of [...recorded, movesBack]) {
    if (!balance?.runs) continue;
    const { runs, time, cluster } = balance;
    const [begun] = runs.status.migrations;
    if (!begun) throw new Error(`${name} had no migration under way`);

    it(`follows the migration that ${name} has started${releaseTag(name)}`, async () => {
      const clock = createVirtualClock(Date.parse(time));
      const simulator = await startDirectSimulator({ scenario: quickCluster(cluster), clock });
      const [, authority = ''] = runs.identity.split('/');
      const inSameForm = authority.startsWith('key:') ? keyDigestOf : fingerprintOf;
      const names = new Map([
        [authority, inSameForm(simulator.caCertificate)],
        ...(await startMigrations(runs.status.migrations, simulator, OPERATOR_TOKEN)),
      ]);
      const lab = openLiveLab(simulator, folder, clock);
      saveWhereItWas(renamed({ ...runs, status: { ...runs.status, ...added } }, names), lab.env);
      const args = ['balance', '--tolerance', '0.3'];
      const { code, stdout, stderr } = await runCslb(args, { env: lab.env, clock: lab.clock() }).finally(
        simulator.stop,
      );

      expect({ code, stderr }).to.deep.equal({ code: 0, stderr: '' });
      const { type, vmid, source, target } = begun;
      expect(stdout).to.include(`${type}/${vmid} '${begun.name}' ${source} → ${target}: Migrated.`);
      const requests = simulator.requests().filter(({ path }) => path.endsWith(`/${vmid}/migrate`));
      expect(requests.filter(({ method }) => method === 'POST')).to.have.lengthOf(1);
    });
  }
});

/**
 * Saves the state at the release's default path. A new path would lose the state of users who never set
 * `--state`.
 */
function saveWhereItWas(runs: { readonly identity: string }, env: LiveLab['env']): void {
  const [cluster] = runs.identity.split('/');
  const digest = createHash('sha256').update(runs.identity).digest('hex').slice(0, 8);
  const place = join(env.XDG_STATE_HOME ?? '', 'cslb');
  mkdirSync(place, { recursive: true });
  writeFileSync(join(place, `balance-${cluster}-${digest}.json`), JSON.stringify(runs));
}
