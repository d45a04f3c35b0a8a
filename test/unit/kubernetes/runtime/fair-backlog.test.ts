import { expect } from 'chai';
import fc from 'fast-check';
import { createFairBacklog } from '../../../../src/kubernetes/runtime/fair-backlog.ts';

/** Keys are `namespace/cluster/name`. */
const ownersOf = (key: string) => key.split('/').slice(0, 2);

function backlog(workers: number, ...keys: readonly string[]) {
  const created = createFairBacklog({ workers, reserve: 0, ownersOf });
  for (const key of keys) created.add(key);
  return created;
}

/** Takes keys until the backlog hands out no more. */
function takeAll(from: ReturnType<typeof backlog>): readonly string[] {
  const key = from.take();
  return key === undefined ? [] : [key, ...takeAll(from)];
}

function policies(namespace: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, index) => `${namespace}/cluster-${index}/policy`);
}

describe('the fair backlog', () => {
  it('reserves workers for other namespaces, however many keys one has', () => {
    const keys = backlog(8, ...policies('a', 5_000));
    expect(takeAll(keys)).to.have.lengthOf(4);
    for (const key of policies('b', 100)) keys.add(key);
    expect(takeAll(keys)).to.deep.equal(policies('b', 2));
    for (const namespace of ['c', 'd', 'e']) keys.add(`${namespace}/cluster/policy`);
    expect(takeAll(keys)).to.deep.equal(['c/cluster/policy', 'd/cluster/policy']);
    expect(keys.length).to.equal(5_000 - 4 + 100 - 2 + 1);
  });

  it('leaves workers for the other clusters of a namespace', () => {
    const silent = Array.from({ length: 8 }, (_, index) => `a/silent/${index}`);
    const keys = backlog(8, ...silent);
    expect(takeAll(keys)).to.have.lengthOf(3);
    keys.add('a/other/policy');
    expect(takeAll(keys)).to.deep.equal(['a/other/policy']);
  });

  it('has a reserve for namespaces that have no worker, while the others keep all of them busy', () => {
    const keys = createFairBacklog({ workers: 2, reserve: 2, ownersOf });
    for (const namespace of ['a', 'b', 'c', 'd', 'e'])
      for (const key of policies(namespace, 9)) keys.add(key);
    expect(takeAll(keys)).to.deep.equal(['a', 'b', 'c', 'd'].map((name) => `${name}/cluster-0/policy`));

    keys.done('a/cluster-0/policy');
    expect(takeAll(keys)).to.deep.equal(['e/cluster-0/policy']);
  });

  it('gives the next free worker to whoever has none, and else takes turns', () => {
    const keys = backlog(2, 'a/x/1', 'a/x/2', 'a/x/3', 'b/x/1', 'b/x/2', 'c/x/1');
    const order: string[] = [];
    for (let key = keys.take(); key !== undefined; key = keys.take()) {
      order.push(key);
      keys.done(key);
    }
    expect(order).to.deep.equal(['a/x/1', 'b/x/1', 'c/x/1', 'a/x/2', 'b/x/2', 'a/x/3']);
  });

  it('works with a single worker', () => {
    const keys = backlog(1, 'a/x/1', 'b/x/1');
    expect(takeAll(keys)).to.deep.equal(['a/x/1']);
    keys.done('a/x/1');
    expect(takeAll(keys)).to.deep.equal(['b/x/1']);
  });

  it('loses no key, hands out none twice, and always makes progress', () => {
    const key = fc
      .tuple(fc.constantFrom('a', 'b', 'c'), fc.constantFrom('x', 'y'), fc.integer({ min: 0, max: 99 }))
      .map((parts) => parts.join('/'));
    const actions = fc.array(fc.oneof(key, fc.constant(undefined)), { maxLength: 200 });
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 9 }), actions, (workers, steps) => {
        const keys = backlog(workers);
        const waiting = new Set<string>();
        const busy: string[] = [];
        const serve = () => {
          while (busy.length < workers) {
            const next = keys.take();
            if (next === undefined) break;
            expect(waiting.delete(next), `${next} waited`).to.equal(true);
            busy.push(next);
          }
          expect(busy.length === 0 && waiting.size > 0, 'all workers are idle').to.equal(false);
        };
        const end = () => {
          const [ended] = busy.splice(0, 1);
          if (ended !== undefined) keys.done(ended);
        };
        for (const step of steps) {
          if (step === undefined) end();
          else if (!waiting.has(step) && !busy.includes(step)) {
            waiting.add(step);
            keys.add(step);
          }
          serve();
        }
        while (busy.length > 0) {
          end();
          serve();
        }
        expect(waiting.size).to.equal(0);
        expect(keys.length).to.equal(0);
      }),
    );
  });
});
