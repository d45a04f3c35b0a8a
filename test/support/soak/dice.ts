export interface Dice {
  pick<T>(list: readonly T[]): T;
  between(least: number, most: number): number;
}

/** @param random From 0 to below 1. */
export function createDice(random: () => number): Dice {
  return {
    pick(list) {
      const picked = list[Math.floor(random() * list.length)];
      if (picked === undefined) throw new Error('nothing to pick from');
      return picked;
    },
    between: (least, most) => least + random() * (most - least),
  };
}
