// @extended: It runs many variants on the simulator.

import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { parse, parseDocument } from 'yaml';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import {
  container,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';

const PACKAGED_POLICY = new URL('../../../packaging/debian/policy.yaml', import.meta.url);
const INIT_SETTINGS = 'strategy: Optimize\ndry_run: true\n';
const SNIPPET = { config: { cicustom: 'user=local:snippets/init.yaml' } };

/** Returns three small nodes, of which only the first has guests. */
function skewed(guest: (vmid: number) => GuestDocument): ScenarioDocument {
  const demand = { cpu: 0.5, memory: '3Gi' };
  const guests = [101, 102, 103, 104].map((vmid) => ({ ...guest(vmid), demand }));
  return ordinaryCluster(guests, { nodes: nodes(3, 8, '16Gi') });
}

const CONTAINERS = skewed((vmid) => container(vmid, 'pve1', 4));
const LOCAL_CONTAINERS = skewed((vmid) => container(vmid, 'pve1', 4, ON_ZFS));
const TIED_VMS = skewed((vmid) => vm(vmid, 'pve1', 4, SNIPPET));
const TAGGED_VMS = skewed((vmid) => vm(vmid, 'pve1', 4, { tags: ['plb_ignore_lab'] }));

describe('the advice of cslb', () => {
  const labs = liveLabs();
  const configFile = () => join(labs.folder, 'cslb.yaml');
  const policyFile = () => join(labs.folder, 'policy.yaml');

  /** Starts a cluster, and returns a function that runs a command with the configuration file. */
  async function setUp(scenario: ScenarioDocument, settings: string, offline: readonly string[] = []) {
    const lab = await labs.start(scenario);
    for (const node of offline) lab.simulator.control.setNodeOffline(node);
    await lab.advance(60_000);
    writeFileSync(configFile(), settings);
    writeFileSync(policyFile(), readFileSync(PACKAGED_POLICY));
    return async (words: string, env: Readonly<Record<string, string>> = {}) => {
      const args = [...words.split(' '), '--config-file', configFile()];
      const { code, stdout, stderr } = await runCslb(args, {
        env: { ...lab.env, CSLB_TOKEN_SECRET: OPERATOR_TOKEN.secret, ...env },
        clock: lab.clock(),
      });
      const text = `${stdout} ${stderr}`.replaceAll(/\s+/g, ' ');
      expect(code, text).to.be.oneOf([0, 3]);
      return text;
    };
  }

  /** Writes each advised setting into the file that the advice names, as a user would. */
  function follow(advice: string): void {
    const inFile = [...advice.matchAll(/`(\w+: [^`]+)` in the configuration file/g)];
    const config = parseDocument(readFileSync(configFile(), 'utf8'));
    for (const [, line = ''] of inFile)
      for (const [key, value] of Object.entries(parse(line.replace('FILE', policyFile()))))
        config.set(key, value);
    writeFileSync(configFile(), config.toString());

    const [, underMigration = ''] =
      / set (`.*?) under `spec\.migration` in \S+policy\.yaml/.exec(advice) ?? [];
    const inPolicy = [
      ...advice.matchAll(/(?<!forbids \()\bmigration\.(\w+): (\[.*?\]|\w+)/g),
      ...underMigration.matchAll(/`(\w+): (\w+)`/g),
    ];
    const policy = parseDocument(readFileSync(policyFile(), 'utf8'));
    for (const [, field = '', value = ''] of inPolicy)
      policy.setIn(['spec', 'migration', field], parse(value));
    writeFileSync(policyFile(), policy.toString());
    expect([...inFile, ...inPolicy], advice).to.not.have.length(0);
  }

  const PLANS_MOVES = / pve1 → pve[23] /;
  const users = {
    'the file of cslb init': () => INIT_SETTINGS,
    "the Debian package's files": () => `policy: ${policyFile()}\n`,
    'a policy that the configuration file overrides': () => `policy: ${policyFile()}\ncontainers: never\n`,
  };
  const clusters = {
    containers: CONTAINERS,
    'containers on local disks': LOCAL_CONTAINERS,
    'tied VMs': TIED_VMS,
  };

  for (const [user, settings] of Object.entries(users)) {
    for (const [guests, scenario] of Object.entries(clusters)) {
      it(`lets ${guests} move once the settings that plan names are written into ${user}`, async () => {
        const cslb = await setUp(scenario, settings());
        const advice = await cslb('plan');
        expect(advice).to.not.match(PLANS_MOVES);
        follow(advice);
        expect(await cslb('plan')).to.match(PLANS_MOVES);
      });
    }

    it(`lets tied VMs move once the setting that balance names is written into ${user}`, async () => {
      const cslb = await setUp(TIED_VMS, settings());
      const advice = await cslb('balance');
      expect(advice).to.not.match(PLANS_MOVES).and.not.include('--ignore-tie');
      follow(advice);
      expect(await cslb('plan')).to.match(PLANS_MOVES);
    });
  }

  it("asks for a first policy's absolute path, which works from every directory", async () => {
    const cslb = await setUp(LOCAL_CONTAINERS, INIT_SETTINGS);
    expect(await cslb('plan')).to.include('its absolute path as `policy: FILE` in the configuration file');
  });

  it("names only the policy's spelling to a user of the Debian package", async () => {
    const cslb = await setUp(LOCAL_CONTAINERS, `policy: ${policyFile()}\n`);
    const advice = `${await cslb('plan')} ${await cslb('balance')}`;
    expect(advice)
      .to.include('`containers: Restart`')
      .and.include(`under \`spec.migration\` in ${policyFile()}`);
    expect(advice).to.not.match(/containers: restart|--containers|a policy with|dry_run|--dry-run/);
  });

  it('names the variable or the flag that overrides the files', async () => {
    const cslb = await setUp(CONTAINERS, `policy: ${policyFile()}\n`);
    expect(await cslb('plan', { CSLB_CONTAINERS: 'never' })).to.include('set CSLB_CONTAINERS=restart');
    expect(await cslb('plan', { CSLB_CONTAINERS: 'restart' })).to.match(PLANS_MOVES);
    expect(await cslb('balance --containers never')).to.include('set --containers restart');
  });

  it("honours ProxLB's tags once the advised key is in the configuration file", async () => {
    const cslb = await setUp(TAGGED_VMS, INIT_SETTINGS);
    const advice = await cslb('plan');
    expect(advice).to.match(PLANS_MOVES);
    follow(advice);
    expect(await cslb('plan')).to.not.match(PLANS_MOVES);
  });

  it('names exactly the places that ask for a dry run', async () => {
    const cslb = await setUp(
      skewed((vmid) => vm(vmid, 'pve1', 4)),
      INIT_SETTINGS,
    );
    expect(await cslb('balance')).to.include(
      'To migrate guests, remove dry_run from the configuration file.',
    );
    writeFileSync(configFile(), `policy: ${policyFile()}\n`);
    expect(await cslb('balance --dry-run', { CSLB_DRY_RUN: '1' })).to.include(
      "To migrate guests, remove --dry-run, and unset CSLB_DRY_RUN, and set a policy's mode to Automatic.",
    );
  });

  it('offers --copy-local-disks for a reboot only if the policy does not allow copies already', async () => {
    const gpu = vm(100, 'pve1', 2, { config: { hostpci0: '0000:01:00' } });
    const cslb = await setUp(ordinaryCluster([gpu]), `policy: ${policyFile()}\n`);
    expect(await cslb('reboot --dry-run')).to.include('--copy-local-disks');
    appendFileSync(policyFile(), '  migration: {localDisks: true}\n');
    expect(await cslb('reboot --dry-run'))
      .to.include('Shutdown')
      .and.not.include('--copy-local-disks');
  });

  it('unblocks a drain once the tie that it names is written into the configuration file', async () => {
    const networks = [{ name: 'vmbr0', isolated: true, cidr: '10.10.{n}.1/24' }];
    const cslb = await setUp(ordinaryCluster([vm(100, 'pve1', 2)], { networks }), INIT_SETTINGS);
    follow(await cslb('drain pve1 --dry-run'));
    expect(await cslb('drain pve1 --dry-run')).to.not.include('cannot finish');
  });

  it('names no field of a NodeMaintenance to a user of cslb reboot, who has no manifest', async () => {
    const cslb = await setUp(ordinaryCluster([]), INIT_SETTINGS, ['pve3']);
    expect(await cslb('reboot pve1 --dry-run'))
      .to.include('Bring it back.')
      .and.not.include('spec.');
  });

  it('names load.zfsCache where the cache of Proxmox VE 8 makes a check or a drain fail', async () => {
    const hosts = nodes(3, 8, '32Gi').map((node) => ({ ...node, base: { cpu: 0, memory: '17Gi' } }));
    const demand = { cpu: 0.1, memory: '10Gi' };
    const guests = hosts.map(({ name }, at) => vm(101 + at, name, 10, { demand }));
    const scenario = ordinaryCluster(guests, { cluster: { name: 'lab', version: '8.4' }, nodes: hosts });
    const cslb = await setUp(scenario, INIT_SETTINGS);
    const check = await cslb('check');
    expect(check).to.include('set load.zfsCache in a policy');
    expect(await cslb('drain pve1 --dry-run')).to.include('load.zfsCache');

    follow(check);
    appendFileSync(policyFile(), '  load: {zfsCache: 16Gi}\n');
    for (const words of ['check', 'drain pve1 --dry-run'])
      expect(await cslb(words)).to.not.match(/zfsCache|cannot finish/);
  });

  it('says that a CPU vendor keeps guests, and not a network', async () => {
    const hosts = nodes(3, 8, '16Gi').map((node, at) => ({
      ...node,
      cpuModel: at === 0 ? 'AMD Ryzen 7 5700G' : 'Intel(R) Core(TM) i5-8500T',
    }));
    const cslb = await setUp({ ...skewed((vmid) => vm(vmid, 'pve1', 4)), nodes: hosts }, INIT_SETTINGS);
    const advice = await cslb('plan');
    expect(advice)
      .to.match(/None of 4 running guests can move\. - \S+ \(101\): [^.]*vendor.* and 1 more\./)
      .and.not.include('networks');
    follow(advice);
    expect(await cslb('plan')).to.match(PLANS_MOVES);
  });

  for (const name of ['why', 'status', 'history']) {
    it(`sends a user who runs \`cslb ${name}\` without a set-up to the kubectl plugin`, async () => {
      const { code, stderr } = await runCslb([name]);
      expect(code).to.equal(2);
      expect(stderr).to.include(`run \`kubectl cslb ${name}\``);
    });
  }
});
