// @extended: It is slow.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { runCslb } from '../../support/commands/run-cslb.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { labScenario, OPERATOR_TOKEN, userWithToken } from '../../support/simulator/scenarios.ts';

type Traits = Partial<GuestDocument>;
type Changes = Partial<ScenarioDocument>;

const VM = {
  vmid: 100,
  name: 'app',
  type: 'qemu',
  node: 'pve1',
  cpus: 2,
  memory: '16Gi',
  demand: { memory: '15Gi' },
} as const;
const DRAIN = { placement: { drainNodes: ['pve1'] } };
const PRIVILEGES = 'VM.Audit VM.Migrate Sys.Audit Datastore.Audit Pool.Audit SDN.Audit Datastore.Allocate';
const PRIVILEGED = {
  users: [userWithToken(OPERATOR_TOKEN, [{ path: '/', privileges: PRIVILEGES.split(' ') }])],
};
const BACKUP = { backupJobs: [{ id: 'nightly', node: 'pve1' }] };
const SNIPPETS = {
  storages: [
    { name: 'ceph', type: 'rbd', content: 'images,rootdir', shared: true },
    { name: 'local', type: 'dir', content: 'snippets', snippets: [{ name: 'secret', nodes: ['pve1'] }] },
  ],
};
const HOOKED: Traits = { type: 'lxc', config: { hookscript: 'local:snippets/secret' } };
const CLOUD_INIT = { config: { cicustom: 'user=local:snippets/secret' } };

const DOCKER = { 'lxc.apparmor.profile': 'unconfined', 'lxc.cgroup2.devices.allow': 'a', 'lxc.cap.drop': '' };
const K3S = {
  ...DOCKER,
  'lxc.mount.auto': 'proc:rw sys:rw',
  'lxc.mount.entry': '/dev/kmsg dev/kmsg none bind,create=file\n/lib/modules lib/modules none bind,ro',
};
const GPU_ALLOWED = { 'lxc.cgroup2.devices.allow': 'c 226:0 rwm' };
const MKNOD = 'sh -c "mknod $LXC_ROOTFS_MOUNT/dev/card0 c 226 0"';

function container(config: Readonly<Record<string, string>>): Traits {
  return { type: 'lxc', config };
}

/** Returns /cluster/resources as if three quarters of each VM's memory were its cache, which it does not report. */
async function resourcesWithCache({ url, caCertificate }: { url: string; caCertificate: string }) {
  const credentials = { kind: 'Token', ...OPERATOR_TOKEN } as const;
  const client = testClient([url], { credentials, caCertificates: caCertificate });
  const { data } = await client.get('/cluster/resources').finally(() => client.close());
  return [data]
    .flat()
    .map(Object)
    .map((each) => (each.type === 'qemu' ? { ...each, mem: Math.floor(each.mem / 4) } : each));
}

function withFlags(first: string, others = first): Changes {
  return {
    nodes: labScenario().nodes.map((node, at) => ({ ...node, cpuFlags: `aes ${at === 0 ? first : others}` })),
  };
}

describe('a migration that would harm its guest', () => {
  const labs = liveLabs();

  /** Starts a cluster that needs guest 100 to leave pve1. */
  async function start(traits: Traits, changes: Changes = {}) {
    const guests = [
      { ...VM, ...traits },
      { ...VM, vmid: 101, tags: ['pve-cslb-ignore'] },
    ];
    const { env, clock, simulator } = await labs.start({ guests, ...changes });
    const cslb = (...args: string[]) => runCslb(args, { env, clock: clock() });
    async function plan(spec: object = {}, ...args: string[]) {
      const { stdout } = await cslb('plan', '--policy', policy(spec), '-o', 'json', ...args);
      const report: Record<'migrations' | 'skipped', { vmid: number; reason: string }[]> = JSON.parse(stdout);
      const [moves, stays] = [report.migrations, report.skipped].map(
        (list) => list.find(({ vmid }) => vmid === 100)?.reason,
      );
      return { moves, stays, count: report.migrations.length };
    }
    return { cslb, plan, simulator };
  }

  function policy(changes: object): string {
    const spec = {
      clusterRef: { name: 'lab' },
      mode: 'Automatic',
      strategy: 'Optimize',
      migration: { containers: 'Restart' },
      ...changes,
    };
    const head = { apiVersion: 'pve-cslb.io/v1alpha1', kind: 'BalancePolicy', metadata: { name: 'lab' } };
    return labs.save('policy.json', JSON.stringify({ ...head, spec }));
  }

  const ties: readonly (readonly [string, string, Traits, Changes, drains: boolean])[] = [
    ['a backup job of one node', 'BackupJob', {}, BACKUP, false],
    ['a missing cloud-init file', 'Snippet', CLOUD_INIT, { ...SNIPPETS, ...PRIVILEGED }, true],
    ['a hookscript that cannot be listed', 'Snippet', HOOKED, SNIPPETS, true],
    ['a missing hookscript', 'Snippet', HOOKED, { ...SNIPPETS, ...PRIVILEGED }, false],
    [
      'a NAT bridge',
      'LocalNetwork',
      {},
      { networks: [{ name: 'vmbr0', isolated: true, cidr: '10.10.{n}.1/24' }] },
      false,
    ],
    [
      'a simple zone',
      'LocalNetwork',
      {},
      { networks: [{ name: 'vmbr0', type: 'vnet', isolated: true }], ...PRIVILEGED },
      true,
    ],
    ['a file in args', 'HostResource', { config: { args: '-bios /root/secret' } }, {}, true],
  ];
  for (const [title, kind, traits, changes, drains] of ties) {
    it(`with ${title} is not planned for balance, ${drains ? 'but' : 'nor'} for a drain`, async () => {
      const { cslb, plan } = await start(traits, changes);
      const { stdout } = await cslb('snapshot', '--anonymise');
      expect(stdout).not.to.match(/secret|nightly|10\.10\.|"pve1"/);
      const recorded = ['--snapshot', labs.save('snapshot.json', stdout)];
      const setting = `migration.ignoreTies: [${kind}]`;
      for (const source of [[], recorded]) {
        expect((await plan({}, ...source)).stays).to.include(setting);
        const drain = await plan({ placement: { drainNodes: ['*e1'] } }, ...source);
        if (drains) expect(drain.moves).to.include('(100) after it moves to');
        else expect(drain.stays).to.include(setting);
      }
      const allowed = await plan({ migration: { containers: 'Restart', ignoreTies: [kind] } }, ...recorded);
      expect(allowed.moves).to.be.a('string').and.not.include('Check');
    });
  }

  it("is judged although the token's secret is in the notes of the guest and the datacenter", async () => {
    const description = `Runs cslb with PVEAPIToken=${OPERATOR_TOKEN.id}=${OPERATOR_TOKEN.secret}`;
    const config = { description, env: description, 'lxc.environment': description };
    const { cslb, plan } = await start(container(config), { options: { description } });
    expect((await plan()).moves).to.be.a('string');
    expect((await cslb('snapshot')).stdout)
      .to.include('/lxc/100/config')
      .and.not.include(OPERATOR_TOKEN.secret);
  });

  it("is not planned if the token's secret is a guest's name, which the error explains", async () => {
    const { stdout, stderr } = await (await start({ name: OPERATOR_TOKEN.secret })).cslb('plan');
    expect(stderr).to.include('/cluster/resources contains the secret').and.not.include('not from Proxmox');
    expect(stdout + stderr).not.to.include(OPERATOR_TOKEN.secret);
  });

  it('is ruled out for the last guest of a node too', async () => {
    const { cslb } = await start({}, { ...BACKUP, guests: [VM, { ...VM, vmid: 101 }] });
    const { stdout } = await cslb('balance', '--dry-run');
    expect(stdout.replaceAll('\n', ' ')).to.match(/2 guests cannot leave pve1, such as .*?: its backups/);
  });

  it('is planned for a Pin, with a warning', async () => {
    const { plan } = await start(CLOUD_INIT);
    const rule = {
      name: 'home',
      type: 'Pin',
      guests: { vmids: [100] },
      nodes: ['pve3'],
      enforcement: 'Preferred',
    };
    expect((await plan({ placement: { rules: [rule] } })).moves).to.include(
      'Check app (100) after it moves to pve3',
    );
  });

  it('is announced by cslb balance when a drain starts it', async () => {
    const { cslb } = await start(CLOUD_INIT, SNIPPETS);
    expect((await cslb('balance', '--policy', policy(DRAIN))).stderr).to.match(
      /app \(100\).*cannot start without its cicustom/,
    );
  });

  it('leaves a container down if the user insists', async () => {
    const { cslb, simulator } = await start(HOOKED, SNIPPETS);
    const balance = ['balance', '--policy', policy({})];
    expect((await cslb(...balance)).stdout).to.include('--ignore-tie');
    expect(simulator.cluster.guests()[0]).to.include({ node: 'pve1', status: 'running' });
    await cslb(...balance, '--ignore-tie', 'snippet');
    expect(simulator.cluster.guests()[0]).to.include({ status: 'stopped' });
  });

  const anyPages = { config: { numa: 1, hugepages: 'any' } };
  const replica = (removing: boolean) => ({
    storages: [{ name: 'tank', type: 'zfspool', content: 'images' }],
    replication: [{ guest: 100, target: 'pve2', removing }],
  });
  const onTank = { disks: [{ storage: 'tank', size: '8Gi' }] };
  const drains: readonly (readonly [string, Traits, Changes, stays?: string])[] = [
    ['any hugepages and whole GiB', anyPages, withFlags('pdpe1gb'), 'hugepages of 1 GiB'],
    ['any hugepages and an odd size', { ...anyPages, memory: '15872Mi' }, withFlags('pdpe1gb')],
    ['any hugepages on CPUs with only small ones', anyPages, withFlags('')],
    [
      'an unknown CPU type and lesser targets',
      { cpuType: 'DiamondRapids' },
      withFlags('avx512f', ''),
      'avx512f',
    ],
    ['an unknown CPU type and equal targets', { cpuType: 'DiamondRapids' }, withFlags('avx512f')],
    [
      'the host CPU and a target with other mitigations',
      { cpuType: 'host' },
      withFlags('ibpb_exit_to_user pti', ''),
    ],
    [
      'the host CPU and a target without power management',
      { cpuType: 'host' },
      withFlags('hwp est cppc', ''),
    ],
    [
      'the host CPU and a target with older microcode',
      { cpuType: 'host' },
      withFlags('hwp md_clear', ''),
      'lacks md_clear',
    ],
    [
      'the host CPU and a flag that is not known',
      { cpuType: 'host' },
      withFlags('brand_new', ''),
      'brand_new',
    ],
    ['a basic CPU type and lesser targets', { cpuType: 'kvm64' }, withFlags('avx512f', '')],
    ['a replication job', onTank, replica(false)],
    ['a replication job that is being removed', onTank, replica(true), 'not replicated'],
    [
      'a VNC clipboard',
      { config: { vga: 'std,clipboard=vnc' } },
      { cluster: { version: '8.4' } },
      'clipboard',
    ],
    ['/dev/net/tun', container({ dev0: '/dev/net/tun' }), {}],
    ['the raw options for Docker', container(DOCKER), {}],
    ['the raw options for k3s', container(K3S), {}],
    [
      'a mounted GPU',
      container({ ...DOCKER, 'lxc.mount.entry': '/dev/dri dev/dri none bind' }),
      {},
      'devices',
    ],
    ['a hook that creates a GPU', container({ ...GPU_ALLOWED, 'lxc.hook.autodev': MKNOD }), {}, 'devices'],
    ['a GPU that is only allowed', container(GPU_ALLOWED), {}],
  ];
  for (const [title, traits, changes, stays] of drains) {
    it(`${stays ? 'stops' : 'does not stop'} the drain of a guest with ${title}`, async () => {
      const { cslb, plan } = await start(traits, changes);
      const recorded = [
        '--snapshot',
        labs.save('snapshot.json', (await cslb('snapshot', '--anonymise')).stdout),
      ];
      const spec = {
        placement: { drainNodes: ['*e1'] },
        migration: { containers: 'Restart', localDisks: true },
      };
      for (const found of [await plan(spec), await plan(spec, ...recorded)]) {
        expect(stays ? found.stays : found.moves).to.include(stays ?? 'drained');
      }
    });
  }

  for (const version of ['8.4', '9.2']) {
    it(`is one that overfills a node with Windows VMs on Proxmox VE ${version}`, async () => {
      const windows = { ...VM, memory: '40Gi', demand: { memory: '4Gi' }, config: { ostype: 'win11' } };
      const guests = [0, 1, 2].map((at) => ({ ...windows, vmid: 100 + at, node: `pve${at + 1}` }));
      const { cslb, plan } = await start({}, { cluster: { version }, guests });
      expect((await plan({ placement: { ...DRAIN.placement, overfill: 'Never' } })).stays).to.include(
        'no room',
      );
      const file = labs.save('snapshot.json', (await cslb('snapshot', '--anonymise')).stdout);
      expect((await cslb('check', '--snapshot', file)).code).to.equal(3);
    });
  }

  it('is not one between equal CPUs whose kernels list different mitigations', async () => {
    const { cslb, simulator } = await start({ cpuType: 'host' }, withFlags('ibpb_exit_to_user', ''));
    await cslb('balance', '--policy', policy({}));
    expect(simulator.cluster.guests()[0]?.node).not.to.equal('pve1');
  });

  /** Drains VMs to an empty Proxmox VE 8 node of 64 GiB, and returns how many are planned. */
  async function drainOn8(count: number, vm: Traits): Promise<number> {
    const guests = Array.from({ length: count }, (_, at) => ({ ...VM, ...vm, vmid: 100 + at }));
    const nodes = [
      { name: 'pve1', cpus: 64, memory: '128Gi' },
      { name: 'pve2', cpus: 64, memory: '64Gi' },
    ];
    const { plan, simulator } = await start({}, { cluster: { version: '8.4' }, nodes, guests });
    const body = JSON.stringify({ data: await resourcesWithCache(simulator) });
    simulator.control.addFault({
      matches: { path: /cluster\/resources/ },
      times: 100,
      effect: { kind: 'answer', status: 200, reason: 'OK', body },
    });
    return (await plan({ placement: { ...DRAIN.placement, overfill: 'Never' }, maxMigrations: 100 })).count;
  }

  for (const [cpus, size, held, fitting] of [
    [2, 4, 4, 13],
    [2, 2, 2, 27],
    [32, 8, 8, 6],
    [32, 8, 4, 13],
    [2, 8, 2, 26],
  ] as const) {
    it(`is one that fills a Proxmox VE 8 node above 92 % with VMs of ${cpus} vCPUs that hold ${held} of ${size} GiB${searchUnless(held === 4)}`, async () => {
      const vm = { cpus, memory: `${size}Gi`, demand: { cpu: 0.1, memory: `${held}Gi` } };
      expect(await drainOn8(fitting + 1, vm)).to.be.at.most(fitting);
      expect(await drainOn8(fitting - 1, vm)).to.equal(fitting - 1);
    });
  }

  for (const swapping of [0, '24Gi']) {
    it(`is ${swapping ? '' : 'not '}needed on a node whose history shows ${swapping} of busy swap`, async () => {
      const nodes = labScenario().nodes.map((node, at) => (at === 0 ? { ...node, swapping } : node));
      const guests = Array.from({ length: 15 }, (_, at) => ({
        ...VM,
        vmid: 100 + at,
        node: `pve${1 + (at % 3)}`,
        memory: '8Gi',
        demand: { memory: '8Gi' },
      }));
      const { plan } = await start({}, { nodes, guests });
      expect((await plan()).count > 0).to.equal(swapping !== 0);
    });
  }

  it('counts against failover if it is a snippet, but not if it is a backup job', async () => {
    expect((await (await start({}, BACKUP)).cslb('check')).code).to.equal(0);
    const { code, stdout } = await (await start(CLOUD_INIT, { ...SNIPPETS, ...PRIVILEGED })).cslb('check');
    expect(code).to.equal(3);
    expect(stdout).to.include('cicustom');
  });
});

describe('the node for a clone', () => {
  const labs = liveLabs();
  const clones: readonly (readonly [string, Traits, code: number, needsSnapshot: boolean])[] = [
    ['a running container', { type: 'lxc' }, 0, true],
    ['a running VM with a TPM', { disks: [{ storage: 'ceph-vm', size: '4Mi', kind: 'tpm' }] }, 0, true],
    [
      'a template with a CD drive',
      { template: true, status: 'stopped', config: { ide2: 'cdrom,media=cdrom' } },
      0,
      false,
    ],
    [
      'a container with a shared bind mount',
      { type: 'lxc', status: 'stopped', config: { mp0: '/srv,mp=/srv,shared=1' } },
      1,
      false,
    ],
  ];
  for (const [title, traits, exitCode, needsSnapshot] of clones) {
    it(`of ${title} is ${exitCode === 0 ? 'found' : 'refused'}`, async () => {
      const { env } = await labs.start({ guests: [{ ...VM, ...traits }] });
      const { code, stdout } = await runCslb(['place', '--clone', '100'], { env });
      expect([code, stdout.includes('snapshot')]).to.deep.equal([exitCode, needsSnapshot]);
    });
  }
});
