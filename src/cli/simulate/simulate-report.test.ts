import { expect, it } from 'vitest';
import { shrunkInWords } from './simulate-report.ts';

it('a shrunk run that takes more steps than the first is not said to have shrunk to them', () => {
  const before = { nodes: 3, faults: 5, operations: 20, steps: 5180 };
  const after = { nodes: 3, faults: 1, operations: 2, steps: 8537 };
  expect(shrunkInWords({ before, after }, 2)).toBe('Shrunk to 3 of 3 nodes, 1 of 5 faults, 2 of 20 operations, in 2.0 s');
});
