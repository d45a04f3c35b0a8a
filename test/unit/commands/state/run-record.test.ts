import { expect } from 'chai';
import { readStoredState } from '../../../../src/commands/state/run-record.ts';

const FINGERPRINTED = `lab/${Array.from({ length: 32 }, () => 'AB').join(':')}`;
const HOMES = { displaced: [{ vmid: 100, home: 'pve1', ties: ['BackupJob'], maintenanceUid: 'drain' }] };

describe("a state file with the cluster's name and an unknown fingerprint", () => {
  for (const [situation, identityEvidence, status, isRead] of [
    ["on the cluster's own node, even with a guest's home,", 'OwnNode', HOMES, true],
    ['without a stored CA, and without work,', 'Name', {}, true],
    ["without a stored CA, and with a guest's home,", 'Name', HOMES, false],
    ['beside a stored CA', 'StoredCa', {}, false],
  ] as const) {
    it(`${situation} is ${isRead ? 'read' : 'refused'}`, async () => {
      const text = JSON.stringify({ version: 1, identity: FINGERPRINTED, uid: 'state', runs: 1, status });
      const file = { name: 'state.json', read: async () => text, write: async () => undefined };
      const result = await readStoredState(file, { identity: 'lab/key:aa', identityEvidence }, []).then(
        (state) => state?.uid,
        String,
      );
      expect(result).to.match(isRead ? /^state$/ : /--same-cluster/);
    });
  }
});
