import { expect } from 'chai';
import { formatTime } from '../../../../src/lib/timestamp.ts';
import { continueRun } from '../../../../src/migrations/run/continue-run.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { changeGuest, requestsOf, showNode, using } from '../../../support/guards/small-cluster.ts';
import { createOwner, planned } from '../../../support/migrations/migration-owner.ts';

describe("the first half of Optimize's exchange, while another guest is on its way to the same target,", () => {
  const [EARLIER, FIRST_HALF] = ['102 pve1 pve3', '201 pve2 pve3'];

  // The target uses 40 GiB, and each of the two guests needs 4 GiB.
  for (const [limitGib, requests, why] of [
    [49, [EARLIER, FIRST_HALF], /^none$/],
    [47, [EARLIER], /pve3 has too little memory left for an exchange/],
  ] as const) {
    it(`${requests.length > 1 ? 'starts' : 'waits'} if both guests would take the target to 48 of ${limitGib} GiB`, async () => {
      const { context, proxmox, plan, stored } = createOwner();
      // A second guest may only follow the first at once if the target has proven itself.
      stored.watch = { provenNodes: [{ name: 'pve3', type: 'qemu', time: formatTime(proxmox.now()) }] };
      showNode(proxmox, 'pve3', using(40));
      changeGuest(proxmox, 102, { memoryBytes: gib(4) });
      const firstHalf = planned(FIRST_HALF);
      plan([planned(EARLIER), firstHalf], { halfwayLimits: new Map([[firstHalf, gib(limitGib)]]) });

      await continueRun(context);

      expect(requestsOf(proxmox)).to.deep.equal(requests);
      expect(context.scratch.run?.wait?.cause ?? 'none').to.match(why);
    });
  }
});
