// @extended: It is slow.
import { chmodSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { silentLogger } from '../../../src/lib/logger.ts';
import type { ProxmoxClient, WriteOutcome } from '../../../src/proxmox/client/client.ts';
import { readRunningGuests } from '../../../src/proxmox/nodes/reboot.ts';
import { createLocalShell } from '../../../src/proxmox/pvesh/node-shell.ts';
import { createPveshClient } from '../../../src/proxmox/pvesh/pvesh-client.ts';
import { bind } from '../../../src/proxmox/responses/reader.ts';
import { waitFor } from '../../support/processes/wait-for.ts';
import { instantClock, operatorError } from '../../support/proxmox-api/proxmox-client.ts';
import { nodeLab } from '../../support/proxmox-node/node-lab.ts';

const PATH = '/nodes/pve1/qemu/101/migrate';
const FORM = { target: 'pve3', online: 1 };

describe('the client through pvesh', function () {
  this.timeout('10m');
  const on = nodeLab('pve1');

  function client(env: Readonly<Record<string, string>> = {}) {
    const shell = createLocalShell({ ...on.node.env, ...env });
    return createPveshClient({
      endpoints: ['localhost'],
      shell,
      clock: instantClock(),
      logger: silentLogger,
    });
  }

  function program(name: string, script: string, interpreter = '/bin/sh'): void {
    const file = join(on.folder, 'bin', name);
    writeFileSync(file, `#!${interpreter}\n${script}\n`);
    chmodSync(file, 0o755);
  }

  /** Creates a `pvesh` in Perl, like the real one, whose API module records when it is loaded. */
  function perlProgram(script: string): ProxmoxClient {
    const file = join(on.folder, 'perl', 'PVE', 'API2.pm');
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(
      file,
      `package PVE::API2; open my $f, ">>", "${on.folder}/loads"; print $f "x"; close $f; 1;`,
    );
    program('pvesh', `use strict; use PVE::API2;\n${script}`, '/usr/bin/perl');
    writeFileSync(join(on.folder, 'clock'), '1790000000');
    return client({ PERL5LIB: join(on.folder, 'perl') });
  }

  function messageOf(outcome: WriteOutcome): string {
    return outcome.kind === 'Done' ? outcome.response.body : outcome.error.message;
  }

  it('gives the UPID of a migration that runs', async () => {
    const outcome = await client().post(PATH, FORM);
    const [task] = on.lab.simulator.cluster.tasks();

    expect(outcome.kind).to.equal('Done');
    expect(messageOf(outcome)).to.equal(JSON.stringify({ data: task?.upid }));
  });

  it('lists the guests that run on another node, without the lag of the statistics', async () => {
    const { cluster, control } = on.lab.simulator;
    const read = () => readRunningGuests(bind(client(), new AbortController().signal), 'pve2');
    const vmids = cluster.guests().flatMap(({ vmid, node }) => (node === 'pve2' ? vmid : []));
    const [first = expect.fail('pve2 has no guest')] = vmids;
    for (const vmid of vmids) control.setGuestStatus(vmid, 'stopped');
    expect(await read()).to.deep.equal([]);

    control.setGuestStatus(first, 'running');
    expect(await read()).to.deep.equal([first]);
  });

  it("reads a node's unapplied network changes on that node, although pvesh does not print them", async () => {
    writeFileSync(join(on.folder, 'changes-pve2'), '@@ -1 +1 @@\n+\tmtu 9000\n');
    const reader = client();
    await reader.get('/cluster/status');
    const changesOf = async (node: string) => (await reader.get(`/nodes/${node}/network`)).changes;

    expect(await changesOf('pve2')).to.deep.equal(['@@ -1 +1 @@', '+ mtu 9000']);
    expect(await changesOf('pve1')).to.equal(undefined);
    program('diff', 'echo "diff: Input/output error" >&2; exit 2');
    expect((await operatorError(changesOf('pve1'))).message).to.include('Input/output error');
  });

  it('is refused with the words of Proxmox VE', async () => {
    on.lab.simulator.control.lockGuest(101, 'backup');
    const locked = await client().post(PATH, FORM);
    const wrong = await client().post(PATH, { ...FORM, target: 'pve1' });

    expect(locked.kind).to.equal('Refused');
    expect(messageOf(locked)).to.include('VM is locked (backup)');
    expect(wrong.kind).to.equal('Refused');
    expect(messageOf(wrong)).to.include('target: target is local node');
  });

  it('is refused if systemd does not start it, and then nothing ever starts', async () => {
    program('systemd-run', 'echo "System has not been booted with systemd." >&2; exit 1');
    const outcome = await client().post(PATH, FORM);

    expect(outcome.kind).to.equal('Refused');
    expect(messageOf(outcome)).to.include('systemd-run cannot start it: System has not been booted');
    expect(on.lab.simulator.cluster.tasks()).to.deep.equal([]);
  });

  it('does not know what became of a pvesh that was killed', async () => {
    const pvesh = join(on.folder, 'whole-pvesh');
    renameSync(join(on.folder, 'bin', 'pvesh'), pvesh);
    program('pvesh', 'case $1 in create|delete) kill -KILL $$;; *) exec "$PVESH" "$@";; esac');

    expect((await client({ PVESH: pvesh }).post(PATH, FORM)).kind).to.equal('Unknown');
    expect(messageOf(await client({ PVESH: pvesh }).delete('/pools', {}))).to.include(
      'outcome of DELETE /pools',
    );
  });

  it('loads the API once for everything that is asked at the same time', async () => {
    const perl =
      perlProgram(`if ($ARGV[1] eq "/pools") { print STDERR "some warning\\n"; die "no such pool 'ä'\\n" }
print "progress\\n", '["', join(' ', @ARGV), '"]', "\\n"; exit 0;`);
    const paths = ['/version', '/nodes', '/cluster/status', '/cluster/ha/groups', '/storage'];
    const [error, ...answers] = await Promise.all([
      operatorError(perl.get('/pools')),
      ...paths.map((path) => perl.get(path, { type: "a 'b' ü" })),
    ]);

    expect(answers.map(({ data }) => data)).to.deep.equal(
      paths.map((path) => [`get ${path} --type=a 'b' ü --output-format=json`]),
    );
    expect(error.message).to.include("no such pool 'ä'");
    expect(readFileSync(join(on.folder, 'loads'), 'utf8')).to.equal('x');
  });

  it('aborts its reads when no caller waits for them', async () => {
    const file = join(on.folder, 'pid');
    const perl = perlProgram(`open my $f, ">", "${file}"; print $f $$; close $f; sleep 600;`);
    const stop = new AbortController();
    const read = perl.get('/version', {}, stop.signal).catch((error) => error);
    await waitFor(
      'it runs',
      () => existsSync(file) && readFileSync(file, 'utf8'),
      (pid) => Boolean(pid),
    );
    stop.abort(new Error('enough'));

    expect(await read).to.have.property('message', 'enough');
    const pid = Number(readFileSync(file, 'utf8'));
    await waitFor(
      'it ended',
      () => isRunning(pid),
      (runs) => !runs,
    );
  });

  it('blames the node that does not respond, and no other', async () => {
    const pvesh = client();
    await pvesh.get('/cluster/status');
    writeFileSync(join(on.folder, 'hosts'), '');
    const [error, own] = await Promise.all([
      operatorError(pvesh.get('/nodes/pve3/status')),
      pvesh.get('/nodes/pve1/status'),
    ]);

    expect(error.code).to.equal('NodeUnreachable');
    expect(error.message).to.match(/pve3.*No route to host/);
    expect(own.data).to.have.property('uptime');
  });

  it('sends nothing when it may not', async () => {
    const outcome = await client().post(PATH, FORM, undefined, () => false);

    expect(outcome.kind).to.equal('NotSent');
    expect(on.node.units()).to.deep.equal([]);
  });

  it('reports that it must be root, and on a node', async () => {
    const other = await operatorError(client({ PVE_UID: '1000' }).get('/version'));
    rmSync(join(on.folder, 'bin', 'pvesh'));
    const nowhere = await operatorError(client().get('/version'));

    expect(other.code).to.equal('Forbidden');
    expect(other.message).to.match(/^pvesh works only for root[^\n]+sudo/);
    expect(nowhere.code).to.equal('InvalidInput');
    expect(nowhere.message).to.match(/^localhost has no pvesh/);
  });
});

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
