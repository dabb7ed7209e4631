/** The gallery of races on real databases. This file takes minutes. */
import { describe, it } from 'vitest';
import { expectFixed, expectFound, races } from './races.ts';

describe.each(races)('%s', (folder, finding) => {
  it('has a bug that the default faults show within 50 seeds', () => expectFound(folder, finding));
});

it.each(['checkout', 'races/job-twice'])('%s passes a sample of seeds with its fix', (folder) => expectFixed(folder, 3));
