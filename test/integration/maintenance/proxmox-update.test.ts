// @extended: It reboots every node of a cluster.
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect } from 'chai';
import { findCondition } from '../../../src/api/condition-updates.ts';
import { ANSWER_ANNOTATIONS } from '../../../src/api/gates.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';
import { liveLabs } from '../../support/commands/live-lab.ts';
import {
  guestsOn,
  HOUR_MS,
  LOCAL_CONTAINER,
  NODES,
  openScheduledSite,
} from '../../support/commands/scheduled-site.ts';
import { historySites } from '../../support/maintenance/history-site.ts';

const NODE_NAMES = NODES.map(({ name }) => name);
const STORAGES = [
  { name: 'local-zfs', type: 'zfspool', content: 'images,rootdir', size: '2Ti' },
  { name: 'nas', type: 'nfs', content: 'images,rootdir', shared: true, size: '8Ti' },
] as const;

/** The policy relieves pve1 before the update. Each node also has a container that its reboot shuts down. */
const GUESTS = [
  ...guestsOn('pve1', 100, [4, 4, 4, 4, 4]),
  ...guestsOn('pve2', 200, [2], { ha: { state: 'started' } }),
  ...NODE_NAMES.flatMap((node, at) =>
    guestsOn(node, 300 + at, [1], { ...LOCAL_CONTAINER, config: { dev0: '/dev/ttyUSB0', onboot: 0 } }),
  ),
];

/** Describes guests as `100 running on pve1`. */
function placesOf(
  guests: Iterable<{ readonly vmid: number; readonly status: string; readonly node: string }>,
) {
  return Array.from(guests, ({ vmid, status, node }) => `${vmid} ${status} on ${node}`);
}

describe('an update from Proxmox VE 9.2 to 9.3.1 at the gate of a rolling reboot, beside an Automatic policy,', () => {
  describe('with the operator', () => {
    const open = historySites();

    it('leaves every guest running at home, and keeps the whole history', async () => {
      const site = await open(GUESTS, { mode: 'Automatic' }, { nodes: NODES, storages: [...STORAGES] });
      const { cluster, control, caCertificate, currentIdentity } = site.proxmox;
      await site.pass(90);
      const earlierHistory = site.recorded();
      expect(earlierHistory).not.to.deep.equal([]);
      const homes = placesOf(cluster.guests.values());

      const spec = { gates: ['BeforeReboot'], onlyIf: 'Always', guestsThatCannotMove: 'Shutdown' };
      const status = () => site.maintenance('update').status;
      const answeredGates: string[] = [];
      const openGate = () => [status()?.gate].find((gate) => gate && !answeredGates.includes(gate.id));
      site.maintain('update', spec);
      while (answeredGates.length < NODES.length) {
        await site.until(() => openGate() !== undefined);
        const { id, node } = openGate() ?? expect.fail('No node is at a gate.');
        await control.updateNode(node, '9.3');
        answeredGates.push(id);
        const waiting = site.maintenance('update');
        site.api.put({
          ...waiting,
          metadata: { ...waiting.metadata, annotations: { [ANSWER_ANNOTATIONS.Pass]: id } },
        });
      }
      await site.until(() => findCondition(status()?.conditions, 'Complete')?.status === 'True');

      expect(currentIdentity().authority.certificate).not.to.equal(caCertificate);
      expect(
        Array.from(cluster.nodes.values(), ({ boots, profile }) => [boots, profile.version]),
      ).to.deep.equal(NODES.map(() => [1, '9.3.1']));
      expect(placesOf(cluster.guests.values())).to.deep.equal(homes);
      expect(homes.filter((place) => !place.includes('running'))).to.deep.equal([]);

      await site.pass(60);
      const { history = [], reboots = [], conditions } = site.clusterStatus();
      expect(site.recorded().slice(0, earlierHistory.length)).to.deep.equal(earlierHistory);
      expect(history.map(({ upid }) => upid)).to.have.members(site.requestedTasks().map(({ upid }) => upid));
      expect(reboots.map(({ node }) => node)).to.have.members(NODE_NAMES);
      expect(findCondition(conditions, 'Ready')?.status).to.equal('True');
      expect(findCondition(site.status().conditions, 'Ready')?.status, site.ready()).to.equal('True');
    });
  });

  describe('without Kubernetes', () => {
    const labs = liveLabs();
    let server: Server | undefined;
    afterEach(() => void server?.close());

    /** Returns a shell command for `--before-reboot` that runs `step` in this process, with the node's name. */
    async function commandFor(step: (node: string) => Promise<void>): Promise<string> {
      server = createServer((request, response) => {
        void step(request.url?.slice(1) ?? '').finally(() => response.end());
      });
      await once(server.listen(0, '127.0.0.1'), 'listening');
      const { port } = server.address() as AddressInfo;
      const script = `fetch('http://127.0.0.1:${port}/' + process.env.CSLB_NODE)`;
      return [process.execPath, '--eval', script].map(shellQuote).join(' ');
    }

    it('leaves every guest running at home, and keeps the whole history', async () => {
      const site = await openScheduledSite(labs, {
        cluster: { name: 'lab', version: '9.2' },
        guests: GUESTS,
      });
      const { cluster, control, caCertificate, currentIdentity } = site.simulator;
      const readHistory = async () =>
        JSON.parse((await site.run(['history', '--output', 'json'])).stdout).clusters[0];
      site.setMode('Automatic');
      await site.mailsDuring(1.5, 0.25);
      const earlierHistory = (await readHistory()).history;
      expect(earlierHistory).not.to.deep.equal([]);
      const homes = placesOf(cluster.guests());

      const update = await commandFor(async (node) => {
        await control.updateNode(node, '9.3');
        await site.cron();
      });
      const reboot = await site.run(['reboot', '--yes', '--shut-down-guests', '--before-reboot', update]);

      expect(reboot.code, reboot.stdout + reboot.stderr).to.equal(0);
      expect(currentIdentity().authority.certificate).not.to.equal(caCertificate);
      expect(cluster.nodes().map(({ boots }) => boots)).to.deep.equal([1, 1, 1]);
      expect(placesOf(cluster.guests())).to.deep.equal(homes);
      expect(homes.filter((place) => !place.includes('running'))).to.deep.equal([]);

      await site.advance(HOUR_MS);
      const laterRun = await site.cron();
      expect(laterRun.code, laterRun.stderr).to.equal(0);
      const { history, reboots } = await readHistory();
      expect(history.slice(-earlierHistory.length)).to.deep.equal(earlierHistory);
      expect(history.map(({ upid }: { readonly upid: string }) => upid)).to.have.members(
        cluster
          .tasks()
          .flatMap(({ type, user, upid }) => (type.endsWith('migrate') && user !== 'root@pam' ? upid : [])),
      );
      expect(reboots.map(({ node }: { readonly node: string }) => node)).to.have.members(NODE_NAMES);
    });
  });
});
