// @extended: It is slow.

import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { guestsUsing, ON_LOCAL_DISK, PINNED, WITH_CONTAINERS } from '../support/closed-loop/failing-labs.ts';
import { openPluginShell, type PluginShell } from '../support/commands/kubectl-plugin.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import type { LabCluster } from '../support/lab/lab-cluster.ts';
import { ordinaryCluster } from '../support/maintenance/ordinary-clusters.ts';

const ROOT = new URL('../../', import.meta.url);
const AN_HOUR_MS = 3_660_000;

/** A command of the page, and what it prints. */
interface Answer {
  readonly command: string;
  readonly output: string;
}

function answersOf(section: string): readonly Answer[] {
  const page = readFileSync(new URL('docs/operations/troubleshooting.md', ROOT), 'utf8');
  const text = page.split(/^(?=## )/m).find((each) => each.startsWith(`## ${section}\n`)) ?? '';
  const blocks = [...text.matchAll(/^```sh\n((?:(?!```).)*)^```\n\n```text\n(.*?)^```$/gms)];
  return blocks.map(({ 1: command = '', 2: output = '' }) => ({ command, output }));
}

/** Normalizes output so that numbers, task IDs and column widths do not matter. */
function shapeOf(output: string): string {
  return (
    output
      .replaceAll(/UPID:\S+/g, 'UPID')
      .replaceAll(/(\d+[dhms])+\b/g, 'AGE')
      // The time of the test's cluster runs ahead.
      .replaceAll('ends in AGE', 'ended AGE ago')
      .replaceAll(/\d[\d.:TZ-]*/g, '0')
      .replaceAll(/[^\S\n]+/g, ' ')
      .trim()
  );
}

async function expectOutput(lab: Lab, shell: PluginShell, answers: readonly Answer[]): Promise<void> {
  expect(answers).to.not.be.empty;
  for (const { command, output } of answers) {
    // Other tests have policies on the same API server.
    const here = command
      .replaceAll('--namespace pve-cslb-system', `--namespace ${lab.namespace}`)
      .replaceAll('--all-namespaces', `--namespace ${lab.namespace}`);
    const { code, stdout, stderr } = await shell.run(here);
    expect(code, `${command}\n${stderr}`).to.equal(0);
    expect(shapeOf(stdout), command).to.equal(shapeOf(output.replaceAll('pve-cslb-system', lab.namespace)));
  }
}

describe('docs/operations/troubleshooting.md explains', () => {
  let lab: Lab;
  let shell: PluginShell;
  let cluster: LabCluster;

  before(async () => {
    lab = await openLab('troubleshooting');
    shell = await openPluginShell(lab.controlPlane.adminKubeconfig);
    const operator = lab.startOperator();
    cluster = await lab.addCluster('lab', skewedCluster('lab', { migrationBandwidth: '2Mi' }));
    // The strategy is the tutorial's. The rest makes guest 101 the only one that moves, as on the page.
    await lab.addPolicy('lab', {
      strategy: 'Optimize',
      tolerance: '30%',
      exclusions: { vmids: [102, 103] },
      interval: '10s',
    });
    await lab.policyWhen('lab', 'is migrating', ({ status }) => status?.migrations?.[0]?.upid !== undefined);
    await operator.stop();
  });

  after(async () => {
    shell.close();
    await lab.close();
  });

  const expectAnswers = (section: string) => expectOutput(lab, shell, answersOf(section));

  it('which migrations run while the operator is down', () =>
    expectAnswers('The operator is down while migrations run'));

  describe('once the migration has ended,', () => {
    before(async () => {
      lab.startOperator();
      cluster.clock.leap(AN_HOUR_MS);
      await lab.policyWhen(
        'lab',
        'is balanced',
        ({ status }) => status?.history?.length === 1 && status.evaluation?.result === 'Balanced',
      );
    });

    it('why nothing happens', () => expectAnswers('Why does nothing happen?'));
    it('what moved, and why', () => expectAnswers('What moved last week, and why?'));
    it('how to undo a move', () => expectAnswers('Undo a move'));
    it('how to stop everything', () => expectAnswers('Stop everything now'));
  });
});

describe("docs/operations/troubleshooting.md, after a container's copy has failed,", () => {
  let lab: Lab;
  let shell: PluginShell;

  before(async () => {
    lab = await openLab('failed-copy');
    shell = await openPluginShell(lab.controlPlane.adminKubeconfig);
  });

  after(async () => {
    shell.close();
    await lab.close();
  });

  it('shows the cause, and a retry that gets the cluster balanced', async () => {
    lab.startOperator();
    const guests = [
      ...guestsUsing(16, { first: 100, node: 'pve1' }, ON_LOCAL_DISK),
      ...[40, 40, 24].flatMap((size, at) =>
        guestsUsing(size, { first: 201 + at, node: `pve${at + 1}` }, PINNED),
      ),
    ];
    const events = [
      { at: '0s', failNextMigration: { vmid: 100, exitStatus: 'migration aborted', reason: 'out of space' } },
    ];
    const cluster = await lab.addCluster('lab', ordinaryCluster(guests, { events }));
    await lab.addPolicy('lab', {
      ...WITH_CONTAINERS,
      interval: '10s',
      stabilization: { guestCooldown: '1h' },
    });
    await lab.policyWhen(
      'lab',
      'waits for the container',
      ({ status }) => status?.activity === 'CoolingDown',
    );

    await expectOutput(lab, shell, answersOf('Why did a migration fail?'));

    const { status } = await lab.policyWhen(
      'lab',
      'is balanced',
      (policy) => policy.status?.evaluation?.result === 'Balanced',
    );
    expect(status?.totals).to.deep.equal({ succeeded: 1, failed: 1 });
    expect(cluster.simulator.cluster.guests()[0]).to.include({ vmid: 100, node: 'pve3', status: 'running' });
  });
});
