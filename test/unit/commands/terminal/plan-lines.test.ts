import { expect } from 'chai';
import { planLines } from '../../../../src/commands/terminal/plan-lines.ts';
import { plainStyle } from '../../../../src/commands/terminal/style.ts';
import type { MigrationView } from '../../../../src/presentation/cluster-view.ts';

const STEP: MigrationView = {
  type: 'qemu',
  vmid: 101,
  name: 'nextcloud',
  source: 'pve1',
  target: 'pve3',
  memory: '10.2Gi',
  state: 'Waiting',
  purpose: 'Evens out the load.',
  reason: 'evens out the load: memory pve1 78.6% to 62.7%',
};

function linesOf(fields: Partial<MigrationView>, isVerbose = false) {
  return planLines([{ ...STEP, ...fields }], { columns: 80, style: plainStyle, isVerbose });
}

describe('the table of a plan', () => {
  it('gives a migration one line with its purpose, and its numbers only in a verbose view', () => {
    const table = [
      'GUEST     NAME       MIGRATION    MEMORY  REASON',
      'qemu/101  nextcloud  pve1 → pve3  10.2Gi  Evens out the load.',
    ];
    expect(linesOf({})).to.deep.equal(table);
    expect(linesOf({}, true)).to.deep.equal([...table, `    ${STEP.reason}`]);
  });

  it('continues a long purpose in its column', () => {
    expect(
      linesOf({ purpose: 'Makes room on pve1 for another guest, and migrates again later.' }).slice(1),
    ).to.deep.equal([
      'qemu/101  nextcloud  pve1 → pve3  10.2Gi  Makes room on pve1 for another guest,',
      '                                          and migrates again later.',
    ]);
  });

  it('says that a running container restarts, but not a stopped one', () => {
    expect(linesOf({ type: 'lxc' }).join(' ')).to.match(/Evens out the load\. The container +restarts\.$/);
    expect(linesOf({ type: 'lxc', memory: '0' }).join(' ')).to.match(/Evens out the load\.$/);
  });

  it("shows the whole reason of an older operator's plan, once", () => {
    const { purpose: _, ...older } = STEP;
    const lines = planLines([older], { columns: 120, style: plainStyle, isVerbose: true });
    expect(lines.slice(1)).to.deep.equal([`qemu/101  nextcloud  pve1 → pve3  10.2Gi  ${STEP.reason}`]);
  });

  it('fits 80 columns, and keeps the nodes, the purpose and the error whole, at every length of names', () => {
    for (let length = 4; length <= 28; length += 1) {
      const [source, target] = ['1'.padStart(length, 'n'), '2'.padStart(length, 'n')];
      const lines = linesOf(
        { source, target, name: 'g'.repeat(64), state: 'Failed', error: 'No bridge.' },
        true,
      );
      expect(lines.filter((line) => line.length >= 80)).to.deep.equal([]);
      expect(lines.join('\n'))
        .to.include(`${source} → ${target}`)
        .and.include('Evens out the load.')
        .and.include('No bridge.');
    }
  });
});
