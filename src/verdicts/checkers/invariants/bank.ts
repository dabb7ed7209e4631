/**
 * Bank (from Jepsen): transfers move amounts between accounts, so every read of all accounts must show the same total. A
 * read is a map from account to balance, or a list of balances. The expected total is the given one, else that of the
 * trace's initial value, else that of the first read. Negative balances are violations unless they are allowed. Reads
 * with an unknown outcome are ignored.
 */
import { checkFields, type OptionFields, type Value } from '../../../base/core/index.ts';
import { OK, type TraceView } from '../../trace/index.ts';
import { Meter } from '../budget.ts';
import type { Budget, Checker, CheckResult } from '../checker.ts';
import { showValue, Teller } from '../story.ts';
import { skipped } from '../versions.ts';
import { answerOf, type Breach, conclude, operationChecker, rowsOf } from './rows.ts';

export interface BankBounds {
  readonly total?: number;
  /** Allows negative balances. Default false: a negative balance is a violation. */
  readonly negativeBalances?: boolean;
  /** @deprecated The opposite of `negativeBalances`. */
  readonly noNegative?: boolean;
}

const BANK_FIELDS: OptionFields<BankBounds> = {
  total: 'refuse',
  negativeBalances: 'refuse',
  noNegative: 'refuse',
};

/**
 * The balances by account; null if the value is neither a map nor a list. Maps from EDN whose keys are not texts are
 * `$map` pairs.
 */
export function balancesOf(value: Value): ReadonlyMap<string, Value> | null {
  if (value === null || typeof value !== 'object' || value instanceof Uint8Array) return null;
  if (Array.isArray(value)) return new Map((value as readonly Value[]).map((balance, account) => [String(account), balance]));
  const map = value as { readonly [account: string]: Value };
  const pairs = map.$map;
  if (!Array.isArray(pairs)) return new Map(Object.entries(map));
  return new Map((pairs as readonly (readonly [Value, Value])[]).map(([account, balance]) => [showValue(account), balance]));
}

/** Recognises a bank by its reads: maps of numbers, most of them with the same total. */
export function looksLikeBalances(answers: readonly Value[]): boolean {
  const totals = new Map<number, number>();
  for (const answer of answers) {
    const balances = Array.isArray(answer) ? null : balancesOf(answer);
    const total = balances === null || balances.size < 2 ? null : sum(balances);
    if (total === null) return false;
    totals.set(total, (totals.get(total) ?? 0) + 1);
  }
  return 2 * Math.max(0, ...totals.values()) > answers.length;
}

export function bankWith(bounds: BankBounds): Checker {
  checkFields('bankWith', bounds, BANK_FIELDS);
  return operationChecker('bank', (view, budget) => check(view, budget, bounds));
}

export const bank: Checker = bankWith({});

function check(view: TraceView, budget: Budget, bounds: BankBounds): CheckResult {
  const { history } = view;
  const reads = rowsOf(history, ['read']).filter((row) => answerOf(history, row) !== undefined);
  if (!history.functions.includes('transfer') && reads.every((row) => balancesOf(answerOf(history, row) as Value) === null))
    return skipped('a bank has transfers, and reads of all balances');
  const teller = new Teller(history, view.timed);
  const meter = new Meter(budget);
  const overdrawn = bounds.negativeBalances ?? bounds.noNegative === false;
  const first = balancesOf((view.header.initial ?? null) as Value);
  let total = bounds.total ?? (first === null ? null : sum(first));
  let accounts = first === null ? null : [...first.keys()].sort().join();
  /** The read with which the others are compared, if no expected total is known. */
  let model = -1;
  const breaches: Breach[] = [];
  let judged = 0;
  for (const row of reads) {
    const balances = balancesOf(answerOf(history, row) as Value);
    if (!meter.spend(1 + (balances?.size ?? 0))) break;
    judged++;
    const say = (kind: string, why: string, more: readonly number[] = []): void => {
      breaches.push({
        kind,
        message: `${teller.server(row)} ${teller.action(row)} at ${teller.begin(row)}: ${why}`,
        operations: [...more, row],
      });
    };
    if (balances === null || [...balances.values()].some((balance) => typeof balance !== 'number')) {
      say('no-balance', 'not every account has a balance');
      continue;
    }
    const names = [...balances.keys()].sort().join();
    const read = sum(balances) as number;
    const compared = model >= 0 ? [model] : [];
    if (accounts === null || total === null) {
      accounts ??= names;
      total ??= read;
      model = row;
    }
    if (names !== accounts) say('wrong-accounts', `accounts ${names}, not ${accounts}`, compared);
    else if (read !== total)
      say('wrong-total', `the total is ${read}, not ${total}`, bounds.total === undefined && first === null ? compared : []);
    const [account] = [...balances].find(([, balance]) => (balance as number) < 0) ?? [];
    if (!overdrawn && account !== undefined) say('negative-balance', `account ${account} is overdrawn`);
  }
  const transfers = rowsOf(history, ['transfer']).filter((row) => history.status[row] === OK).length;
  const stats = { reads: judged, transfers, wrongReads: breaches.length, total: total ?? 0 };
  const nothing = reads.length === 0 ? 'nobody read the balances' : null;
  return conclude(view, breaches, stats, {
    open: meter.exhausted === null ? nothing : `${meter.exhausted} after ${judged} of ${reads.length} reads`,
  });
}

/** null if a balance is not a number. */
function sum(balances: ReadonlyMap<string, Value>): number | null {
  let all = 0;
  for (const balance of balances.values()) {
    if (typeof balance !== 'number') return null;
    all += balance;
  }
  return all;
}
