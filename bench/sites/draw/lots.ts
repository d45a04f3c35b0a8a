import { hash } from 'node:crypto';
import { createRandom, shuffled } from '../../../src/lib/random.ts';
import { createDice, type Dice } from '../../../test/support/soak/dice.ts';

/** Draws one of the choices. A choice that is listed twice comes twice as often. */
export type Lot = <const T>(trait: string, choices: readonly T[]) => T;

/** Returns the dice for one trait of a site. Each trait has its own, so that a new trait leaves the others as they are. */
export function diceFor(seed: number, trait: string): Dice {
  return createDice(randomFor(`${seed} ${trait}`));
}

/**
 * Deals each trait from a shuffled deck, which the seeds with the same last digit share. Those seeds have the same
 * kind of work, so each kind meets every choice. Dice would leave gaps among a hundred sites.
 */
export function lotOf(seed: number): Lot {
  const turn = Math.floor(seed / 10);
  return <T>(trait: string, choices: readonly T[]) => {
    const round = Math.floor(turn / choices.length);
    const deck = shuffled([...choices.keys()], randomFor(`${seed % 10} ${trait} ${round}`));
    return choices[deck[turn % deck.length] ?? 0] as T;
  };
}

function randomFor(name: string): () => number {
  return createRandom(hash('sha256', name, 'buffer').readInt32BE());
}
