// @extended: It repeats with a real API server what quicker tests check.

import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { type Lab, openLab } from '../support/lab/lab.ts';
import { stateOf } from '../support/lab/lab-objects.ts';
import { openCommandWorld } from '../support/maintenance/command-world.ts';
import { ordinaryCluster, vm } from '../support/maintenance/ordinary-clusters.ts';

const MARKED = [101, 103, 105, 107, 200, 300];
const BACKED_UP = 102;
/** The README's policy excludes this guest. */
const EXCLUDED = 100;

/** Has ten of its twelve VMs on pve1. Half of all are tagged `terraform`, and one other has a backup job of pve1. */
function crowdedCluster() {
  const vmids = [...Array.from({ length: 10 }, (_, at) => 100 + at), 200, 300];
  const guests = vmids.map((vmid) =>
    vm(vmid, `pve${Math.floor(vmid / 100)}`, 5, {
      demand: { cpu: 0.1, memory: '4800Mi' },
      tags: MARKED.includes(vmid) ? ['terraform'] : [],
    }),
  );
  return ordinaryCluster(guests, {
    backupJobs: [{ id: 'nightly', node: 'pve1', guests: [BACKED_UP], schedule: '02:00' }],
  });
}

describe("the README's policy, in a cluster with guests of Terraform and a backup job of one node,", () => {
  let lab: Lab;
  before(async () => {
    lab = await openLab('tied');
  });
  after(() => lab.close());

  it('balances the cluster with the other guests once its plan is approved @search', async () => {
    const pve = await lab.addCluster('lab', crowdedCluster());
    lab.startOperator();
    const policy = /# policy\.yaml\n([^`]+)/.exec(readFileSync('README.md', 'utf8'))?.[1] ?? '';
    await lab.kubectl(['apply', '--filename', '-'], policy.replace('pve-cslb-system', lab.namespace));
    const planned = await lab.policyWhen(
      'lab',
      'awaits approval',
      (each) => stateOf(each, 'Ready') === 'True AwaitingApproval',
    );
    await lab.kubectl([
      'annotate',
      '--field-manager',
      'cslb',
      'bpol',
      'lab',
      `pve-cslb.io/approve=${planned.status?.plan?.id}`,
    ]);

    const { status } = await lab.policyWhen(
      'lab',
      'is balanced',
      (each) => stateOf(each, 'Balanced') === 'True Balanced',
    );

    const moved = pve.migrations().map(({ vmid }) => Number(vmid));
    expect(moved.filter((vmid) => [...MARKED, BACKED_UP, EXCLUDED].includes(vmid))).to.deep.equal([]);
    expect(status?.history?.map(({ vmid, outcome }) => `${vmid} ${outcome}`)).to.have.members(
      moved.map((vmid) => `${vmid} Succeeded`),
    );
    expect(moved).to.have.length.above(1);
    expect(pve.simulator.cluster.violations()).to.deep.equal([]);
  });
});

describe('a guest that is tagged terraform', () => {
  it("is explained by `why`, and by the `plan` that init prints, with the mark, the tool's line and the policy's line", async () => {
    const world = await openCommandWorld(crowdedCluster(), { strategy: 'Optimize' });
    try {
      await world.pass(10_000);
      for (const words of ['why 101', 'plan']) {
        const { text } = await world.run(words);
        expect(text.match(/ignore_changes/g), words).to.have.length(1);
        expect(text, words)
          .to.include('its tags contain "terraform"')
          .and.include('lifecycle { ignore_changes = [node_name] }')
          .and.include('migration.ignoreTies: [OtherTool]');
      }
      expect((await world.run('why 101')).text.match(/its tags contain/g)).to.have.length(1);
    } finally {
      await world.close();
    }
  });
});
