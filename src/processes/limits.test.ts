import { expect, it } from 'vitest';
import type { Experiment, Outcome } from '../experiments/index.ts';
import { Limits, type ObservedRunner } from './limits.ts';
import type { RealProgram } from './program.ts';
import { Session } from './run/session.ts';

const PROGRAM = { services: [], databases: [], hosts: new Map(), mailHosts: [] } as unknown as RealProgram;

/** The limits of a session in which two calls of `buy` have got this status. */
function limitsAfter(kind: 'serial' | 'overlap', status: number, hit: object | null = null): Limits {
  const limits = new Limits(new Session(PROGRAM, { isFenced: true }), { observations: { hasGotPage: false } } as ObservedRunner);
  const calls = [1, 2].map((id) => ({ id, operation: 'buy' }));
  const answers = calls.map(({ id }) => ({ id, status, ok: status < 400 }));
  limits.observe({ calls, schedule: { kind } } as unknown as Experiment, { answers, hit } as unknown as Outcome);
  return limits;
}

it('a pair has overlapped if any worker has held one of its calls', () => {
  const limits = limitsAfter('overlap', 200);
  expect(limits.gaps).toEqual([expect.stringContaining('buy+buy never overlapped')]);
  limits.ofOtherSessions = [limitsAfter('overlap', 200, {}).ofSession];
  expect(limits.gaps).toEqual([]);
});

it('an operation that works on only some workers gives no pass', () => {
  const limits = limitsAfter('serial', 200);
  limits.ofOtherSessions = [limitsAfter('serial', 500).ofSession];
  expect(limits.gaps).toEqual([expect.stringContaining('buy succeeded on one worker and only failed on another')]);
});
