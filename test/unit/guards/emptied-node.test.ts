import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { APPROVE, RETRY_NODES } from '../../../src/api/resource.ts';
import { BALANCERS, byOperator, createSmallWorld, requestsWithin } from '../../support/guards/balancers.ts';
import { FIRST, ONLY_FIRST, showNode, using } from '../../support/guards/small-cluster.ts';
import type { FakeProxmoxCluster } from '../../support/proxmox-cluster/fake-proxmox-cluster.ts';

function emptyByHand(proxmox: FakeProxmoxCluster, node = 'pve4'): void {
  proxmox.addGuest(900, node, { memoryBytes: 1 });
  proxmox.startForeign(900, 'pve6', { user: 'jane@pve', milliseconds: 0 });
}

for (const [name, create] of BALANCERS) {
  describe(`after an admin has emptied the only target, ${name}`, () => {
    it('requests nothing, and says why, until when, and which full node waits', async () => {
      const { proxmox, run, status } = create(ONLY_FIRST);
      showNode(proxmox, 'pve1', using(95));
      emptyByHand(proxmox);

      expect(await run(30)).to.deep.equal([]);
      const ready = findCondition(status().conditions, 'Ready');
      expect(ready?.status).to.equal('True');
      expect(ready?.message)
        .to.include(
          `pve4 receives no guests until ${status().emptiedNodes?.[0]?.until} or its next boot, because jane@pve`,
        )
        .and.include('retry-nodes')
        .and.include('Relief waits for that, although pve1 uses 95.0% of its memory');
    });
  });
}

describe('after an admin has emptied a node, the operator', () => {
  it('sends a guest there after an hour, however long the interval is', async () => {
    const { proxmox, run } = byOperator({ ...ONLY_FIRST, interval: '24h' });
    emptyByHand(proxmox);
    expect(await run(3_590)).to.deep.equal([]);
    expect(await run(20)).to.deep.equal([FIRST]);
  });

  it('names the user and the way out once for all nodes that this user has emptied', async () => {
    const { proxmox, run, status } = byOperator({ mode: 'DryRun' });
    emptyByHand(proxmox);
    proxmox.addGuest(901, 'pve5', { memoryBytes: 1 });
    proxmox.startForeign(901, 'pve6', { user: 'jane@pve', milliseconds: 0 });
    await run(30);
    const message = findCondition(status().conditions, 'Ready')?.message;
    expect(message).to.match(/pve4 receives no guests .* The same goes for pve5 \(until \S+Z\)\./);
    expect(message?.match(/jane@pve|retry-nodes/g)).to.deep.equal(['jane@pve', 'retry-nodes']);
  });

  it('still waits after its restart, although Proxmox no longer lists the task @extended', async () => {
    const { world, proxmox, run } = byOperator({ ...ONLY_FIRST, interval: '1m' });
    emptyByHand(proxmox);
    await run(30);
    const { readInventory } = proxmox;
    proxmox.readInventory = async (signal) => ({ ...(await readInventory(signal)), listedMigrations: [] });
    world.restart();
    expect(await run(600)).to.deep.equal([]);
  });

  it('sends a guest there at once after a retry', async () => {
    const { world, proxmox, run } = byOperator(ONLY_FIRST);
    emptyByHand(proxmox);
    expect(await run(30)).to.deep.equal([]);
    world.apply('lab', { annotations: { [RETRY_NODES]: 'now' } });
    expect(await run(5)).to.deep.equal([FIRST]);
  });

  it('does not start an earlier plan for that node when it is approved', async () => {
    const { world, proxmox, run, status } = byOperator({ ...ONLY_FIRST, mode: 'Approve' });
    await run(5);
    const id = status().plan?.id ?? expect.fail('There is no plan.');
    emptyByHand(proxmox);
    world.apply('lab', { annotations: { [APPROVE]: id } });
    expect(await run(30)).to.deep.equal([]);
  });

  for (const [outcome, node, expected] of [
    [
      'names both obstacles if guests are bound and the only target accepts no guests',
      'pve4',
      /^pve4 receives no guests.* Opening it is not enough\. [^.]*cannot leave pve1/,
    ],
    [
      'still names the true obstacle if only the busy node accepts no guests',
      'pve1',
      /^[^.]*cannot leave pve1/,
    ],
  ] as const) {
    it(`${outcome} @extended`, async () => {
      const exclusions = { ...ONLY_FIRST.exclusions, vmids: [101, 102, 103, 104] };
      const { proxmox, run, status } = byOperator({ ...ONLY_FIRST, exclusions });
      emptyByHand(proxmox, node);
      await run(5);
      expect(findCondition(status().conditions, 'Ready')?.message).to.match(expected);
    });
  }

  it('does not mention the node if it is excluded', async () => {
    const { proxmox, run, status } = byOperator({ ...ONLY_FIRST, mode: 'DryRun' });
    emptyByHand(proxmox, 'pve5');
    await run(5);
    expect(findCondition(status().conditions, 'Ready')?.message).to.not.include('pve5');
  });

  it('still lets a maintenance drain to that node', async () => {
    const world = createSmallWorld();
    for (const node of ['pve1', 'pve2', 'pve4', 'pve5']) {
      const vmid = 900 + Number(node.at(-1));
      world.proxmox.addGuest(vmid, node, { memoryBytes: 1 });
      world.proxmox.startForeign(vmid, 'pve6', { milliseconds: 0 });
    }
    showNode(world.proxmox, 'pve6', using(99));
    world.maintain({ action: 'Drain', nodes: ['pve3'] });
    expect(await requestsWithin(world, 10)).to.have.lengthOf(1);
  });
});
