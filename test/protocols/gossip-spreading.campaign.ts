import { describe, expect, it, test } from 'vitest';
import type { Value } from '../../src/base/core/index.ts';
import { AddWinsSet, Counter, latticeOf } from '../../src/libraries/crdt/index.ts';
import { type Lattice, Spreading } from '../../src/protocols/gossip/index.ts';
import { antiEntropy, gossip, rumours } from '../../src/protocols/gossip/verify/index.ts';
import { differs } from '../../src/protocols/gossip/verify/testing.ts';
import { campaign } from '../../src/simulator/index.ts';

describe.each([gossip, rumours, antiEntropy])('$name', (protocol) => {
  it('comes to rest after all faults, and nothing acknowledged is forgotten', () => {
    const { failures } = campaign({ subject: protocol.subject(), seeds: 15 });
    expect(failures.map(({ seed, result }) => [seed, result.violation?.message])).toEqual([]);
  });
});

it('rumours alone miss replicas for good', () => {
  const { failures } = campaign({ subject: { ...rumours.subject(), differs }, seeds: 10 });
  expect(failures[0]?.result.violation?.message).toContain('hold different data');
});

const amount = (op: Value): number => ((op as { readonly value?: number }).value ?? 0) % 7;

const types: readonly (readonly [string, Lattice])[] = [
  [
    'counters',
    latticeOf(
      (replica) => new Counter(replica),
      (counter, op) => void counter.add(amount(op)),
    ),
  ],
  [
    'sets',
    latticeOf(
      (replica) => new AddWinsSet<number>(replica),
      (set, op) => void (amount(op) < 3 ? set.delete(amount(op) + 3) : set.add(amount(op))),
    ),
  ],
];

test.each(types)('replicated %s come together over gossip', (_name, lattice) => {
  const config = { lattice, fanout: 2, rounds: 3, roundUs: 10_000, exchangeUs: 200_000 };
  const subject = {
    ...gossip.subject(),
    invariants: undefined,
    create: (id: number, peers: readonly number[]) => new Spreading(id, peers, config),
    differs,
  };
  const { failures } = campaign({ subject: subject as never, seeds: 15 });
  expect(failures.map(({ seed, result }) => [seed, result.violation?.message])).toEqual([]);
});
