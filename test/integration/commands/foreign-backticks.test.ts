// @extended: It is slow.
import { expect } from 'chai';
import { statusError } from '../../../src/kubernetes/client/api-error.ts';
import { createRedaction } from '../../../src/proxmox/client/redaction.ts';
import { lastLine } from '../../../src/proxmox/pvesh/node-shell.ts';
import { parseProxmoxJson } from '../../../src/proxmox/responses/parse-json.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { policyArguments } from '../../support/commands/memory-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { answerWith, outdatedCluster } from '../../support/maintenance/host-world.ts';
import { container, ON_ZFS, vm } from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';

const FOREIGN = "cannot open `backup' for reading";
const QUOTED = "cannot open 'backup' for reading";

describe('a backtick in the text of Proxmox', () => {
  const labs = liveLabs();

  async function start(scenario = outdatedCluster([vm(100, 'pve1', 4)], { ceph: {} })) {
    const { simulator, advance } = await labs.start(scenario);
    return { simulator, cslb: standaloneCommand(simulator, labs.folder, advance) };
  }

  it("leaves the command after Ceph's health check on one line", async () => {
    const { simulator, cslb } = await start();
    const monitors = ['pve1', 'pve2', 'pve3'];
    const checks = { AUTH_BAD_CAPS: { severity: 'HEALTH_ERR', summary: { message: FOREIGN } } };
    answerWith(simulator, /ceph\/status/, {
      health: { status: 'HEALTH_ERR', checks },
      quorum_names: monitors,
      monmap: { mons: monitors.map((name) => ({ name })) },
    });

    const { stdout, text } = await cslb('reboot pve1 --dry-run');

    expect(stdout).to.include('`ceph health mute AUTH_BAD_CAPS 1d --sticky`');
    expect(text).to.include(QUOTED);
  });

  it("becomes an apostrophe in a failed migration's error", async () => {
    const { simulator, cslb } = await start();
    simulator.control.failNextMigration(100, 'migration aborted', FOREIGN);

    const { text } = await cslb('drain pve1 --yes');

    expect(text).to.include(QUOTED).and.not.include(FOREIGN);
  });

  for (const [place, reason, body] of [
    ['body', 'failed', JSON.stringify({ data: null, message: FOREIGN })],
    ['status line', FOREIGN, '{"data":null}'],
  ] as const) {
    it(`becomes an apostrophe in the ${place} of an error response`, async () => {
      const { simulator, cslb } = await start();
      const effect = { kind: 'answer', status: 500, reason, body } as const;
      simulator.control.addFault({ matches: { path: /ceph\/pool/ }, times: 99, effect });

      expect((await cslb('check')).text).to.include(QUOTED);
    });
  }

  it("becomes an apostrophe in a replication job's error that an earlier release has recorded", async () => {
    const replication = [{ guest: 102, target: 'pve2', error: 'the error' }];
    const { cslb } = await start(outdatedCluster([container(102, 'pve1', 4, ON_ZFS)], { replication }));
    const stdin = (await cslb('snapshot')).stdout.replaceAll('the error', FOREIGN);

    const { stdout } = await runCslb(['check', '--snapshot', '-', '-o', 'json'], { stdin });

    expect(stdout).to.include(QUOTED);
  });

  it('becomes an apostrophe if it is escaped, and stays in the ID of a user or a task', () => {
    const ids = ['o`neil@pve', 'UPID:pve1:0:0:0:qmigrate:100:o`neil@pve:'];

    expect(parseProxmoxJson('["\\u0060a"]')).to.deep.equal(["'a"]);
    expect(parseProxmoxJson(JSON.stringify(ids))).to.deep.equal(ids);
  });

  it('does not reveal a password that has one', () => {
    const redaction = createRedaction();
    redaction.hide('open`sesame');

    const notes = redaction.maskFreeText(parseProxmoxJson('"it is open`sesame"'), true);

    expect(notes).to.equal('it is [secret]');
  });

  it("becomes an apostrophe in a policy's exclusion that matches nothing, too", async () => {
    const { cslb } = await start();

    const { text } = await cslb(['plan', ...policyArguments(labs, { exclusions: { names: ['db`1'] } })]);

    expect(text).to.include("db'1");
  });
});

describe('a backtick in the text of other programs', () => {
  it("becomes an apostrophe in the API server's refusal", () => {
    const error = statusError({ method: 'POST', path: '/' }, 403, JSON.stringify({ message: FOREIGN }));

    expect(error.message).to.include(QUOTED);
  });

  it("becomes an apostrophe in a node shell's error", () => {
    expect(lastLine(`warning\n${FOREIGN}\n`)).to.equal(QUOTED);
  });
});
