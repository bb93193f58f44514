/** Returns an integer from 0 to below a limit. */
export type Random = (limit: number) => number;

/** Returns a linear congruential generator, with the constants of Numerical Recipes. Only its high bits are used. */
export function seeded(seed: number): Random {
  let state = Math.imul(seed, 0x9e3779b1); // so that the seeds 1 and 2 begin differently
  return (limit) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * limit);
  };
}

export function shuffled<T>(items: readonly T[], random: Random): T[] {
  const result: T[] = [];
  for (const item of items) result.splice(random(result.length + 1), 0, item);
  return result;
}

export const newSeed = () => Math.floor(Math.random() * 2 ** 31);
