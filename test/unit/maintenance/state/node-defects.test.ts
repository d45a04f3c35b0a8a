import { expect } from 'chai';
import type { MaintainedNode, NodeMaintenanceSpec } from '../../../../src/api/generated/node-maintenance.ts';
import { describeWait } from '../../../../src/api/wait.ts';
import {
  describeKernels,
  whyDefectIsUnknown,
  whyDefective,
  withDefect,
  withDefects,
  withoutDefectCheck,
} from '../../../../src/maintenance/state/node-defects.ts';
import { cluster, node } from '../../../support/balancing/cluster-model.ts';
import { timeAt } from '../../../support/policies/watch-entries.ts';

const entry = (changes: object = {}): MaintainedNode => ({
  name: 'pve1',
  state: 'Done',
  since: timeAt(0),
  ...changes,
});
const reset = (changes: object = {}) => entry({ defect: { kind: 'Reset' }, ...changes });

describe('whyDefective before the turn of pve3', () => {
  const spec = { nodesThatMayBeDegraded: ['old*'] } as unknown as NodeMaintenanceSpec;
  const why = (nodes: readonly MaintainedNode[]) =>
    whyDefective(
      { spec, status: { nodes } },
      { program: 'cslb', retryCommand: 'retry', drainCommand: () => 'drain' },
      'pve3',
    );

  for (const [title, each] of [
    ['a node without a defect', entry()],
    ['the defect of pve3 itself', reset({ name: 'pve3' })],
    ['a node in nodesThatMayBeDegraded', reset({ name: 'old1' })],
    ['a node that is skipped as offline', reset({ state: 'Waiting', message: 'It is offline.' })],
  ] as const)
    it(`ignores ${title}`, () => expect(why([each])).to.equal(undefined));

  for (const [title, nodes, phrase] of [
    ['a node that has reset itself', [reset()], 'its reboot, so no further node starts. Repair pve1'],
    [
      'a failed start, and names the guest',
      [entry({ defect: { kind: 'StartsFail', vmid: 101 } })],
      '(guest 101)',
    ],
    ['two defects, and names the second node too', [reset(), reset({ name: 'pve2' })], 'defects too: pve2.'],
  ] as const)
    it(`stalls for ${title}`, () => {
      expect(why(nodes)).to.include({ reason: 'NodeDegraded', stalled: true });
      const wait = why(nodes);
      expect(wait && describeWait(wait)).to.include(phrase);
    });
});

describe('whyDefectIsUnknown before the turn of pve3', () => {
  const spec = { nodesThatMayBeDegraded: ['old*'] } as unknown as NodeMaintenanceSpec;
  const taskReadFailures = new Map(['pve1', 'pve3', 'old1'].map((name) => [name, 'it timed out']));
  const rebooted = (name: string) => entry({ name, watchTime: timeAt(0) });
  const why = (each: MaintainedNode) =>
    whyDefectIsUnknown({ spec, status: { nodes: [each] } }, { taskReadFailures }, 'pve3');

  it('waits for the unread tasks of a rebooted node, and names the error', () =>
    expect(why(rebooted('pve1'))?.cause).to.match(/^The tasks of pve1 could not be read.*: it timed out\.$/));

  for (const [title, each] of [
    ['a rebooted node whose tasks were read', rebooted('pve2')],
    ['a node that has not rebooted', entry()],
    ['pve3 itself', rebooted('pve3')],
    ['a node in nodesThatMayBeDegraded', rebooted('old1')],
  ] as const)
    it(`ignores ${title}`, () => expect(why(each)).to.equal(undefined));
});

describe('withDefect', () => {
  const failedStart = { kind: 'StartsFail', time: timeAt(5), vmid: 101 } as const;

  it('replaces an earlier failure, and goes on checking from the new one', () =>
    expect(withDefect(entry({ defect: { kind: 'MigrationsFail' } }), failedStart)).to.deep.equal(
      entry({ defect: failedStart, watchTime: timeAt(5) }),
    ));

  it("keeps a reset, which no guest's start would end", () =>
    expect(withDefect(reset(), failedStart).defect).to.deep.equal({ kind: 'Reset' }));
});

describe('describeKernels', () => {
  for (const [kernelBefore, kernelAfter, sentence] of [
    [undefined, undefined, undefined],
    ['6.8', '6.8', 'pve1 has the kernel 6.8, as before its reboot.'],
    ['6.8', undefined, 'The kernel of pve1 was 6.8 before its reboot, and unknown after it.'],
    [undefined, '6.8', 'The kernel of pve1 was unknown before its reboot, and 6.8 after it.'],
  ] as const)
    it(`says only what is known of a reboot from ${kernelBefore} to ${kernelAfter}`, () =>
      expect(describeKernels(entry({ kernelBefore, kernelAfter }))).to.equal(sentence));
});

describe('withDefects', () => {
  const model = cluster({ nodes: [node('pve1'), node('pve2')] });

  it('keeps guests off only the node with a defect', () =>
    expect(withDefects(model, [reset()]).nodes.map(({ noGuestsReason }) => noGuestsReason)).to.deep.equal([
      'has reset itself since its reboot',
      undefined,
    ]));

  it('returns the same cluster if no node has a defect', () =>
    expect(withDefects(model, [entry()])).to.equal(model));
});

describe('withoutDefectCheck', () => {
  it('ends the check of a node, unless the node has a defect', () => {
    const check = { watchTime: timeAt(0), isDegraded: true };
    expect([entry(check), reset(check)].map(withoutDefectCheck)).to.deep.equal([entry(), reset(check)]);
  });
});
