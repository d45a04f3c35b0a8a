// @extended: It is slow.
import { expect } from 'chai';
import { type FieldResponse, planFieldCase } from '../../support/commands/field-case.ts';

type Report = FieldResponse['report'];

interface FieldCase {
  /** The base name of the files in `test/fixtures/field`: `name.snapshot.json` and `name.Optimize.yaml`. */
  readonly name: string;
  /** A description of the expected behavior. */
  readonly right: string;
  readonly check: (report: Report, notes: string) => void;
}

function movedTo({ migrations }: Report, node: string): readonly number[] {
  return migrations.filter(({ target }) => target === node).map(({ vmid }) => vmid);
}

const CASES: readonly FieldCase[] = [
  {
    name: 'drain-needs-three-small-moves',
    right: 'makes room for a large guest of a drained node by small migrations',
    check({ migrations }) {
      expect(migrations.at(-1)).to.deep.include({ vmid: 100, source: 'pve1' });
    },
  },
  {
    name: 'spread-into-full',
    right: 'relieves a full node before it spreads replicas there',
    check({ migrations }) {
      expect(migrations.map(({ source }) => source)).to.deep.equal(['pve1']);
    },
  },
  {
    name: 'hugepages-one-node-nearly-full',
    right: 'counts the hugepages of a VM, and moves one of two to a node with room for one',
    check(report) {
      const large = report.migrations.filter(({ vmid }) => vmid === 100 || vmid === 101);
      expect(large).to.have.length(1);
    },
  },
  {
    name: 'hugepages-reserved-at-boot',
    right: 'leaves VMs with hugepages of 1 GiB where somebody has reserved these',
    check({ migrations, skipped }) {
      expect(migrations.filter(({ vmid }) => [100, 101, 102].includes(vmid))).to.deep.equal([]);
      expect(skipped.map(({ reason }) => reason).join()).to.include('hugepages of 1 GiB');
    },
  },
  {
    name: 'cpu-type-newer-than-a-node',
    right: 'sends no VM to a node that lacks features of its CPU type, and says so',
    check(report) {
      expect(movedTo(report, 'old')).to.deep.equal([]);
      expect(report.skipped.map(({ reason }) => reason).join()).to.match(
        /its CPU type is x86-64-v3, and it lacks/,
      );
    },
  },
  {
    name: 'drain-without-room',
    right: 'names the nodes that a drain fills, and the guests whose shutdown makes room',
    check({ migrations, problems }) {
      expect(migrations).to.have.length(4);
      expect(problems.map(({ subject, reason }) => `${subject} ${reason}`).join()).to.match(
        /^drainNodes asks for a drain that will fill b to 96.5% of its memory, c to 96.5% of its memory, above the limit in spec.relieveAbove; to avoid that, shut down guests \d+, \d+/,
      );
    },
  },
  {
    name: 'swapping-node',
    right: 'relieves a node that is busy swapping, although some of its memory seems free',
    check({ migrations }) {
      expect(migrations.map(({ source }) => source)).to.deep.equal(['n1']);
    },
  },
  {
    name: 'container-or-vm',
    right: 'migrates two VMs live, and restarts no container of the same size',
    check({ migrations }) {
      expect(migrations.map(({ vmid }) => vmid))
        .to.have.length(2)
        .and.to.not.include(104);
    },
  },
  {
    name: 'dribble',
    right: 'moves no guests that relieve a full node by a third of a point each, and says that it stays full',
    check({ migrations }, notes) {
      expect(migrations).to.deep.equal([]);
      expect(notes).to.include('pve1 uses 98.0% of its CPU (limit: 95.0%, set by relieveAbove.cpu)');
    },
  },
  {
    name: 'replicas-apart-if-possible',
    right: 'keeps replicas apart as a preferred rule says, and moves others',
    check({ migrations }) {
      expect(migrations.filter(({ vmid }) => [100, 101, 102, 103, 104].includes(vmid))).to.deep.equal([]);
      expect(migrations).to.have.length.above(3);
    },
  },
  {
    name: 'replicated-or-copied',
    right: 'sends guests to their replicas, and copies one disk in place of three',
    check({ migrations }) {
      const copied = migrations.filter(({ vmid }) => vmid < 103);
      expect(copied).to.have.length(1);
      expect(migrations.map(({ vmid }) => vmid)).to.include.members([103, 104, 105]);
    },
  },
];

describe('Optimize on clusters from the field finds the right node', () => {
  for (const { name, right, check } of CASES) {
    it(`${name}: ${right}`, async () => {
      const { report, notes } = await planFieldCase(name, 'Optimize');
      check(report, notes);
    });
  }
});
