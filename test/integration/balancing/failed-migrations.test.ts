// @extended: It runs the whole operator on the simulator, for hours and days.

import { expect } from 'chai';
import type { GuestDocument } from '../../../simulator/scenario/guest-document.ts';
import { REQUESTED_AT, RETRY_NODES } from '../../../src/api/resource.ts';
import type { StoredPolicy } from '../../../src/resources/kinds.ts';
import {
  type Attempt,
  drawFailingLab,
  failMigrations,
  guestsUsing,
  ON_LOCAL_DISK,
  PINNED,
  WITH_CONTAINERS,
} from '../../support/closed-loop/failing-labs.ts';
import { type SiteWithPast, sitesWithPast } from '../../support/closed-loop/site-with-past.ts';
import { HA, ordinaryCluster } from '../../support/maintenance/ordinary-clusters.ts';
import { searchUnless } from '../../support/properties/searches.ts';

const CAUSE = 'cannot receive new filesystem stream: out of space';
const RETRY =
  '`kubectl annotate --overwrite --field-manager cslb -n lab bpol soak pve-cslb.io/retry-nodes="$(date)"`';
const STRATEGIES = ['Cslb', 'Optimize'];

/** Both nodes have room, and pve3 is the emptier one. */
const TWO_TARGETS = [
  ...guestsUsing(7, { first: 200, count: 3, node: 'pve2' }, PINNED),
  ...guestsUsing(7, { first: 300, count: 2, node: 'pve3' }, PINNED),
];
const ONE_TARGET = [
  ...guestsUsing(55, { first: 200, node: 'pve2' }, PINNED),
  ...guestsUsing(12, { first: 300, node: 'pve3' }, PINNED),
];

/** Returns the guests of pve1, of which only container 100 can migrate. With five others, the node is too full. */
const loneContainer = (others = 5, more: Partial<GuestDocument> = {}) => [
  ...guestsUsing(10, { first: 100, node: 'pve1' }, { ...ON_LOCAL_DISK, ...more }),
  ...guestsUsing(9.8, { first: 101, count: others, node: 'pve1' }, PINNED),
];

describe('the operator, while migrations fail,', function () {
  this.timeout(600_000);
  const openSite = sitesWithPast();

  async function operate(
    guests: readonly GuestDocument[],
    fails: (attempt: Attempt) => boolean,
    spec: object = {},
    cluster: object = {},
  ) {
    const site = await openSite(ordinaryCluster(guests, cluster));
    const failed = failMigrations(site.proxmox.cluster, fails);
    await site.pass(10);
    site.operate({ ...WITH_CONTAINERS, ...spec });
    return { ...site, failed };
  }

  async function passUntil(site: SiteWithPast, isDone: () => boolean, minutes: number): Promise<void> {
    for (let minute = 0; minute < minutes && !isDone(); minute += 5) await site.pass(5);
    expect(isDone(), `done within ${minutes} minutes: ${site.ready()}`).to.equal(true);
  }
  const isRelieved = (site: SiteWithPast) => () => (site.memory()[0] ?? 100) <= 92;
  const nodeOf = (site: SiteWithPast, vmid: number) => site.proxmox.cluster.guests.get(vmid)?.node;

  for (const [title, more, cluster] of [
    ['a copy', {}, {}],
    ["an HA container's copy", HA, {}],
    ['a replication', {}, { replication: ['pve2', 'pve3'].map((target) => ({ guest: 100, target })) }],
  ] as const) {
    it(`opens the history's message with the cause of ${title} that fails, and names it in the Event`, async () => {
      const site = await operate([...loneContainer(5, more), ...TWO_TARGETS], () => true, {}, cluster);
      await passUntil(site, () => site.status().history !== undefined, 30);

      const message = `${CAUSE}. The container was restarted on its source.`;
      expect(site.status().history?.[0]).to.include({ outcome: 'Failed', message });
      const events = site.api.all<StoredPolicy & { reason: string; note: string }>('Event');
      expect(events.find(({ reason }) => reason === 'MigrationFailed')?.note).to.include(message);
    });
  }

  for (const strategy of STRATEGIES) {
    it(`sends the only guest that can move to the other target after one failure, under ${strategy}${searchUnless(strategy === 'Cslb')}`, async () => {
      const guests = [...loneContainer(), ...TWO_TARGETS];
      const site = await operate(guests, ({ target }) => target === 'pve3', { strategy });
      await passUntil(site, isRelieved(site), 180);
      expect(site.migrations.map(({ target }) => target)).to.deep.equal(['pve3', 'pve2']);
    });

    it(`prefers the target that has failed less often, under ${strategy}${searchUnless(strategy === 'Optimize')}`, async () => {
      const guests = [...guestsUsing(7.5, { first: 100, count: 8, node: 'pve1' }), ...TWO_TARGETS];
      let hasFailedOnPve2 = false;
      const site = await operate(
        guests,
        ({ target }) => {
          const fails = target === 'pve3' || !hasFailedOnPve2;
          hasFailedOnPve2 ||= target === 'pve2';
          return fails;
        },
        { strategy },
      );
      await passUntil(site, isRelieved(site), 180);
      expect(site.failed.map(({ target }) => target).sort()).to.deep.equal(['pve2', 'pve3', 'pve3']);
    });

    for (const [title, smallGuests] of [
      ['a full node', 6],
      ['an uneven cluster', 3],
    ] as const) {
      it(`tries the small VMs of ${title} before it repeats a large one's migration, under ${strategy}${searchUnless((strategy === 'Cslb') === (title === 'a full node'))}`, async () => {
        const guests = [
          ...guestsUsing(9, { first: 100, count: 4, node: 'pve1' }),
          ...guestsUsing(3.8, { first: 110, count: smallGuests, node: 'pve1' }),
          ...ONE_TARGET,
        ];
        const site = await operate(guests, ({ vmid }) => vmid < 110, {
          strategy,
          exclusions: { nodes: ['pve2'] },
        });
        await passUntil(site, () => site.migrations.some(({ vmid }) => vmid >= 110), 180);
        expect(site.failed.map(({ vmid }) => vmid)).to.satisfy(
          (vmids: number[]) => new Set(vmids).size === vmids.length,
        );
      });
    }
  }

  it('returns to a target that has failed for 90 minutes, if only one VM can move and the emptier target stays broken', async () => {
    const guests = [
      ...guestsUsing(10, { first: 100, node: 'pve1' }),
      ...guestsUsing(9.8, { first: 101, count: 5, node: 'pve1' }, PINNED),
      ...guestsUsing(7, { first: 200, count: 2, node: 'pve2' }, PINNED),
      ...guestsUsing(7, { first: 300, count: 3, node: 'pve3' }, PINNED),
    ];
    let isPve3Repaired = false;
    const site = await operate(guests, ({ target }) => target === 'pve2' || !isPve3Repaired);
    await site.pass(90);
    isPve3Repaired = true;
    await passUntil(site, isRelieved(site), 120);
    expect(site.migrations.map(({ target }) => target)).to.deep.equal(['pve2', 'pve3', 'pve2', 'pve3']);
  });

  it('tries the only guest and the only target again, and so finds a repair by itself', async () => {
    let isRepaired = false;
    const site = await operate([...loneContainer(), ...ONE_TARGET], () => !isRepaired);
    await passUntil(site, () => site.failed.length === 3, 240);
    isRepaired = true;
    await passUntil(site, isRelieved(site), 90);
    expect(nodeOf(site, 100)).to.equal('pve3');
  });

  it('names the last failure and the retry while the only target is in its backoff, and promises no migration', async () => {
    const guests = [
      ...guestsUsing(7.5, { first: 100, count: 8, node: 'pve1' }, ON_LOCAL_DISK),
      ...ONE_TARGET,
    ];
    const site = await operate(guests, () => true);
    await passUntil(site, () => site.failed.length === 4, 120);
    await site.pass(10);
    expect(site.ready())
      .to.match(/pve3 receives no guests until \S+, because the last 4 migrations to it failed/)
      .and.include(`${site.failed.at(-1)?.vmid}) to pve3 has failed: ${CAUSE}.`)
      .and.include(RETRY)
      .and.not.include('Guests migrate');
  });

  for (const [title, others, hours] of [
    ['a full node, after a day', 5, 24],
    ['an uneven cluster, just after the restart', 4, 0.5],
  ] as const) {
    it(`moves a repaired container of ${title}, at once upon a retry, but not upon a request${searchUnless(hours < 1)}`, async () => {
      let isRepaired = false;
      const site = await operate([...loneContainer(others), ...TWO_TARGETS], () => !isRepaired);
      await site.pass(60 * hours);
      expect(site.ready())
        .to.match(/The migration of vm-100 \(100\) to pve\d has failed/)
        .and.include(CAUSE)
        .and.include(RETRY)
        .and.not.include('migrate it yourself');

      isRepaired = true;
      site.annotate({ [REQUESTED_AT]: 'first' });
      await site.pass(10);
      expect(nodeOf(site, 100)).to.equal('pve1');

      site.annotate({ [RETRY_NODES]: 'first' });
      await passUntil(site, () => nodeOf(site, 100) !== 'pve1', 10);
      await site.pass(5);
      expect(site.ready()).not.to.match(/has failed|retry-nodes/);

      const { cooldowns } = site.status();
      site.annotate({ [RETRY_NODES]: 'second' });
      await site.pass(1);
      expect(site.status().cooldowns).to.deep.equal(cooldowns).and.have.length(1);
    });
  }

  it("blames no other guest just after a container's restart", async () => {
    const site = await operate([...loneContainer(), ...TWO_TARGETS], () => true);
    await site.pass(8);
    expect(site.ready()).to.include(RETRY).and.not.include('devices');
  });

  it('names no failure once other guests have balanced the cluster', async () => {
    const guests = [10, 7, 6].flatMap((count, at) =>
      guestsUsing(4, { first: 100 * (at + 1), count, node: `pve${at + 1}` }),
    );
    const site = await operate(guests, () => site.failed.length === 0);
    await site.pass(45);
    expect(site.status().cooldowns?.filter(({ failures }) => failures > 0)).to.have.length(1);
    expect(site.ready())
      .to.include('is within the tolerance')
      .and.not.match(/has failed|retry-nodes/);
  });

  /** The seeds, each with the failures of a day if the planner simply repeats the migrations that have failed. */
  const DRAWN_LABS = [
    [3, 18],
    [12, 12],
    [26, 11],
    [29, 7],
    [30, 10],
  ] as const;

  for (const [seed, failuresIfRepeated] of DRAWN_LABS) {
    const { fault, spec, scenario, fails } = drawFailingLab(seed);

    it(`fails less than ${failuresIfRepeated} times in a day of drawn lab ${seed}, whose fault is ${fault} @search`, async () => {
      const site = await openSite(scenario);
      await site.pass(10);
      const start = site.clock.now();
      const failed = failMigrations(site.proxmox.cluster, (attempt) => fails(attempt, attempt.time - start));
      site.operate(spec);
      await site.pass(24 * 60);
      expect(failed.length).to.be.within(1, failuresIfRepeated - 1);
      expect(isRelieved(site)()).to.equal(fault !== 'the source');
    });
  }
});
