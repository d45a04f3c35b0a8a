import { expect } from 'chai';
import { whyNoLongerPossible } from '../../../../src/balancing/constraints/recheck.ts';
import type { UnreadableGuest } from '../../../../src/balancing/model/cluster.ts';
import type { Placement, PlacementRule, RuleType } from '../../../../src/balancing/model/placement.ts';
import type { Plan } from '../../../../src/balancing/model/plan.ts';
import { makePlan } from '../../../../src/balancing/planner.ts';
import { loaded, vm } from '../../../support/balancing/loaded-cluster.ts';
import { optimize, rule } from '../../../support/balancing/placement-settings.ts';
import { clusterResponses } from '../../../support/proxmox-api/proxmox-fixture.ts';
import { guestEntry, inventoryOf, nodeEntry } from '../../../support/proxmox-api/recorded-inventory.ts';

const DATABASE = { name: 'db-1', tags: ['db', 'plb_anti_affinity_db'], pool: 'data' };

function withUnreadable(traits: Partial<UnreadableGuest>) {
  const unreadable = [{ vmid: 102, node: 'pve2', detail: 'no statistics', ...traits }];
  return loaded(['pve1', 'pve2'], [vm(101, 'pve1', 4, 0, DATABASE)], { unreadable });
}

function byName(type: RuleType): PlacementRule {
  return { ...rule(type, [], { name: 'db' }), guests: { vmids: [], tags: [], pools: [], names: ['db-*'] } };
}

function drain(placement: Partial<Placement>, traits: Partial<UnreadableGuest>): Plan {
  return makePlan(withUnreadable(traits), optimize({ placement: { ...placement, drainNodes: ['pve1'] } }));
}

function outcomeOf({ migrations, skipped }: Plan): string {
  return [...migrations.map(({ target }) => target), ...skipped.map(({ block }) => block)].join();
}

describe('an unreadable guest', () => {
  const selectors: Record<string, Partial<Placement>> = {
    tag: { rules: [rule('AntiAffinity', [], { tags: ['db'] })] },
    perTag: { rules: [rule('AntiAffinity', [], { perTag: 'd*' })] },
    pool: { rules: [rule('AntiAffinity', [], { pools: ['*'] })] },
    name: { rules: [byName('AntiAffinity')] },
  };
  for (const [selector, placement] of Object.entries(selectors)) {
    it(`stays in a rule that selects by ${selector}, unless it is known not to match`, () => {
      expect(outcomeOf(drain(placement, DATABASE))).to.equal('KeptApart');
      expect(outcomeOf(drain(placement, {}))).to.equal('RuleUncertain');
      expect(outcomeOf(drain(placement, { name: 'web', tags: [], pool: '' }))).to.equal('pve2');
      expect(outcomeOf(drain(placement, { ...DATABASE, template: true }))).to.equal('pve2');
    });
  }

  it('stays in its ProxLB group', () => {
    expect(outcomeOf(drain({ proxlbTags: true }, DATABASE))).to.equal('KeptApart');
  });

  it('is not left behind by a guest that may share an Affinity with it', () => {
    expect(outcomeOf(drain({ rules: [byName('Affinity')] }, { node: 'pve1' }))).to.equal('RuleUncertain');
  });

  it('stops a migration that was planned while it was readable', () => {
    const placement = { rules: [byName('AntiAffinity')] };
    const { migrations } = drain(placement, { name: 'web' });
    const reasons = migrations.map((each) =>
      whyNoLongerPossible(each, withUnreadable({}), optimize({ placement })),
    );
    expect(reasons).to.deep.equal([
      "guest 102 cannot be read, so it is unknown whether rule 'db' of the policy allows pve2",
    ]);
  });

  it('causes no migration and no conflict if its membership is unknown', () => {
    const placement = { rules: [byName('Affinity'), { ...byName('AntiAffinity'), name: 'apart' }] };
    for (const node of ['pve1', 'pve2']) {
      const plan = makePlan(withUnreadable({ node }), optimize({ placement }));
      expect(plan).to.deep.include({ migrations: [], problems: [], unmet: { before: 0, after: 0 } });
    }
  });

  it('keeps the attributes that Proxmox reports, and leaves the others unknown', async () => {
    const read = async (change: object) => {
      const responses = clusterResponses();
      Object.assign(guestEntry(responses, 102), change);
      return (await inventoryOf(responses)).cluster.unreadable[0];
    };
    expect(await read({ status: 'unknown', name: undefined, tags: 'a;b', pool: 'data' })).to.deep.include({
      name: undefined,
      tags: ['a', 'b'],
      pool: 'data',
    });
    expect(await read({ name: 'db', tags: ['a'], pool: undefined })).to.deep.include({
      name: 'db',
      tags: undefined,
      pool: '',
    });
  });

  it('may still belong to a name rule once Proxmox omits the names on an offline node', async () => {
    const outcomeWith = async (name: string | undefined) => {
      const responses = clusterResponses();
      nodeEntry(responses, 'pve3').status = 'offline';
      responses['/cluster/status'].find((entry: { name: string }) => entry.name === 'pve3').online = 0;
      Object.assign(guestEntry(responses, 102), { node: 'pve3', status: 'unknown', name });
      const { nodes, guests } = (await inventoryOf(responses)).cluster;
      const online = loaded(['pve1', 'pve2'], [vm(101, 'pve1', 4, 0, DATABASE)]);
      const cluster = {
        ...online,
        nodes: [...online.nodes, ...nodes.filter(({ availability }) => availability === 'Offline')],
        guests: [...online.guests, ...guests.filter(({ vmid }) => vmid === 102)],
      };
      const placement = {
        rules: [{ ...byName('AntiAffinity'), acrossDomains: true }],
        domains: [
          { name: 'a', nodes: ['pve1'] },
          { name: 'b', nodes: ['pve2', 'pve3'] },
        ],
        drainNodes: ['pve1'],
      };
      const plan = makePlan(cluster, optimize({ placement }));
      return outcomeOf({ ...plan, skipped: plan.skipped.filter(({ vmid }) => vmid === 101) });
    };
    expect(await outcomeWith('db-2')).to.equal('KeptApart');
    expect(await outcomeWith('web')).to.equal('pve2');
    expect(await outcomeWith(undefined)).to.equal('RuleUncertain');
  });
});
