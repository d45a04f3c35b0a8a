// @extended: It is slow.
import { expect } from 'chai';
import type { StrategyName } from '../../../src/balancing/model/plan.ts';
import { type FieldResponse, planFieldCase } from '../../support/commands/field-case.ts';

interface FieldCase {
  /** The base name of the files in `test/fixtures/field`: `name.snapshot.json` and `name.strategy.yaml`. */
  readonly name: string;
  readonly strategy: StrategyName;
  /** A description of the expected behavior. */
  readonly right: string;
  readonly check: (answer: FieldResponse) => void;
}

/** Clusters on which balancers went wrong, rebuilt from reports of their users. */
const CASES: readonly FieldCase[] = [
  {
    name: 'drain-with-stopped-ha-guests',
    strategy: 'Optimize',
    right: 'drains guests that HA keeps stopped, or ignores, like all others; only the template stays',
    check({ report }) {
      expect(report.migrations.map(({ vmid }) => vmid).sort()).to.deep.equal([100, 101, 102, 104, 105]);
    },
  },
  {
    name: 'six-replicas-on-three-nodes',
    strategy: 'Optimize',
    right: 'spreads replicas of 5, 1 and 0 to 2, 2 and 2, by one rule',
    check({ report }) {
      expect(report.migrations.map(({ source, target }) => `${source} ${target}`).sort()).to.deep.equal([
        'a b',
        'a c',
        'a c',
      ]);
      expect(report.problems).to.deep.equal([]);
    },
  },
  ...(['Cslb', 'Optimize'] as const).flatMap((strategy): readonly FieldCase[] => [
    {
      name: 'ha-node-off-for-weeks',
      strategy,
      right: 'balances HA guests among the nodes that are on',
      check: relieves('pve1'),
    },
    {
      name: 'real-9.1-idle-crm',
      strategy,
      right: 'counts on a node that a sleeping HA manager last knew as unknown',
      check({ report, notes }) {
        relieves('pve1')({ report, notes });
        expect(report.migrations.map(({ target }) => target)).to.include('pve2');
      },
    },
    {
      name: 'crs-empty-string',
      strategy,
      right: 'balances HA guests, because an empty `crs:` line sets nothing',
      check: relieves('pve1'),
    },
  ]),
  {
    name: 'one-node-dead',
    strategy: 'Optimize',
    right: 'balances HA guests between the nodes that are left, once HA has recovered those of the dead one',
    check({ report }) {
      expect(report.migrations.map(({ vmid, target }) => [vmid, target])).to.deep.equal([[105, 'pve2']]);
    },
  },
  {
    name: 'ha-pair-mixed-failback',
    strategy: 'Optimize',
    right: 'leaves a pair alone that HA would tear apart, because the node affinity of one applies to both',
    check({ report }) {
      expect(report.migrations).to.deep.equal([]);
      const pair = report.skipped.filter(({ vmid }) => vmid === 105 || vmid === 106);
      expect(pair.map(({ reason }) => reason)).to.deep.equal(
        Array(2).fill("its HA rule 'home' would make HA move it back from pve2"),
      );
    },
  },
  {
    name: 'one-node-out-of-memory',
    strategy: 'Optimize',
    right: 'relieves a node at 99 % of its memory, though all are within the tolerance',
    check({ report, notes }) {
      expect(report.balanced).to.equal(false);
      expect(report.migrations).to.have.length(1);
      relieves('a')({ report, notes });
    },
  },
  {
    name: 'cslb-moves-the-problem',
    strategy: 'Cslb',
    right: 'does not move a guest that is most of the load of its node, and says what could help',
    check({ report, notes }) {
      expect(report).to.deep.include({ balanced: false, migrations: [], predicted: report.imbalance });
      expect(notes).to.include('No migration that is possible').and.to.include('--strategy Optimize');
    },
  },
  {
    name: 'cslb-moves-the-problem',
    strategy: 'Optimize',
    right: 'lowers the imbalance or leaves it',
    check({ report }) {
      expect(report.predicted.value).to.be.at.most(report.imbalance.value ?? 0);
    },
  },
  {
    name: 'loop-b',
    strategy: 'Cslb',
    right: 'leaves four equal VMs on three nodes where they are',
    check({ report, notes }) {
      expect(report.migrations).to.deep.equal([]);
      expect(notes).to.include('To accept the imbalance, raise the tolerance').and.not.include('--strategy');
    },
  },
  {
    name: 'loop-b',
    strategy: 'Optimize',
    right: 'leaves four equal VMs on three nodes where they are',
    check({ report }) {
      expect(report.migrations).to.deep.equal([]);
    },
  },
  {
    name: 'two-nodes-11-and-73',
    strategy: 'Cslb',
    right: 'relieves the busier of two nodes',
    check: relieves('n2'),
  },
  {
    name: 'two-nodes-11-and-73',
    strategy: 'Optimize',
    right: 'migrates guests to the emptier node',
    check({ report }) {
      expect(report.migrations).to.have.length.above(0);
      expect(report.predicted.value).to.be.below(report.imbalance.value ?? 0);
    },
  },
  ...(['Cslb', 'Optimize'] as const).map(
    (strategy): FieldCase => ({
      name: 'after-a-reboot',
      strategy,
      right:
        'gives a node whose guests have just started no more than it holds once they have filled their memory',
      check({ report }) {
        // Each of the 21 guests may grow to 16 GiB, 7 of them are on each node, and a node holds 8.
        let onNode = 7;
        for (const { source, target } of report.migrations) {
          onNode += Number(target === 'a') - Number(source === 'a');
          expect(onNode).to.be.at.most(8);
        }
      },
    }),
  ),
  ...(['Cslb', 'Optimize'] as const).map(
    (strategy): FieldCase => ({
      name: 'zfs-arc-on-one-node',
      strategy,
      right: 'takes nodes with the same guests for balanced, though ZFS caches 24 GiB on one of them',
      check({ report }) {
        expect(report).to.deep.include({ balanced: true, migrations: [] });
      },
    }),
  ),
  {
    name: 'quorum-node-with-few-cpus',
    strategy: 'Cslb',
    right: 'sends no VM of 8 vCPUs to a node with 4 CPUs',
    check: onlyTo('s6'),
  },
  {
    name: 'quorum-node-with-few-cpus',
    strategy: 'Optimize',
    right: 'sends no VM of 8 vCPUs to a node with 4 CPUs',
    check: onlyTo('s6'),
  },
  {
    name: 'small-nodes-beside-a-large-one',
    strategy: 'Cslb',
    right: 'sends no VM that may use 32 GiB to a node of 16 GiB',
    check: tooLarge,
  },
  {
    name: 'small-nodes-beside-a-large-one',
    strategy: 'Optimize',
    right: 'sends no VM that may use 32 GiB to a node of 16 GiB',
    check: tooLarge,
  },
  {
    name: 'target-storage-is-full',
    strategy: 'Cslb',
    right: 'copies no disk to a thin pool without room for it',
    check: storageFull,
  },
  {
    name: 'target-storage-is-full',
    strategy: 'Optimize',
    right: 'copies no disk to a thin pool without room for it',
    check: storageFull,
  },
  {
    name: 'drain-newest-node',
    strategy: 'Optimize',
    right: 'drains a node with newer packages, as many guests at a time as maxMigrations allows',
    check({ report }) {
      expect(report.migrations.map(({ source }) => source)).to.deep.equal(Array(5).fill('pve1'));
    },
  },
  {
    name: 'versions-7.4-to-8.4',
    strategy: 'Cslb',
    right: 'lets guests leave a node of PVE 7.4, which does not report its architecture',
    check: relieves('pve1'),
  },
  {
    name: 'versions-7.4-to-8.4',
    strategy: 'Optimize',
    right: 'lets guests leave a node of PVE 7.4, which does not report its architecture',
    check: relieves('pve1'),
  },
  {
    name: 'arm-nodes',
    strategy: 'Cslb',
    right: 'counts the logical CPUs of ARM nodes, so that none of them is overloaded',
    check: relieves('pve1'),
  },
  {
    name: 'arm-nodes',
    strategy: 'Optimize',
    right: 'relieves the fullest ARM node',
    check: relieves('pve1'),
  },
];

/** Checks that guests leave only this node. */
function relieves(node: string): FieldCase['check'] {
  return ({ report }) => {
    expect(new Set(report.migrations.map(({ source }) => source))).to.deep.equal(new Set([node]));
  };
}

function onlyTo(node: string): FieldCase['check'] {
  return ({ report }) => {
    expect(new Set(report.migrations.map(({ target }) => target))).to.deep.equal(new Set([node]));
  };
}

function storageFull({ report }: FieldResponse): void {
  expect(report.migrations).to.deep.equal([]);
  expect(report.skipped[0]?.reason).to.equal('storage local-lvm of b has no space for its disks');
}

function tooLarge({ report }: FieldResponse): void {
  expect(report.migrations).to.deep.equal([]);
  expect(report.skipped[0]?.reason).to.equal('it is configured with more memory than s1 has');
}

describe('cslb plan on clusters from the field', () => {
  for (const { name, strategy, right, check } of CASES) {
    it(`${name}, ${strategy}: ${right}`, async () => check(await planFieldCase(name, strategy)));
  }
});
