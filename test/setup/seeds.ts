/**
 * The first of the seeds with which long tests search for faults. It is fixed, so that the same code gets the same
 * verdict. The nightly run sets a new one each day.
 */
export function searchSeed(): number {
  const text = process.env['FIRST_SEED'] || '1000000';
  if (!/^\d{1,9}$/.test(text)) throw new Error(`FIRST_SEED=${text}: must be a whole number with up to nine digits`);
  return Number(text);
}
