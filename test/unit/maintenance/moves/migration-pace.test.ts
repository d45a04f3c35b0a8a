import { expect } from 'chai';
import { readPace } from '../../../../src/maintenance/moves/migration-pace.ts';
import type { MaintenanceContext } from '../../../../src/maintenance/state/maintenance-context.ts';
import { cluster, examined, guest } from '../../../support/balancing/cluster-model.ts';
import { timeAt } from '../../../support/policies/watch-entries.ts';

const WINDOWS = [{ start: '01:00', duration: '4h' }];
const MIGRATION = { id: 'm1', vmid: 101, outcome: 'Succeeded', startTime: timeAt(0), endTime: timeAt(90) };
const NO_OTHERS = {
  entries: [],
  history: [],
  cooldowns: [],
  departures: [],
  failingTargets: [],
  hardToMigrate: [],
};

describe('the pace of migrations', () => {
  for (const [situation, spec, vmids] of [
    ['a reboot with windows', { action: 'Reboot', windows: WINDOWS }, [101]],
    ['a reboot without windows', { action: 'Reboot', windows: [] }, []],
    ['a drain with windows', { action: 'Drain', windows: WINDOWS }, []],
  ] as const)
    it(`examines ${vmids.length > 0 ? 'a' : 'no'} sample for ${situation}`, async () => {
      const examinedVmids: number[] = [];
      async function examineGuest({ vmid }: { readonly vmid: number }) {
        examinedVmids.push(vmid);
        return examined();
      }
      const context = {
        record: { object: { spec }, status: { history: [MIGRATION] } },
        migrations: { others: () => NO_OTHERS },
        proxmox: { examineGuest },
      } as unknown as MaintenanceContext;
      const sample = guest(101, 'pve1', { examination: undefined });
      const pace = await readPace(context, cluster({ guests: [sample] }));
      expect(examinedVmids).to.deep.equal(vmids);
      expect(pace.samples.map(({ vmid }) => vmid)).to.deep.equal(vmids);
      expect(pace.lastMs.get(101)).to.equal(90_000);
    });
});
