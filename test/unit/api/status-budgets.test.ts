import { expect } from 'chai';
import { CONDITION_MEANINGS } from '../../../src/api/conditions.ts';
import { MAX_STATUS_BYTES, trimToMaxSize } from '../../../src/resources/status-record.ts';
import { CRD_FILES } from '../../support/crds/crd-files.ts';
import { maximalValue, withinSums } from '../../support/crds/fullest.ts';

const KIB = 1024;

describe('the largest possible status', () => {
  it("loses its nodes' lists of guests before any history, but a smaller status keeps both", () => {
    const statusWith = (reason: string) => ({
      nodes: [{ name: 'pve1', guestsLeft: 1, guests: [{ vmid: 100, reason }] }],
      history: [{ id: 'a' }],
    });
    expect(trimToMaxSize(statusWith('locked'))).to.deep.equal(statusWith('locked'));
    expect(trimToMaxSize(statusWith('x'.repeat(MAX_STATUS_BYTES)))).to.deep.equal({
      nodes: [{ name: 'pve1', guestsLeft: 1 }],
      history: [{ id: 'a' }],
    });
  });

  for (const [kind, conditions] of Object.entries(CONDITION_MEANINGS)) {
    const status = CRD_FILES.find((crd) => crd.kind === kind)?.schema.properties?.status;
    if (!status) throw new Error(`${kind} has no status`);

    // A maintenance has a baseline either in `turn` or in `reboot`, which is the larger of the two.
    const { history: _, turn: __, ...largest } = Object(withinSums(status, maximalValue(status)));
    const bytesLeft = MAX_STATUS_BYTES - Buffer.byteLength(JSON.stringify(trimToMaxSize(largest)));
    const conditionsLeft = (status.properties?.conditions?.maxItems ?? 0) - Object.keys(conditions).length;

    it(`of a ${kind} fits, with ${Math.floor(bytesLeft / KIB)} KiB left for the history`, () => {
      expect(bytesLeft).to.be.at.least(0);
    });

    it(`of a ${kind} holds every condition, and ${conditionsLeft} more`, () => {
      expect(conditionsLeft).to.be.at.least(0);
    });
  }
});
