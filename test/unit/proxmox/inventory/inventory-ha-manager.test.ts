import { expect } from 'chai';
import { clusterResponses } from '../../../support/proxmox-api/proxmox-fixture.ts';
import {
  guest,
  inventoryOf,
  nodeEntry,
  type Responses,
} from '../../../support/proxmox-api/recorded-inventory.ts';

const _signal = new AbortController().signal;

function managerOf(responses: Responses) {
  return responses['/cluster/ha/status/manager_status'].manager_status;
}

function setHaState(responses: Responses, state: unknown): void {
  managerOf(responses).node_status.pve3 = state;
}

/** Marks pve3 as dead, with guest 100 on it. */
function leaveOnDeadNode(responses: Responses, state: string): void {
  setHaState(responses, 'unknown');
  Object.assign(managerOf(responses).service_status['vm:100'], { node: 'pve3', state });
}

describe('The state of HA in an inventory', () => {
  const nodeStates: readonly (readonly [string, (responses: Responses) => void, string | undefined])[] = [
    [
      'is being fenced',
      (responses) => setHaState(responses, 'fence'),
      "its node pve3 is in HA state 'fence'",
    ],
    [
      'is in an unreadable state',
      (responses) => setHaState(responses, 17),
      "its node pve3 is in HA state 'unreadable'",
    ],
    ['is in maintenance', (responses) => setHaState(responses, 'maintenance'), undefined],
    ['is gone', (responses) => setHaState(responses, 'gone'), undefined],
    [
      'is being fenced, as only the resources tell',
      (responses) => Object.assign(nodeEntry(responses, 'pve3'), { hastate: 'fence' }),
      "its node pve3 is in HA state 'fence'",
    ],
    ['is off and has no HA guests', (responses) => setHaState(responses, 'unknown'), undefined],
    [
      'is off and has an HA guest',
      (responses) => leaveOnDeadNode(responses, 'started'),
      "its node pve3 is in HA state 'unknown', and still has HA guests",
    ],
    [
      'is off with one in error, which HA leaves there',
      (responses) => leaveOnDeadNode(responses, 'error'),
      undefined,
    ],
    ['is off with one that was frozen', (responses) => leaveOnDeadNode(responses, 'freeze'), undefined],
    [
      'is off with one that is to stay off',
      (responses) => {
        leaveOnDeadNode(responses, 'stopped');
        responses['/cluster/ha/resources'][0].state = 'disabled';
      },
      undefined,
    ],
    [
      'has no name',
      (responses) => {
        managerOf(responses).node_status[''] = 'fence';
      },
      undefined,
    ],
    [
      'was unknown when the manager went to sleep',
      (responses) => {
        setHaState(responses, 'unknown');
        leaveOnDeadNode(responses, 'started');
        managerOf(responses).service_status = {};
        managerOf(responses).timestamp -= 3_600;
      },
      undefined,
    ],
  ];
  for (const [what, change, expected] of nodeStates) {
    it(`${expected === undefined ? 'is not' : 'is'} held while a node ${what}`, async () => {
      const responses = clusterResponses();
      change(responses);

      expect((await inventoryOf(responses)).cluster.ha.hold).to.equal(expected);
    });
  }

  it('forgets what a sleeping manager said of nodes, but for their maintenance', async () => {
    const availabilities = async (age: number) => {
      const responses = clusterResponses();
      const manager = managerOf(responses);
      manager.service_status = {};
      manager.node_status = { pve1: 'online', pve2: 'maintenance', pve3: 'unknown' };
      manager.timestamp -= age;
      nodeEntry(responses, 'pve2').hastate = 'maintenance';
      nodeEntry(responses, 'pve3').hastate = 'unknown';
      return (await inventoryOf(responses)).cluster.nodes.map(({ availability }) => availability);
    };
    expect(await availabilities(0)).to.deep.equal(['Online', 'Maintenance', 'Unknown']);
    expect(await availabilities(3_600)).to.deep.equal(['Online', 'Maintenance', 'Online']);
  });

  it('is held while it is disarmed, and does not count when it ignores its guests', async () => {
    const disarmed = async (disarm: unknown) => {
      const responses = clusterResponses();
      responses['/cluster/ha/status/manager_status'].manager_status.disarm = disarm;
      return inventoryOf(responses);
    };
    for (const disarm of [
      { mode: 'freeze', state: 'disarmed' },
      { mode: 'freeze', state: 'disarming' },
      { mode: 'ignore', state: 'disarming' },
      'perhaps',
    ]) {
      expect((await disarmed(disarm)).cluster.ha.hold).to.match(/^HA is disarm/);
    }
    const ignoring = await disarmed({ mode: 'ignore', state: 'disarmed' });
    expect(ignoring.cluster.ha.hold).to.equal(undefined);
    expect(guest(ignoring, 100)?.ha).to.equal(undefined);
  });

  const schedulers: readonly (readonly [unknown, boolean])[] = [
    [undefined, false],
    [null, false],
    [{ ha: 'static' }, false],
    [{ ha: 'basic', 'ha-auto-rebalance': 1 }, false],
    [{ 'ha-auto-rebalance': 1 }, false],
    [{ ha: 'dynamic', 'ha-auto-rebalance': 0 }, false],
    [{ ha: 'dynamic', 'ha-auto-rebalance': '0' }, false],
    [{ ha: 'dynamic', 'ha-auto-rebalance': 1 }, true],
    [{ ha: 'static', 'ha-auto-rebalance': '1' }, true],
    [{ ha: 'static', 'ha-auto-rebalance': 'perhaps' }, true],
    [{ ha: 'quantum', 'ha-auto-rebalance': 1 }, true],
    ['', false],
    ['ha=static', false],
    ['ha=static,ha-auto-rebalance=1', true],
  ];
  for (const [crs, expected] of schedulers) {
    it(`crs ${JSON.stringify(crs)}: ${expected ? 'PVE rebalances' : 'no rebalancing'}`, async () => {
      const responses = clusterResponses();
      responses['/cluster/options'].crs = crs;

      expect((await inventoryOf(responses)).cluster.ha.nativeRebalancing).to.equal(expected);
    });
  }

  const oldNodes: readonly (readonly [string, 'dynamic' | 'static', number, boolean])[] = [
    ['does not rebalance dynamically beside a node with PVE 8', 'dynamic', 1, false],
    ['rebalances dynamically when such a node is off', 'dynamic', 0, true],
    ['rebalances statically beside a node with PVE 8', 'static', 1, true],
  ];
  for (const [what, ha, online, expected] of oldNodes) {
    it(`PVE 9.2 ${what}`, async () => {
      const responses = clusterResponses('9.2');
      responses['/cluster/options'].crs = { ha, 'ha-auto-rebalance': 1 };
      responses['/nodes/pve3/status'].pveversion = 'pve-manager/8.4.21/0123456789abcdef';
      responses['/cluster/status'].find(({ name }: { readonly name: string }) => name === 'pve3').online =
        online;

      expect((await inventoryOf(responses)).cluster.ha.nativeRebalancing).to.equal(expected);
    });
  }

  describe('during an upgrade from 8.4', () => {
    function upgrading(master: string): Responses {
      const responses = clusterResponses('8.4');
      responses['/nodes/pve2/status'].pveversion = 'pve-manager/9.1.2/0123456789abcdef';
      managerOf(responses).master_node = master;
      return responses;
    }

    it('follows the groups while a node with 8.4 decides', async () => {
      const { ha } = (await inventoryOf(upgrading('pve1'))).cluster;
      expect([ha.hold, ha.rules.map(({ name }) => name)]).to.deep.equal([undefined, ['prefer-1']]);
    });

    it('holds HA guests while a node with 9.1 follows rules that the endpoint cannot report', async () => {
      expect((await inventoryOf(upgrading('pve2'))).cluster.ha.hold).to.match(
        /rules that pve2 applies for HA/,
      );
    });

    for (const [version, master, hold] of [
      ['8.4', 'pve1', undefined],
      [
        '9.1',
        'pve2',
        'the endpoints are too old to report the rules that pve2 applies for HA: add one with Proxmox VE 9',
      ],
    ] as const)
      it(`${hold ? 'holds' : 'does not hold'} HA guests if the manager is in maintenance mode and has ${version}`, async () => {
        const responses = upgrading(master);
        managerOf(responses).node_status[master] = 'maintenance';
        expect((await inventoryOf(responses)).cluster.ha.hold).to.equal(hold);
      });

    for (const state of ['online', 'maintenance'])
      it(`holds HA guests if the version of a manager in the state '${state}' cannot be read`, async () => {
        const responses = upgrading('pve1');
        managerOf(responses).node_status.pve1 = state;
        delete responses['/nodes/pve1/status'];
        expect((await inventoryOf(responses)).cluster.ha.hold).to.equal(
          'its manager runs on pve1, whose version is unknown',
        );
      });

    it('reads rules if they are reported, and whether groups have failback', async () => {
      const responses = upgrading('pve2');
      const group = {
        rule: 'ha-group-prefer-1',
        type: 'node-affinity',
        resources: 'vm:100,vm:101',
        nodes: 'pve1:2,pve2:1',
      };
      const apart = {
        rule: 'apart',
        type: 'resource-affinity',
        affinity: 'negative',
        resources: 'vm:100,vm:101',
      };
      responses['/cluster/ha/rules'] = [group, apart];
      const inventory = await inventoryOf(responses);
      expect(inventory.cluster.ha.hold).to.equal(undefined);
      expect(inventory.cluster.ha.rules.map(({ name }) => name)).to.deep.equal([
        'ha-group-prefer-1',
        'apart',
      ]);
      expect(guest(inventory, 100)?.ha?.failback).to.equal(false);
    });
  });
});
