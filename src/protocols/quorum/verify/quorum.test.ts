import { describe, expect, it } from 'vitest';
import { campaign } from '../../../simulator/index.ts';
import { QuorumInvariants } from './invariants.ts';
import { quorum } from './quorum.ts';

describe('the store without a leader', () => {
  it('loses no write, and its replicas come together after all faults', () => {
    const { failures, coverage } = campaign({ subject: quorum.subject(), seeds: 8 });
    expect(failures.map(({ seed, result }) => [seed, result.violation?.message])).toEqual([]);
    expect(coverage.get('crash-lost-unsynced')).toBeGreaterThan(0);
  });

  it('no write is called lost once a server has lied, because the writes through that server are not seen', () => {
    const invariants = new QuorumInvariants(3);
    invariants.asked(1, { id: 1, session: 1, mode: 'write', op: { f: 'write', key: 0, value: 1 } });
    invariants.answered(1, 4, { id: 1, session: 1, outcome: 'ok', value: null });
    expect(() => invariants.finished()).toThrow('no-lost-write');
    invariants.lied(2);
    expect(() => invariants.finished()).not.toThrow();
  });
});
