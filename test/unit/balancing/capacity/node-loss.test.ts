import { expect } from 'chai';
import { evaluateNodeLoss } from '../../../../src/balancing/capacity/node-loss.ts';
import { cluster, gib, guest, haService, node } from '../../../support/balancing/cluster-model.ts';
import { fullyRead } from '../../../support/balancing/cluster-services.ts';
import { optimize } from '../../../support/balancing/placement-settings.ts';

/** Returns nodes of 100 GiB, each with one HA guest of the given size. */
function clusterWith(sizesGib: readonly number[]) {
  return fullyRead(
    cluster({
      nodes: sizesGib.map((memoryUsedGib, index) => node(`n${10 + index}`, { memoryUsedGib })),
      guests: sizesGib.map((size, index) =>
        guest(100 + index, `n${10 + index}`, {
          memoryBytes: gib(size),
          memoryMaxBytes: gib(size),
          ha: haService(),
        }),
      ),
    }),
  );
}

describe("a policy's failover check", () => {
  const twoFailures = optimize({ placement: { failures: 2 } });
  const large = clusterWith(Array(32).fill(10));

  it('has a verdict for each node', () => {
    const { nodes } = evaluateNodeLoss(clusterWith([30, 30, 80]), twoFailures).nodeLoss;

    expect(nodes.map(({ name, answer, restartedByHa }) => [name, answer, restartedByHa])).to.deep.equal([
      ['n10', 'Yes', 1],
      ['n11', 'Yes', 1],
      ['n12', 'No', 0],
    ]);
    expect(nodes[2]?.message).to.match(/^If n12 is lost, 1 guest has no place/);
  });

  it('frees capacity by moving guests that are hard to migrate', () => {
    const tight = clusterWith([70, 40, 40]);
    const guests = tight.guests.map((each) => ({
      ...each,
      ha: undefined,
      hardToMigrateUntil: '2026-01-02T00:00:00Z',
    }));
    const { nodeLoss } = evaluateNodeLoss({ ...tight, guests }, optimize({ placement: { failures: 1 } }));

    expect(nodeLoss.survives).to.equal('Yes');
  });

  it('checks as many pairs as it has time for', () => {
    expect(evaluateNodeLoss(large, twoFailures).nodeLoss.survives).to.equal('Yes');
  });

  it('keeps the capacity for single nodes if the time for pairs runs out', () => {
    let checks = 0;
    const { nodeLoss, capacity } = evaluateNodeLoss(large, twoFailures, () => ++checks > 40);

    expect(nodeLoss.survives).to.equal('Unknown');
    expect(nodeLoss.message).to.match(
      /^Only 40 of 528 .* At worst \(\w+ and \w+\), HA would restart 2 guests.*`cslb check`/,
    );
    expect(capacity?.placements).to.have.length(32);
  });
});
