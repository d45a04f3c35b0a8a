import { expect } from 'chai';
import { ProxmoxError } from '../../../../src/proxmox/client/proxmox-error.ts';
import { createTargetChecks } from '../../../../src/proxmox/guests/target-checks.ts';
import { cluster, guest, node } from '../../../support/balancing/cluster-model.ts';
import { fakeReader, fixtureError } from '../../../support/proxmox-api/fake-reader.ts';

type Fields = Record<string, unknown>;

const VM = guest(100, 'pve1', { pool: 'prod' });
const FAILS = fixtureError('596_node_hangs');
const MISSING = new ProxmoxError('InvalidRequest', 'no such interface', {
  status: 400,
  text: '',
  fields: { iface: 'interface does not exist' },
  proxmoxTime: 0,
});
const NETWORKED = { net0: 'bridge=net' };

function checker(responses: Fields, config: Fields = {}) {
  const checks = createTargetChecks(fakeReader(responses));
  const storages = [
    { name: 'local', shared: false, nodes: ['pve1', 'pve2'] },
    { name: 'nfs', shared: true, nodes: ['pve1', 'pve2'] },
    { name: 'usb', shared: false, nodes: ['pve1'] },
  ];
  checks.setCluster(cluster({ nodes: [node('pve1'), node('pve2')], guests: [VM], storages }));
  return (proxmoxTime = 0, preflight: { target?: string } = {}) =>
    checks.check(
      { ...VM, ...preflight },
      { config, machine: undefined, proxmoxTime },
      new AbortController().signal,
    );
}

async function harmOf(responses: Fields, config?: Fields) {
  return (await checker(responses, config)()).ties?.map(({ harm }) => harm).join() ?? 'none';
}

describe('the harm of moving a guest from pve1 to pve2', () => {
  const own = { node: 'pve1', vmid: '99,100' };
  for (const [title, jobs, harm] of [
    ['a job of its node', [own], 'Later'],
    ['a job for its pool', [{ node: 'pve1', pool: 'prod' }], 'Later'],
    ['a job for other guests', [{ node: 'pve1', vmid: '1000' }], 'none'],
    ['a disabled job', [{ ...own, enabled: 0 }], 'none'],
    ['a second job on the target', [own, { node: 'pve2', all: 1 }], 'none'],
    ['a second job that excludes it', [own, { all: 1, exclude: '100' }], 'Later'],
    ['a second job that is disabled', [own, { all: 1, enabled: 0 }], 'Later'],
    ['a job whose storage the target lacks', [{ all: 1, storage: 'usb' }], 'Later'],
    [
      'a job on a storage that the target lacks, beside a job for all nodes',
      [
        { all: 1, storage: 'usb' },
        { all: 1, storage: 'nfs' },
      ],
      'Later',
    ],
    ['jobs that cannot be read', FAILS, 'Unread'],
    ['malformed jobs', [{ node: 1 }], 'Unread'],
  ] as const) {
    it(`is ${harm} with ${title}`, async () => {
      expect(await harmOf({ '/cluster/backup': jobs })).to.equal(harm);
    });
  }

  for (const [present, future, harm] of [
    [['22:00'], ['sat 04:00'], 'Later'],
    [['22:00'], ['1:30'], 'none'],
    [['daily'], ['mon,tue,wed,thu,fri,sat,sun 02:00'], 'none'],
    [['*-*-* 03:00:00 UTC'], ['mon..fri 02:00', 'Saturday,Sunday 05:00'], 'none'],
    [['mon..fri 02:00'], ['02:00'], 'none'],
    [['02:00'], ['mon..fri 02:00'], 'Later'],
    [['sat 04:00'], ['sun 04:00'], 'Later'],
    [['weekly'], ['mon 04:00'], 'none'],
    [['02:00', 'sat 04:00'], ['03:00'], 'Later'],
    [['2,22:30'], ['02:30'], 'Later'],
    [['2,22:30'], ['01:00', '13:00'], 'none'],
    [['hourly'], ['*/2:00'], 'Later'],
    [['*/30'], ['*:15,45'], 'none'],
    [['mon..fri 7..18:00/15'], ['mon..fri */1:00'], 'Later'],
    [['monthly'], ['*-*-01 04:00'], 'none'],
    [['monthly'], ['yearly'], 'Later'],
    [['sat *-1..7 15:00'], ['sat 01:00'], 'none'],
    [['sat 01:00'], ['sat *-1..7 15:00'], 'Later'],
    [['sun..thu 20:00'], ['sun..thu 21:00'], 'none'],
    [['sun..thu 20:00'], ['mon..thu 21:00'], 'Later'],
    [['wed,sat..mon 02:00'], ['wed 02:00'], 'Later'],
    [['wed,sat..mon 02:00'], ['mon,wed,sat,sun 03:00'], 'none'],
    [['sat02:00'], ['sat\t03:00'], 'none'],
    [['2/0:00'], ['03:00'], 'none'],
    [['*/30:00'], ['*:15,45'], 'none'],
    [['*/30:00'], ['02:00'], 'Later'],
    [['quarterly'], ['*/3-01 04:00'], 'none'],
    [['*-1..3'], ['1..12-3,2,1 04:00'], 'none'],
    [['at dawn'], ['02:00'], 'Later'],
    [['02:00'], ['at dawn'], 'Later'],
    [['at dawn'], ['at dawn'], 'none'],
  ] as const) {
    it(`is ${harm} if pve1 saves it at ${present.join(' and ')}, and pve2 at ${future.join(' and ')}`, async () => {
      const jobs = [
        ...present.map((schedule) => ({ node: 'pve1', all: 1, schedule })),
        ...future.map((schedule) => ({ node: 'pve2', all: 1, schedule })),
      ];
      expect(await harmOf({ '/cluster/backup': jobs })).to.equal(harm);
    });
  }

  const file = [{ volid: 'local:snippets/a' }];
  for (const [title, config, source, target, harm] of [
    ['a copied hookscript', { hookscript: 'local:snippets/a' }, file, file, 'none'],
    ['a missing hookscript', { hookscript: 'local:snippets/a' }, file, [], 'Outage'],
    ['a hookscript that it may not list', { hookscript: 'local:snippets/a' }, [], [], 'Possible'],
    ['a list of snippets that fails', { hookscript: 'local:snippets/a' }, file, FAILS, 'Possible'],
    ['a shared hookscript', { hookscript: 'nfs:snippets/a' }, [], [], 'none'],
    ['a snippet storage that the target lacks', { hookscript: 'usb:snippets/a' }, [], [], 'Outage'],
    [
      'one missing cloud-init file',
      { cicustom: 'user=nfs:snippets/b,meta=local:snippets/a' },
      file,
      [],
      'Later',
    ],
  ] as const) {
    it(`is ${harm} with ${title}`, async () => {
      const lists = {
        '/nodes/pve1/storage/local/content': source,
        '/nodes/pve2/storage/local/content': target,
      };
      expect(await harmOf(lists, config)).to.equal(harm);
    });
  }

  const uplink = { bridge_ports: 'eno1' };
  const aware = { ...uplink, bridge_vlan_aware: 1, bridge_vids: '2-4094' };
  const nat = (cidr: string) => ({ bridge_ports: '', cidr });
  for (const [title, source, target, harm] of [
    ['bridges with ports', uplink, { method: 'manual', ovs_ports: 'bond0' }, 'none'],
    ['no port on the target', uplink, { bridge_ports: 'none' }, 'Outage'],
    ['NAT bridges in different subnets', nat('10.0.1.1/24'), nat('10.0.2.1/24'), 'Outage'],
    ['NAT bridges in one subnet', nat('10.0.1.1/16'), nat('10.0.2.1/16'), 'Possible'],
    ['OVS bridges without ports', { method: 'manual' }, { method: 'manual' }, 'Possible'],
    ['bridges in an old anonymised snapshot', { type: 'bridge' }, { type: 'bridge' }, 'none'],
    ['ports in different VLANs', { bridge_ports: 'eno1.10' }, { bridge_ports: 'bond0.20' }, 'Possible'],
    ['different ports in one VLAN', { bridge_ports: 'eno1.10' }, { bridge_ports: 'bond0.10' }, 'none'],
    ['another untagged VLAN', aware, { ...aware, options: ['bridge-pvid 10'] }, 'Possible'],
    ['a default that is spelt out', aware, { ...aware, options: ['bridge-pvid 1', 'post-up true'] }, 'none'],
    ['a bridge that cannot be read', uplink, FAILS, 'Unread'],
  ] as const) {
    it(`is ${harm} with ${title}`, async () => {
      const bridges = { '/nodes/pve1/network/net': source, '/nodes/pve2/network/net': target };
      expect(await harmOf(bridges, NETWORKED)).to.equal(harm);
    });
  }

  for (const [path, config, good, bad] of [
    ['network/net', NETWORKED, uplink, { bridge_ports: 'none' }],
    ['storage/local/content', { hookscript: 'local:snippets/a' }, file, []],
  ] as const) {
    it(`remains an outage while ${path} fails, until a response shows that it is fixed`, async () => {
      const responses: Fields = { [`/nodes/pve1/${path}`]: good };
      const check = checker(responses, config);
      const harms = [];
      for (const [minute, response] of [bad, FAILS, FAILS, good].entries()) {
        responses[`/nodes/pve2/${path}`] = response;
        harms.push((await check(minute * 60_000, { target: 'pve2' })).ties?.[0]?.harm);
      }
      expect(harms).to.deep.equal(['Outage', 'Outage', 'Outage', undefined]);
    });
  }

  it("remains an outage while the target's bridge is malformed", async () => {
    const responses: Fields = {
      '/nodes/pve1/network/net': uplink,
      '/nodes/pve2/network/net': { bridge_ports: 'none' },
    };
    const check = checker(responses, NETWORKED);
    await check();
    responses['/nodes/pve2/network/net'] = { bridge_ports: 1 };
    expect((await check(60_000, { target: 'pve2' })).ties?.[0]?.harm).to.equal('Outage');
  });

  for (const [title, options, source, target, harm] of [
    ['a target that lists no VLANs', 'tag=30', aware, { ...aware, bridge_vids: undefined }, 'Possible'],
    ['VLAN 1 and a target that would tag it', 'tag=1', aware, uplink, 'Possible'],
    ['an unplugged card and no ports', 'link_down=1', uplink, { bridge_ports: '' }, 'none'],
  ] as const) {
    it(`is ${harm} with ${title}`, async () => {
      const bridges = { '/nodes/pve1/network/net': source, '/nodes/pve2/network/net': target };
      expect(await harmOf(bridges, { net0: `bridge=net,${options}` })).to.equal(harm);
    });
  }

  for (const [title, options, source, target, defect] of [
    ['an MTU that both bridges take from their ports', 'mtu=9000', uplink, uplink, undefined],
    ['a target with an MTU of its own', 'mtu=9000', uplink, { ...uplink, mtu: '1500' }, 'Mtu'],
    ['a bond of that name', 'rate=1', uplink, { type: 'bond' }, 'Inactive'],
    ['a source that cannot be read', 'tag=30', FAILS, { ...aware, bridge_vids: '10' }, 'Vlans'],
  ] as const) {
    it(`${defect ? 'rules' : 'does not rule'} out the target with ${title}`, async () => {
      const bridges = { '/nodes/pve1/network/net': source, '/nodes/pve2/network/net': target };
      const [lack] = (await checker(bridges, { net0: `virtio,bridge=net,${options}` })()).lacks;
      expect(lack?.kind === 'Network' ? lack.defect?.kind : undefined).to.equal(defect);
    });
  }

  it("is Unread if a card with jumbo frames depends on a target's port that cannot be read", async () => {
    const responses = {
      '/nodes/pve1/network/net': { bridge_ports: 'eno1.30' },
      '/nodes/pve2/network/net': { bridge_ports: 'eno2.30' },
      '/nodes/pve1/network/eno1': { type: 'eth', mtu: '9000' },
      '/nodes/pve2/network/eno2': FAILS,
    };
    expect(await harmOf(responses, { net0: 'virtio,bridge=net,mtu=9000' })).to.equal('Unread');
  });

  it('keeps a target without the VLAN ruled out while it is unreadable, until it has the VLAN', async () => {
    const responses: Fields = { '/nodes/pve1/network/net': aware };
    const check = checker(responses, { net0: 'bridge=net,tag=30' });
    const counts = [];
    for (const [minute, response] of [{ ...aware, bridge_vids: '10' }, FAILS, FAILS, aware].entries()) {
      responses['/nodes/pve2/network/net'] = response;
      counts.push((await check(minute * 60_000, { target: 'pve2' })).lacks.length);
    }
    expect(counts).to.deep.equal([1, 1, 1, 0]);
  });

  it('is found by a preflight check if the target has just lost the VLAN', async () => {
    const responses: Fields = { '/nodes/pve1/network/net': aware, '/nodes/pve2/network/net': aware };
    const check = checker(responses, { net0: 'bridge=net,tag=30' });
    await check();
    responses['/nodes/pve2/network/net'] = { ...aware, bridge_vids: '10' };
    expect((await check(2_000)).lacks).to.deep.equal([]);
    expect((await check(2_000, { target: 'pve2' })).lacks).to.have.lengthOf(1);
  });

  it('is found by a preflight check if a newer inventory no longer has the target online', async () => {
    const bridges = {
      '/nodes/pve1/network/net': uplink,
      '/nodes/pve3/network/net': { bridge_ports: 'none' },
    };
    const { ties } = await checker(bridges, NETWORKED)(0, { target: 'pve3' });
    expect(ties).to.have.deep.nested.property('[0].nodes', ['pve3']);
  });

  const vnet = {
    '/nodes/pve1/network/net': MISSING,
    '/nodes/pve2/network/net': MISSING,
    '/cluster/sdn/vnets': [{ vnet: 'net', zone: 'z' }],
    '/nodes/pve1/network/vmbr1': { bridge_ports: '' },
  };
  for (const [title, zones, harm] of [
    ['a simple zone', [{ zone: 'z', type: 'simple' }], 'Possible'],
    ['a VXLAN zone', [{ zone: 'z', type: 'vxlan' }], 'none'],
    ['a VLAN zone on a bridge without ports', [{ zone: 'z', type: 'vlan', bridge: 'vmbr1' }], 'Possible'],
    ['a zone that it may not see', [], 'Possible'],
    ['zones that cannot be read', FAILS, 'Unread'],
  ] as const) {
    it(`is ${harm} with ${title}`, async () => {
      expect(await harmOf({ ...vnet, '/cluster/sdn/zones': zones }, NETWORKED)).to.equal(harm);
    });
  }

  const listed = [{ iface: 'net' }];
  for (const [title, [source, sourceList], [target, targetList]] of [
    ['a bridge that the target lacks, if its VNets fail', [uplink, []], [MISSING, FAILS]],
    ['a bridge that the target lacks, if the source fails', [FAILS, []], [MISSING, []]],
    ['a VNet of the target, if the source fails', [FAILS, []], [MISSING, listed]],
    ['a VNet, if the target fails', [MISSING, listed], [FAILS, FAILS]],
    ["a VNet that the target lacks, if the source's VNets fail", [MISSING, FAILS], [MISSING, []]],
  ] as const) {
    it(`is Unread with ${title}`, async () => {
      const responses = {
        ...vnet,
        '/cluster/sdn/zones': [{ zone: 'z', type: 'vxlan' }],
        '/nodes/pve1/network/net': source,
        '/nodes/pve1/network': sourceList,
        '/nodes/pve2/network/net': target,
        '/nodes/pve2/network': targetList,
      };
      expect(await harmOf(responses, NETWORKED)).to.equal('Unread');
    });
  }

  it("keeps a missing VLAN while its bridge is unreadable, although another card's MTU is too large", async () => {
    const responses: Fields = {
      '/nodes/pve1/network/net': aware,
      '/nodes/pve2/network/net': { ...aware, bridge_vids: '10' },
      '/nodes/pve1/network/jumbo': { ...uplink, mtu: 9000 },
      '/nodes/pve2/network/jumbo': uplink,
    };
    const check = checker(responses, { net0: 'bridge=net,tag=30', net1: 'virtio,bridge=jumbo,mtu=1' });
    const { lacks } = await check();
    expect(lacks).to.have.lengthOf(2);
    responses['/nodes/pve2/network/net'] = FAILS;
    expect((await check(60_000, { target: 'pve2' })).lacks).to.deep.equal(lacks);
  });

  it("rules out a target that lacks the outer VLAN of a QinQ zone, whatever the VNet's own tag", async () => {
    const { lacks } = await checker(
      {
        ...vnet,
        '/cluster/sdn/vnets': [{ vnet: 'net', zone: 'z', tag: 10 }],
        '/cluster/sdn/zones': [{ zone: 'z', type: 'qinq', bridge: 'vmbr1', tag: 30 }],
        '/nodes/pve1/network/vmbr1': aware,
        '/nodes/pve2/network/vmbr1': { ...aware, bridge_vids: '10' },
      },
      NETWORKED,
    )();
    expect(lacks).to.have.nested.property('[0].defect.vlans', '30');
  });

  it('leaves the target unverified if the VNet is hidden', async () => {
    const hidden = { ...vnet, '/nodes/pve1/network': [], '/nodes/pve2/network': [] };
    expect((await checker(hidden, NETWORKED)()).unverifiedNodes).to.deep.equal(['pve2']);
  });

  it('is found by a preflight check while other checks still reuse the old jobs', async () => {
    const responses: Fields = { '/cluster/backup': [] };
    const check = checker(responses);
    await check();
    responses['/cluster/backup'] = [own];
    expect((await check(2_000)).ties).to.equal(undefined);
    expect((await check(2_000, { target: 'pve2' })).ties).to.have.lengthOf(1);
  });
});
