// @extended: It is slow.
import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { readerOf } from '../../support/advice/reader.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { answerWith, hostWorlds, MINUTE_MS, outdatedCluster } from '../../support/maintenance/host-world.ts';
import { vm } from '../../support/maintenance/ordinary-clusters.ts';
import { standaloneCommand } from '../../support/maintenance/standalone-command.ts';

function recorded(name: string) {
  return JSON.parse(readFileSync(new URL(`../../fixtures/ceph/${name}.json`, import.meta.url), 'utf8'));
}

/** Returns Ceph's health with flags on single OSDs, CRUSH buckets or device classes. */
function groupFlags(details: readonly string[], muted = false) {
  const detail = details.map((message) => ({ message }));
  const summary = { message: `${details.length} OSDs or CRUSH {nodes, device-classes} have flags set` };
  return {
    status: 'HEALTH_WARN',
    checks: { OSD_FLAGS: { severity: 'HEALTH_WARN', summary, detail, muted } },
  };
}

describe("cslb check on a real Ceph's answers", () => {
  const states = recorded('states');

  async function check(
    status: object,
    words: readonly string[] = [],
    snapshot = recorded('nodown.snapshot'),
  ) {
    Object.assign(snapshot.responses['/nodes/pve1/ceph/status'], status);
    const { code, stdout } = await runCslb(['check', '--snapshot', '-', ...words], {
      stdin: JSON.stringify(snapshot),
    });
    return { code, text: stdout.replaceAll(/\s+/g, ' ') };
  }

  for (const [state, flag] of [
    ['nodown', 'nodown'],
    ['nodown, muted', 'nodown'],
    ['pause, muted', 'pause'],
  ] as const) {
    it(`answers no with ${state}, and names the command that unsets the flag`, async () => {
      const { code, text } = await check(states[state] ?? {});

      expect(code, text).to.equal(3);
      expect(text).to.match(/^No: /).and.include(`To fix it, run \`ceph osd unset ${flag}\` on a node.`);
    });
  }

  for (const [state, code] of [
    ['healthy', 0],
    ['noout for each host', 0],
    ['osd.5 down', 1],
    ['recovery', 1],
  ] as const) {
    it(`exits with ${code} in the state "${state}"`, async () => {
      expect(await check(states[state])).to.include({ code });
    });
  }

  it('answers yes if a destroyed OSD has been out for long enough that its replicas are replaced', async () => {
    const snapshot = recorded('nodown.snapshot');
    const [osd] = snapshot.responses['/nodes/pve1/ceph/osd'].root.children[0].children[0].children;
    Object.assign(osd, { status: 'destroyed', in: 0, reweight: 0 });
    const { responses } = snapshot;
    responses['/nodes/pve1/ceph/pool'] = responses['/nodes/pve1/ceph/pool'].filter(
      ({ crush_rule_name: rule }: { crush_rule_name: string }) => rule !== 'ssd',
    );

    expect(await check(states.healthy, [], snapshot)).to.include({ code: 0 });
  });

  for (const [holder, group, codes] of [
    ['host pve3', 'pve3', [0, 3]],
    ['osd.5', 'osd.5', [0, 3]],
    ['root default', 'default', [3, 3]],
    ["device class 'hdd'", 'hdd', [3, 3]],
  ] as const) {
    it(`answers no for the nodes whose OSDs get nodown from ${holder}`, async () => {
      const health = groupFlags([`${holder} has flags nodown,noout`], true);

      const first = await check({ health }, ['--without', 'pve1']);
      const third = await check({ health }, ['--without', 'pve3']);

      expect([first.code, third.code], first.text).to.deep.equal(codes);
      expect(third.text).to.include(`\`ceph osd unset-group nodown ${group}\``);
    });
  }
});

describe('cslb on a Ceph that behaves like a real one', () => {
  const labs = liveLabs();

  async function start(ceph: object = {}) {
    const lab = await labs.start(outdatedCluster([vm(100, 'pve1', 4)], { ceph }));
    const { simulator, advance } = lab;
    const pass = (milliseconds: number) => advance(milliseconds).then(() => true);
    return {
      simulator,
      cslb: standaloneCommand(simulator, labs.folder, advance),
      follow: (text: string) => readerOf(text, { clock: simulator.clock, pass, simulator: () => simulator }),
    };
  }

  it('reboots a second node after the one mute that it has advised', async () => {
    const { simulator, cslb, follow } = await start();
    simulator.control.setCephWarning('OSD_NEARFULL');
    await follow((await cslb('reboot --dry-run')).text).runsOnNode('ceph health mute');

    const { code, text } = await cslb('reboot pve2 pve3 --yes');

    expect([code, simulator.cluster.nodes().map(({ boots }) => boots)], text).to.deep.equal([0, [0, 1, 1]]);
  });

  for (const [words, isMuted] of [
    ['check', false],
    ['reboot pve2 --dry-run', false],
    ['reboot pve2 --dry-run', true],
  ] as const) {
    it(`says in ${words} how to start a missing manager${isMuted ? ' whose check is muted' : ''}`, async () => {
      const { simulator, cslb } = await start();
      simulator.control.setCephWarning('MGR_DOWN');
      if (isMuted) simulator.control.muteCephCheck('MGR_DOWN');

      const { text } = await cslb(words);

      expect(text).to.include('Ceph has no active manager (MGR_DOWN)').and.include('`pveceph mgr create`');
      expect(text).not.to.match(/health mute|got timeout/);
    });
  }

  it('answers yes for the loss of a node without OSDs with nodown, but no with pause', async () => {
    const { simulator, cslb } = await start({
      nodes: ['pve1', 'pve2'],
      pools: [{ name: 'vm', size: 2, minSize: 1 }],
    });
    const codes = [];
    for (const flag of ['nodown', 'pause', 'noup']) {
      simulator.control.setCephFlags([flag]);
      codes.push((await cslb('check --without pve3')).code);
    }

    expect(codes).to.deep.equal([0, 3, 0]);
  });

  describe('with a flag on one host or OSD', () => {
    async function startWithFlag(detail = 'host pve3 has flags nodown', isMuted = false) {
      const lab = await start();
      const monitors = ['pve1', 'pve2', 'pve3'];
      answerWith(lab.simulator, /ceph\/status/, {
        health: groupFlags([detail], isMuted),
        quorum_names: monitors,
        monmap: { mons: monitors.map((name) => ({ name })) },
      });
      return lab;
    }

    it('advises to unset the flag before a reboot, and not to mute it', async () => {
      const { text } = await (await startWithFlag()).cslb('reboot pve3 --dry-run');

      expect(text).to.include('`ceph osd unset-group nodown pve3`').and.not.include('mute');
    });

    for (const [detail, unset] of [
      ['host pve1 has flags nodown,noout', 'nodown pve1'],
      ['osd.0 has flags nodown', 'nodown osd.0'],
      ['host pve1 has flags noup', 'noup pve1'],
    ] as const) {
      it(`holds up only the reboot of pve1 if ${detail}, and the check is muted`, async () => {
        const { simulator, cslb } = await startWithFlag(detail, true);
        const other = await cslb('reboot pve2 --dry-run');
        const end = simulator.clock.now() + 5 * MINUTE_MS;

        const { text } = await cslb('reboot pve1 --yes', { stopsWhen: () => simulator.clock.now() > end });

        expect(
          simulator.requests().filter(({ method }) => method === 'POST'),
          text,
        ).to.have.lengthOf(0);
        expect(text).to.include(`\`ceph osd unset-group ${unset}\``);
        expect(other.text).not.to.match(/unset|waits/);
      });
    }

    it('gives the same answers from an anonymised snapshot, which does not name the host', async () => {
      const { stdout: stdin } = await (await startWithFlag()).cslb('snapshot --anonymise');
      const without = async (node: string) =>
        (await runCslb(['check', '--snapshot', '-', '--without', node], { stdin })).code;

      expect([await without('node1'), await without('node3')]).to.deep.equal([0, 3]);
      expect(stdin).not.to.include('pve3');
    });
  });
});

describe('a NodeMaintenance on a Ceph without an active manager', () => {
  const open = hostWorlds();

  it('says how to start a manager instead of offering to ignore the check, and then goes on', async () => {
    const world = await open(outdatedCluster([], { ceph: {} }), { nodes: ['pve2'] });
    world.simulator.control.setCephWarning('MGR_DOWN');

    await world.pass(10 * MINUTE_MS, () => world.ready()?.reason === 'CephUnhealthy');
    const message = world.ready()?.message;
    world.simulator.control.setCephWarning(undefined);

    expect(message).to.include('`pveceph mgr create`').and.not.include('ignoredCephWarnings');
    expect(await world.pass(10 * MINUTE_MS, () => world.rebooted().length > 0)).to.equal(true);
  });
});
