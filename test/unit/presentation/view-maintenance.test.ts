import { expect } from 'chai';
import type { PreviewStatus } from '../../../src/api/generated/node-maintenance.ts';
import { viewMaintenance } from '../../../src/presentation/view-maintenance.ts';
import { demoMaintenance } from '../../support/policies/demo-policy.ts';

const TIME = '2026-01-01T00:00:00Z';
const DEVICE = { remedy: 'ShutDownGuests', message: '100 nas on pve1: it uses hostpci0.' };
const CONTAINER = { remedy: 'RestartContainers', message: '200 dns on pve2: it is a container.' };

/** Returns which advice of the preview the page leaves out, while Ready has the advice for the device on pve1. */
function quotedAdvice(blockers: PreviewStatus['blockers']) {
  const { metadata, ...maintenance } = demoMaintenance({
    conditions: [
      { type: 'Ready', status: 'False', reason: 'GuestsLeft', message: 'Stuck.', lastTransitionTime: TIME },
    ],
    nodes: [
      {
        name: 'pve1',
        state: 'Waiting',
        since: TIME,
        reason: 'GuestsLeft',
        guests: [{ vmid: 100, name: 'nas' }],
      },
      { name: 'pve2', state: 'Waiting', since: TIME },
    ],
    preview: {
      observedGeneration: 1,
      time: TIME,
      nodes: [{ name: 'pve1' }, { name: 'pve2' }],
      guests: [{ vmid: 100, name: 'nas', node: 'pve1', outcome: 'Blocked' }],
      blockers,
      notes: [],
    },
  });
  const { preview } = viewMaintenance({ ...maintenance, metadata: { ...metadata, generation: 1 } });
  return preview?.remedies.map(({ isAdviceQuoted = false }) => isAdviceQuoted);
}

describe("the view of a stalled maintenance's preview", () => {
  it('refers to Ready for the advice if all blockers have one remedy', () => {
    expect(quotedAdvice([DEVICE])).to.deep.equal([true]);
  });

  it("keeps every advice if a later node's remedy is listed before the one in Ready", () => {
    expect(quotedAdvice([CONTAINER, DEVICE])).to.deep.equal([false, false]);
  });
});
