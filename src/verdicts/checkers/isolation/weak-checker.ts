/** Decides read atomic and causal consistency of registers exactly (weak-levels.ts), and describes a violation. */
import { Meter } from '../budget.ts';
import type { CheckResult } from '../checker.ts';
import { findCycles } from './cycles.ts';
import type { Dependencies } from './dependencies.ts';
import { WW } from './graph.ts';
import type { Access } from './rw-register.ts';
import type { Transactions } from './transactions.ts';
import { type Inference, type WeakDependencies, type WeakLevel, weakDependencies } from './weak-levels.ts';
import { TransactionTeller } from './words.ts';

/** Describes the violation in `weak`. */
function tellClash(
  transactions: Transactions,
  weak: WeakDependencies,
  level: WeakLevel,
  base: Pick<CheckResult, 'anomalies' | 'stats'>,
): CheckResult {
  const teller = new TransactionTeller(transactions);
  const kind = level === 'causal' ? 'causal-violation' : 'fractured-read';
  const because = ({ t, key, seen, other }: Inference): string => {
    const what = seen < 0 ? 'the initial value' : `what ${teller.name(seen)} wrote`;
    return `${teller.name(t)} had ${teller.name(other)} in sight, which wrote ${teller.key(key)}, and read ${what}`;
  };
  const members = new Set<number>();
  const why: string[] = [];
  if (weak.clash !== 'cycle' && weak.clash !== null) {
    for (const t of [weak.clash.other, weak.clash.t]) members.add(t);
    why.push(because(weak.clash));
  } else {
    const [cycle] = findCycles(weak.graph, new Meter({ steps: 1e7, bytes: 2 ** 30, expired: () => false }));
    for (const step of cycle?.steps ?? []) {
      members.add(step.from);
      const inference = step.kind === WW ? weak.inferences.get(`${step.from},${step.to}`) : undefined;
      if (inference !== undefined) members.add(inference.t);
      why.push(
        inference === undefined
          ? teller.step(step)
          : `${teller.name(step.from)} comes before ${teller.name(step.to)}: ${because(inference)}`,
      );
    }
  }
  const operations = [...members].sort((x, y) => x - y);
  const message = why.join('; ');
  const story = [...operations.map((t) => teller.line(t)), ...why];
  return {
    verdict: 'violation',
    anomalies: [{ kind, message, operations }, ...base.anomalies],
    counterexample: { operations, story },
    stats: base.stats,
  };
}

/** null if the level holds. Precondition: the certain dependencies alone contain no forbidden anomaly. */
export function weaklyBroken(
  transactions: Transactions,
  found: Dependencies & { readonly accesses?: readonly Access[] },
  level: WeakLevel,
  meter: Meter,
  base: Pick<CheckResult, 'anomalies' | 'stats'>,
): CheckResult | null {
  const weak = weakDependencies(transactions, found, found.accesses ?? [], level, meter);
  if (weak === null) {
    const reason = `${meter.exhausted}: what each transaction saw was not worked out`;
    return { verdict: 'unknown', ...base, counterexample: null, reason };
  }
  return weak.clash === null ? null : tellClash(transactions, weak, level, base);
}
