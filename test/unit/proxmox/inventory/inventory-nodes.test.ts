import { expect } from 'chai';
import { readInventory } from '../../../../src/proxmox/inventory/inventory.ts';
import type { ProxmoxReader } from '../../../../src/proxmox/responses/reader.ts';
import { createSnapshotReader } from '../../../../src/proxmox/snapshots/snapshot.ts';
import { clusterResponses, fixtureData } from '../../../support/proxmox-api/proxmox-fixture.ts';
import {
  guest,
  inventoryOf,
  node,
  nodeEntry,
  type Responses,
} from '../../../support/proxmox-api/recorded-inventory.ts';

const signal = new AbortController().signal;

describe('inventory', () => {
  describe("a node's availability", () => {
    it('is Offline without a read of its status, and its guests do not count as running', async () => {
      const responses = clusterResponses();
      responses['/cluster/status'] = fixtureData('degraded-9.1/GET_cluster_status_offline');
      nodeEntry(responses, 'pve3').status = 'offline';
      delete responses['/nodes/pve3/status'];

      const inventory = await inventoryOf(responses);

      expect(node(inventory, 'pve3')).to.deep.include({
        availability: 'Offline',
        detail: 'the node is offline',
      });
      expect(guest(inventory, 104)).to.deep.include({ node: 'pve3', status: 'unknown' });
    });

    it('is Offline after a long outage, although its guests have no statistics', async () => {
      const responses = clusterResponses();
      responses['/cluster/status'] = fixtureData('degraded-9.1/GET_cluster_status_offline');
      responses['/cluster/resources'] = [
        ...fixtureData('degraded-9.1/GET_cluster_resources_type_node_offline'),
        ...fixtureData('degraded-9.1/GET_cluster_resources_type_vm_node_offline'),
      ];
      responses['/cluster/ha/status/manager_status'] = {};

      const inventory = await inventoryOf(responses);

      expect(inventory.cluster.nodes.map((entry) => entry.availability)).to.deep.equal([
        'Online',
        'Maintenance',
        'Offline',
      ]);
      expect(inventory.cluster.unreadable).to.deep.equal([]);
      expect(guest(inventory, 105)).to.deep.include({ name: '105', status: 'unknown', memoryBytes: 0 });
    });

    const marks: readonly (readonly [string, (responses: Responses) => void])[] = [
      ['its hastate', (responses) => Object.assign(nodeEntry(responses, 'pve2'), { hastate: 'maintenance' })],
      [
        'the manager status',
        (responses) => {
          responses['/cluster/ha/status/manager_status'].manager_status.node_status.pve2 = 'maintenance';
        },
      ],
      [
        'a request',
        (responses) => {
          responses['/cluster/ha/status/manager_status'].manager_status.node_request = {
            pve2: { maintenance: 1 },
          };
        },
      ],
      [
        'its local resource manager',
        (responses) => {
          responses['/cluster/ha/status/manager_status'].lrm_status.pve2.mode = 'maintenance';
        },
      ],
    ];
    for (const [mark, put] of marks) {
      it(`is Maintenance if ${mark} says so`, async () => {
        const responses = clusterResponses();
        put(responses);

        const inventory = await inventoryOf(responses);

        expect(node(inventory, 'pve2')?.availability).to.equal('Maintenance');
        expect(node(inventory, 'pve1')?.availability).to.equal('Online');
      });
    }

    it('is Unknown while HA fences the node', async () => {
      const responses = clusterResponses();
      nodeEntry(responses, 'pve2').hastate = 'fence';

      expect(node(await inventoryOf(responses), 'pve2')).to.deep.include({ availability: 'Unknown' });
    });

    it('is Unknown if its status cannot be read, while the other nodes stay Online', async () => {
      const responses = clusterResponses();
      delete responses['/nodes/pve2/status'];

      const inventory = await inventoryOf(responses);

      expect(node(inventory, 'pve2')).to.deep.include({ availability: 'Unknown', statsProblem: 'Unread' });
      expect(node(inventory, 'pve1')?.availability).to.equal('Online');
      expect(node(inventory, 'pve3')?.availability).to.equal('Online');
    });

    it('is Unknown if its status is malformed, and the detail names the field', async () => {
      const responses = clusterResponses();
      responses['/nodes/pve2/status'].cpuinfo.cpus = 'many';

      const found = node(await inventoryOf(responses), 'pve2');

      expect(found).to.deep.include({ availability: 'Unknown', statsProblem: 'Unread' });
      expect(found).to.have.property('detail').that.contains('cpuinfo.cpus');
    });

    it('is Unknown with stale statistics if they lag by more than 30 s', async () => {
      const responses = clusterResponses();
      nodeEntry(responses, 'pve2').uptime -= 31;
      nodeEntry(responses, 'pve1').uptime -= 30;

      const inventory = await inventoryOf(responses);

      expect(node(inventory, 'pve2')).to.deep.include({ availability: 'Unknown', statsProblem: 'Stale' });
      expect(node(inventory, 'pve2')).to.have.property('detail').that.contains('stale by 31 s');
      expect(node(inventory, 'pve1')?.availability).to.equal('Online');
    });

    it('is Unknown with stale statistics if they are from before its last start', async () => {
      const responses = clusterResponses();
      responses['/nodes/pve2/status'].uptime = 45;
      nodeEntry(responses, 'pve1').uptime += 30;

      const inventory = await inventoryOf(responses);

      expect(node(inventory, 'pve2')).to.deep.include({ availability: 'Unknown', statsProblem: 'Stale' });
      expect(node(inventory, 'pve2')).to.have.property('detail').that.contains('before its last start');
      expect(node(inventory, 'pve1')?.availability).to.equal('Online');
    });

    it('is Online if only the response with its status was slow', async () => {
      const responses = clusterResponses();
      responses['/nodes/pve2/status'].uptime += 40;
      const snapshot = createSnapshotReader({ responses });
      const reader: ProxmoxReader = {
        async get(path, query) {
          const proxmoxTime = path === '/nodes/pve2/status' ? 100_000 : 60_000;
          return { ...(await snapshot.get(path, query)), proxmoxTime };
        },
      };

      expect(node(await readInventory(reader, signal), 'pve2')?.availability).to.equal('Online');
    });

    it('is Unknown if the node has no statistics, and the detail names pvestatd', async () => {
      const responses = clusterResponses();
      const entry = nodeEntry(responses, 'pve2');
      entry.status = 'unknown';
      delete entry.uptime;

      expect(node(await inventoryOf(responses), 'pve2')).to.deep.include({
        availability: 'Unknown',
        detail: 'Proxmox reports no statistics for it; check pvestatd there if this lasts',
        statsProblem: 'Stale',
      });
    });

    it('names an endpoint with an older version as a possible cause of missing statistics', async () => {
      const responses = clusterResponses();
      for (const name of ['pve2', 'pve3']) nodeEntry(responses, name).status = 'unknown';
      responses['/nodes/pve1/status'].pveversion = 'pve-manager/8.4.1/2a5fa54a8503f96d';
      const inventory = await inventoryOf(responses);

      expect(node(inventory, 'pve1')?.availability).to.equal('Online');
      expect(node(inventory, 'pve3'))
        .to.have.property('detail')
        .that.includes('if the endpoint is pve1')
        .and.not.includes('pvestatd');
    });

    it('is Unknown if the node is listed twice, or only as a member of the cluster', async () => {
      const responses = clusterResponses();
      responses['/cluster/resources'].push({ ...nodeEntry(responses, 'pve2') });
      responses['/cluster/status'].push({ type: 'node', name: 'pve4', online: 1 });

      const inventory = await inventoryOf(responses);

      expect(node(inventory, 'pve2')?.availability).to.equal('Unknown');
      expect(node(inventory, 'pve4')?.availability).to.equal('Unknown');
    });

    it('is Online for a node that is named "constructor", like a property of every object', async () => {
      const responses = clusterResponses();
      responses['/cluster/status'].push({ type: 'node', name: 'constructor', online: 1 });
      responses['/cluster/resources'].push({ ...nodeEntry(responses, 'pve2'), node: 'constructor' });
      responses['/nodes/constructor/status'] = responses['/nodes/pve2/status'];

      expect(node(await inventoryOf(responses), 'constructor')?.availability).to.equal('Online');
    });
  });

  describe('the version of a node', () => {
    const versions: readonly (readonly [unknown, string])[] = [
      ['pve-manager/9.1.2/c0ffee1234567890', '9.1.2'],
      ['pve-manager/8.4.21/c0ffee', '8.4.21'],
      ['pve-manager/7.4-16/0f39f621', '7.4.16'],
      ['pve-manager/9.0.0~10/abc', '9.0.0'],
      ['something else', ''],
      [undefined, ''],
    ];
    for (const [pveversion, expected] of versions) {
      it(`is '${expected}' if the node reports ${pveversion}`, async () => {
        const responses = clusterResponses();
        responses['/nodes/pve1/status'].pveversion = pveversion;
        const found = node(await inventoryOf(responses), 'pve1');
        expect(found?.availability === 'Online' && found.stats.pveVersion).to.equal(expected);
      });
    }
  });
});
