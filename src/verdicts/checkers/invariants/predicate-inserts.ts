/**
 * Anti-dependency cycles over predicates (Adya's G2; Jepsen's adya-g2). Two transactions each search two tables for a
 * key, and insert a row only if there is none. Under serializability at most one of them succeeds. Two acknowledged
 * inserts for one key are therefore a G2.
 */
import { OK } from '../../trace/index.ts';
import { Meter } from '../budget.ts';
import { Teller } from '../story.ts';
import { skipped } from '../versions.ts';
import { type Breach, conclude, onlyHas, operationChecker, rowsOf } from './rows.ts';

export const predicateInserts = operationChecker('adya-g2', (view, budget) => {
  const { history } = view;
  if (!onlyHas(history, ['insert'], ['insert'])) return skipped('adya-g2 is decided for inserts');
  const meter = new Meter(budget);
  const teller = new Teller(history, view.timed);
  const first = new Map<number, number>();
  const breaches: Breach[] = [];
  for (const row of rowsOf(history, ['insert'])) {
    if (history.status[row] !== OK || !meter.spend(1)) continue;
    const key = history.key[row] as number;
    const other = first.get(key);
    if (other === undefined) {
      first.set(key, row);
      continue;
    }
    const message = `${teller.process(other)} (at ${teller.end(other)}) and ${teller.process(row)} (at ${teller.end(row)}) both inserted for ${teller.key(key)}: neither saw the other`;
    breaches.push({ kind: 'G2', message, operations: [other, row] });
  }
  const stats = { keys: first.size, illegal: new Set(breaches.map(({ operations: [row] }) => row)).size };
  return conclude(view, breaches, stats, { open: meter.exhausted });
});
