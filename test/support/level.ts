/** Lets one test do a small amount of work in `npm test` and CI, and the full amount in `npm run test:all`. */
export function byLevel<T>(amounts: { readonly test: T; readonly all: T }): T {
  return process.env.LIGHTCONE_LEVEL === 'all' ? amounts.all : amounts.test;
}

/** The seeds of a campaign that repeats a fixed example. `npm run soak -- examples` runs the large count. */
export const EXAMPLE_SEEDS = process.env.LIGHTCONE_SOAK === undefined ? 25 : 200;
