import { expect } from 'chai';
import type { ScenarioDocument } from '../../../simulator/scenario/document.ts';
import type { EventDocument } from '../../../simulator/scenario/event-document.ts';
import type { HarmRuleDocument, UserAction } from '../../../simulator/scenario/harm-document.ts';
import { createScenario } from '../../../simulator/scenario/read-document.ts';
import type { Simulator } from '../../../simulator/simulator.ts';
import { pveGet, pvePost, pveRequest } from '../../support/simulator/pve-request.ts';
import { runningSimulators } from '../../support/simulator/running-simulators.ts';
import { labScenario, ROOT_TOKEN, rootWithToken } from '../../support/simulator/scenarios.ts';
import { drive } from '../../support/virtual-time/drive.ts';

describe('harm in the simulator @extended', () => {
  const simulators = runningSimulators();
  let simulator: Simulator;

  async function start(events: readonly EventDocument[] = [], changes: Partial<ScenarioDocument> = {}) {
    simulator = await simulators.start({ events, ...changes });
  }
  const startWith = (harm: HarmRuleDocument, changes?: Partial<ScenarioDocument>) =>
    start([{ at: '0s', harm }], changes);
  const pass = (seconds: number) => simulators.clock.advance(seconds * 1_000);
  const guest = (vmid: number) => simulator.cluster.guests().find((each) => each.vmid === vmid);
  const stateOf = (vmid: number) =>
    [guest(vmid)?.node, guest(vmid)?.status, guest(vmid)?.lock].join(' ').trim();
  const tasks = () => simulator.cluster.tasks().map(({ type, exitStatus }) => `${type} ${exitStatus}`);
  const current = (vmid: number) =>
    pveGet(simulator, `/nodes/${guest(vmid)?.node}/qemu/${vmid}/status/current`);

  async function migrate(vmid: number, target: string): Promise<void> {
    const { node, type } = guest(vmid) ?? {};
    const mode = type === 'qemu' ? 'online' : 'restart';
    await pvePost(simulator, `/nodes/${node}/${type}/${vmid}/migrate`, { target, [mode]: '1' });
    await pass(30);
  }

  describe("a VM's balloon driver", () => {
    const withDriver = (traits: object) => ({
      guests: (labScenario().guests ?? []).map((each) => (each.vmid === 100 ? { ...each, ...traits } : each)),
    });
    const report = async () => {
      const { last_update: time, total_mem: bytes } = (await current(100)).ballooninfo;
      return time === undefined ? 'none' : `${bytes ? 'full' : 'empty'}`;
    };

    for (const [traits, reports] of [
      [{}, ['none', 'full', 'full']],
      [{ balloonDriver: 'windows', boot: '3m' }, ['none', 'empty', 'full']],
      [{ balloonDriver: 'windows-without-service' }, ['none', 'empty', 'empty']],
      [{ balloonDriver: 'none' }, ['none', 'none', 'none']],
    ] as const) {
      it(`with ${JSON.stringify(traits)} has the reports ${reports.join(', ')} at the start, after 1 and after 4 minutes`, async () => {
        await start([], withDriver(traits));
        simulator.control.setGuestStatus(100, 'stopped');
        simulator.control.setGuestStatus(100, 'running');
        const seen = [];
        for (const seconds of [1, 60, 180]) {
          await pass(seconds);
          seen.push(await report());
        }
        expect(seen).to.deep.equal(reports);
      });
    }

    it('goes on reporting right after a live migration', async () => {
      await start([], withDriver({ boot: '10m' }));
      await migrate(100, 'pve3');
      expect(await report()).to.equal('full');
    });

    it('is silent while the VM reboots itself, which leaves no task and is no harm', async () => {
      await start(
        [{ at: '0s', harmGuest: { vmid: 100, effect: 'self-reboot' } }],
        withDriver({ boot: '1m' }),
      );
      const times = [];
      for (const seconds of [10, 30, 30]) {
        await pass(seconds);
        times.push((await current(100)).ballooninfo.last_update);
      }
      expect(times[1]).to.equal(times[0]);
      expect(times[2]).to.be.above(times[1]);
      expect([...tasks(), ...simulator.cluster.harms()]).to.deep.equal([]);
    });

    it('cannot be read during a snapshot, although the VM reads running', async () => {
      await start([{ at: '0s', snapshot: { vmid: 100, duration: '5m' } }]);
      await pass(1);
      const status = await drive(simulators.clock, current(100));
      expect(status)
        .to.include({ qmpstatus: 'running', lock: 'snapshot' })
        .and.not.have.property('ballooninfo');
      await pass(300);
      expect([await report(), ...tasks()]).to.deep.equal(['full', 'qmsnapshot OK']);
    });
  });

  it('turns a VM that has powered itself off into a template', async () => {
    await start([
      { at: '0s', harmGuest: { vmid: 100, effect: 'power-off' } },
      { at: '5s', user: { vmid: 100, action: 'template' } },
    ]);
    await pass(10);
    expect(await current(100)).to.include({ status: 'stopped', template: 1 });
    expect(tasks()).to.deep.equal(['qmtemplate OK']);
  });

  it('resets a node with its guests for the effect panic, and boots it again', async () => {
    await startWith({ effect: 'panic', when: 'arrival', after: '1m' });
    const node = () => simulator.cluster.nodes().find(({ name }) => name === 'pve3');
    await migrate(100, 'pve3');
    await pass(60);
    expect([node()?.online, stateOf(100)]).to.deep.equal([false, 'pve3 stopped']);
    await pass(600);
    expect(node()).to.include({ online: true, boots: 1 });
    expect(tasks()).to.not.include('stopall OK');
  });

  describe('a rule', () => {
    for (const [effect, state] of [
      ['crash', 'stopped'],
      ['pause', 'paused'],
      ['io-error', 'io-error'],
      ['lock', 'running migrate'],
    ] as const) {
      it(`with the effect ${effect} leaves a VM ${state} a minute after a successful migration`, async () => {
        await startWith({ effect, after: '1m' });
        await migrate(100, 'pve3');
        expect(stateOf(100)).to.equal('pve3 running');
        await pass(60);
        expect(stateOf(100)).to.equal(`pve3 ${state}`);
        expect(tasks()).to.deep.equal(['qmigrate OK', 'qmstart OK']);
        expect((await current(100)).qmpstatus).to.equal(state.split(' ')[0]);
        expect(simulator.cluster.harms()).to.have.length(1);
      });
    }

    it('for departures fails the migration, and harms VMs and containers on their source', async () => {
      await startWith({ effect: 'crash', when: 'departure' });
      await migrate(100, 'pve3');
      await migrate(200, 'pve3');
      expect([stateOf(100), stateOf(200)]).to.deep.equal(['pve1 stopped', 'pve1 stopped']);
      expect(tasks().join()).to.equal('qmigrate migration problems,qmstart OK,vzmigrate migration aborted');
    });

    it('harms only on its node, and only as many times as it says', async () => {
      await startWith({ effect: 'crash', node: 'pve3', times: 1 });
      await migrate(100, 'pve2');
      await migrate(200, 'pve3');
      await migrate(101, 'pve3');
      expect([100, 200, 101].map(stateOf)).to.deep.equal(['pve2 running', 'pve3 stopped', 'pve3 running']);
    });

    for (const filter of [{ fromNextBoot: true }, { kernel: '7.0.99-1-pve' }]) {
      it(`with ${Object.keys(filter)} spares guests until their target has booted`, async () => {
        await startWith({ effect: 'crash', ...filter });
        simulator.control.installKernel('pve3', '7.0.99-1-pve');
        await migrate(100, 'pve3');
        await migrate(100, 'pve1');
        simulator.control.reboot('pve3');
        await pass(180);
        await migrate(101, 'pve3');
        expect([100, 101].map(stateOf)).to.deep.equal(['pve1 running', 'pve3 stopped']);
      });
    }

    it('for starts harms a guest that boots, but not a VM that arrives live', async () => {
      await startWith({ effect: 'crash', when: 'start', after: '5s' });
      simulator.control.actAsUser(102, 'start');
      await migrate(100, 'pve3');
      expect(simulator.cluster.harms().map(({ vmid }) => vmid)).to.deep.equal([102]);
    });

    it('spares a guest that has left the node before the delay is over', async () => {
      await startWith({ effect: 'crash', node: 'pve3', after: '2m' });
      await migrate(100, 'pve3');
      await migrate(100, 'pve1');
      await pass(180);
      expect(stateOf(100)).to.equal('pve1 running');
    });

    it('harms no more guests after endHarm', async () => {
      await start([
        { at: '0s', harm: { effect: 'crash' } },
        { at: '0s', endHarm: true },
      ]);
      await migrate(100, 'pve3');
      expect(stateOf(100)).to.equal('pve3 running');
    });
  });

  it('HA restarts a crashed guest with a start task, and no stop task before it', async () => {
    await start([{ at: '1s', harmGuest: { vmid: 100, effect: 'crash' } }]);
    simulator.control.setHaState(100, 'started');
    await pass(20);
    expect([stateOf(100), ...tasks()]).to.deep.equal(['pve1 running', 'qmstart OK']);
  });

  it('a live migration fails if the VM crashes during the copy', async () => {
    await start([{ at: '5s', harmGuest: { vmid: 101, effect: 'crash' } }]);
    await migrate(101, 'pve3');
    expect([stateOf(101), ...tasks()].join()).to.equal('pve1 stopped,qmigrate migration problems,qmstart OK');
  });

  describe('the balloon heartbeat', () => {
    async function progressIn(seconds: number) {
      const before = await current(100);
      await pass(seconds);
      const after = await current(100);
      return [after.qmpstatus, after.ballooninfo.last_update - before.ballooninfo.last_update];
    }

    it('advances while a VM runs, stands still while it is frozen, and advances again after a reset', async () => {
      await start();
      expect(await progressIn(10)).to.deep.equal(['running', 10]);
      simulator.control.harmGuest(100, 'freeze');
      expect(await progressIn(10)).to.deep.equal(['running', 0]);
      simulator.control.actAsUser(100, 'reset');
      await pass(20);
      expect(await progressIn(10)).to.deep.equal(['running', 10]);
    });

    it('is absent with balloon: 0', async () => {
      await start();
      simulator.control.configureGuest(100, { balloon: 0 });
      expect(await current(100)).not.to.have.property('ballooninfo');
    });

    it('is absent, with all else that QEMU reports, from the late response about a hung QEMU', async () => {
      await start([{ at: '0s', harmGuest: { vmid: 100, effect: 'hang' } }]);
      const asked = simulators.clock.now();
      const status = await drive(simulators.clock, current(100));
      expect(simulators.clock.now() - asked).to.be.at.least(3_000);
      expect(status).to.include({ status: 'running', qmpstatus: 'running' });
      expect(status).not.to.have.any.keys('ballooninfo', 'blockstat', 'running-qemu', 'running-machine');
    });
  });

  describe("a user's action", () => {
    const CASES: readonly (readonly [number, readonly UserAction[], string, string])[] = [
      [100, ['stop'], 'stopped', 'qmstop'],
      [200, ['shutdown'], 'stopped', 'vzshutdown'],
      [100, ['reboot'], 'running', 'qmreboot qmstart'],
      [200, ['reboot'], 'running', 'vzreboot'],
      [100, ['pause'], 'paused', 'qmpause'],
      [100, ['pause', 'resume'], 'running', 'qmpause qmresume'],
      [100, ['hibernate'], 'stopped suspended', 'qmsuspend'],
      [100, ['hibernate', 'start'], 'running', 'qmsuspend qmstart'],
    ];
    for (const [vmid, actions, state, types] of CASES) {
      it(`${actions.join(' and ')} leaves guest ${vmid} ${state}, with the tasks ${types}`, async () => {
        await start(actions.map((action, index) => ({ at: `${20 * index}s`, user: { vmid, action } })));
        await pass(60);
        expect(stateOf(vmid)).to.equal(`pve1 ${state}`);
        expect(tasks()).to.deep.equal(types.split(' ').map((type) => `${type} OK`));
      });
    }

    it('stop goes through HA for an HA guest', async () => {
      await start([{ at: '1s', user: { vmid: 100, action: 'stop' } }]);
      simulator.control.setHaState(100, 'started');
      await pass(60);
      expect([stateOf(100), ...tasks()]).to.deep.equal(['pve1 stopped', 'hastop OK', 'qmshutdown OK']);
    });

    it('destroy removes a stopped guest, and fails for a running or locked one', async () => {
      await start();
      simulator.control.lockGuest(201, 'migrate');
      for (const vmid of [102, 100, 201]) simulator.control.actAsUser(vmid, 'destroy');
      await pass(5);
      expect(guest(102)).to.equal(undefined);
      expect(tasks()).to.deep.equal([
        'qmdestroy OK',
        'qmdestroy VM 100 is running - destroy failed',
        'vzdestroy CT is locked (migrate)',
      ]);
    });
  });

  describe('a backup', () => {
    it('in stop mode stops a container without a task, and unlocks it before it starts', async () => {
      await start([{ at: '0s', backup: { vmid: 200, duration: '1m', mode: 'stop' } }]);
      const states = [];
      for (const seconds of [30, 36, 5]) {
        await pass(seconds);
        states.push(stateOf(200));
      }
      expect(states).to.deep.equal(['pve1 stopped backup', 'pve1 stopped', 'pve1 running']);
      expect(tasks()).to.deep.equal(['vzdump OK']);
    });

    it('in stop mode restarts a VM at once, with a shutdown task', async () => {
      await start([{ at: '0s', backup: { vmid: 100, duration: '1m', mode: 'stop' } }]);
      await pass(30);
      expect([stateOf(100), ...tasks()]).to.deep.equal([
        'pve1 running backup',
        'vzdump undefined',
        'qmshutdown OK',
      ]);
    });

    it('job has no ID, locks one guest at a time, and fails for a guest that has left', async () => {
      await start([{ at: '0s', backupJob: { node: 'pve1', guests: [100, 200], duration: '1m' } }]);
      expect((await pveGet(simulator, '/cluster/tasks'))[0]).to.include({ type: 'vzdump', id: '' });
      expect([100, 200].map(stateOf)).to.deep.equal(['pve1 running backup', 'pve1 running']);
      await migrate(200, 'pve2');
      await pass(60);
      expect(tasks()[0]).to.equal('vzdump job errors');
      expect(simulator.cluster.tasks()[0]?.log).to.include(
        "ERROR: Backup of VM 200 failed - Configuration file 'nodes/pve1/lxc/200.conf' does not exist",
      );
    });

    it('job that a user stops leaves its lock on the next guest', async () => {
      await start([], { users: [rootWithToken()] });
      const upid = simulator.control.backupJob('pve1', { durationMs: 60_000 });
      const path = `/nodes/pve1/tasks/${encodeURIComponent(upid)}`;
      await drive(simulators.clock, pveRequest(simulator, path, { method: 'DELETE', token: ROOT_TOKEN }));
      expect([100, 101].map(stateOf)).to.deep.equal(['pve1 running', 'pve1 running backup']);
      expect(tasks()).to.deep.equal(['vzdump unexpected status']);
    });
  });

  describe('a node with a boot fault', () => {
    const REBOOT = { at: '0s', reboot: 'pve3' };

    it('returns with an inactive bridge, and takes no guests until it is repaired', async () => {
      await start([{ at: '0s', bootFault: { node: 'pve3', missingBridge: 'vmbr0' } }, REBOOT]);
      const bridge = () => pveGet(simulator, '/nodes/pve3/network/vmbr0');
      expect(await bridge()).to.have.property('active', 1);
      await pass(180);
      expect(await bridge()).not.to.have.property('active');
      await migrate(100, 'pve3');
      expect(stateOf(100)).to.equal('pve1 running');
      simulator.control.repairNode('pve3');
      await migrate(100, 'pve3');
      expect(stateOf(100)).to.equal('pve3 running');
    });

    it('starts no guests with failStarts', async () => {
      await start([{ at: '0s', bootFault: { node: 'pve3', failStarts: true } }, REBOOT]);
      await pass(180);
      await migrate(200, 'pve3');
      expect(stateOf(200)).to.equal('pve3 stopped');
    });

    it('resets itself once, and boots again', async () => {
      await start([{ at: '0s', bootFault: { node: 'pve3', resetAfter: '8m' } }, REBOOT]);
      const states = [];
      for (const minutes of [9, 2, 30]) {
        await pass(minutes * 60);
        const { online, boots } = simulator.cluster.nodes()[2] ?? {};
        states.push([online, boots]);
      }
      expect(states).to.deep.equal([
        [true, 1],
        [false, 1],
        [true, 2],
      ]);
    });

    for (const [size, health] of [
      [2, 'HEALTH_OK'],
      [3, 'HEALTH_WARN'],
    ] as const) {
      it(`has its OSDs marked out after ten minutes, which is ${health} for ${size} replicas on three nodes`, async () => {
        const ceph = { pools: [{ name: 'ceph-vm', size, minSize: 1 }] };
        await start([{ at: '0s', bootFault: { node: 'pve3', osdsDown: true } }, REBOOT], { ceph });
        const readAfter = async (minutes: number) => {
          await pass(minutes * 60);
          const { health, osdmap } = await pveGet(simulator, '/cluster/ceph/status');
          return [health.status, 'OSD_DOWN' in health.checks, osdmap.num_up_osds, osdmap.num_in_osds];
        };
        expect(await readAfter(5)).to.deep.equal(['HEALTH_WARN', true, 4, 6]);
        expect(await readAfter(7)).to.deep.equal([health, false, 4, 4]);
        simulator.control.repairNode('pve3');
        expect(await readAfter(2)).to.deep.equal(['HEALTH_OK', false, 6, 6]);
      });
    }
  });

  describe('an invalid scenario', () => {
    const CASES: readonly (readonly [EventDocument, string])[] = [
      [{ at: '1s', harm: { effect: 'crash', node: 'pve9' } }, "there is no node 'pve9'"],
      [
        { at: '1s', harmGuest: { vmid: 200, effect: 'freeze' } },
        "'freeze' is not possible for container 200",
      ],
      [{ at: '1s', backupJob: { node: 'pve1', guests: [999], duration: '1m' } }, 'there is no guest 999'],
      [{ at: '1s', bootFault: { node: 'pve1', missingBridge: 'vmbr7' } }, "there is no bridge 'vmbr7'"],
      [{ at: '1s', bootFault: { node: 'pve1', osdsDown: true } }, 'the cluster has no ceph'],
      [{ at: '1s', user: { vmid: 102, action: 'destroy' } }, 'the event at 1m needs it'],
    ];
    for (const [event, message] of CASES) {
      it(`is rejected with "${message}"`, () => {
        const events = [event, { at: '1m', unlock: 102 }];
        expect(() => createScenario(labScenario({ events }))).to.throw(message);
      });
    }
  });
});
