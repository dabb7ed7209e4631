/** The stages of the bank exercise. n2 and n3 are the tellers, and a round trip to the log takes about 40 ms. */
import type { Random } from '../../base/core/index.ts';
import type { Fault, ScriptedOperation } from '../../verdicts/scenario/index.ts';
import type { Stage } from './exercise.ts';

const ROUND_MS = 400;
const ROUNDS = 8;
const LATE_MS = 8 * 24 * 3_600_000;
const accounts = ['ann', 'bob'];
const allKinds = ['deposit', 'withdraw', 'transfer'];

/** In each round, the tellers get `atOnce` commands at the same moment. Few amounts make equal commands and empty accounts likely. */
function commands(random: Random, kinds: readonly string[], atOnce = 1, rounds = ROUNDS): readonly ScriptedOperation[] {
  return Array.from({ length: rounds * atOnce }, (_, i) => {
    const [f, account] = [i < 2 ? 'deposit' : random.pick(kinds), random.pick(accounts)];
    const payee = f === 'transfer' ? ` to ${accounts.find((other) => other !== account)}` : '';
    const atMs = 50 + Math.floor(i / atOnce) * ROUND_MS;
    return { atMs, node: `n${2 + (i % 2)}`, f, key: `#${i + 1} ${account}${payee}`, value: random.pick([50, 100]) };
  });
}

/** The run is long enough for every command to end, or to use up its calls. */
const script = (operations: readonly ScriptedOperation[], faults: readonly Fault[] = []): ReturnType<Stage['draw']> => ({
  nodes: 3,
  durationMs: Math.max(...operations.map(({ atMs }) => atMs)) + 12_000,
  operations: operations.toSorted((a, b) => a.atMs - b.atMs),
  faults,
});

/** Five withdrawals at once, with money for `covered` of them. The last covered one is decided after `covered` - 1 conflicts. */
function bankRun(covered: number): readonly ScriptedOperation[] {
  const withdrawals = [2, 3, 4, 5, 6].map((id) => ({
    atMs: ROUND_MS,
    node: `n${2 + (id % 2)}`,
    f: 'withdraw',
    key: `#${id} ann`,
    value: 50,
  }));
  return [{ atMs: 50, node: 'n2', f: 'deposit', key: '#1 ann', value: 50 * covered }, ...withdrawals];
}

/** Transfers between all pairs of three accounts, also from each to itself. */
function allTransfers(random: Random): readonly ScriptedOperation[] {
  const names = [...accounts, 'anna'];
  const keys = [...names, ...names.flatMap((from) => names.map((to) => `${from} to ${to}`))];
  return keys.map((key, i) => ({
    atMs: 50 + i * ROUND_MS,
    node: 'n2',
    key: `#${i + 1} ${key}`,
    ...(i < names.length ? { f: 'deposit', value: 500 } : { f: 'transfer', value: random.pick([50, 100]) }),
  }));
}

/** The first command comes again after many others, and days later. The ids count down, so `#1` follows `#10`. */
function lateRetry(): readonly ScriptedOperation[] {
  const deposit = (id: number, atMs: number): ScriptedOperation => ({ atMs, node: 'n2', f: 'deposit', key: `#${id} ann`, value: 50 });
  const count = 120;
  const first = Array.from({ length: count }, (_, i) => deposit(count - i, 50 + i * ROUND_MS));
  return [...first, deposit(count + 1, LATE_MS), deposit(count, LATE_MS + ROUND_MS)];
}

/** n2 finds too little money, and its next call is slow. Meanwhile the money arrives, and n3 books a retry. */
function overtakenRefusal(): ReturnType<Stage['draw']> {
  const withdrawal = { f: 'withdraw', key: '#1 ann', value: 50 };
  const operations = [
    { ...withdrawal, node: 'n2', atMs: 50 },
    { atMs: 200, node: 'n3', f: 'deposit', key: '#2 ann', value: 100 },
    { ...withdrawal, node: 'n3', atMs: 200 + ROUND_MS },
    { ...withdrawal, node: 'n3', atMs: 2500 },
  ];
  return script(operations, [{ fault: 'delay', minMs: 1500, maxMs: 1500, links: ['n2->n1'], atMs: 65, forMs: 100 }]);
}

export const bankStages: readonly Stage[] = [
  {
    title: 'Deposits and withdrawals',
    hint: 'Read the log, add the account up, and append a withdrawal only if the money is there. An account may reach 0.',
    runs: 10,
    draw: (random) => script(commands(random, ['deposit', 'withdraw'])),
  },
  {
    title: 'Transfers',
    hint: 'A teller can crash between two appends. Both sides of a transfer belong in one. They may name the same account.',
    runs: 11,
    draw: (random, run) => script(run < 10 ? commands(random, allKinds) : allTransfers(random)),
  },
  {
    title: 'Past balances',
    hint: 'A past balance is the same sum over fewer events: those up to and including `atMs`.',
    runs: 10,
    draw(random) {
      const atMs = ROUNDS * ROUND_MS;
      return script([
        ...commands(random, allKinds),
        ...accounts.map((key) => ({ atMs, node: 'n3', f: 'balance', key, value: random.below(atMs) })),
      ]);
    },
  },
  {
    title: 'Two tellers at once',
    hint: 'The log can grow between your read and your append. Pass the length that you read, and decide again for as long as the append fails.',
    runs: 48,
    draw(random, run) {
      if (run >= 46) return script(commands(random, ['deposit'], 24, 1));
      if (run >= 40) return script(bankRun(2 + (run % 3)));
      // In a rush, one command loses several races in a row.
      if (run >= 36) return script(commands(random, ['deposit'], 6, 1));
      // A lag lets one teller's append fall between any two calls of the other.
      const mostLagMs = run < 12 ? 0 : 100;
      return script(commands(random, allKinds, 2).map((each) => ({ ...each, atMs: each.atMs + random.between(0, mostLagMs) })));
    },
  },
  {
    title: 'A teller crashes, and customers retry',
    hint: 'A retry has the same id, and may reach the other teller at any time. Only the log can say that a command is done already.',
    runs: 32,
    draw(random, run) {
      if (run === 30) return overtakenRefusal();
      if (run === 31) return script(lateRetry());
      // A short lag lets the first booking fall between any two calls of the retry.
      const drawLagMs = (): number => (run < 20 ? random.pick([0, 0, 200, 600, ROUNDS * ROUND_MS]) : random.between(0, 120));
      const first = commands(random, allKinds);
      const retries = first.map((each) => ({
        ...each,
        node: each.node === 'n2' ? 'n3' : 'n2',
        atMs: each.atMs + drawLagMs(),
      }));
      const { node, atMs } = random.pick(first);
      return script([...first, ...retries], [{ fault: 'kill', node, atMs: atMs + random.between(20, 80), forMs: 100 }]);
    },
  },
];
