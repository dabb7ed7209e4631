import { describe, expect, it } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { campaign } from '../../../simulator/index.ts';
import { swim } from './definition.ts';

describe('membership by gossip', () => {
  it('agrees on its members after all faults, and accuses nobody too early', () => {
    const { failures, coverage } = campaign({ subject: swim.subject(), seeds: byLevel({ test: 10, all: 40 }) });
    expect(failures.map(({ seed, result }) => [seed, result.violation?.message])).toEqual([]);
    expect(coverage.get('answered-back')).toBeGreaterThan(0);
  });
});
