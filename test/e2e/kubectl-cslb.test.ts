// @extended: It is slow.

import { once } from 'node:events';
import { expect } from 'chai';
import { API_VERSION } from '../../src/api/resource.ts';
import { runCommandLine } from '../../src/commands/command-line.ts';
import { KUBECTL_COMMANDS, KUBECTL_CSLB } from '../../src/commands/kubectl/kubectl-commands.ts';
import { NODE_MAINTENANCES } from '../../src/resources/kinds.ts';
import { recordedIo } from '../support/commands/command-io.ts';
import { openPluginShell, type PluginShell } from '../support/commands/kubectl-plugin.ts';
import type { OperatorProcess } from '../support/commands/operator-process.ts';
import { skipWithoutScript, spawnInTerminal } from '../support/commands/pseudo-terminal.ts';
import { openTerminal } from '../support/commands/terminal.ts';
import { isAllowed } from '../support/control-plane/access-review.ts';
import { skewedCluster } from '../support/lab/balance-scenario.ts';
import { type Lab, openLab } from '../support/lab/lab.ts';
import { nodeMaintenance } from '../support/lab/lab-objects.ts';
import { addUsers, type TestUser } from '../support/lab/users.ts';
import { waitFor } from '../support/processes/wait-for.ts';

const PRINTED_COMMAND = /kubectl (?:cslb|get|annotate) [^\n]*/g;

describe('kubectl cslb, with an operator running,', () => {
  let lab: Lab;
  let operator: OperatorProcess;
  const shells = new Map<TestUser, PluginShell>();

  /** Runs `kubectl cslb` in-process in the test's namespace. Pasted commands go through the real kubectl. */
  async function as(person: TestUser, words: string) {
    const io = recordedIo({ env: { KUBECONFIG: shells.get(person)?.environment.KUBECONFIG ?? '' } });
    const args = [...words.split(' '), '--namespace', lab.namespace];
    const code = await runCommandLine(args, io, KUBECTL_COMMANDS, KUBECTL_CSLB);
    return { code, ...io.written };
  }

  async function answer(person: TestUser, words: string): Promise<string> {
    const { code, stdout, stderr } = await as(person, words);
    expect({ code, stderr }, words).to.deep.equal({ code: 0, stderr: '' });
    return stdout;
  }

  /** Runs the command that an output suggests, exactly as printed. */
  async function paste(person: TestUser, printed: string): Promise<string> {
    const [command = ''] = printed.match(PRINTED_COMMAND) ?? [];
    const result = await shells.get(person)?.run(command);
    expect(result, command).to.include({ code: 0, stderr: '' });
    return result?.stdout ?? '';
  }

  before(async () => {
    lab = await openLab('plugin');
    for (const [person, kubeconfig] of Object.entries(await addUsers(lab))) {
      shells.set(person as TestUser, await openPluginShell(kubeconfig));
    }
    operator = lab.startOperator();
    await lab.addCluster('lab', skewedCluster('lab'));
    await lab.addPolicy('lab', { mode: 'Approve' });
    await lab.policyWhen(
      'lab',
      'has a plan that waits',
      ({ status }) => status?.activity === 'AwaitingApproval',
    );
  });

  after(async () => {
    for (const shell of shells.values()) shell.close();
    await lab.close();
  });

  it('lets a viewer read everything and change nothing', async () => {
    const status = await answer('viewer', 'status');
    expect(status).to.include('pve1  Source');
    expect(status.match(PRINTED_COMMAND)).to.deep.equal([
      `kubectl cslb approve lab --namespace ${lab.namespace}`,
    ]);
    expect(await answer('viewer', 'plan')).to.match(/qemu\/101 +guest-101 +pve1 → pve2/);
    expect(await answer('viewer', 'why 101')).to.include('The plan migrates guest 101 from pve1 to pve2');
    expect(await answer('viewer', 'history --since 7d')).to.match(
      /^The history has no migration from the last 7d\.\nThe record is shorter than this period: /,
    );
    const refusal = `You may not change the BalancePolicies of namespace '${lab.namespace}': for that you need the role edit there.`;
    for (const words of ['approve', 'run', 'suspend', 'resume']) {
      const refused = { code: 2, stdout: '', stderr: `kubectl cslb: ${refusal}\n` };
      expect(await as('viewer', words), words).to.deep.equal(refused);
    }
    const { code, stdout } = await as('viewer', 'stop --all');
    expect(code).to.equal(1);
    expect(stdout.replaceAll('\n', ' ')).to.include(`is NOT stopped: ${refusal}`);
    expect((await lab.policy('lab')).metadata.generation).to.equal(1);
  });

  it('reads why each guest stays from GuestReports, which are rewritten only on changes', async () => {
    const get = (output: string) => lab.kubectl(['get', 'guestreports', `--output=${output}`]);
    const reports = await waitFor(
      'there is a report',
      async () => JSON.parse(await get('json')).items,
      (items) => items.length > 0,
    );
    expect(reports).to.have.lengthOf(1);
    const [{ metadata, guests }] = reports;
    const { uid } = (await lab.policy('lab')).metadata;
    expect(metadata.ownerReferences).to.deep.equal([
      { apiVersion: API_VERSION, kind: 'BalancePolicy', name: 'lab', uid, controller: true },
    ]);
    const { vmid } = guests.find(({ reason }: { readonly reason: string }) => reason === 'NotNeeded');
    const why = (await answer('viewer', `why ${vmid}`)).replaceAll('\n', ' ');
    expect(why).to.match(/stays on pve\d: the plan does not need it to migrate\. It could go to pve\d/);

    // The next process does not know what this one has written, and sends it again.
    await operator.stop();
    const sent = () =>
      lab.controlPlane
        .requestsOf({ namespace: lab.namespace, name: 'operator' })
        .filter(({ verb, resource }) => verb === 'update' && resource === 'guestreports');
    expect(sent()).to.deep.equal([]);
    lab.startOperator();
    await lab.requestRun('lab');
    const [request] = await waitFor('the report was sent again', sent, ({ length }) => length > 0);
    expect(request?.code).to.equal(200);
    expect(await get('jsonpath={.items[*].metadata.resourceVersion}')).to.equal(metadata.resourceVersion);
  });

  it('lets only the operator write GuestReports', async () => {
    const { controlPlane, namespace } = lab;
    const may = (name: TestUser, verb: string) =>
      isAllowed(controlPlane, { namespace, name }, `${verb} guestreports.pve-cslb.io`, namespace);
    expect([await may('viewer', 'watch'), await may('stranger', 'get')]).to.deep.equal([true, false]);
    for (const verb of ['create', 'update', 'patch', 'delete']) {
      expect(await may('editor', verb), verb).to.equal(false);
    }
  });

  it('gives an unauthorized user a one-sentence error', async () => {
    for (const words of ['status', 'plan', 'why 101', 'history', 'undo 101', 'run', 'stop --all']) {
      const { code, stdout, stderr } = await as('stranger', words);
      expect({ code, stdout }, words).to.deep.equal({ code: 2, stdout: '' });
      expect(stderr, words).to.match(/^kubectl cslb: You may not look at [^\n]+ the role view there\.\n$/);
    }
  });

  it('lets an editor approve a plan with the printed command, and see the outcome', async () => {
    const approved = await paste('editor', await answer('editor', 'plan'));
    expect(approved).to.include('Approved plan');
    await lab.policyWhen('lab', 'has migrated', ({ status }) => status?.history?.length === 1);

    expect(await answer('viewer', 'history --since 1h')).to.match(/qemu\/101 .*pve1 → pve2 .*Succeeded/);
    const undo = await answer('viewer', 'undo 101');
    expect(undo).to.include('\n    qm migrate 101 pve1 --online --with-local-disks\n');
    expect(await paste('editor', undo)).to.include('is suspended');
    expect((await lab.policy('lab')).spec.suspend).to.equal(true);
    expect(await answer('editor', 'resume')).to.include('no longer suspended');
  });

  it('suspends everything that the user may change, and lists what still runs', async () => {
    await lab.addCluster('slow', skewedCluster('slow', { migrationBandwidth: '2Mi' }));
    await lab.addPolicy('slow');
    await lab.policyWhen('slow', 'migrates', ({ status }) => status?.migrations?.[0]?.state === 'Running');
    const stopped = await answer('editor', 'stop --all');
    expect(stopped).to.match(new RegExp(`${lab.namespace}/slow +qemu/101 +guest-101 +pve1 → pve2 +Running`));
    for (const name of ['lab', 'slow'])
      expect((await lab.policy(name)).status?.suspension).to.include({ cause: 'Stop' });
  });

  it('keeps a screen up to date until Ctrl-C', async function () {
    skipWithoutScript(this);
    const terminal = openTerminal({ columns: 100, rows: 30 });
    const command = `stty cols 100 rows 30; exec kubectl cslb status slow --watch --namespace ${lab.namespace}`;
    const watching = spawnInTerminal(command, {
      ...shells.get('viewer')?.environment,
      TERM: 'xterm-256color',
      SHELL: '/bin/sh',
    });
    const closed = once(watching, 'close');
    watching.stdout.setEncoding('utf8').on('data', (text: string) => terminal.write(text));
    const shows = (what: string) =>
      waitFor(
        what,
        async () => (await terminal.lines()).join('\n'),
        (screen) => screen.includes(what),
      );
    await shows('Automatic, stopped');
    await answer('editor', 'resume slow');
    await shows(`BalancePolicy slow in namespace ${lab.namespace}, mode Automatic, strategy Cslb\n`);
    watching.stdin.write('\u0003');
    const [code] = await closed;
    const screen = (await terminal.lines()).join('\n');

    expect(code).to.equal(0);
    expect(screen.match(/BalancePolicy slow/g)).to.have.lengthOf(1);
    expect(screen).to.match(/\nqemu\/101 .*pve1 → pve2 .*%/);
  });

  it('resumes many policies and maintenances with the one command that it prints', async () => {
    const names = Array.from({ length: 11 }, (_, index) => `many-${index}`);
    for (const name of names) {
      await lab.addPolicy(name, { mode: 'DryRun' });
      const clusterRef = { name };
      await lab.create(NODE_MAINTENANCES, nodeMaintenance(lab.named(name), { clusterRef }));
    }
    const [, printed = ''] = (await answer('editor', 'stop --all')).split('To end the stop later:\n');
    const commands = printed.trimEnd().split('\n');
    expect(commands).to.have.lengthOf(1);
    for (const command of commands) await paste('editor', command);
    const annotations = ['get', 'bpol,nmaint', '--output=jsonpath={.items[*].metadata.annotations}'];
    expect(await lab.kubectl(annotations)).to.not.include('pve-cslb.io/stopped');
  });
});
