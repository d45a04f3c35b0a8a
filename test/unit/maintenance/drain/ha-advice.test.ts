import { expect } from 'chai';
import { describeWait } from '../../../../src/api/wait.ts';
import type { NodeTurn } from '../../../../src/maintenance/preview/preview-maintenance.ts';
import { summarizePreview } from '../../../../src/maintenance/preview/summarize-preview.ts';
import { stuckGuests } from '../../../../src/maintenance/state/stuck-guests.ts';
import { haService } from '../../../support/balancing/cluster-model.ts';
import {
  adviceFor,
  DRAIN,
  decide,
  haVm,
  home,
  type Lab,
  MIGRATE,
  STOPPED,
  turnOf,
  withDevice,
} from '../../../support/maintenance/home-decisions.ts';
import { container, liveVm, MOVES, SHUTDOWN } from '../../../support/maintenance/tight-cluster.ts';

/** The words by which a test recognises each part of the advice. */
const PARTS = {
  migrate: 'shutdown_policy=migrate`',
  mode: 'node-maintenance enable pve1`',
  endMode: 'node-maintenance disable pve1`',
  haMayFail: 'Letting HA move them may not work',
  failback: 'their failback off',
  lackRoom: 'may still lack room',
  conditional: 'shutdown_policy=conditional`',
  makeRoom: "Make room on HA's targets",
  overfill: 'placement.overfill: Allow',
  downtime: 'accept their downtime',
};

const FAILOVER: Lab = { haOnReboot: 'Failover' };
const ALL_NODES = { nodes: ['*'] };

/** Returns the parts that a message has, in the order of `PARTS`. */
function partsOf(advice: { readonly message: string } | undefined): string {
  const message = advice?.message ?? '';
  return Object.entries(PARTS)
    .filter(([, words]) => message.includes(words))
    .map(([part]) => part)
    .join(' ');
}

describe("a preview's advice for a guest with a home node", () => {
  const TIGHT = { room: [5, 30] };
  /** HA sends VM 100 to the full pve2. If the container could restart, HA would send it there, and the VM to pve3. */
  const SHIFTING = (size: number): Lab => ({
    ...MIGRATE,
    ...TIGHT,
    guests: [haVm(100, size), container(101, 1, { ha: haService() })],
    rules: [home([100, 101], ['pve1'])],
  });
  const second = haVm(200, 10, { node: 'pve2' });
  const SECOND_HOME = { room: [30, 5], rules: [home([100]), home([200], ['pve2', 'pve3'])] };
  const CASES: readonly (readonly [string, Lab, string])[] = [
    ['a reboot with room', {}, 'migrate failback downtime'],
    ['a reboot under a policy that fails guests over', FAILOVER, 'migrate failback'],
    ["a reboot if HA's target is too full", TIGHT, 'haMayFail failback downtime'],
    ['a reboot if HA balances its guests itself', { nativeRebalancing: true }, 'migrate downtime'],
    [
      'a reboot if HA balances its guests itself, and its target is too full',
      { ...TIGHT, nativeRebalancing: true },
      'haMayFail makeRoom downtime',
    ],
    [
      'a reboot if a strict rule allows one other node',
      { rules: [home([100], ['pve1', 'pve3'], true)] },
      'migrate failback downtime',
    ],
    [
      'a reboot if a guest without HA cannot move',
      { guests: [haVm(100, 10), withDevice(101)] },
      'migrate failback downtime',
    ],
    [
      'a reboot that shuts down a guest without HA',
      { guests: [haVm(100, 10), withDevice(101)], spec: SHUTDOWN },
      'migrate failback downtime',
    ],
    [
      'a reboot if an HA guest cannot move',
      { guests: [haVm(100, 10), withDevice(101, { ha: haService() })] },
      'haMayFail failback downtime',
    ],
    [
      "a reboot whose container would take HA's room once it may restart",
      {
        room: [12, 30],
        guests: [haVm(100, 10), container(101, 5, { ha: haService() })],
        rules: [home([100, 101])],
      },
      'haMayFail failback downtime',
    ],
    [
      "a reboot with a stopped guest that would not fit on HA's target",
      {
        room: [12, 30],
        guests: [haVm(100, 10), haVm(101, 30, STOPPED)],
        rules: [home([100, 101], ['pve1', 'pve2'], true)],
      },
      'migrate failback downtime',
    ],
    [
      "a reboot if HA would overfill a later node's target",
      { ...SECOND_HOME, guests: [haVm(100, 10), second], spec: ALL_NODES },
      'haMayFail failback downtime',
    ],
    [
      'a reboot if HA would overfill the target of a node that does not reboot',
      { ...SECOND_HOME, guests: [haVm(100, 10), second] },
      'migrate failback downtime',
    ],
    [
      "a reboot if the maintenance itself moves a later node's guest",
      { room: [30, 5], guests: [haVm(100, 10), haVm(200, 40, { node: 'pve2' })], spec: ALL_NODES },
      'migrate failback downtime',
    ],
    ['a reboot under migrate that only the limit blocks', { ...MIGRATE, ...TIGHT }, 'failback overfill'],
    [
      "a reboot under migrate if HA's target lacks free memory",
      { ...MIGRATE, ...TIGHT, guests: [haVm(100, 20)] },
      'failback',
    ],
    [
      'a reboot under migrate that lacks room without failback too',
      { ...MIGRATE, room: [5, 5] },
      'failback lackRoom conditional overfill',
    ],
    [
      'a reboot that lacks room without failback too, and may shut HA guests down',
      { room: [5, 5] },
      'haMayFail failback lackRoom downtime',
    ],
    [
      'a reboot under migrate if HA balances its guests itself',
      { ...MIGRATE, room: [5, 5], nativeRebalancing: true },
      'makeRoom overfill',
    ],
    [
      "a reboot if a guest without HA that cannot move is larger than HA's targets",
      { guests: [haVm(100, 10), withDevice(101, {}, 50)] },
      'migrate failback downtime',
    ],
    [
      "a reboot if HA's target accepts no guests for now",
      { nodes: { pve2: { noGuestsReason: 'is held by another maintenance' } } },
      'migrate failback downtime',
    ],
    [
      "a reboot if a later node's guest could only avoid HA's full target on a node that is off",
      {
        room: [30, 5, 30],
        nodes: { pve4: { availability: 'Offline', detail: 'the node is offline' } },
        guests: [haVm(100, 10), haVm(200, 40, { node: 'pve2' }), withDevice(101, {}, 60)],
        rules: [
          home([100], ['pve1', 'pve2'], true),
          { ...home([200], ['pve1', 'pve3']), name: 'avoid', affinity: 'Negative' },
        ],
        spec: { ...ALL_NODES, nodesThatMayBeOff: ['pve4'] },
      },
      'haMayFail failback downtime',
    ],
    [
      "a reboot under migrate if a container's move would change HA's choice",
      SHIFTING(10),
      'failback overfill',
    ],
    [
      'the same reboot if fuller nodes are accepted already',
      { ...SHIFTING(20), placement: { overfill: 'Allow' } },
      'failback',
    ],
    [
      'a reboot under migrate in which only a guest without HA lacks room without failback',
      { ...MIGRATE, room: [5, 12], guests: [haVm(100, 10), container(101, 20)], spec: MOVES },
      'failback lackRoom overfill',
    ],
    [
      'a drain if HA would overfill a node with a guest that has no home',
      { ...DRAIN, ...TIGHT, guests: [haVm(100, 20), haVm(101, 1)], rules: [home([101])] },
      'haMayFail failback',
    ],
    [
      "a drain if HA balances its guests itself, and a guest without HA is larger than HA's target",
      {
        ...DRAIN,
        room: [12, 30],
        guests: [liveVm(100, 25), haVm(101, 1)],
        rules: [home([101])],
        nativeRebalancing: true,
      },
      'mode endMode',
    ],
    [
      "a drain if HA balances its guests itself, and a stopped guest is larger than HA's target",
      { ...DRAIN, guests: [haVm(100, 10), haVm(101, 45, STOPPED)], nativeRebalancing: true },
      'mode endMode',
    ],
    [
      "a reboot whose own migration takes the room on HA's target",
      { room: [14, 5], guests: [haVm(100, 10), liveVm(101, 10)] },
      'haMayFail failback lackRoom downtime',
    ],
    ['a drain of a node with only HA guests', DRAIN, 'mode endMode failback'],
    ['a drain under migrate', { ...DRAIN, ...MIGRATE }, 'mode endMode failback'],
    ["a drain if HA's target is too full", { ...DRAIN, ...TIGHT }, 'haMayFail failback'],
    [
      'a drain that lacks room without failback too',
      { ...DRAIN, ...FAILOVER, room: [5, 5] },
      'haMayFail failback lackRoom',
    ],
    [
      'a drain with a guest without HA',
      { ...DRAIN, guests: [haVm(100, 10), liveVm(101, 1)] },
      'mode endMode failback',
    ],
    [
      'a drain with a stopped HA guest',
      { ...DRAIN, guests: [haVm(100, 10), haVm(101, 1, STOPPED)] },
      'mode endMode failback',
    ],
    [
      'a drain with a guest without HA, if HA balances its guests itself',
      { ...DRAIN, guests: [haVm(100, 10), liveVm(101, 1)], nativeRebalancing: true },
      'mode endMode',
    ],
  ];
  for (const [title, lab, parts] of CASES)
    it(`for ${title} is: ${parts}`, async () => expect(partsOf(await adviceFor(lab))).to.equal(parts));

  for (const [remedy, lab] of [
    ['LetHaMigrate', {}],
    ['FreeCapacity', { ...MIGRATE, ...TIGHT }],
    ['UseHaMaintenance', DRAIN],
  ] as const)
    it(`replaces the general advice for ${remedy}`, async () => {
      const { advice, blockers } = summarizePreview([await turnOf(lab)]);
      expect([advice?.remedy, ...blockers.map((each) => each.remedy)]).to.deep.equal([remedy, remedy]);
    });

  it('is absent if only a guest without HA lacks room', async () => {
    const lab = { ...MIGRATE, room: [12, 5], guests: [haVm(100, 10), liveVm(101, 30)] };
    const { advice, blockers } = summarizePreview([await turnOf(lab)]);
    expect([advice, blockers.map(({ remedy }) => remedy)]).to.deep.equal([undefined, ['FreeCapacity']]);
  });

  it("is absent if a guest without HA lacks room, and HA's guest only waits for a migration", async () => {
    const lab = { ...MIGRATE, room: [12, 5], guests: [haVm(100, 10, { lock: 'migrate' }), liveVm(101, 30)] };
    expect(await adviceFor(lab)).to.equal(undefined);
  });

  it("is absent if HA's target lacks a guest's network, which failback cannot change", async () => {
    const lacks = [{ kind: 'Network', node: 'pve2', network: 'vmbr1' }] as const;
    const turn = await turnOf({ ...MIGRATE, guests: [liveVm(100, 1, { ha: haService() }, { lacks })] });
    const { advice, blockers } = summarizePreview([turn]);
    expect([advice, blockers.map(({ remedy }) => remedy)]).to.deep.equal([undefined, ['ActOnGuests']]);
  });

  it('begins the failback way with "Or" only after another way', async () => {
    expect((await adviceFor({}))?.message).to.include('Or turn their failback off');
    expect((await adviceFor(TIGHT))?.message).to.include('. Turn their failback off');
  });

  it('puts the undo after the end of a drain, because HA would refill the node before', async () => {
    expect((await adviceFor(DRAIN))?.message).to.include('Once you have ended the drain, undo');
    expect((await adviceFor({}))?.message).to.include('After the maintenance, undo');
  });
});

describe("a preview's advice for several nodes", () => {
  const shutdown = { vmid: 200, name: 'vm-200', node: 'pve2', outcome: 'Shutdown' } as const;
  const partsWith = async (later: NodeTurn) => partsOf(summarizePreview([await turnOf({}), later]).advice);
  const FREE = { guests: [liveVm(101, 1)] };

  it('offers shutdown_policy=migrate if a later node shuts down a guest without HA', async () =>
    expect(await partsWith(await turnOf(FREE, [shutdown]))).to.include('migrate'));

  it('offers shutdown_policy=migrate if HA moves a guest of a later node', async () =>
    expect(await partsWith(await turnOf(FREE, [{ ...shutdown, outcome: 'Live', via: 'HA' }]))).to.include(
      'migrate',
    ));

  it('does not offer shutdown_policy=migrate if a later node shuts down an HA guest', async () =>
    expect(await partsWith(await turnOf(FREE, [{ ...shutdown, via: 'HA' }]))).not.to.include('migrate'));

  it('does not offer shutdown_policy=migrate if a later node has an HA guest that cannot move', async () =>
    expect(await partsWith(await turnOf({ guests: [withDevice(101, { ha: haService() })] }))).not.to.include(
      'migrate',
    ));

  it('names only what works for every node', async () =>
    expect(await partsWith(await turnOf({ room: [5, 5] }))).to.equal('haMayFail failback lackRoom downtime'));
});

describe("a stall's advice for a guest with a home node", () => {
  it('names fields of the manifest, where a preview names flags', async () => {
    const advice = stuckGuests('pve1', (await decide({})).guests, 'kubectl cslb');
    expect(JSON.stringify(advice))
      .to.include('Or accept their downtime. Set `haGuestsThatCannotMove: Shutdown`')
      .and.not.match(/--shut-down/);
    expect((await adviceFor({}))?.message).to.match(/--shut-down-ha-guests/);
  });

  for (const [title, other, spec, parts] of [
    ['a guest without HA cannot move', withDevice(101), {}, 'migrate'],
    ['a guest without HA goes down', withDevice(101), SHUTDOWN, 'migrate'],
    ['an HA guest cannot move', withDevice(101, { ha: haService() }), {}, 'haMayFail'],
    ['an HA guest goes down for lack of room', haVm(101, 50), { guestsThatMayShutDown: [101] }, 'haMayFail'],
  ] as const)
    it(`begins with ${parts} if ${title}`, async () => {
      const { guests } = await decide({ guests: [haVm(100, 10), other], spec });
      const stall = stuckGuests('pve1', guests, 'kubectl cslb');
      expect(partsOf(stall && { message: describeWait(stall) }).split(' ')[0]).to.equal(parts);
    });

  it('fits into a condition with 40 guests, which the cause then names only in part', async () => {
    const guests = Array.from({ length: 40 }, (_, at) =>
      haVm(1_000 + at, 0.1, { name: `database-replica-${at}` }),
    );
    const decision = await decide({ guests, rules: [home(guests.map(({ vmid }) => vmid))] });
    const stall = stuckGuests('pve1', decision.guests, 'kubectl cslb');
    expect(stall && describeWait(stall))
      .to.match(/^Guests that cannot leave pve1: 1000 database-replica-0.*vm:1039; .* in the maintenance\.$/)
      .and.have.length.at.most(1_024);
  });
});
