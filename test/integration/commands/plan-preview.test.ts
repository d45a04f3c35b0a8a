// @extended: It runs many variants on the simulator.

import { expect } from 'chai';
import { parse } from 'yaml';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { API_VERSION } from '../../../src/api/resource.ts';
import type { Comparison } from '../../../src/commands/plan/compare-outcomes.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { labScenario } from '../../support/simulator/scenarios.ts';

type Move = { vmid: number; target: string };

interface Report {
  migrations: Move[];
  maintenances: { name: string; leftOut?: string; migrations: Move[]; staying: { vmid: number }[] }[];
  comparison: Comparison;
}

function guest(vmid: number, node: string, gibibytes: number, traits: Partial<GuestDocument> = {}) {
  const memory = `${gibibytes}Gi`;
  return {
    vmid,
    name: `guest-${vmid}`,
    type: 'qemu',
    node,
    cpus: 2,
    memory,
    demand: { memory },
    ...traits,
  } as const;
}

/** Three nodes of 16 GiB. pve1 is the fullest, and pve3 the emptiest. */
const SMALL = {
  nodes: labScenario().nodes.map((node) => ({ ...node, memory: '16Gi' })),
  guests: [
    guest(100, 'pve1', 3, { tags: ['db'] }),
    guest(101, 'pve1', 3, { tags: ['db'] }),
    guest(200, 'pve1', 3, { type: 'lxc' }),
    guest(102, 'pve2', 4),
    guest(103, 'pve3', 1),
    guest(201, 'pve3', 1, { type: 'lxc' }),
  ],
};
const RESTART = { migration: { containers: 'Restart' } };
const DB_APART = { name: 'db', type: 'AntiAffinity', guests: { tags: ['db'] } };

function manifest(kind: string, name: string, spec: object, metadata: object = {}) {
  return {
    apiVersion: API_VERSION,
    kind,
    metadata: { name, ...metadata },
    spec: { clusterRef: { name: 'lab' }, ...spec },
  };
}

const policy = (spec: object = {}) =>
  manifest(
    'BalancePolicy',
    'lab',
    { strategy: 'Optimize', mode: 'Automatic', ...spec },
    { namespace: 'ours' },
  );
const withRules = (...rules: object[]) => policy({ placement: { rules } });
const drain = (spec: object = {}, metadata: object = {}) =>
  manifest('NodeMaintenance', 'disk', { nodes: ['pve3'], action: 'Drain', ...spec }, metadata);
const vmids = (guests: readonly { vmid: number }[] = []) => guests.map(({ vmid }) => vmid);
const unwrapped = (text: string) => text.replace(/\s+/g, ' ');

describe('cslb plan for a pull request', function () {
  this.timeout(60_000);
  const labs = liveLabs();

  async function start(changes: Parameters<typeof labs.start>[0] = {}) {
    const { env, clock, simulator } = await labs.start({ ...SMALL, ...changes });
    const save = (name: string, objects: readonly object[]) =>
      labs.save(name, objects.map((object) => JSON.stringify(object)).join('\n---\n'));
    const plan = (objects: readonly object[], ...args: string[]) =>
      runCslb(['plan', '--policy', save('new.yaml', objects), ...args], { env, clock: clock() });
    const compare = (before: readonly object[], after: readonly object[], ...args: string[]) =>
      plan(after, '--compare', save('old.yaml', before), ...args);
    const report = async (objects: readonly object[]): Promise<Report> =>
      JSON.parse((await plan(objects, '-o', 'json')).stdout);
    const changesOf = async (before: readonly object[], after: readonly object[]): Promise<Comparison> =>
      JSON.parse((await compare(before, after, '-o', 'json')).stdout).comparison;
    return { plan, compare, report, changesOf, simulator };
  }

  describe('with a NodeMaintenance', () => {
    it('shows the drain, and plans no move onto the drained node', async () => {
      const { report } = await start();
      expect((await report([policy()])).migrations.map(({ target }) => target)).to.include('pve3');
      const { migrations, maintenances } = await report([policy(), drain()]);
      expect(migrations.map(({ target }) => target)).to.not.include('pve3');
      expect(vmids(maintenances[0]?.migrations)).to.deep.equal([103]);
      expect(vmids(maintenances[0]?.staying)).to.deep.equal([201]);
    });

    it("drains with the policy's migration settings and exclusions", async () => {
      const { report } = await start();
      const { maintenances } = await report([policy({ ...RESTART, exclusions: { vmids: [103] } }), drain()]);
      expect(vmids(maintenances[0]?.migrations)).to.deep.equal([201]);
      expect(vmids(maintenances[0]?.staying)).to.deep.equal([103]);
    });

    it('keeps guests with local disks on the node, unless the policy lets them move', async () => {
      const { report } = await start({
        storages: [{ name: 'local-lvm', type: 'lvmthin', content: 'images,rootdir' }],
        guests: [guest(103, 'pve3', 1, { disks: [{ storage: 'local-lvm', size: '8Gi' }] })],
      });
      expect(vmids((await report([policy(), drain()])).maintenances[0]?.staying)).to.deep.equal([103]);
      const { maintenances } = await report([policy({ migration: { localDisks: true } }), drain()]);
      expect(vmids(maintenances[0]?.migrations)).to.deep.equal([103]);
    });

    it("counts a drain's migrations for --exit-code", async () => {
      const { plan } = await start();
      const idle = policy({ tolerance: '100%' });
      expect((await plan([idle], '--exit-code')).code).to.equal(0);
      expect((await plan([idle, drain()], '--exit-code')).code).to.equal(3);
    });

    it('shows each node of a reboot, and names the blockers of all nodes under their remedy', async () => {
      const { plan, report } = await start();
      const reboot = drain({ action: 'Reboot', nodes: ['*'] });
      const { stdout, code } = await plan([policy(), reboot], '--strict');
      expect(code).to.equal(4);
      expect(unwrapped(stdout))
        .to.include('1. pve2 migrate live 102 guest-102')
        .and.match(
          /201 guest-201 on pve3: it is a container.* The same goes for 200 guest-200 on pve1\..*→ Set `migration.containers: Restart`/,
        )
        .and.include('Its token needs Sys.PowerMgmt on /nodes');
      expect((await report([policy(), reboot])).migrations).to.deep.equal(
        (await report([policy()])).migrations,
      );
    });

    it('names both causes for a container that needs a restart and a copy of its disks', async () => {
      const disks = [{ storage: 'local-lvm', size: '8Gi' }];
      const { plan } = await start({
        storages: [{ name: 'local-lvm', type: 'lvmthin', content: 'images,rootdir' }],
        guests: [guest(201, 'pve3', 1, { type: 'lxc', disks })],
      });
      expect(unwrapped((await plan([policy(), drain()])).stdout)).to.match(
        /it is a container[^→]*disks on local storage[^→]*→ Set `migration.localDisks: true`/,
      );
    });

    it("previews a maintenance's own migration settings, even without a policy beside it", async () => {
      const { plan } = await start();
      const { stdout, code } = await plan([drain({ action: 'Reboot', nodes: ['*'], ...RESTART })]);
      expect(code).to.equal(0);
      expect(unwrapped(stdout))
        .to.match(/1\. pve3 migrate live 103 guest-103 restart 201 guest-201/)
        .and.not.include('Blocked');
    });

    for (const [situation, maintenance, leftOut] of [
      ['a suspended drain', drain({ suspend: true }), 'Suspended'],
      ['a return', drain({ action: 'Return' }), 'Return'],
      ['a drain in an unknown cluster', drain({ clusterRef: { name: 'other' } }), 'ClusterNotFound'],
      ['a drain in another namespace', drain({}, { namespace: 'theirs' }), 'OtherCluster'],
      ['a drain of an unknown node', drain({ nodes: ['pve9'] }), 'NodeNotFound'],
      ['an invalid drain', drain({ action: 'Empty' }), 'Invalid'],
    ] as const) {
      it(`leaves out ${situation}, and plans as without it`, async () => {
        const { report } = await start();
        const { migrations, maintenances } = await report([policy(), maintenance]);
        expect(maintenances[0]).to.include({ name: 'disk', leftOut });
        expect(migrations).to.deep.equal((await report([policy()])).migrations);
      });
    }

    it('accepts a return with --strict', async () => {
      const { plan } = await start();
      expect((await plan([drain({ action: 'Return' })], '--strict')).code).to.equal(0);
    });

    it('refuses a reboot of more nodes than the operator accepts, and fails with --strict', async () => {
      const nodes = Array.from({ length: 65 }, (_, index) => ({
        name: `pve${index + 1}`,
        cpus: 8,
        memory: '16Gi',
      }));
      const { plan, report } = await start({ ...SMALL, nodes });
      const all = drain({ action: 'Reboot', nodes: ['*'], ...RESTART });
      const { stdout, stderr, code } = await plan([all], '--strict');

      expect((await report([all])).maintenances[0]).to.include({ leftOut: 'TooManyNodes' });
      expect(unwrapped(stdout + stderr)).to.include(
        'A maintenance handles at most 64 nodes, which leaves out pve9: split spec.nodes over several maintenances.',
      );
      expect(code).to.equal(4);
    });

    for (const output of ['table', 'json', 'yaml', 'markdown', 'html']) {
      it(`mentions a drain and a reboot in ${output} output`, async () => {
        const { plan } = await start();
        const reboot = drain({ action: 'Reboot', nodes: ['*'] }, { name: 'kernel' });
        const { stdout, code } = await plan([policy(), drain(), reboot], '-o', output);
        expect(code).to.equal(0);
        expect(unwrapped(stdout)).to.match(/reboots up to 3 nodes|name"?: "?kernel/);
        expect(stdout).to.match(/'disk' drains pve3|name"?: "?disk/);
      });
    }
  });

  describe('with --compare', () => {
    it('finds no difference between equal manifests, and reads nothing again for the second', async () => {
      const { compare, simulator } = await start();
      const { stdout } = await compare([policy()], [policy()]);
      expect(stdout).to.include('No difference');
      const paths = simulator.requests().map(({ path }) => path);
      expect(paths.filter((path) => path.endsWith('/qemu/100/migrate'))).to.have.length(1);
      expect(paths.filter((path) => path.endsWith('/cluster/config/nodes'))).to.have.length(1);
    });

    it('lists the migrations that disappear, and the guests that stay or become movable', async () => {
      const { changesOf } = await start();
      const after = policy({ ...RESTART, exclusions: { tags: ['db'] } });
      const { migrations, guests } = await changesOf([policy()], [after]);
      expect(vmids(migrations.added)).to.include(200);
      expect(vmids(migrations.removed)).to.include.oneOf([100, 101]);
      expect(vmids(guests.movable)).to.deep.equal([200, 201]);
      expect(vmids(guests.staying)).to.deep.equal([100, 101]);
    });

    for (const strategy of ['Cslb', 'Optimize']) {
      it(`sees that a Pin holds a guest which ${strategy} has no need to move`, async () => {
        const { changesOf } = await start();
        const rules = [{ name: 'pin', type: 'Pin', guests: { vmids: [103] }, nodes: ['pve3'] }];
        const idle = { strategy, tolerance: '100%' };
        const after = policy({ ...idle, ...RESTART, placement: { rules } });
        const { guests } = await changesOf([policy(idle)], [after]);
        expect(vmids(guests.staying)).to.deep.equal([103]);
        expect(vmids(guests.movable)).to.deep.equal([200, 201]);
      });
    }

    it('says which rules break, and whether the plan repairs them', async () => {
      const { changesOf } = await start();
      const containers = { name: 'dns', type: 'Affinity', guests: { vmids: [200, 201] } };
      const after = withRules(DB_APART, containers);
      const { added } = (await changesOf([policy()], [after])).brokenRules;
      expect(added.map(({ subject, isRepairedByPlan }) => [subject, isRepairedByPlan])).to.have.deep.members([
        ["rule 'db'", true],
        ["rule 'dns'", false],
      ]);
      expect((await changesOf([after], [policy()])).brokenRules.removed).to.have.length(2);
    });

    it('reports a broken rule again only if the plan no longer repairs it', async () => {
      const { changesOf } = await start();
      const stuck = policy({ placement: { rules: [DB_APART] }, exclusions: { tags: ['db'] } });
      expect((await changesOf([withRules(DB_APART)], [stuck])).brokenRules.added).to.have.length(1);
      expect((await changesOf([stuck], [withRules(DB_APART)])).brokenRules.added).to.deep.equal([]);
    });

    it('shows that a change costs the failover verdict its yes', async () => {
      const { changesOf } = await start();
      const { failover } = await changesOf([policy()], [policy({ placement: { failures: 2 } })]);
      expect([failover.before.answer, failover.after.answer]).to.deep.equal(['Yes', 'No']);
    });

    it('never answers yes for failover while a drain has guests to move', async () => {
      const nodes = [
        ...SMALL.nodes,
        ...SMALL.nodes.slice(0, 2).map((node, at) => ({ ...node, name: `pve${at + 4}` })),
      ];
      const { changesOf } = await start({ nodes });
      const { failover, drains } = await changesOf([policy(RESTART)], [policy(RESTART), drain()]);
      expect([failover.before.answer, failover.after.answer]).to.deep.equal(['Yes', 'Unknown']);
      expect(drains.added).to.deep.equal([{ maintenance: 'disk', node: 'pve3' }]);
    });

    it('shows every migration of a new policy as added', async () => {
      const { changesOf, report } = await start();
      const { execution, migrations } = await changesOf([], [policy()]);
      expect(execution.before.state).to.equal('NoPolicy');
      expect(migrations).to.deep.include({ removed: [], unchanged: 0 });
      expect(vmids(migrations.added)).to.deep.equal(vmids((await report([policy()])).migrations)).and.not.be
        .empty;
    });

    for (const [change, summary] of [
      [{ mode: 'DryRun' }, 'Automatic becomes DryRun'],
      [{ suspend: true }, 'Automatic becomes Suspended'],
      [{ windows: [{ schedule: '0 22 * * *', duration: '2h' }] }, 'other windows'],
    ] as const) {
      it(`reports "${summary}" although the plan stays the same`, async () => {
        const { compare } = await start();
        expect((await compare([policy()], [policy(change)])).stdout).to.include(`Changes: ${summary}.`);
      });
    }

    it('accepts a change that corrects a misspelled exclusion, but not one that adds it', async () => {
      const { compare } = await start();
      const [wrong, right] = [
        policy({ exclusions: { nodes: ['pve03'] } }),
        policy({ exclusions: { nodes: ['pve3'] } }),
      ];
      expect((await compare([wrong], [right])).code).to.equal(0);
      expect((await compare([right], [wrong])).code).to.equal(2);
    });

    it('prints the same as JSON and YAML, and a table of 80 columns', async () => {
      const { compare, changesOf } = await start();
      const versions = [[policy()], [withRules(DB_APART), drain()]] as const;
      const yaml = await compare(...versions, '-o', 'yaml');
      expect(parse(yaml.stdout).comparison).to.deep.equal(await changesOf(...versions));
      const { stdout } = await compare(...versions);
      expect(stdout.split('\n').filter(({ length }) => length > 80)).to.deep.equal([]);
    });

    for (const [args, message] of [
      [['--compare', 'old.yaml'], 'add --policy'],
      [['--policy', '-', '--compare', '-'], 'standard input'],
      [['--policy', '-', '--compare', 'old.yaml', '-o', 'html'], 'no html output'],
      [['--policy', '-', '--compare', 'missing.yaml'], 'missing.yaml: does not exist'],
    ] as const) {
      it(`rejects ${args.join(' ')}`, async () => {
        const stdin = JSON.stringify(policy());
        const { code, stderr } = await runCslb(['plan', '--snapshot', 'lab.json', ...args], { stdin });
        expect([code, stderr.includes(message)], stderr).to.deep.equal([2, true]);
      });
    }
  });

  it('rejects a directory with several policies, or with a chart that is not rendered', async () => {
    const args = ['plan', '--snapshot', 'lab.json', '--policy', labs.folder];
    for (const name of ['day.yaml', 'night.yaml']) labs.save(name, JSON.stringify(policy()));
    expect((await runCslb(args)).stderr).to.include('has 2 BalancePolicies');
    labs.save('Chart.yaml', 'name: policies');
    expect((await runCslb(args)).stderr).to.include('the output of `helm template`');
  });

  it("keeps users' text inside the code blocks of a review comment", async () => {
    const { compare } = await start();
    const tags = ['```', '@everyone', '<b>x</b>', '[a](b)'];
    const { stdout } = await compare([], [policy({ exclusions: { tags } }), drain()], '-o', 'markdown');
    expect(stdout).to.include('@everyone');
    const markup = stdout.replace(/^(`{3,})\w+\n.*?\n\1$/gms, '');
    expect(markup).to.not.match(/[@<[`]|pve\d|guest-|disk/);
  });

  describe('with --strict', () => {
    for (const [situation, objects, warning] of [
      [
        'a rule that matches no guest',
        [withRules({ ...DB_APART, guests: { tags: ['bd'] } })],
        'matches no guest',
      ],
      ['a Pin to an unknown node', [withRules({ ...DB_APART, type: 'Pin', nodes: ['pve9'] })], 'pve9'],
      ['a drain that a container blocks', [policy(), drain()], 'cannot finish'],
      ['a drain of an unknown node', [policy(), drain({ nodes: ['pve9'] })], 'no node pve9'],
      [
        'a misspelled clusterRef',
        [policy(), drain({ clusterRef: { name: 'lba' } })],
        "PveCluster 'lba', and the policy to 'lab'",
      ],
    ] as const) {
      it(`exits with 4 for ${situation}, and with 0 without the flag`, async () => {
        const { plan } = await start();
        const { code, stderr } = await plan(objects, '--strict', '--exit-code');
        expect(code).to.equal(4);
        expect(unwrapped(stderr)).to.include(warning);
        expect((await plan(objects)).code).to.equal(0);
      });
    }

    it("exits with 4 if Proxmox fails to return a guest's configuration", async () => {
      const { compare, simulator } = await start();
      const effect = { kind: 'answer', status: 500, reason: 'broken', body: '' } as const;
      simulator.control.addFault({ matches: { path: /\/qemu\/103\/config/ }, effect });
      const { code, stderr } = await compare([policy()], [policy()], '--strict');
      expect(code).to.equal(4);
      expect(stderr).to.include('1 guest could not be read: 103');
    });

    it('passes a maintenance of another PveCluster that the input has', async () => {
      const { plan } = await start();
      const other = { apiVersion: API_VERSION, kind: 'PveCluster', metadata: { name: 'other' } };
      const { code, stdout } = await plan(
        [policy(), other, drain({ clusterRef: { name: 'other' } })],
        '--strict',
      );
      expect(code).to.equal(0);
      expect(unwrapped(stdout)).to.include('refers to another PveCluster');
    });

    it('passes a change that removes the warning', async () => {
      const { compare } = await start();
      const before = withRules({ ...DB_APART, guests: { tags: ['bd'] } });
      expect((await compare([before], [withRules(DB_APART)], '--strict')).code).to.equal(0);
    });
  });
});
