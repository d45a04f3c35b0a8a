// @extended: It is slow.
import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { explainGuests } from '../../../src/balancing/diagnostics/explained-guests.ts';
import { withExaminations } from '../../../src/balancing/model/cluster.ts';
import { makePlan } from '../../../src/balancing/planner.ts';
import { planWithCache } from '../../../src/migrations/plan/cached-plan.ts';
import { unlimitedBudget } from '../../../src/migrations/plan/examined-plan.ts';
import { explainGuest } from '../../../src/presentation/guest-reasons.ts';
import { createProxmoxCluster } from '../../../src/proxmox/proxmox-cluster.ts';
import { readReports, reportContents } from '../../../src/resources/report-contents.ts';
import { type SettingsTraits, settings } from '../../support/balancing/cluster-model.ts';
import { fixtureError } from '../../support/proxmox-api/fake-reader.ts';
import { testClient } from '../../support/proxmox-api/proxmox-client.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';
import { OPERATOR_TOKEN } from '../../support/simulator/scenarios.ts';

const signal = new AbortController().signal;
const VM = { vmid: 100, type: 'qemu', node: 'pve1', cpus: 2, memory: '32Gi' } as const;
const GUESTS = [VM, { ...VM, vmid: 101, config: { hostpci0: '0000:41:00' } }];
const PRECONDITION = '/nodes/pve1/qemu/100/migrate';
const WITH_USB = async () => ({ local_disks: [], local_resources: ['usb0'] });
const STRICT = { tolerance: 0.3 };

describe('evaluations with cached guests', () => {
  const simulators = runningSimulators();
  let close = async () => {};
  afterEach(() => close());

  async function connect(changes: Partial<ScenarioDocument> = {}) {
    const simulator = await simulators.start({ guests: GUESTS, ...changes });
    const { clock } = simulators;
    const client = testClient([simulator.url], {
      credentials: { kind: 'Token', ...OPERATOR_TOKEN },
      caCertificates: simulator.caCertificate,
    });
    /** Responses that replace those of the simulator, by path. */
    const replaced = new Map<string, () => Promise<unknown>>();
    const proxmox = createProxmoxCluster({
      ...client,
      async get(path, ...rest) {
        const data = await replaced.get(path)?.();
        return data ? { data, proxmoxTime: clock.now() } : await client.get(path, ...rest);
      },
    });
    close = proxmox.close;

    async function evaluate(afterSeconds: number, traits: SettingsTraits = {}, isRequested = false) {
      await clock.advance(afterSeconds * 1_000);
      let plans = 0;
      const before = simulator.requests().length;
      const wanted = settings({ strategy: 'Optimize', tolerance: 1, ...traits });
      const { cluster, proxmoxTime } = await proxmox.readInventory(signal);
      const { plan, examinations } = await planWithCache(
        { proxmox, clock, signal },
        {
          cluster,
          proxmoxTime,
          isRequested,
          settings: wanted,
          budget: unlimitedBudget(),
          compute: async (known) => {
            plans += 1;
            return makePlan(known, wanted);
          },
        },
      );
      const explained = explainGuests(withExaminations(cluster, examinations), plan, wanted);
      const { nodes, guests } = readReports([reportContents('lab', explained.nodes, explained.guests)]);
      return {
        cluster,
        plans,
        moved: plan.migrations.map(({ vmid }) => vmid),
        answers: guests.map((guest) => explainGuest(guest, nodes)),
        paths: simulator
          .requests()
          .slice(before)
          .map(({ path }) => path),
      };
    }
    return { evaluate, replaced, proxmox, simulator };
  }

  it('offer no target to a guest with a device or a local disk that no plan wants to move', async () => {
    const { evaluate } = await connect({
      guests: [
        ...GUESTS,
        { ...VM, vmid: 102, status: 'stopped', disks: [{ storage: 'local', size: '8Gi' }] },
      ],
    });
    const { answers } = await evaluate(60);
    expect(answers.map(({ possible }) => possible)).to.deep.equal([['pve2', 'pve3'], [], []]);
    expect(answers[1]?.why).to.include('hostpci0');
  });

  it('plan once, however many guests cannot move', async () => {
    const bound = { ...VM, memory: '8Gi', config: { hostpci0: '0000:41:00' } };
    const guests = Array.from({ length: 10 }, (_, index) => ({ ...bound, vmid: 100 + index }));
    const { evaluate } = await connect({ guests });
    for (const afterSeconds of [60, 300]) expect((await evaluate(afterSeconds, STRICT)).plans).to.equal(1);
  });

  it('let Cslb move the lighter of two guests although the heavier one is known to stay', async () => {
    const { evaluate } = await connect({ guests: [{ ...VM, memory: '16Gi' }, ...GUESTS.slice(1)] });
    expect((await evaluate(60, { strategy: 'Cslb', tolerance: 0.05 })).moved).to.deep.equal([100]);
  });

  it('do not wait for a guest that hangs, and report it as not read', async () => {
    const { evaluate, replaced } = await connect();
    replaced.set(PRECONDITION, () => simulators.clock.advance(15_000).then(() => new Promise(() => {})));
    const [answer] = (await evaluate(60)).answers;
    expect(answer?.possible).to.deep.equal([]);
    expect(answer?.uncertainty).to.include('has not been read yet');
  });

  for (const [title, seconds, traits, isRequested] of [
    ['at the default interval', 270, STRICT, false],
    ['on request', 10, STRICT, true],
    ['in a drain', 10, { placement: { ...settings().placement, drainNodes: ['pve1'] } }, false],
  ] as const) {
    it(`notice a device that comes and goes ${title}`, async () => {
      const { evaluate, replaced } = await connect();
      expect((await evaluate(60, traits)).moved).to.deep.equal([100]);
      replaced.set(PRECONDITION, WITH_USB);
      expect((await evaluate(seconds, traits, isRequested)).moved).to.deep.equal([]);
      replaced.clear();
      expect((await evaluate(seconds, traits, isRequested)).moved).to.deep.equal([100]);
    });
  }

  it('notice that a balloon has deflated whose pages fitted on no target', async () => {
    const base = { cpu: 0, memory: '4Gi' };
    const { evaluate, replaced } = await connect({
      nodes: ['pve1', 'pve2'].map((name) => ({ name, cpus: 16, memory: '34Gi', uptime: '240h', base })),
      guests: GUESTS.map((guest) => ({ ...guest, demand: { memory: '14Gi' }, ballooned: '18Gi' })),
    });
    expect((await evaluate(60, STRICT)).moved).to.deep.equal([]);
    replaced.set('/nodes/pve1/qemu/100/status/current', async () => ({ maxmem: 2 ** 35, balloon: 2 ** 35 }));
    expect((await evaluate(270, STRICT)).moved).to.deep.equal([100]);
  });

  it('make as many requests as bench/README.md states', async () => {
    const { evaluate } = await connect();
    expect((await evaluate(60)).paths.filter((path) => path === '/cluster/backup')).to.have.lengthOf(1);
    // The first plan reads the guest that it moves again, with each node's unapplied network changes.
    expect((await evaluate(30, STRICT)).paths).to.have.lengthOf(8 + 3 + 3 + 3);
    expect((await evaluate(30, STRICT)).paths).to.have.lengthOf(8 + 3);
    expect((await evaluate(300)).paths).to.have.lengthOf(8 + 3);
    expect((await evaluate(300, STRICT)).paths).to.have.lengthOf(8 + 3 + 1 + 3);
  });

  describe('of which one is stuck on a local disk', () => {
    const guests = [{ ...VM, disks: [{ storage: 'local', size: '8Gi' }] }, ...GUESTS.slice(1)];
    const readsOf = ({ paths }: { readonly paths: readonly string[] }) =>
      paths.filter((path) => path.includes('/qemu/100/'));

    it('read only its configuration, at most every four minutes', async () => {
      const { evaluate } = await connect({ guests });
      await evaluate(60, STRICT);
      expect(readsOf(await evaluate(300, STRICT))).to.deep.equal(['/nodes/pve1/qemu/100/config']);
      expect(readsOf(await evaluate(60, STRICT))).to.deep.equal([]);
    });

    for (const [situation, traits, isRequested] of [
      ['on request', STRICT, true],
      ['in a drain', { placement: { ...settings().placement, drainNodes: ['pve1'] } }, false],
      ['once the policy may copy disks', { ...STRICT, localDisks: true }, false],
    ] as const) {
      it(`read the whole guest ${situation}`, async () => {
        const { evaluate } = await connect({ guests });
        for (const afterSeconds of [60, 300]) await evaluate(afterSeconds, STRICT);
        expect(readsOf(await evaluate(10, traits, isRequested))).to.have.lengthOf(3);
      });
    }

    it('do not take an unreadable configuration for an unchanged one', async () => {
      const { evaluate, replaced, proxmox } = await connect({ guests });
      await evaluate(60, STRICT);
      replaced.set('/nodes/pve1/qemu/100/config', () => Promise.reject(fixtureError('596_node_hangs')));
      await evaluate(300, STRICT);
      expect(proxmox.cachedExaminations().has(100)).to.equal(false);
    });
  });

  it('notice that the storage of a local disk has been marked as shared', async () => {
    const { evaluate, replaced, proxmox } = await connect();
    await evaluate(60);
    const volid = proxmox.cachedExaminations().get(100)?.examination.volumes[0]?.volume;
    replaced.set(PRECONDITION, async () => ({ local_disks: [{ volid }], local_resources: [] }));
    expect((await evaluate(300, STRICT)).moved).to.deep.equal([]);
    replaced.clear();
    expect((await evaluate(300, STRICT)).moved).to.deep.equal([100]);
  });

  it("read a node's unapplied network changes only once a plan moves a guest, and then keep that guest", async () => {
    const tagged = { ...VM, config: { net0: 'virtio,bridge=vmbr0,tag=30' } };
    const { evaluate } = await connect({
      guests: [tagged, ...GUESTS.slice(1)],
      networks: [
        { name: 'vmbr0', nodes: ['pve1'], vlans: '30' },
        { name: 'vmbr0', nodes: ['pve2', 'pve3'], vlans: '10', edited: { vlans: '10 30' } },
      ],
    });
    for (const afterSeconds of [60, 3_700]) {
      const { paths } = await evaluate(afterSeconds);
      expect(paths.filter((path) => path.endsWith('/network'))).to.deep.equal([]);
    }
    for (const afterSeconds of [10, 3_700])
      expect((await evaluate(afterSeconds, STRICT)).moved).to.deep.equal([]);
  });

  it('read no bridge again at steady state, although a missing VLAN keeps all guests on their node', async () => {
    const tagged = { ...VM, memory: '8Gi', config: { net0: 'virtio,bridge=vmbr0,tag=30' } };
    const { evaluate } = await connect({
      guests: [100, 101, 102].map((vmid) => ({ ...tagged, vmid })),
      networks: [
        { name: 'vmbr0', nodes: ['pve1'], vlans: '2-4094' },
        { name: 'vmbr0', nodes: ['pve2', 'pve3'], vlans: '10' },
      ],
    });
    await evaluate(60, STRICT);
    for (const afterSeconds of [360, 360]) {
      const { moved, paths } = await evaluate(afterSeconds, STRICT);
      expect([moved, paths.filter((path) => path.includes('/network'))]).to.deep.equal([[], []]);
    }
  });

  it("reuse the host's view of memory on Proxmox VE 8, and leave out a node that withholds it", async () => {
    const guests = [{ ...VM, config: { ostype: 'win11' } }];
    const { evaluate, replaced, proxmox } = await connect({ cluster: { version: '8.4' }, guests });
    await simulators.clock.advance(60_000);
    await proxmox.probe(signal);
    const { paths, cluster } = await evaluate(10);
    expect(paths).not.to.include('/nodes/pve1/qemu');
    expect(cluster.guests[0]?.memoryHostBytes).to.be.above(32 * 2 ** 30);
    replaced.set('/nodes/pve1/qemu', () => Promise.reject(fixtureError('596_node_hangs')));
    expect((await evaluate(300)).cluster.nodes[0]).to.include({ availability: 'Unknown' });
  });

  it('assume the configured memory for a VM on a Proxmox VE 8 node in maintenance for its shutdown', async () => {
    const { evaluate, simulator } = await connect({
      cluster: { version: '8.4' },
      guests: [{ ...VM, config: { ostype: 'win11' }, ha: { group: 'home' } }],
      ha: { groups: [{ name: 'home', nodes: ['pve1'], restricted: true }] },
      options: { ha: { shutdown_policy: 'migrate' } },
    });
    simulator.control.reboot('pve1');
    const { cluster, paths } = await evaluate(60);
    expect(cluster.nodes[0]).to.include({ availability: 'Maintenance' });
    expect(paths).not.to.include('/nodes/pve1/qemu');
    expect(cluster.guests[0]?.memoryHostBytes).to.equal(32 * 2 ** 30);
  });

  for (const [what, vms] of [
    ['omits', []],
    ['lists without memory', [{ vmid: 100, mem: 0 }]],
  ] as const) {
    it(`assume the configured memory for a VM that a Proxmox VE 8 node ${what}, and read it again`, async () => {
      const guests = [{ ...VM, config: { ostype: 'win11' } }];
      const { evaluate, replaced } = await connect({ cluster: { version: '8.4' }, guests });
      replaced.set('/nodes/pve1/qemu', async () => vms);
      expect((await evaluate(60)).cluster.guests[0]?.memoryHostBytes).to.equal(32 * 2 ** 30);
      replaced.clear();
      expect((await evaluate(10)).cluster.guests[0]?.memoryHostBytes).to.be.above(32 * 2 ** 30);
    });
  }
});
