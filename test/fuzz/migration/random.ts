import { createHash } from 'node:crypto';

/** DROVER_SCHEDULES sets how many generated cases run, and DROVER_SEED sets the first seed. */
export const COUNT = Number(process.env.DROVER_SCHEDULES ?? 200);
export const FIRST_SEED = Number(process.env.DROVER_SEED ?? 0);

/** Returns an integer below a bound. */
export type Random = (below: number) => number;

export function createRandom(seed: number | string): Random {
  let state = createHash('sha256').update(String(seed)).digest().readUInt32BE();
  return (below) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}
