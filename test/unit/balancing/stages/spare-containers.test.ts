import { expect } from 'chai';
import { ballast, planWith, steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';

const container = (vmid: number, memoryGib: number, busyCpus = 0) =>
  vm(vmid, memoryGib, busyCpus, { type: 'lxc' });
const movesOf = (guests: Parameters<typeof steadyNodes>[0], spec = {}) =>
  planWith(steadyNodes(guests), { migration: { containers: 'Restart' }, ...spec }).moves;

describe('Cslb with containers: Restart', () => {
  const mixed = [
    ballast(100, 40),
    { ...container(101, 3), memoryMaxBytes: 16 * 2 ** 30 },
    container(102, 20, 1),
    vm(103, 15, 1),
    ballast(200, 40),
    ballast(300, 30),
  ];

  it('migrates a VM although one container is lighter and another gains more', () => {
    expect(movesOf(mixed)).to.deep.equal(['103 pve3']);
  });

  it("keeps pve-cslb's order with minimumGain: 0%", () => {
    expect(movesOf(mixed, { stabilization: { minimumGain: '0%' } })).to.deep.equal(['101 pve3']);
  });

  it('restarts the container that gains most if no VM may move', () => {
    expect(movesOf(mixed, { exclusions: { vmids: [103] } })).to.deep.equal(['102 pve3']);
  });

  const WAITS = {
    'a backup': { lock: 'backup', activeTask: 'vzdump' },
    'its cooldown': { cooldownUntil: '2026-01-05T12:00:00Z' },
    'the cooldown after its start': { startCooldownUntil: '2026-01-05T12:00:00Z' },
  };
  for (const [wait, traits] of Object.entries(WAITS)) {
    it(`waits for a VM in ${wait}, unless its node is out of memory`, () => {
      const waiting = mixed.with(3, vm(103, 15, 1, traits));
      expect(movesOf(waiting)).to.deep.equal([]);
      expect(movesOf([...waiting, ballast(104, 17)])).to.have.lengthOf(1);
    });
  }

  it('does not wait for a VM in cooldown that is replicated only to a node without room', () => {
    const cooling = vm(103, 15, 1, { ...WAITS['its cooldown'], replicationTargets: ['pve2'] });
    expect(movesOf([...mixed.with(3, cooling), ballast(201, 38)])).to.deep.equal(['102 pve3']);
  });

  it('does not wait for a VM with a leftover lock, or one that keeps failing', () => {
    expect(movesOf(mixed.with(3, vm(103, 15, 1, { lock: 'backup' })))).to.deep.equal(['102 pve3']);
    const recentFailures = { guests: new Map([[103, { count: 2, untilMs: 1 }]]), targets: new Map() };
    const failing = steadyNodes(mixed.with(3, vm(103, 15, 1, WAITS['its cooldown'])));
    expect(
      planWith(failing, { migration: { containers: 'Restart' } }, { recentFailures }).moves,
    ).to.deep.equal(['102 pve3']);
  });

  it('relieves a full node with a VM before a container', () => {
    expect(movesOf([...mixed, ballast(104, 17)])).to.deep.equal(['103 pve3']);
  });

  it('relieves a full node that has only containers before VMs balance the other nodes', () => {
    const guests = [ballast(100, 83), container(101, 10), ballast(200, 71), vm(201, 20), ballast(300, 10)];
    expect(movesOf(guests)).to.deep.equal(['101 pve3']);
  });

  it('exchanges VMs to relieve CPU, although a busy container fits elsewhere', () => {
    const guests = [ballast(100, 70, 16), container(101, 2, 8), vm(102, 10, 8), ballast(200, 78), vm(201, 8)];
    expect(movesOf(guests)).to.deep.equal(['201 pve1', '102 pve2']);
    expect(movesOf(guests, { exclusions: { vmids: [201] } })).to.deep.equal(['101 pve2']);
  });

  it('exchanges containers if nothing else relieves CPU', () => {
    const guests = [ballast(100, 72, 24), container(101, 10, 8), ballast(200, 78), container(201, 8)];
    expect(movesOf(guests)).to.deep.equal(['201 pve1', '101 pve2']);
  });

  it('restarts no idle container on a node that one VM saturates', () => {
    const idle = [101, 102, 103, 104].map((vmid) => container(vmid, 1, 0.3));
    expect(movesOf([ballast(100, 40, 30), ...idle, ballast(200, 44, 5)])).to.deep.equal([]);
  });
});
