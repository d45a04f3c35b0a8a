import { expect } from 'chai';
import { readStoredState } from '../../../../src/commands/state/run-record.ts';

const FINGERPRINTED = `lab/${Array.from({ length: 32 }, () => 'AB').join(':')}`;
const HOMES = { displaced: [{ vmid: 100, home: 'pve1', ties: ['BackupJob'], maintenanceUid: 'drain' }] };

describe("a state file with the cluster's name and an unknown fingerprint", () => {
  for (const [situation, cluster, status, isRead] of [
    ["on the cluster's own node, even with a guest's home,", { isOwnNode: true }, HOMES, true],
    ['on another machine, even without work,', {}, {}, false],
    ["on another machine, and with a guest's home,", {}, HOMES, false],
    ['that the user has confirmed', { formerIdentities: [FINGERPRINTED] }, HOMES, true],
  ] as const) {
    it(`${situation} is ${isRead ? 'read' : 'refused'}`, async () => {
      const text = JSON.stringify({ version: 1, identity: FINGERPRINTED, uid: 'state', runs: 1, status });
      const file = { name: 'state.json', read: async () => text, write: async () => undefined };
      const result = await readStoredState(file, { identity: 'lab/key:aa', ...cluster }, []).then(
        (state) => state?.uid,
        String,
      );
      expect(result).to.match(isRead ? /^state$/ : /--same-cluster/);
    });
  }
});
