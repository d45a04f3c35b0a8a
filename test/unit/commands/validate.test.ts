import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'chai';
import { parse, stringify } from 'yaml';
import { KINDS } from '../../../src/api/validation/crd-schema.ts';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { clusterManifest, maintenanceManifest, policyManifest } from '../../support/crds/manifests.ts';

describe('cslb validate', () => {
  let directory: string;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'cslb-validate-'));
  });

  after(() => rm(directory, { recursive: true }));

  async function run(args: readonly string[], stdin = '') {
    const io = recordedIo({ stdin });
    const code = await runCommandLine(['validate', ...args], io, COMMANDS);
    return { code, ...io.written };
  }

  it('warns of each policy that may move what another policy of its cluster excludes', async () => {
    const policy = (name: string, spec: object, namespace = 'lab') =>
      stringify({ ...parse(policyManifest({ mode: 'Automatic', ...spec })), metadata: { name, namespace } });
    const policies = [
      policy('day', { exclusions: { vmids: [100], names: ['db-*'] } }),
      policy('night', { exclusions: { names: ['DB-*'] } }),
      policy('trial', { mode: 'DryRun' }),
      policy('east', { clusterRef: { name: 'east' } }),
      policy('tenant', {}, 'other'),
    ];
    expect(await run(['-'], policies.join('---\n'))).to.include({
      code: 0,
      stderr:
        "standard input: BalancePolicy 'night': WARNING: Each policy obeys only its own exclusions, so 'night' may move what 'day' excludes (vmids: 100). If that is not intended, repeat those exclusions in 'night'.\n",
    });
  });

  it('does not warn if one policy drains a node and the other excludes it', async () => {
    const policies = Object.entries({
      night: { strategy: 'Optimize', placement: { drainNodes: ['pve3'] } },
      day: { exclusions: { nodes: ['pve3'] } },
    }).map(([name, spec]) =>
      stringify({ ...parse(policyManifest({ mode: 'Automatic', ...spec })), metadata: { name } }),
    );
    expect(await run(['-'], policies.join('---\n'))).to.include({ code: 0, stderr: '' });
  });

  const ruled = (changes: object = {}, placement: object = {}) => ({
    placement: {
      rules: [{ name: 'dns', type: 'AntiAffinity', guests: { vmids: [100, 101] }, ...changes }],
      ...placement,
    },
  });
  const pinned = (...nodes: string[]) => ruled({ type: 'Pin', nodes });
  const inRooms = (...rooms: string[]) =>
    ruled({ across: 'Domains' }, { domains: rooms.map((name) => ({ name, nodes: [name] })) });
  const draining = { strategy: 'Optimize', placement: { drainNodes: ['pve3'] } };
  for (const [situation, day, night, named] of [
    ['lacks a required rule', ruled(), {}, 'dns'],
    ['only prefers a required rule', ruled(), ruled({ enforcement: 'Preferred' }), 'dns'],
    ['has a rule of that name for other guests', ruled(), ruled({ guests: { vmids: [100, 102] } }), 'dns'],
    ['pins to more nodes', pinned('pve1'), pinned('pve1', 'pve2'), 'dns'],
    ['spreads less evenly', ruled({ type: 'Spread' }), ruled({ type: 'Spread', maxSkew: 2 }), 'dns'],
    ['has other domains', inRooms('a', 'b'), inRooms('a', 'c'), 'dns'],
    ['lacks a drain', draining, {}, 'pve3'],
    [
      'repeats a rule in other words',
      ruled(),
      ruled({ name: 'b', guests: { vmids: [102, 101, 100] } }),
      undefined,
    ],
    ['lists the domains in another order', inRooms('a', 'b'), inRooms('b', 'a'), undefined],
    ['lacks a preferred rule', ruled({ enforcement: 'Preferred' }), {}, undefined],
    ['is a dry run', ruled(), { mode: 'DryRun' }, undefined],
    ['excludes a drained node', draining, { exclusions: { nodes: ['pve3'] } }, undefined],
    ['repeats a drain', draining, draining, undefined],
  ] as const)
    it(`${named ? 'warns' : 'does not warn'} of a second policy that ${situation}`, async () => {
      const policies = Object.entries({ day, night }).map(([name, spec]) =>
        stringify({ ...parse(policyManifest({ mode: 'Automatic', ...spec })), metadata: { name } }),
      );
      const { code, stderr } = await run(['-'], policies.join('---\n'));
      expect([code, /'night': WARNING.* of 'day' \((.*)\)/.exec(stderr)?.[1]], stderr).to.deep.equal([
        0,
        named,
      ]);
    });

  it('prints no control character of an exclusion, a field or a file name', async () => {
    const odd = 'a\u001b[2J\u202eb';
    const policy = (name: string, spec: object) =>
      JSON.stringify({ ...parse(policyManifest({ mode: 'Automatic', ...spec })), metadata: { name } });
    const file = join(directory, `${odd}.yaml`);
    const policies = [
      policy('day', { exclusions: { names: [odd] } }),
      policy('night', {}),
      policy('typo', { [odd]: 1 }),
    ];
    await writeFile(file, policies.join('\n---\n'));
    const { stdout, stderr } = await run([file, `${file}.missing`]);

    expect(stderr).to.include("what 'day' excludes (names: a [2J b)");
    expect((stdout + stderr).replaceAll('\n', '')).to.not.match(/[\p{Cc}\u202e]/u);
  });

  it('says of each object in a file of several documents that it is valid, and skips other kinds', async () => {
    const secret = JSON.stringify({ apiVersion: 'v1', kind: 'Secret', metadata: { name: 'other' } });
    // A dump of a whole namespace also contains GuestReports.
    const report = JSON.stringify({ apiVersion: 'pve-cslb.io/v1alpha1', kind: 'GuestReport' });
    const text = ['', clusterManifest({}), secret, report, policyManifest({}), ''].join('\n---\n');
    const file = join(directory, 'good.yaml');
    await writeFile(file, text);
    expect(await run([file])).to.deep.equal({
      code: 0,
      stdout: `${file}: PveCluster 'lab' is valid.\n${file}: BalancePolicy 'lab' is valid.\nChecked 2 objects, 0 invalid. Skipped 2 of other kinds.\n`,
      stderr: '',
    });
  });

  it('notes unequal weights under Optimize, unless one is 0, and still exits with 0', async () => {
    const check = (strategy: string, cpu: number) =>
      run(['-'], policyManifest({ strategy, weights: { cpu, memory: 60 } }));
    const { code, stderr } = await check('Optimize', 40);
    expect(code).to.equal(0);
    expect(stderr).to.include(
      "BalancePolicy 'lab': NOTE: `spec.weights`: Optimize has one tolerance for CPU and memory",
    );
    const others = [await check('Optimize', 60), await check('Optimize', 0), await check('Cslb', 40)];
    expect(others.map((each) => each.stderr)).to.deep.equal(['', '', '']);
  });

  it('names file, object, field and what is allowed, and exits with 2', async () => {
    const text = policyManifest({ interval: '1d' });
    const { code, stderr } = await run(['-'], text);
    expect(code).to.equal(2);
    expect(stderr).to.equal(
      "standard input: BalancePolicy 'lab': spec.interval must be a duration in h, m or s, such as '5m' or '1h30m', " +
        "at least 10s and at most 168h; it is '1d'.\n",
    );
  });

  for (const schedule of ['0 25 * * *', '0 0 30 2 *']) {
    it(`rejects a window with the schedule '${schedule}'`, async () => {
      const { code, stderr } = await run(['-'], policyManifest({ windows: [{ schedule, duration: '1h' }] }));
      expect(code).to.equal(2);
      expect(stderr).to.include("BalancePolicy 'lab': `spec.windows[0]`: ").and.to.include(schedule);
    });

    it(`rejects it in a NodeMaintenance too: '${schedule}'`, async () => {
      const windows = [{ schedule, duration: '5h' }];
      const { code, stderr } = await run(['-'], maintenanceManifest({ action: 'Reboot', windows }));
      expect(code).to.equal(2);
      expect(stderr).to.include("NodeMaintenance 'lab': `spec.windows[0]`: ").and.to.include(schedule);
    });
  }

  for (const [timeZone, warning] of [
    ['BST', "the time zone 'BST' is ambiguous and is read as 'Asia/Dhaka'"],
    ['UTC+1', "there is no time zone 'UTC+1'"],
  ]) {
    it(`accepts the time zone ${timeZone}, as the API server does, with a warning`, async () => {
      const windows = [{ schedule: '0 22 * * *', duration: '6h', timeZone }];
      const { code, stdout, stderr } = await run(['-'], policyManifest({ windows }));
      expect({ code, stdout }).to.deep.equal({
        code: 0,
        stdout:
          "standard input: BalancePolicy 'lab' is valid.\nChecked 1 object, 0 invalid. Skipped 0 of other kinds.\n",
      });
      expect(stderr).to.include(`BalancePolicy 'lab': WARNING: \`spec.windows[0]\`: ${warning}`);
    });
  }

  for (const [schedule, warning] of [
    ['0 2 1-7 * 0', "for one week of the month, write '0 2 * * 0#1'."],
    ['30 1 1,15 * 1-5', "for the first Sunday of each month, write '0 2 * * 0#1'."],
    ['0 2 * * 0', undefined],
    ['0 2 1-7 * *', undefined],
  ] as const) {
    it(`warns of windows that open more often than intended: ${schedule}`, async () => {
      const { code, stderr } = await run(['-'], policyManifest({ windows: [{ schedule, duration: '6h' }] }));
      expect(code).to.equal(0);
      if (warning === undefined) expect(stderr).to.equal('');
      else expect(stderr).to.include(warning);
    });
  }

  it('accepts names in any spelling, and offsets, silently', async () => {
    const zones = ['utc', 'europe/berlin', 'Europe/Berlin', 'US/Pacific', 'GMT', '+01:00', undefined];
    const windows = zones.map((timeZone) => ({ schedule: '0 22 * * *', duration: '6h', timeZone }));
    expect(await run(['-'], policyManifest({ windows }))).to.include({ code: 0, stderr: '' });
  });

  it('continues to the other files when one cannot be used', async () => {
    const broken = join(directory, 'broken.yaml');
    await writeFile(broken, 'kind: [\n');
    const missing = join(directory, 'missing.yaml');
    const { code, stdout, stderr } = await run([broken, missing, '-'], policyManifest({}));
    expect(code).to.equal(2);
    expect(stderr).to.match(/broken\.yaml: is not valid YAML: .* at line \d+, column \d+\.\n/);
    expect(stderr).to.include(`${missing}: does not exist.\n`);
    expect(stdout).to.equal(
      "standard input: BalancePolicy 'lab' is valid.\nChecked 1 object, 0 invalid. Skipped 0 of other kinds. Could not read 2 files.\n",
    );
  });

  it('rejects a key that is there twice, as kubectl does', async () => {
    const { code, stderr } = await run(['-'], 'kind: BalancePolicy\nkind: PveCluster\n');
    expect(code).to.equal(2);
    expect(stderr).to.include('Map keys must be unique at line 2');
  });

  it('checks the items of a list, as `kubectl get -o yaml` writes it', async () => {
    const items = [policyManifest({}), policyManifest({ interval: '1d' }, { name: undefined })].map((text) =>
      parse(text),
    );
    const { code, stdout, stderr } = await run(['-'], stringify({ apiVersion: 'v1', kind: 'List', items }));
    expect(code).to.equal(2);
    expect(stdout).to.equal(
      "standard input: BalancePolicy 'lab' is valid.\nChecked 2 objects, 1 invalid. Skipped 0 of other kinds.\n",
    );
    expect(stderr).to.include('standard input: document 1, item 2: spec.interval must be a duration');
  });

  it('lists the allowed values of an immutable field', async () => {
    const { stderr } = await run(['-'], maintenanceManifest({ action: 'reboot' }));
    expect(stderr).to.include("spec.action must be 'Reboot', 'Drain' or 'Return'; it is 'reboot'.");
  });

  it('identifies a nameless object by its position', async () => {
    const { stderr } = await run(
      ['-'],
      `---\n${policyManifest({})}\n---\n${policyManifest({}, { name: undefined })}`,
    );
    expect(stderr).to.include('standard input: document 2: metadata.name is required');
  });

  it('treats an object with a typo in its group or kind as ours', async () => {
    const group = await run(['-'], policyManifest({}).replace('pve-cslb.io', 'pve-cslb.com'));
    const kind = await run(['-'], policyManifest({}).replace('BalancePolicy', 'BalancingPolicy'));
    expect(group.stderr).to.include("apiVersion must be 'pve-cslb.io/v1alpha1'");
    expect(kind.stderr).to.include("kind must be 'PveCluster' or 'BalancePolicy' or 'NodeMaintenance'");
  });

  it("skips another project's NodeMaintenance, but reports ours with a typo in its group", async () => {
    const maintenance = (apiVersion: string, spec: object) =>
      run(['-'], JSON.stringify({ apiVersion, kind: 'NodeMaintenance', metadata: { name: 'disk' }, spec }));
    const foreign = await maintenance('nodemaintenance.medik8s.io/v1beta1', { nodeName: 'worker' });
    const typo = await maintenance('pve-clsb.io/v1alpha1', { clusterRef: { name: 'lab' } });
    expect([foreign.code, typo.code]).to.deep.equal([0, 2]);
  });

  it('counts unreadable files in its summary, so that a failure does not end with good news', async () => {
    expect(await run(['-'], '{')).to.include({
      code: 2,
      stdout: 'Checked 0 objects, 0 invalid. Skipped 0 of other kinds. Could not read 1 file.\n',
    });
  });

  it('names in its help all kinds that it checks', async () => {
    const { stdout } = await run(['--help']);
    for (const { kind } of KINDS) expect(stdout).to.include(kind);
  });

  it('exits with 2 when there is nothing to check', async () => {
    expect(await run(['-'], 'kind: Secret')).to.deep.equal({
      code: 2,
      stdout: '',
      stderr: 'cslb: standard input: no PveCluster or BalancePolicy or NodeMaintenance found.\n',
    });
  });

  it('exits with 2 for values of the policies chart, and prints the command that checks them', async () => {
    const file = join(directory, 'my values.yaml');
    await writeFile(file, 'policies: {lab: {spec: {clusterRef: {name: lab}}}}');
    const { code, stderr } = await run([file]);
    expect(code).to.equal(2);
    expect(stderr)
      .to.include('not checked, because it is not a manifest')
      .and.include(`\`helm template ./helm/pve-cslb-policies --values '${file}' | cslb validate -\``);
  });

  it('checks the manifests in and below a directory, and names what needs rendering', async () => {
    const apps = join(directory, 'apps');
    const partial = 'apiVersion: pve-cslb.io/v1alpha1\nkind: BalancePolicy\nspec: {mode: Automatic}';
    for (const [name, text] of Object.entries({
      'base/policy.yml': policyManifest({}),
      'namespace.json': '{"apiVersion": "v1", "kind": "Namespace"}',
      'site/kustomization.yaml': 'patches: [{path: mode.yaml}]',
      'site/mode.yaml': partial,
      'chart/Chart.yaml': 'name: site',
      'chart/templates/policy.yaml': '{{- if [',
      '.git/old.yaml': partial,
      'README.md': 'a: [',
    })) {
      await mkdir(dirname(join(apps, name)), { recursive: true });
      await writeFile(join(apps, name), text);
    }
    const { code, stdout, stderr } = await run([apps]);
    expect(code).to.equal(0);
    expect(stdout).to.include('Checked 1 object, 0 invalid. Skipped 1 of other kinds.');
    expect(stderr).to.match(/^.*chart: WARNING.*helm template.*\n.*mode\.yaml: WARNING.*kustomize.*\n$/);

    await writeFile(join(apps, 'base/bad.yaml'), policyManifest({ interval: '1d' }));
    expect(await run([apps])).to.include({ code: 2 });
  });

  it('accepts rendered output with only other kinds, but not an empty pipe', async () => {
    expect(await run(['-'], '---\n# Source: a.yaml\napiVersion: v1\nkind: Secret')).to.include({
      code: 0,
      stdout: 'Checked 0 objects, 0 invalid. Skipped 1 of other kinds.\n',
    });
    expect(await run(['-'], '')).to.include({ code: 2 });
  });

  it('exits with 2 without a file or with an unknown option', async () => {
    expect(await run([])).to.include({ code: 2 });
    expect(await run(['--strict', '-'])).to.include({ code: 2, stdout: '' });
  });
});
