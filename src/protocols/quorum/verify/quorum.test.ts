import { describe, expect, it } from 'vitest';
import { campaign } from '../../../simulation/index.ts';
import { quorum } from './quorum.ts';

describe('the store without a leader', () => {
  it('loses no write, and its replicas come together after all faults', () => {
    const { failures, coverage } = campaign({ subject: quorum.subject(), seeds: 8 });
    expect(failures.map(({ seed, result }) => [seed, result.violation?.message])).toEqual([]);
    expect(coverage.get('crash-lost-unsynced')).toBeGreaterThan(0);
  });
});
