import { expect } from 'chai';
import type { NodeMaintenanceStatus } from '../../../src/api/generated/node-maintenance.ts';
import { readStatus } from '../../../src/api/validation/validate-manifest.ts';
import { createProgressDisplay } from '../../../src/commands/maintenance/progress-display.ts';
import { summarizeMaintenance } from '../../../src/presentation/maintenance-progress.ts';
import { viewHistory } from '../../../src/presentation/view-migrations.ts';
import { recordedIo } from '../../support/commands/command-io.ts';
import { demoMaintenance, endedEntry } from '../../support/policies/demo-policy.ts';

describe('a history message that an earlier release stored with a command', () => {
  for (const [message, shown] of [
    [
      'The guest is frozen on pve2: repair the cause, then run `qm reset 101` there.',
      'The guest was frozen on pve2.',
    ],
    [
      'Down on pve2: repair the cause, then run `pct start 101` there. No bridge.',
      'Down on pve2. No bridge.',
    ],
    ['The guest is stopped on pve2: repair the cause, then run `qm unl…', 'The guest was stopped on pve2'],
  ] as const)
    it(`is shown as "${shown}" by the history's view and by the progress display`, () => {
      const stored = { history: [endedEntry(101, { outcome: 'Failed', message })] };
      const maintenance = demoMaintenance(readStatus('NodeMaintenance', stored) ?? {});
      expect(viewHistory({ maintenances: [maintenance] }).entries[0]?.message).to.equal(shown);
      const io = recordedIo();
      createProgressDisplay(io).update(maintenance);
      expect(io.written.stdout.replaceAll(/\s+/g, ' ')).to.include(shown).and.not.to.include('`');
    });
});

describe("summarizeMaintenance's last sentences", () => {
  const harmed = endedEntry(101, { outcome: 'Failed' });
  const moved = endedEntry(102);
  const returned = endedEntry(102, { id: 'back-102', source: 'pve2', target: 'pve1' });
  const seen = (afterMigration: string, nodes: Record<number, string>): NodeMaintenanceStatus => ({
    places: {
      afterMigration,
      guests: Object.entries(nodes).map(([vmid, node]) => ({ vmid: Number(vmid), node })),
    },
  });

  for (const [situation, history, status, sentences] of [
    [
      'a harmed guest has arrived',
      [harmed],
      seen(harmed.id, { 101: 'pve2' }),
      ['101 vm-101 is on pve2, and was on pve1.'],
    ],
    ['a failed migration has left its guest at home', [harmed], seen(harmed.id, { 101: 'pve1' }), []],
    [
      'an admin has moved a guest on',
      [moved],
      seen(moved.id, { 102: 'pve3' }),
      ['102 vm-102 is on pve3, and was on pve1.'],
    ],
    [
      'an admin has moved a guest back',
      [moved],
      seen(moved.id, { 102: 'pve1' }),
      ['Every guest that was migrated is back on its node.'],
    ],
    ['an older operator has stored no places', [moved], {}, ['102 vm-102 was migrated from pve1 to pve2.']],
    [
      'a guest has returned since it was seen',
      [moved, returned],
      seen(moved.id, { 102: 'pve2' }),
      ['Every guest that was migrated away has been migrated back.'],
    ],
  ] as const)
    it(`claim only what was read if ${situation}`, () => {
      expect(summarizeMaintenance(demoMaintenance(status), history)).to.deep.equal(sentences);
    });
});
