/** What the first search of each group of bugs found, before its misses could change the simulator. A first try cannot be repeated. */
import type { Figure } from '../measure.ts';

interface FirstTry {
  readonly group: string;
  readonly found: number;
  readonly of: number;
}

const WITH_CHECK: readonly FirstTry[] = [
  { group: 'on PostgreSQL, Redis and HTTP, at d8e10abf', found: 11, of: 14 },
  { group: 'with replicas, at 5fb35fc0', found: 7, of: 7 },
  { group: 'on MySQL and MongoDB, at 0d5e382e', found: 3, of: 4 },
  { group: 'of upgrades, time and redelivery, at d6e83edb', found: 5, of: 8 },
  { group: 'of child processes, threads and HTTP/2, at 6fbf8bff and aadf823e', found: 4, of: 5 },
];

const WITHOUT_CHECK: readonly FirstTry[] = [
  { group: 'of upgrades, time and redelivery', found: 2, of: 8 },
  { group: 'of child processes, threads and HTTP/2', found: 2, of: 5 },
  { group: 'others, at 011f9ee6', found: 12, of: 33 },
];

function figureOf(metric: string, tries: readonly FirstTry[]): Figure {
  const sum = (field: 'found' | 'of'): number => tries.reduce((total, each) => total + each[field], 0);
  const note = tries.map(({ group, found, of }) => `${found} of ${of} ${group}`).join('; ');
  return { metric, value: sum('found'), unit: `of ${sum('of')}`, note };
}

export const firstTryFigures: readonly Figure[] = [
  figureOf('blind bugs found at the first try', WITH_CHECK),
  figureOf('bugs found without `check` at the first try', WITHOUT_CHECK),
];
