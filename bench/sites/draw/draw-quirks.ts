import type { Lot } from './lots.ts';
import { type Hardware, isMaintenance, type Quirks, type Work } from './site.ts';

export const NO_QUIRKS: Quirks = {
  hasTinyGuests: false,
  hasUnsizedDisks: false,
  replicas: undefined,
  startedGuests: undefined,
  failingMigration: undefined,
};

/** Draws each quirk for about one site in four. A maintenance gets no lasting fault, because it could never end. */
export function drawQuirks(work: Work, { largestDiskGiB }: Hardware, lot: Lot): Quirks {
  const hasLocalDisks = largestDiskGiB !== undefined;
  const isBalancing = !isMaintenance(work);
  const rarely = <const T>(trait: string, choices: readonly T[]) =>
    lot(trait, [...choices, ...Array<undefined>(3 * choices.length).fill(undefined)]);
  return {
    hasTinyGuests: rarely('tiny guests', [true]) ?? false,
    hasUnsizedDisks: hasLocalDisks && (rarely('unsized disks', [true]) ?? false),
    replicas: hasLocalDisks
      ? rarely('replicas', ['working', isBalancing ? 'failing' : 'working'])
      : undefined,
    startedGuests: rarely('started guests', ['one', 'all']),
    failingMigration: rarely('failing migration', ['once', isBalancing ? 'always' : 'once']),
  };
}
