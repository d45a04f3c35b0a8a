// @extended: It is slow.

import { createHook } from 'node:async_hooks';
import { getEventListeners } from 'node:events';
import { expect } from 'chai';
import { ProxmoxError } from '../../../../src/proxmox/client/proxmox-error.ts';
import { createTargetChecks } from '../../../../src/proxmox/guests/target-checks.ts';
import { cluster, guest, node } from '../../../support/balancing/cluster-model.ts';
import { fakeReader } from '../../../support/proxmox-api/fake-reader.ts';

const GUESTS_PER_NODE = 10;
const CONFIG = { net0: 'virtio,bridge=vmbr0,mtu=9000', net1: 'bridge=vnet', hookscript: 'local:snippets/a' };
const MISSING = new ProxmoxError('InvalidRequest', 'no such interface', {
  status: 400,
  text: '',
  fields: { iface: 'interface does not exist' },
  proxmoxTime: 0,
});

/** Checks all guests of a cluster at once, as `cslb check` does, and counts the work that this takes. */
async function workFor(nodeCount: number) {
  const work = { requests: 0, promises: 0, fieldReads: 0, listeners: 0 };
  const counted = <T extends object>(data: T) =>
    new Proxy(data, {
      get(target, key) {
        work.fieldReads += 1;
        return Reflect.get(target, key);
      },
    });
  const names = Array.from({ length: nodeCount }, (_, index) => `pve${index}`);
  const guests = names.flatMap((name, at) =>
    Array.from({ length: GUESTS_PER_NODE }, (_, index) => guest(100 + at * GUESTS_PER_NODE + index, name)),
  );
  const reader = fakeReader({
    '/cluster/backup': [counted({ vmid: guests.map(({ vmid }) => vmid).join(), storage: 'local' })],
    '/cluster/sdn/vnets': [counted({ vnet: 'vnet', zone: 'z' })],
    '/cluster/sdn/zones': [{ zone: 'z', type: 'vlan', bridge: 'vmbr0' }],
    ...Object.fromEntries(
      names.flatMap((name) => [
        [`/nodes/${name}/capabilities/qemu/machines`, [counted({ version: '10.1' })]],
        [`/nodes/${name}/network/vmbr0`, counted({ bridge_ports: 'eno1' })],
        [`/nodes/${name}/network/eno1`, counted({ type: 'eth', mtu: 9000 })],
        [`/nodes/${name}/network/vnet`, MISSING],
        [`/nodes/${name}/network`, [counted({ iface: 'vnet' })]],
        [`/nodes/${name}/storage/local/content`, [counted({ volid: CONFIG.hookscript })]],
      ]),
    ),
  });
  const checks = createTargetChecks(reader);
  const storages = [{ name: 'local', shared: false, nodes: names }];
  checks.setCluster(cluster({ nodes: names.map((name) => node(name)), guests, storages }));

  const { signal } = new AbortController();
  const promises = createHook({
    init(_, type) {
      if (type === 'PROMISE') work.promises += 1;
    },
  }).enable();
  const facts = { config: CONFIG, machine: '10.1', proxmoxTime: 0 };
  const checking = Promise.all(guests.map((each) => checks.check(each, facts, signal)));
  work.listeners = getEventListeners(signal, 'abort').length;
  const results = await checking.finally(() => promises.disable());
  expect(results).to.deep.equal(guests.map(() => ({ lacks: [] })));
  return { ...work, requests: reader.calls.length };
}

describe('checking the targets of all guests', () => {
  for (const [kind, what] of [
    ['requests', 'requests'],
    ['promises', 'promises'],
    ['fieldReads', "reads of the responses' fields"],
  ] as const) {
    it(`takes at most 11 times the ${what} for ten times the nodes and guests`, async () => {
      const [small, large] = [await workFor(3), await workFor(30)];
      expect(small[kind]).to.be.above(0);
      expect(large[kind]).to.be.at.most(11 * small[kind]);
    });
  }

  it("adds one listener to the caller's signal", async () => {
    expect((await workFor(3)).listeners).to.equal(1);
  });
});
