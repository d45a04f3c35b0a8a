import { expect } from 'chai';
import type { ExplainedGuest } from '../../../src/balancing/diagnostics/explained-guests.ts';
import { BLOCK_REMEDIES } from '../../../src/policy/impasse/block-remedies.ts';
import { explainGuest } from '../../../src/presentation/guest-reasons.ts';
import { type GuestSources, tellGuestStory } from '../../../src/presentation/guest-story.ts';

const GUEST: ExplainedGuest = {
  ...{ vmid: 104, type: 'qemu', name: 'db', node: 'pve1', tags: [], reason: 'NotNeeded' },
  ...{ rules: [], haRules: [], obstacles: [] },
};

describe('the explanation of why a guest stays', () => {
  for (const [guest, why] of [
    [{}, 'db (104) stays on pve1: the plan does not need it to migrate.'],
    [
      { reason: 'Stopped' },
      'db (104) stays on pve1: it is stopped, and stopped guests migrate only when their node is drained.',
    ],
    [
      { reason: 'Planned', target: 'pve2' },
      'db (104) does not stay: the plan migrates it from pve1 to pve2.',
    ],
    [
      { reason: 'Locked', detail: 'locked (backup)', kubernetesNode: 'worker-1' },
      `db (104, the Kubernetes node worker-1) stays on pve1: locked (backup). ${BLOCK_REMEDIES.Locked}`,
    ],
    [
      { reason: 'Locked', detail: 'locked (backup)' },
      `db (104) stays on pve1: locked (backup). ${BLOCK_REMEDIES.Locked}`,
    ],
    [{ reason: 'LocalDisk', detail: 'it needs localDisks' }, 'db (104) stays on pve1: it needs localDisks.'],
    [
      { reason: 'StorageFull' },
      "db (104) stays on pve1. No target node has space for its local disks. Free space on a target's storage, or remove an unused disk whose data you no longer need.",
    ],
    [
      { reason: 'NotReplicated' },
      `db (104) stays on pve1. It is replicated, but not to any target node. ${BLOCK_REMEDIES.NotReplicated}`,
    ],
  ] as const) {
    it(`is: ${why}`, () => {
      expect(explainGuest({ ...GUEST, ...guest }, []).why).to.equal(why);
    });
  }

  it('warns of an original on another cluster before it names an unlock', () => {
    const { why } = explainGuest({ ...GUEST, reason: 'Locked', detail: 'locked (migrate)' }, []);
    expect(why.split('unlock')[0]).to.include('another cluster');
  });

  it('names no unlock if Proxmox has refused a guest whose lock the cluster does not list yet', () => {
    const guest = { ...GUEST, reason: 'RefusedByProxmox', detail: 'VM is locked (migrate)' };
    expect(explainGuest(guest, []).why).to.include('Wait').and.not.include('unlock');
  });

  it('links the page that ends a wait of days, and no page for a short wait', () => {
    const why = (reason: string) => explainGuest({ ...GUEST, reason }, []).why;
    expect(why('HardToMigrate')).to.match(/see https:\S+\/migrations\.md#downtime for the steps\.$/);
    expect(why('MovedBack')).to.match(/see https:\S+\/migrations\.md#other-tools-that-migrate-guests /);
    expect(why('CoolingDown')).to.not.include('https:');
  });

  it('names the rules, and says of each other node whether the guest could go there', () => {
    const obstacles = [{ detail: 'it is not replicated to that node', nodes: ['pve3'] }];
    const nodes = [
      { name: 'pve1' },
      { name: 'pve2' },
      { name: 'pve3' },
      { name: 'pve4', offline: true, closed: 'is offline' },
    ];
    const guest = { ...GUEST, rules: ['db'], haRules: ['apart'], obstacles };
    expect(explainGuest(guest, nodes)).to.deep.include({
      rules: ["rule 'db'", "HA rule 'apart'"],
      possible: ['pve2'],
      obstacles: [
        { nodes: ['pve3'], why: 'The guest cannot go to pve3 because it is not replicated to that node.' },
        { nodes: ['pve4'], why: 'pve4 is offline.' },
      ],
    });
  });

  it('does not repeat its reason as the obstacle of other nodes', () => {
    const detail = 'its tags contain "terraform"';
    const guest = {
      ...GUEST,
      reason: 'TiedToNode',
      detail,
      obstacles: [{ detail, nodes: ['pve2'] }],
    } as const;
    const { why, obstacles } = explainGuest(guest, [{ name: 'pve1' }, { name: 'pve2' }]);
    expect(why).to.include(detail);
    expect(obstacles).to.deep.equal([
      { nodes: ['pve2'], why: 'The guest cannot go to pve2 for the same reason.' },
    ]);
  });

  for (const [reason, kind] of [
    ['TiedToNode', 'Blocked'],
    ['CoolingDown', 'Resting'],
  ] as const) {
    it(`is ${kind} during a cooldown if its report says ${reason}`, () => {
      const cooldowns = [{ vmid: 104, until: '01:00 UTC', failures: 0 }];
      const guestWork = { migrations: [], planned: [], fates: [], unavailableNodes: [], cooldowns };
      const sources = { guestWork, nodes: [], guests: [] } as unknown as GuestSources;
      const { facts } = tellGuestStory({ ...GUEST, reason }, sources, 0);
      expect(facts.map((fact) => fact.kind)).to.deep.equal([kind]);
    });
  }

  it('says once why several nodes accept no guests', () => {
    const nodes = ['pve1', 'pve2', 'pve3'].map((name) => ({ name, closed: 'is excluded' }));
    expect(explainGuest(GUEST, nodes).obstacles).to.deep.equal([
      { nodes: ['pve2', 'pve3'], why: 'pve2 is excluded. The same goes for pve3.' },
    ]);
  });

  it('says once what keeps it from several nodes', () => {
    const detail = "moving it to that node would separate it from guests of the Affinity rule 'm'";
    const away = ['pve2', 'pve3', 'pve5'];
    const nodes = ['pve1', 'pve2', 'pve3', 'pve4', 'pve5'].map((name) => ({ name }));
    const { possible, obstacles } = explainGuest({ ...GUEST, obstacles: [{ detail, nodes: away }] }, nodes);
    expect(possible).to.deep.equal(['pve4']);
    expect(obstacles).to.deep.equal([
      { nodes: away, why: `The guest cannot go to pve2 because ${detail}. The same goes for pve3, pve5.` },
    ]);
    const [short] = explainGuest(
      { ...GUEST, obstacles: [{ detail, nodes: away }] },
      nodes,
      undefined,
      2,
    ).obstacles;
    expect(short?.why).to.equal(
      `The guest cannot go to pve2 because ${detail}. The same goes for pve3 and 1 more.`,
    );
  });
});
