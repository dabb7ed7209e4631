/**
 * Long fork: two readers see two writes in different orders. Snapshot isolation forbids it, parallel snapshot isolation
 * allows it (Sovran et al. 2011; Jepsen's long-fork). Every key is written once, and transactions read groups of keys.
 * Of two reads of one group, one must contain everything that the other shows. Sorted by size, the reads must therefore
 * form a chain.
 */
import { getOrCreate, type Value } from '../../../base/core/index.ts';
import { FAIL } from '../../trace/index.ts';
import { Meter } from '../budget.ts';
import { READ, transactionModelOf, transactionsOf } from '../isolation/transactions.ts';
import { TransactionTeller } from '../isolation/words.ts';
import { skipped } from '../versions.ts';
import { type Breach, conclude, operationChecker } from './rows.ts';

/** The reads of one transaction: the keys that it read, and which of them had been written. */
interface Sight {
  readonly t: number;
  readonly seen: ReadonlySet<number>;
}

export const longFork = operationChecker('long-fork', (view, budget) => {
  if (transactionModelOf(view) !== 'rw-register') return skipped('long forks are looked for in transactions that read and write registers');
  const meter = new Meter(budget);
  const transactions = transactionsOf(view, 'rw-register');
  const { count, from, kind, key, value, row, history } = transactions;
  const teller = new TransactionTeller(transactions);
  const initial = (view.header.initial ?? null) as Value;
  const writers = new Map<number, number>();
  let repeated = 0;
  const groups = new Map<string, Sight[]>();
  for (let t = 0; t < count; t++) {
    const read = new Set<number>();
    const seen = new Set<number>();
    const own = new Set<number>();
    for (let i = from[t] as number; i < (from[t + 1] as number); i++) {
      const k = key[i] as number;
      if (kind[i] !== READ) {
        own.add(k);
        if (history.status[row[t] as number] === FAIL) continue;
        if (writers.has(k)) repeated++;
        writers.set(k, t);
      } else if (value[i] !== undefined && !own.has(k)) {
        read.add(k);
        if (value[i] !== initial) seen.add(k);
      }
    }
    if (read.size < 2) continue;
    const name = [...read].sort((x, y) => x - y).join();
    getOrCreate(groups, name, () => []).push({ t, seen });
  }
  const breaches: Breach[] = [];
  for (const group of groups.values()) {
    group.sort((x, y) => x.seen.size - y.seen.size);
    for (let i = 1; i < group.length; i++) {
      const [one, other] = [group[i - 1] as Sight, group[i] as Sight];
      if (!meter.spend(1 + one.seen.size)) break;
      const missed = [...one.seen].find((k) => !other.seen.has(k));
      if (missed === undefined) continue;
      const hidden = [...other.seen].find((k) => !one.seen.has(k)) as number;
      const [x, y] = [teller.key(missed), teller.key(hidden)];
      const message = `${teller.name(one.t)} saw the write of ${x} and not that of ${y}, ${teller.name(other.t)} saw that of ${y} and not that of ${x}`;
      breaches.push({ kind: 'long-fork', message, operations: [one.t, other.t].map((t) => row[t] as number) });
    }
  }
  const stats = { groups: groups.size, reads: [...groups.values()].reduce((sum, { length }) => sum + length, 0), forks: breaches.length };
  if (repeated > 0)
    return conclude(view, [], stats, {
      open: `${repeated} writes are of a key that had been written before: a read does not identify its write`,
    });
  return conclude(view, breaches, stats, { open: meter.exhausted });
});
