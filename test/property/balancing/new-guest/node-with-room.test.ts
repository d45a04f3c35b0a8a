// @extended: It is slow.
import { expect } from 'chai';
import fc from 'fast-check';
import { chooseNode } from '../../../../src/balancing/new-guest/choose-node.ts';
import { modelNewGuest } from '../../../../src/balancing/new-guest/new-guest.ts';
import { sumBy } from '../../../../src/lib/collections.ts';
import { balanceSettings } from '../../../../src/policy/settings.ts';
import { gib } from '../../../support/balancing/cluster-model.ts';
import { steadyNodes, vm } from '../../../support/balancing/steady-nodes.ts';
import { policySpec } from '../../../support/policies/policy-spec.ts';
import { sampledRuns } from '../../../support/properties/searches.ts';

const NODE_GIB = 100;
/** What the default of `relieveAbove.memory` allows on such a node. */
const LIMIT_GIB = 92;

/** The sizes of a node's running and stopped guests, in GiB. */
interface Host {
  readonly running: readonly number[];
  readonly stopped: readonly number[];
}

function anyHosts(maxStopped: number): fc.Arbitrary<readonly Host[]> {
  const host = fc.record({
    running: fc.array(fc.integer({ min: 12, max: 32 }), { minLength: 2, maxLength: 3 }),
    stopped: fc.array(fc.integer({ min: 8, max: 60 }), { maxLength: maxStopped }),
  });
  return fc.array(host, { minLength: 2, maxLength: 4 });
}

const anySize = fc.integer({ min: 4, max: 50 });

/** Returns the choice, and each node's memory with the guest by plain sums: now, and once its stopped guests run. */
function place(hosts: readonly Host[], sizeGib: number) {
  const guests = hosts.flatMap(({ running, stopped }, at) => [
    ...running.map((size, own) => vm(100 * (at + 1) + own, size)),
    ...stopped.map((size, own) =>
      vm(100 * (at + 1) + 50 + own, size, 0, { status: 'stopped', memoryBytes: 0 }),
    ),
  ]);
  const settings = balanceSettings(policySpec({}));
  const request = {
    memoryBytes: gib(sizeGib),
    cpuCount: 2,
    disk: undefined,
    tags: undefined,
    pool: undefined,
    like: undefined,
  };
  const choice = chooseNode(modelNewGuest(steadyNodes(guests), request, settings), settings);
  const nodes = hosts.map(({ running, stopped }, at) => ({
    name: `pve${at + 1}`,
    nowGib: sizeGib + sumBy(running, Number),
    laterGib: sizeGib + sumBy([...running, ...stopped], Number),
  }));
  const leastGib = Math.min(...nodes.map(({ nowGib }) => nowGib));
  return { choice, nodes, leastGib, chosen: nodes.find(({ name }) => name === choice.best?.name) };
}

describe('compared with trying every node of a small cluster, the node for a new guest', () => {
  it('is the emptiest node if no guest is stopped @sampled', () => {
    fc.assert(
      fc.property(anyHosts(0), anySize, (hosts, size) => {
        const { chosen, leastGib } = place(hosts, size);
        expect(chosen?.nowGib).to.equal(leastGib > NODE_GIB ? undefined : leastGib);
      }),
      sampledRuns(120),
    );
  });

  it('has room if any node has, and also room for its stopped guests if any node has @sampled', () => {
    fc.assert(
      fc.property(anyHosts(1), anySize, (hosts, size) => {
        const { choice, nodes, chosen, leastGib } = place(hosts, size);
        fc.pre(leastGib <= NODE_GIB);
        expect(chosen?.nowGib).to.be.at.most(Math.max(LIMIT_GIB, leastGib));
        expect(choice.overfilled).to.deep.equal(leastGib > LIMIT_GIB ? ['memory'] : []);
        if (nodes.some(({ laterGib }) => laterGib <= LIMIT_GIB))
          expect(chosen?.laterGib).to.be.at.most(LIMIT_GIB);
      }),
      sampledRuns(120),
    );
  });
});
