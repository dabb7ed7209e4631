/** The stages of the cart exercise. Devices exchange their carts every 200 ms. */
import type { Random } from '../../base/core/index.ts';
import type { Fault, ScriptedOperation } from '../../verdicts/scenario/index.ts';
import type { Stage } from './exercise.ts';

const changes = (random: Random, count: number, everyMs: number, devices: number, kinds: readonly string[]): readonly ScriptedOperation[] =>
  Array.from({ length: count }, (_, i) => ({
    atMs: 50 + i * everyMs,
    node: `n${1 + random.below(devices)}`,
    f: random.pick(kinds),
    key: random.pick(['milk', 'eggs']),
  }));

const mixed = ['add', 'add', 'remove'];
const offline = (atMs: number): Fault => ({ fault: 'partition', shape: 'isolate', node: 'n2', atMs, forMs: 600 });

export const cartStages: readonly Stage[] = [
  {
    title: 'One device adds and removes',
    hint: '`add` adds one unit, and `remove` takes all units of the item away. An item can be added again after that.',
    runs: 10,
    draw: (random) => ({ nodes: 1, durationMs: 1000, operations: changes(random, 8, 100, 1, mixed) }),
  },
  {
    title: 'A second device gets copies',
    hint: 'The same cart arrives again and again, and may be older than yours. Which operation on two numbers does not mind either?',
    runs: 5,
    draw: (random) => ({ nodes: 2, durationMs: 1200, operations: changes(random, 4, 200, 1, ['add']) }),
  },
  {
    title: 'Both add while offline',
    hint: 'One number cannot say whether two devices hold the same unit or one each. What if only one device ever raised each number?',
    runs: 10,
    draw: (random) => ({ nodes: 2, durationMs: 1200, faults: [offline(10)], operations: changes(random, 5, 100, 2, ['add']) }),
  },
  {
    title: 'A removal reaches the other device',
    hint: 'To a merge, an entry that you deleted looks like one that you have not heard of yet. Record the removal as something that grows.',
    runs: 10,
    draw: (random) => ({ nodes: 2, durationMs: 2000, operations: changes(random, 8, 200, 2, mixed) }),
  },
  {
    title: 'Changes cross each other',
    hint: 'A removal covers the units that its device had seen, and no others. Two devices may remove the very same units.',
    runs: 20,
    draw: (random) => ({ nodes: 2, durationMs: 1600, faults: [offline(450)], operations: changes(random, 12, 100, 2, mixed) }),
  },
  {
    title: 'Three devices on a bad network',
    hint: 'Carts arrive late, out of order and by way of a third device. A device that restarts has nothing but its cart.',
    runs: 20,
    draw: (random, run) => ({
      nodes: 3,
      durationMs: 2400,
      // In the last runs, counts reach two digits and removals pile up.
      operations: run < 17 ? changes(random, 20, 80, 3, mixed) : changes(random, 80, 20, 2, [...mixed, 'add', 'add']),
      faults: [
        { fault: 'loss', rate: 0.3, atMs: 0, forMs: 1600 },
        { fault: 'delay', minMs: 0, maxMs: 500, atMs: 0, forMs: 1600 },
        { fault: 'reorder', rate: 0.5, atMs: 0, forMs: 1600 },
        { fault: 'restart', node: 'n1', atMs: random.between(300, 1400) },
      ],
    }),
  },
];
