/** Functions of a definition that return an Error where they should throw it. */
import { expect, it } from 'vitest';
import { type Effects, type Input, InvariantViolation, StateNode } from '../../base/core/index.ts';
import { defineProtocol } from '../definition/define-protocol.ts';
import { Invariants } from '../definition/subject.ts';
import { explore } from '../explorer/explore.ts';
import type { Model } from '../explorer/model.ts';
import { walk } from '../explorer/walk.ts';
import { drawPlan } from '../plans/swarm.ts';
import { simulate } from '../run/simulate.ts';

class Acknowledging extends StateNode<object, never> {
  step(input: Input<never, never>, out: Effects<never, never, never>): void {
    if (input.kind === 'request') out.reply(input.from, { id: input.request.id, session: input.request.session, outcome: 'ok' });
  }
}

const protocol = (more: object) =>
  defineProtocol({ name: 'test', create: () => new Acknowledging({}), model: null, survives: [], ...more });

it.each(['stepped', 'asked', 'answered', 'finished'])('a violation that `%s` of the invariants returns fails the run', (method) => {
  const invariants = () => Object.assign(new Invariants(), { [method]: () => new InvariantViolation('balance', 'it is negative') });
  const subject = protocol({ invariants }).subject();
  expect(simulate(subject, drawPlan(subject, 1, { nodes: 1 })).violation?.invariant).toBe('balance');
});

it('an Error that a function of a protocol returns is thrown', () => {
  const subject = protocol({ mayStall: () => new Error('no excuse') }).subject();
  expect(() => subject.mayStall?.(undefined as never, undefined as never, [])).toThrow('no excuse');
});

it("an Error that the explorer's observer returns is thrown", () => {
  const observer = () => ({ invariants: ['balance'], initial: 0, observe: () => 0, key: () => '', broken: () => new Error('negative') });
  const request = { nodes: 1, mutant: undefined, seed: 1, walks: 5, onPart() {}, expired: () => false };
  expect(() => protocol({ explore: { observer } }).explore(request)).toThrow('negative');
});

it.each(['always', 'sometimes', 'terminal'] as const)('an Error that a property of the kind %s returns is thrown', (kind) => {
  const model: Model = {
    name: 'one state',
    width: 1,
    properties: [{ name: 'balance', kind, holds: () => new Error('negative') as never }],
    init: (out) => void out.copy(Int32Array.of(0)),
    actions() {},
    next() {},
    label: () => '',
    render: () => '',
  };
  expect(() => explore(model)).toThrow('negative');
  expect(() => walk(model, { strategy: 'random', walks: 1, depth: 5, seed: 1 })).toThrow('negative');
});
