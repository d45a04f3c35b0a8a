import { expect } from 'chai';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { changeGuest } from '../../../support/guards/small-cluster.ts';
import { type Change, type ReturnWorld, returnWorld } from '../../../support/maintenance/return-world.ts';
import { endedEntry } from '../../../support/policies/demo-policy.ts';

const GIB = 2 ** 30;
const MOVES = { migration: { containers: 'Restart', localDisks: true } };
const THREE_HOMES = { homes: [{ node: 'pve1', guests: [100, 101, 102] }] };
const TIE = { displaced: [{ vmid: 100, home: 'pve1', ties: ['OtherTool'] }] };
/** The worlds start at midnight. */
const CLOSED = { ...MOVES, windows: [{ schedule: '0 8 * * *', duration: '1h' }] };

const containers =
  (...vmids: readonly number[]): Change =>
  ({ proxmox }) => {
    for (const vmid of vmids) changeGuest(proxmox, vmid, { type: 'lxc' });
  };
const tagged: Change = ({ shown }) => shown.set(100, { tags: ['pve-cslb-stay'] });
const orderOf = ({ world }: ReturnWorld) =>
  world
    .maintenance()
    .status?.history?.map(({ vmid }) => vmid)
    .toReversed();

function threeGuests(
  action: 'Reboot' | 'Return',
  spec: object,
  status: object = {},
  entry: object = {},
): ReturnWorld {
  const site = returnWorld(action, { spec, status: { ...THREE_HOMES, ...status }, entry });
  for (const vmid of [101, 102]) site.proxmox.addGuest(vmid, 'pve3');
  return site;
}

describe('a home with room for one large guest or two smaller ones', () => {
  for (const [subject, changes, atHome] of [
    ['the smaller ones by default', [], [101, 102]],
    ['the large one if it is pinned', [tagged], [100]],
    ['the large one if it is a container', [containers(100)], [100]],
    ['the large one if it has a local disk', [({ proxmox }) => proxmox.withLocalDisks.add(100)], [100]],
    ['a pinned VM rather than containers', [tagged, containers(101, 102)], [100]],
  ] satisfies [string, Change[], number[]][])
    it(`gets ${subject}`, async () => {
      const site = threeGuests('Reboot', MOVES);
      for (const vmid of [100, 101, 102])
        changeGuest(site.proxmox, vmid, { memoryBytes: (vmid === 100 ? 60 : 38) * GIB });
      for (const change of changes) change(site);
      await site.finishTurn();
      expect(site.atHome()).to.deep.equal(atHome);
    });
});

describe('a home with room for a tied or a pinned guest', () => {
  it('gets the tied one', async () => {
    const site = threeGuests('Reboot', MOVES, TIE);
    for (const vmid of [100, 101]) changeGuest(site.proxmox, vmid, { memoryBytes: 60 * GIB });
    site.shown.set(101, { tags: ['pve-cslb-stay'] });
    await site.finishTurn();
    expect(site.atHome()).to.deep.equal([100, 102]);
  });
});

describe('a tied container', () => {
  it('returns after one VM has tried the node, and before the other guests', async () => {
    const site = threeGuests('Reboot', MOVES, TIE);
    containers(100)(site);
    changeGuest(site.proxmox, 100, { memoryBytes: GIB });
    await site.finishTurn();
    expect(orderOf(site)?.[1]).to.equal(100);
  });
});

describe('outside the windows', () => {
  it("a reboot's return brings running VMs and tied containers home, and then rests", async () => {
    const site = threeGuests('Reboot', CLOSED, TIE);
    containers(100, 101)(site);
    await site.finishTurn();
    expect([site.atHome(), site.entry()?.reason]).to.deep.equal([[100, 102], 'OutsideWindow']);
    expect(site.events()).to.include('pve1 is rebooted.');
  });

  it('an interrupted return goes on once, and leaves a stopped VM for the next window', async () => {
    const site = threeGuests('Reboot', CLOSED, {}, { state: 'Done', reason: 'Suspended' });
    changeGuest(site.proxmox, 101, { status: 'stopped' });
    site.shown.set(102, { lock: 'suspended' });
    await site.pass(30);
    expect(site.atHome()).to.deep.equal([100]);
    expect(site.events().match(/The return to pve1 goes on/g)).to.have.lengthOf(1);
  });

  it('a return goes on once its suspension has ended, and not before', async () => {
    const site = threeGuests('Reboot', { ...CLOSED, suspend: true });
    await site.pass(5);
    expect(site.atHome()).to.deep.equal([]);
    site.edit({ suspend: false });
    await site.pass(15);
    expect(site.atHome()).to.deep.equal([100, 101, 102]);
  });

  it("a drain's return waits", async () => {
    const site = threeGuests('Return', CLOSED);
    await site.pass(15);
    expect([site.atHome(), site.entry()?.state]).to.deep.equal([[], 'Waiting']);
  });

  it('a half-drained node gets only its tied guests back, and waits for its next turn', async () => {
    const site = threeGuests(
      'Reboot',
      { ...CLOSED, onlyIf: 'Always' },
      { ...TIE, turn: { node: 'pve1', time: formatTime(Date.UTC(2026, 0, 1)), storages: [] } },
    );
    await site.pass(15);
    expect([site.atHome(), site.entry()?.state]).to.deep.equal([[100], 'Waiting']);
    expect(site.events())
      .to.include('pve1 is released until')
      .and.not.match(/pve1 is (done|rebooted)/);
    expect(site.world.events.map(({ reason }) => reason)).to.not.include('NodeDone');
  });

  it('no container restarts to make room for a tied guest', async () => {
    const site = returnWorld('Reboot', { spec: CLOSED, status: TIE });
    site.proxmox.addGuest(200, 'pve1', { type: 'lxc' });
    for (const vmid of [100, 200]) changeGuest(site.proxmox, vmid, { memoryBytes: 60 * GIB });
    expect(await site.finishTurn()).to.be.below(10);
    expect(site.atHome()).to.deep.equal([200]);
  });
});

describe("the end of a reboot's return", () => {
  it('does not say that all guests have returned if a user has moved one on whose home is forgotten', async () => {
    const site = returnWorld('Reboot', { status: { history: [endedEntry(101)] } });
    site.proxmox.addGuest(101, 'pve3');
    await site.finishTurn();
    expect(site.events()).to.include('pve1 is done.').and.not.include('All guests');
  });

  it('does not say that all guests have returned if `afterwards: Stay` leaves some away', async () => {
    const site = threeGuests('Reboot', { afterwards: 'Stay' }, TIE);
    await site.finishTurn();
    expect(site.events()).to.include('pve1 is done.').and.not.include('All guests');
  });
});

describe('a guest on a full home', () => {
  for (const [action, subject, status] of [
    ['Reboot', 'an untied guest', {}],
    ['Return', "a drain's tied guest", TIE],
  ] as const)
    it(`is not evicted for ${subject}`, async () => {
      const site = returnWorld(action, { status });
      site.proxmox.addGuest(200, 'pve1');
      for (const vmid of [100, 200]) changeGuest(site.proxmox, vmid, { memoryBytes: 60 * GIB });
      await site.finishTurn();
      expect(site.atHome()).to.deep.equal([200]);
    });
});
