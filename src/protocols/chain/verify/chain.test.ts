import { describe, expect, it } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { campaign } from '../../../simulator/index.ts';
import { chain } from './definition.ts';

describe('chain replication', () => {
  it('is linearizable while servers stop, restart and write slowly', () => {
    const { failures, coverage } = campaign({ subject: chain.subject(), seeds: byLevel({ test: 25, all: 100 }) });
    expect(failures.map(({ seed, result }) => [seed, result.violation?.message])).toEqual([]);
    expect(coverage.get('leader-crashed-writing')).toBeGreaterThan(0);
  });

  it('is seen in every run of a small world', () => {
    const { verdict, violation } = chain.explore({
      nodes: 2,
      mutant: undefined,
      seed: 1,
      walks: 50,
      onPart: () => {},
      expired: () => false,
    });
    expect([violation, verdict]).toEqual([null, 'pass']);
  });

  it('takes a server that is cut off for stopped, which it does not survive', () => {
    const { failures } = campaign({ subject: { ...chain.subject(), tolerates: () => ['partition'] }, seeds: 100 });
    expect(failures[0]?.result.violation?.invariant).toBe('linearizability');
  });
});
