import { expect, it } from 'vitest';
import type { Experiment, Outcome } from '../experiments/index.ts';
import { Limits, type ObservedRunner } from './limits.ts';
import type { RealProgram } from './program.ts';
import { Session } from './run/session.ts';

const PROGRAM = { services: [], setup: [], databases: [], hosts: new Map(), mailHosts: [] } as unknown as RealProgram;

/** The limits of a session in which two calls of `buy` have got this status. */
function limitsAfter(kind: 'serial' | 'overlap', status: number, hit: object | null = null): Limits {
  const limits = new Limits(new Session(PROGRAM, { isFenced: true }), { observations: { hasGotPage: false } } as ObservedRunner);
  const calls = [1, 2].map((id) => ({ id, operation: 'buy' }));
  const answers = calls.map(({ id }) => ({ id, status, ok: status < 400 }));
  limits.observe({ calls, schedule: { kind } } as unknown as Experiment, { changes: [], steps: [], answers, hit } as unknown as Outcome);
  return limits;
}

it('a pair has overlapped if any worker has held one of its calls', () => {
  const limits = limitsAfter('overlap', 200);
  expect(limits.gaps).toEqual([expect.stringContaining('buy+buy never overlapped')]);
  limits.ofOtherSessions = [limitsAfter('overlap', 200, { step: { signature: '' } }).ofSession];
  expect(limits.gaps).toEqual([]);
});

it('an operation that works on only some workers gives no pass', () => {
  const limits = limitsAfter('serial', 200);
  limits.ofOtherSessions = [limitsAfter('serial', 500).ofSession];
  expect(limits.gaps).toEqual([expect.stringContaining('buy succeeded on one worker and only failed on another')]);
});

function overlap(limits: Limits, label: string, loginLock?: Outcome['loginLock']): void {
  const calls = label.split('+').map((operation, instance) => ({ id: instance + 1, operation, instance }));
  limits.observe(
    { calls, schedule: { kind: 'overlap' } } as unknown as Experiment,
    { changes: [], steps: [], answers: [], hit: { step: { signature: '' } }, loginLock } as unknown as Outcome,
  );
}

it('an operation behind the lock of its login gives no pass until it has overlapped with another login', () => {
  const limits = limitsAfter('serial', 200);
  overlap(limits, 'buy+buy', 'seen');
  overlap(limits, 'buy+buy');
  expect(limits.gaps).toEqual([expect.stringContaining('buy never overlapped with another request')]);
  overlap(limits, 'buy+buy2');
  expect(limits.gaps).toEqual([]);
  expect(limits.notTested).toContainEqual(expect.stringContaining('races of two users in buy+buy,'));
});

it('an unexplained wait counts only if it comes in every overlap of the pair', () => {
  const limits = limitsAfter('serial', 200);
  overlap(limits, 'buy+buy', 'possible');
  expect(limits.gaps).toHaveLength(1);
  overlap(limits, 'buy+buy');
  expect(limits.gaps).toEqual([]);
});
