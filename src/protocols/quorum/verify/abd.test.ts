import { describe, expect, it } from 'vitest';
import { campaign } from '../../../simulator/index.ts';
import { abd } from './abd.ts';

describe('ABD registers', () => {
  it('are linearizable while a minority fails', () => {
    const { failures, coverage } = campaign({ subject: abd.subject(), seeds: 20 });
    expect(failures.map(({ seed, result }) => [seed, result.violation?.message])).toEqual([]);
    expect(coverage.get('crash-lost-unsynced')).toBeGreaterThan(0);
  });

  it('are seen in every run of a small world', () => {
    const request = { nodes: 3, mutant: undefined, seed: 1, walks: 50, onPart: () => {}, expired: () => false };
    const { verdict, violation } = abd.explore(request);
    expect([violation, verdict]).toEqual([null, 'pass']);
  });
});
