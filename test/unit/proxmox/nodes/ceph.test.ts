import { expect } from 'chai';
import { assessCeph } from '../../../../src/balancing/outage/ceph.ts';
import type { Outage } from '../../../../src/balancing/outage/outage.ts';
import { ProxmoxError } from '../../../../src/proxmox/client/proxmox-error.ts';
import { readCephForShutdown } from '../../../../src/proxmox/nodes/ceph.ts';
import { bind, type ProxmoxReader, toReading } from '../../../../src/proxmox/responses/reader.ts';

interface Check {
  readonly severity?: string;
  readonly message?: string;
  readonly detail?: readonly string[];
  readonly muted?: boolean;
}

interface CephWorld {
  readonly checks?: Readonly<Record<string, Check>>;
  readonly pgs?: Readonly<Record<string, number>>;
  readonly status?: string;
  readonly monitors?: readonly string[];
  readonly up?: readonly string[];
  readonly osdHosts?: readonly string[];
  /** For each OSD, its buckets below the root: `room=a host=pve1`. By default that of its host. */
  readonly buckets?: readonly string[];
  /** The steps of the CRUSH rule. */
  readonly steps?: readonly string[];
  /** Responses that replace the derived ones, by path. */
  readonly responses?: Readonly<Record<string, unknown>>;
  readonly pools?: readonly (readonly [name: string, size: number, least: number])[];
  /** Ceph does not answer at all. */
  readonly fault?: string;
  readonly storages?: readonly object[];
}

const NODES = ['pve1', 'pve2', 'pve3'];

/** Ceph on three nodes in perfect health, apart from what is given. */
function readerOf(world: CephWorld): ProxmoxReader {
  const { checks = {}, monitors = NODES, up = monitors, osdHosts = NODES, pools = [['vm', 3, 2]] } = world;
  const { steps = ['take default', 'chooseleaf firstn 0 type host', 'emit'] } = world;
  const branches = osdHosts.map((host, id) =>
    (world.buckets?.[id] ?? `host=${host}`)
      .split(' ')
      .reduceRight<object>(
        (child, bucket) => ({ type: bucket.split('=')[0], name: bucket.split('=')[1], children: [child] }),
        { type: 'osd', name: `osd.${id}`, status: 'up', in: 1, device_class: id < 3 ? 'ssd' : 'hdd' },
      ),
  );
  const answers: Readonly<Record<string, unknown>> = {
    '/nodes/pve2/ceph/status': {
      health: {
        status:
          world.status ?? (Object.values(checks).every(({ muted }) => muted) ? 'HEALTH_OK' : 'HEALTH_WARN'),
        checks: Object.fromEntries(
          Object.entries(checks).map(
            ([name, { severity = 'HEALTH_WARN', message = '', detail = [], muted = false }]) => [
              name,
              {
                severity,
                summary: { message, count: 1 },
                detail: detail.map((line) => ({ message: line })),
                muted,
              },
            ],
          ),
        ),
      },
      quorum_names: up,
      monmap: { mons: monitors.map((name) => ({ name })) },
      ...(world.pgs && {
        pgmap: {
          pgs_by_state: Object.entries(world.pgs).map(([state_name, count]) => ({ state_name, count })),
        },
      }),
    },
    '/nodes/pve2/ceph/osd': { root: { children: [{ type: 'root', name: 'default', children: branches }] } },
    '/cluster/ceph/metadata': { osd: osdHosts.map((hostname, id) => ({ id, hostname })) },
    '/nodes/pve2/ceph/mon': monitors.map((name) => ({ name, host: name })),
    '/nodes/pve2/ceph/mds': [],
    '/nodes/pve2/ceph/pool': pools.map(([pool_name, size, min_size]) => ({
      pool_name,
      size,
      min_size,
      crush_rule: 1,
    })),
    '/nodes/pve2/ceph/crush': `rule vm {\n\tid 1\n${steps.map((step) => `\tstep ${step}\n`).join('')}}\n`,
    '/nodes/pve2/ceph/cmd-safety': { safe: 1 },
    '/cluster/tasks': [],
    '/storage': world.storages ?? [],
    ...world.responses,
  };
  return {
    async get(path) {
      // Proxmox lists the monitors even without a connection to Ceph.
      if (world.fault !== undefined && path.includes('/ceph/') && !path.endsWith('/mon'))
        throw new ProxmoxError('ServerError', 'pve2 failed', {
          status: 500,
          text: world.fault,
          fields: {},
          proxmoxTime: undefined,
        });
      return { data: answers[path], proxmoxTime: 0 };
    },
  };
}

function read(world: CephWorld) {
  const reader = bind(readerOf(world), new AbortController().signal);
  return readCephForShutdown(reader, 'pve2', [...NODES, 'pve4', 'pve5', 'pve6']);
}

async function findings(world: CephWorld, outage: Outage = { kind: 'Planned', nodes: ['pve2'] }) {
  return assessCeph(outage, await toReading(read(world)));
}

/** Returns the health findings as `Doubtful SLOW_OPS`, or just `Unsafe` if no check is named. */
async function weights(world: CephWorld) {
  return (await read(world))?.health.map(({ weight, check }) => [weight, check ?? ''].join(' ').trimEnd());
}

describe("Ceph's objection to a node outage", () => {
  it('is nothing while all is well', async () => {
    expect(await findings({ pgs: { 'active+clean': 120, 'active+clean+scrubbing+deep': 8 } })).to.deep.equal(
      [],
    );
  });

  for (const [what, checks, expected] of [
    ['slow operations of a disk', { BLUESTORE_SLOW_OP_ALERT: {} }, ['Harmless BLUESTORE_SLOW_OP_ALERT']],
    ['a daemon that crashed last week', { RECENT_CRASH: {} }, ['Harmless RECENT_CRASH']],
    ['scrubs that are late', { PG_NOT_DEEP_SCRUBBED: {} }, ['Harmless PG_NOT_DEEP_SCRUBBED']],
    ['objects that only move', { OBJECT_MISPLACED: {} }, ['Harmless OBJECT_MISPLACED']],
    ['disks that are nearly full', { OSD_NEARFULL: {} }, ['Doubtful OSD_NEARFULL']],
    ['requests that hang', { SLOW_OPS: {} }, ['Doubtful SLOW_OPS']],
    ['requests that hang, muted', { SLOW_OPS: { muted: true } }, []],
    ['a host that is down', { OSD_HOST_DOWN: {} }, ['Doubtful OSD_HOST_DOWN']],
    ['an error of any kind', { MDS_ALL_DOWN: { severity: 'HEALTH_ERR' } }, ['Doubtful MDS_ALL_DOWN']],
    ['missing copies', { PG_DEGRADED: {} }, ['Unsafe']],
    ['missing copies, muted', { PG_DEGRADED: { muted: true } }, ['Unsafe']],
    ['noout for all', { OSDMAP_FLAGS: { message: 'noout,noscrub flag(s) set' } }, ['Harmless OSDMAP_FLAGS']],
    ['norecover', { OSDMAP_FLAGS: { message: 'noout,norecover flag(s) set' } }, ['Doubtful OSDMAP_FLAGS']],
    ['norecover, muted', { OSDMAP_FLAGS: { message: 'noout,norecover flag(s) set', muted: true } }, []],
    [
      'noup, muted',
      { OSDMAP_FLAGS: { message: 'noup flag(s) set', muted: true } },
      ['Doubtful OSDMAP_FLAGS'],
    ],
    [
      'noout for one node',
      {
        OSD_FLAGS: {
          message: '1 OSDs or CRUSH {nodes, device-classes} have {NOUP,NODOWN,NOIN,NOOUT} flags set',
          detail: ['host pve2 has flags noout'],
        },
      },
      ['Harmless OSD_FLAGS'],
    ],
    ['noup for one disk', { OSD_FLAGS: { detail: ['osd.3 has flags noup,noout'] } }, ['Doubtful OSD_FLAGS']],
  ] as const) {
    it(`weighs ${what}`, async () => {
      expect(await weights({ checks })).to.deep.equal(expected);
    });
  }

  it('names one command that unsets all flags with which guests would hang', async () => {
    const checks = { OSDMAP_FLAGS: { message: 'pauserd,pausewr,nodown,noout flag(s) set', muted: true } };
    const [found] = await findings({ checks });

    expect(found?.remedy).to.equal('run `ceph osd unset pause && ceph osd unset nodown` on a node');
  });

  it('counts missing copies that no check reports', async () => {
    const [found] = await findings({ pgs: { 'active+clean': 100, 'active+undersized+degraded': 28 } });
    expect(found).to.deep.equal({
      subject: 'Ceph',
      verdict: 'Unsafe',
      message:
        'Ceph has 28 placement groups that are degraded or inactive, such as active+undersized+degraded',
    });
  });

  it('does not trust a bad status without a reason', async () => {
    expect(await weights({ status: 'HEALTH_ERR' })).to.deep.equal(['Unsafe']);
  });

  it('names monitors and pools that would stop without the node', async () => {
    const found = await findings({
      up: ['pve1', 'pve2'],
      pools: [
        ['vm', 3, 2],
        ['iso', 2, 2],
      ],
    });
    expect(found.map(({ message }) => message)).to.deep.equal([
      'Without pve2, Ceph would have 1 of 3 monitors, and stop',
      "Ceph's pool iso would have 1 of 2 replicas, and stops below its min_size of 2",
    ]);
  });

  it('is nothing about a node that only uses Ceph, however Ceph is', async () => {
    const elsewhere = ['pve1', 'pve3'];
    const checks = { PG_DEGRADED: {} };
    expect(await findings({ checks, monitors: elsewhere, osdHosts: elsewhere })).to.deep.equal([]);
  });

  const RBD = { storage: 'vm', type: 'rbd', pool: 'vm' };
  for (const [what, fault, storages] of [
    ['without monitors', 'rados_connect failed - No such file or directory', [RBD]],
    [
      'that somebody gave up',
      'rados_connect failed - Connection timed out',
      [{ storage: 'local', type: 'dir' }],
    ],
    ['of others', 'rados_connect failed - Operation not permitted', [{ ...RBD, monhost: '192.0.2.1' }]],
  ] as const) {
    it(`is nothing when it is configured and not in use: one ${what}`, async () => {
      expect(await findings({ fault, storages })).to.deep.equal([]);
    });
  }

  it('is unknown while the Ceph that is in use does not respond', async () => {
    const fault = 'rados_connect failed - Connection timed out';
    expect(await findings({ fault, storages: [RBD] })).to.have.nested.property('[0].verdict', 'Unknown');
  });

  it('is unknown while it does not respond and a node has a monitor, although no storage uses it', async () => {
    const responses = { '/nodes/pve2/ceph/mon': [{ name: 'a', host: 'pve1', service: 1 }] };
    const found = await findings({ fault: 'got timeout', responses });
    expect(found).to.have.nested.property('[0].verdict', 'Unknown');
  });

  const TWICE = [...NODES, ...NODES];
  const SPLIT = { osdHosts: TWICE, buckets: TWICE.map((node, id) => `host=${node}-${id}`) };
  const NO_HOSTNAMES = { '/cluster/ceph/metadata': { osd: [] } };
  const CASES: readonly (readonly [string, CephWorld, RegExp])[] = [
    [
      'Ceph refuses',
      { responses: { '/nodes/pve2/ceph/cmd-safety': { safe: 0, status: 'busy' } } },
      /Unsafe .* osd.1 is not ok to stop \(busy\)/,
    ],
    [
      'its ok-to-stop is unreadable',
      { responses: { '/nodes/pve2/ceph/cmd-safety': {} } },
      /^Unknown Ceph's ok-to-stop/,
    ],
    ['one node has two buckets', SPLIT, /^Unsafe .* 1 of 3 replicas/],
    [
      'a device class selects one of them',
      { ...SPLIT, steps: ['take default class hdd', 'chooseleaf firstn 0 type host', 'emit'] },
      /^$/,
    ],
    [
      'the failure domain is the OSD',
      { osdHosts: TWICE, steps: ['take default', 'choose firstn 0 type osd', 'emit'] },
      /^Unsafe .* 1 of 3 replicas/,
    ],
    ['there are fewer hosts than replicas', { osdHosts: ['pve1', 'pve2'] }, /^Unsafe .* 1 of 3 replicas/],
    ['a rule has an unknown step', { steps: ['take default', 'shuffle', 'emit'] }, /^Unknown .* pool vm/],
    ['only the buckets name the hosts', { responses: NO_HOSTNAMES }, /^$/],
    ['nothing names the hosts', { ...SPLIT, responses: NO_HOSTNAMES }, /^Unknown The host of osd.0/],
    [
      'host names have a domain',
      { osdHosts: NODES.map((node) => `${node}.lab`), pools: [['vm', 2, 2]] },
      /^Unsafe .* 1 of 2 replicas/,
    ],
    [
      'degraded OSDs are on no known node',
      { osdHosts: ['a', 'b', 'c'], monitors: ['pve1'], checks: { PG_DEGRADED: {} } },
      /^Unsafe .* PG_DEGRADED/,
    ],
    ['the OSD tree is empty', { osdHosts: [], monitors: ['pve1'] }, /^Unknown/],
  ];
  for (const [what, world, expected] of CASES) {
    it(`is right if ${what}`, async () => {
      expect((await findings(world)).map(({ verdict, message }) => `${verdict} ${message}`).join()).to.match(
        expected,
      );
    });
  }

  it('lets a server room fail only if the CRUSH rule spreads replicas over rooms', async () => {
    const osdHosts = [...NODES, 'pve4', 'pve5', 'pve6'];
    const world = { osdHosts, buckets: osdHosts.map((node, id) => `room=r${id % 3} host=${node}`) };
    const room = { kind: 'Failure', nodes: ['pve2', 'pve5'] } as const;
    const steps = [
      'set_choose_tries 100',
      'take default',
      'choose firstn 0 type room',
      'chooseleaf firstn 1 type host',
      'emit',
    ];
    expect(await findings({ ...world, steps }, room)).to.deep.equal([]);
    expect((await findings(world, room))[0]).to.include({ verdict: 'Unsafe', remedy: 'raise its size to 4' });
  });

  it('does not know whether degraded data survives a failure, and ignores other warnings for it', async () => {
    const found = await findings(
      { checks: { PG_DEGRADED: {}, SLOW_OPS: {} } },
      { kind: 'Failure', nodes: ['pve2'] },
    );
    expect(found.map(({ verdict }) => verdict)).to.deep.equal(['Unknown']);
  });
});
