// @extended: It previews whole reboots on the simulator.

import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import { runCommandLine } from '../../../src/commands/command-line.ts';
import { COMMANDS } from '../../../src/commands/commands.ts';
import { createProxmoxClient } from '../../../src/proxmox/client/client.ts';
import type { Transport } from '../../../src/proxmox/client/transport.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import { OPERATOR_TOKEN } from '../../support/lab/balance-scenario.ts';
import { type CommandWorld, openQuickCommandWorld } from '../../support/maintenance/command-world.ts';
import {
  container,
  nodes,
  ON_ZFS,
  ordinaryCluster,
  vm,
} from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';
import { startSocketlessCluster } from '../../support/soak/sites/socketless-cluster.ts';
import { commandClock } from '../../support/virtual-time/command-clock.ts';
import { createVirtualClock } from '../../support/virtual-time/virtual-clock.ts';

/** Three nodes with VMs, containers and local disks, for which a proposal tries several settings. */
function mixedLab(guestCount: number, changes: Partial<ScenarioDocument> = {}): ScenarioDocument {
  const guests = Array.from({ length: guestCount }, (_, at) => {
    const [node, disks] = [`pve${1 + (at % 3)}`, at % 5 < 2 ? ON_ZFS : {}];
    return at % 2 === 0 ? vm(100 + at, node, 8, disks) : container(100 + at, node, 2, disks);
  });
  return ordinaryCluster(guests, { nodes: nodes(3, 8, '42Gi'), ...changes });
}

const VM_CONFIG = '/nodes/pve1/qemu/100/config';

describe('the previews of one proposal', function () {
  this.timeout(120_000);
  const labs = liveLabs();

  interface Interference {
    /** The first request for this path gets a server error. */
    readonly failingOnce?: string;
    /** Is called once, before the first request that follows the printed preview. */
    afterPreview?(): void;
    /** Is called before each request. */
    beforeRequest?(path: string): void;
  }

  /** Returns a `cslb` whose open requests are answered together. Each such round is one wait of the user. */
  async function openLab({ judge: _, ...scenario }: ScenarioDocument) {
    const time = createVirtualClock(Date.UTC(2026, 0, 4));
    const proxmox = await startSocketlessCluster(scenario, time);
    async function cslb(words: string, { failingOnce, afterPreview, beforeRequest }: Interference = {}) {
      const clock = commandClock(time, time.advance);
      const io = recordedIo({ clock, env: { HOME: labs.folder, CSLB_TOKEN_SECRET: OPERATOR_TOKEN.secret } });
      const paths: string[] = [];
      const rounds = new Set<Promise<void>>();
      let openRound: Promise<void> | undefined;
      let hasPreviewed = false;
      const send: Transport['send'] = async (request, signal) => {
        if (!hasPreviewed && io.written.stdout !== '') afterPreview?.();
        hasPreviewed = io.written.stdout !== '';
        beforeRequest?.(request.path);
        const fails = request.path === failingOnce && !paths.includes(request.path);
        paths.push(request.path);
        openRound ??= new Promise((resolve) => setImmediate(resolve));
        rounds.add(openRound);
        await openRound;
        openRound = undefined;
        const exchange = await proxmox.transport.send(request, signal);
        if (!fails || exchange.kind !== 'Answered') return exchange;
        return {
          ...exchange,
          response: { ...exchange.response, status: 500, reason: 'broken', body: '{"data":null}' },
        };
      };
      const openProxmox: typeof createProxmoxClient = (options) =>
        createProxmoxClient(options, () => ({ send, close: async () => undefined }));
      const args = `${words} --proxmox-node ${proxmox.urls[0]} --token-id ${OPERATOR_TOKEN.id}`.split(' ');
      const code = await runCommandLine(args, { ...io, openProxmox }, COMMANDS);
      const readsOf = (path: string) => paths.filter((each) => each === path).length;
      return { code, stdout: io.written.stdout, requests: paths.length, rounds: rounds.size, readsOf };
    }
    return { cslb, proxmox };
  }

  for (const [title, lab] of [
    ['30 guests', mixedLab(30)],
    ['6 guests', mixedLab(6)],
    [
      '12 guests and Ceph on Proxmox VE 8',
      mixedLab(12, { cluster: { name: 'lab', version: '8.4' }, ceph: {} }),
    ],
  ] as const) {
    it(`take at most twice the requests and rounds of cslb check, with ${title}${searchUnless(title !== '6 guests')}`, async () => {
      const { cslb } = await openLab(lab);
      const check = await cslb('check');
      const reboot = await cslb('reboot --dry-run');

      expect(reboot.stdout).to.include('guestsThatCannotMove: Shutdown');
      expect(reboot.readsOf(VM_CONFIG)).to.equal(1);
      expect(reboot.requests).to.be.at.most(2 * check.requests);
      expect(reboot.rounds).to.be.at.most(2 * check.rounds);
    });
  }

  for (const [subject, path] of [
    ['a guest', VM_CONFIG],
    ["a node's status", '/nodes/pve2/status'],
    ["a node's tasks", '/nodes/pve2/tasks'],
    ["a node's Ceph", '/nodes/pve2/ceph/status'],
  ] as const) {
    it(`read ${subject} again after a failed request, and end as without the failure`, async () => {
      const { cslb } = await openLab(mixedLab(12));
      const healthy = await cslb('reboot --dry-run');
      const disturbed = await cslb('reboot --dry-run', { failingOnce: path });

      // The inventory and the note about a new kernel each read a node's status.
      expect(disturbed.readsOf(path)).to.equal(path.endsWith('pve2/status') ? 3 : 2);
      expect(disturbed.stdout).to.equal(healthy.stdout);
    });
  }

  it('find a guest that has moved between the inventory and its examination', async () => {
    const { cslb, proxmox } = await openLab(mixedLab(12));
    const { stdout } = await cslb('reboot --dry-run', {
      beforeRequest(path) {
        const isThere = proxmox.cluster.guests.get(104)?.node === 'pve2';
        if (isThere && path.startsWith('/nodes/pve2/qemu/104/')) proxmox.control.moveGuest(104, 'pve3');
      },
    });

    expect(proxmox.cluster.guests.get(104)?.node).to.equal('pve3');
    expect(stdout).to.include('104 vm-104').and.not.include('cannot leave');
  });

  it('leave the drain a fresh view, so that it also moves a guest that has arrived since', async () => {
    const { cslb, proxmox } = await openLab(ordinaryCluster([vm(100, 'pve1', 4), vm(101, 'pve2', 4)]));
    const { code } = await cslb('drain pve1 --yes', {
      afterPreview: () => proxmox.control.moveGuest(101, 'pve1'),
    });

    expect(code).to.equal(0);
    expect([...proxmox.cluster.guests.values()].map(({ node }) => node)).to.not.include('pve1');
  });

  describe('of kubectl cslb', () => {
    let world: CommandWorld;
    afterEach(() => world.close());

    it('take at most twice the requests of cslb check', async () => {
      const check = await (await openLab(mixedLab(30))).cslb('check');
      world = await openQuickCommandWorld(mixedLab(30));
      await world.pass(60_000);
      const before = world.simulator().requests().length;
      const { stdout } = await world.run('reboot --dry-run');
      const requests = world.simulator().requests().slice(before);

      expect(stdout).to.include('guestsThatCannotMove: Shutdown');
      expect(requests.filter(({ path }) => path === '/nodes/pve1/qemu/100/migrate')).to.have.lengthOf(1);
      expect(requests.length).to.be.at.most(2 * check.requests);
    });

    it('show the next command a guest that has arrived since', async () => {
      world = await openQuickCommandWorld(ordinaryCluster([vm(100, 'pve1', 4), vm(101, 'pve2', 4)]));
      expect((await world.run('drain pve1 --dry-run')).text).to.not.include('vm-101');
      world.simulator().control.moveGuest(101, 'pve1');

      expect((await world.run('drain pve1 --dry-run')).text).to.include('vm-101');
    });

    it('leave the drain a fresh view, so that it also moves a guest that has arrived since', async () => {
      world = await openQuickCommandWorld(ordinaryCluster([vm(100, 'pve1', 4), vm(101, 'pve2', 4)]));
      let hasArrived = false;
      function onWait(stdout: string): void {
        if (hasArrived || stdout === '') return;
        world.simulator().control.moveGuest(101, 'pve1');
        hasArrived = true;
      }
      const { code } = await world.run('drain pve1 --yes', { onWait });

      expect([code, hasArrived]).to.deep.equal([0, true]);
      expect(
        world
          .simulator()
          .cluster.guests()
          .map(({ node }) => node),
      ).to.not.include('pve1');
    });
  });
});
