import { expect } from 'chai';
import fc from 'fast-check';
import { type CountMove, countUneven, moveCount, staysEven } from '../../../../src/balancing/rules/skew.ts';

const anyCounts = fc.array(fc.integer({ min: 0, max: 5 }), { minLength: 2, maxLength: 4 });
const anySkew = fc.integer({ min: 1, max: 3 });

function skewOf(counts: readonly number[] | Int16Array): number {
  return Math.max(...counts) - Math.min(...counts);
}

function afterMove(counts: readonly number[], move: CountMove): readonly number[] {
  const changed = Int16Array.from(counts);
  moveCount(changed, move);
  return [...changed];
}

/** Tries all ways to move one guest after the other. */
function fewestMoves(counts: readonly number[], maxSkew: number): number {
  let reached = [counts];
  for (let moves = 0; ; moves += 1) {
    if (reached.some((each) => skewOf(each) <= maxSkew)) return moves;
    const next = reached.flatMap((each) =>
      each.flatMap((count, source) =>
        count === 0 ? [] : each.map((_, target) => afterMove(each, { guests: 1, source, target })),
      ),
    );
    reached = [...new Map(next.map((each) => [each.join(), each])).values()];
  }
}

describe('the guests of a Spread', () => {
  it('are as uneven as the fewest moves that make them even', () => {
    fc.assert(
      fc.property(anyCounts, anySkew, (counts, maxSkew) => {
        expect(countUneven(Int16Array.from(counts), maxSkew)).to.equal(fewestMoves(counts, maxSkew));
      }),
    );
  });

  it('never get less even by an allowed move, and some allowed move always helps', () => {
    fc.assert(
      fc.property(anyCounts, anySkew, (counts, maxSkew) => {
        const uneven = (each: readonly number[]) => countUneven(Int16Array.from(each), maxSkew);
        const moves = counts
          .flatMap((count, source) =>
            count > 0 ? counts.map((_, target) => ({ guests: 1, source, target })) : [],
          )
          .filter(({ source, target }) => source !== target)
          .filter((move) => staysEven(Int16Array.from(counts), maxSkew, move))
          .map((move) => afterMove(counts, move));
        for (const next of moves) {
          expect(uneven(next)).to.be.at.most(uneven(counts));
          expect(skewOf(next)).to.be.at.most(Math.max(maxSkew, skewOf(counts)));
        }
        if (uneven(counts) > 0) expect(Math.min(...moves.map(uneven))).to.be.below(uneven(counts));
      }),
    );
  });

  it('may enter from outside if the skew does not grow', () => {
    fc.assert(
      fc.property(anyCounts, anySkew, fc.nat({ max: 3 }), (counts, maxSkew, at) => {
        const move = { guests: 1, source: -1, target: at % counts.length };
        if (!staysEven(Int16Array.from(counts), maxSkew, move)) return;
        expect(skewOf(afterMove(counts, move))).to.be.at.most(Math.max(maxSkew, skewOf(counts)));
      }),
    );
  });
});
