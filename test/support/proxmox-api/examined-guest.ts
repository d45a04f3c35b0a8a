import type { ExaminedGuest, GuestExamination } from '../../../src/balancing/model/guest-examination.ts';

export async function examinedOf(examination: Promise<GuestExamination>): Promise<ExaminedGuest> {
  const found = await examination;
  if (found.kind !== 'Examined') throw new Error(`${found.kind}: ${found.detail}`);
  return found;
}
