import { expect, test } from 'vitest';
import { type Effects, type Input, StateNode } from '../../base/core/index.ts';
import { defineProtocol } from '../definition/define-protocol.ts';

type Change = { readonly key: number; readonly value: number };

type Values = { [key: number]: number };

/** Answers from its own copy and tells the others later. */
class Copies extends StateNode<{ values: Values }, Change> {
  readonly others: readonly number[];
  constructor(others: readonly number[], values: Values = {}) {
    super({ values });
    this.others = others;
  }
  step(input: Input<Change, never>, out: Effects<Change, never, never>): void {
    const { values } = this.state;
    if (input.kind === 'message') values[input.message.key] = input.message.value;
    if (input.kind !== 'request') return;
    const { id, session, op, mode } = input.request;
    const { key, value } = op as Change;
    if (mode === 'write') {
      values[key] = value;
      for (const other of this.others) out.send(other, { key, value }, 0);
    }
    out.reply(input.from, { id, session, outcome: 'ok', value: values[key] ?? null });
  }
}

class Counting extends Copies {
  seen = 0;
  override step(...args: Parameters<Copies['step']>): void {
    this.seen++;
    super.step(...args);
  }
}

class Listing extends Copies {
  readonly seen: string[] = [];
  override step(...args: Parameters<Copies['step']>): void {
    this.seen.push(args[0].kind);
    super.step(...args);
  }
}

class Hidden extends Copies {
  #nothing(): void {}
  override step(...args: Parameters<Copies['step']>): void {
    this.#nothing();
    super.step(...args);
  }
}

/** What the exploration of two such nodes finds, in words. */
function explored(create: (others: readonly number[]) => Copies): string {
  const protocol = defineProtocol({
    name: 'copies',
    create: (id, peers) => create(peers.filter((peer) => peer !== id)),
    survives: ['delay'],
  });
  const { violation } = protocol.explore({ nodes: 2, mutant: undefined, seed: 1, onPart: () => {}, expired: () => false });
  return `${violation?.property}: ${violation?.path.at(-1)?.state}`;
}

test('a read that misses a write is found, and a write may be answered with anything', () => {
  expect(explored((others) => new Copies(others))).toMatch(/^linearizability: .*explains that \{"f":"read","key":0\} is answered null/);
});

test.each([
  ['a number', Counting],
  ['a list', Listing],
  ['a member with #', Hidden],
])('what changes outside of `state` is reported: %s', (_what, Node) => {
  expect(explored((others) => new Node(others))).toMatch(
    /^no-broken-invariant: .*TypeError: .* \(a StateNode changes only its `state`, and has no # members\)$/,
  );
});

test.each([
  ['a Map', new Map()],
  ['undefined', { 1: undefined }],
])('a state that is not plain is refused: %s', (what, values) => {
  expect(() => explored((others) => new Copies(others, values as object as Values))).toThrow(
    `the state of Copies contains ${what}: use objects, lists`,
  );
});
