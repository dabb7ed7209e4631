/** A statement of SQL from its text to its result, whatever protocol carries it. */
import { afterDuplicateKey, type Exchange, MOST_ROWS, oneLine, type StatementTraits } from '../../wire/index.ts';
import { accessesOf, type ExactValues, type StatementResult } from './access.ts';
import { controlOf, isolationOf, mainVerbOf, orderKeyOf, transactionTraitsOf } from './control.ts';
import { NAMED_LOCK_FUNCTIONS, SHARED_STATE_FUNCTIONS } from './functions.ts';
import { indexOf } from './items.ts';
import type { Output, Statement } from './scope.ts';
import { statementInWords, type Token, tokensOf, valueInWords } from './text.ts';

const LONGEST_STATEMENT = 300;
const LONGEST_RESULT = 120;

export type Values = readonly (string | null)[];

/** Parameters or a row: as people read them, and as accesses have them. */
export interface DecodedValues {
  readonly values: Values;
  readonly exact: ExactValues;
}

export const NO_VALUES: DecodedValues = { values: [], exact: [] };

export interface Completion {
  readonly originsIn?: (statement: Statement) => readonly Output[];
  /** Of the columns. */
  readonly names: readonly string[];
  /** The rows that it has returned or changed, if the server counts them. */
  readonly count: number | undefined;
  readonly changesRows: boolean;
  /** The server has rolled the transaction back. */
  readonly isRolledBack?: boolean;
}

function traitsOf(tokens: readonly Token[], statements: readonly Statement[], text: string): Pick<Exchange, 'traits' | 'usesNoData'> {
  const functions = statements.flatMap((statement) => statement.functions);
  const [verb, orderKey] = [mainVerbOf(tokens), orderKeyOf(tokens)];
  const usesTable = statements.some(({ uses, isUnknown }) => isUnknown || uses.length > 0);
  const usesOtherData = usesTable || /^(NOTIFY|(UN)?LISTEN)$/.test(verb) || functions.some((name) => SHARED_STATE_FUNCTIONS.has(name));
  const usesNamedLock = functions.some((name) => NAMED_LOCK_FUNCTIONS.has(name));
  const traits: StatementTraits = {
    verb,
    ...(functions.length > 0 && { functions: [...new Set(functions)] }),
    ...transactionTraitsOf(text),
    ...(usesNamedLock && !usesOtherData && { usesNamedLock }),
    ...(orderKey !== undefined && { orderKey }),
    ...(statements.some(({ locksBeforeWriting }) => locksBeforeWriting) && { locksBeforeWriting: true }),
    ...(functions.includes('sum') ? { aggregate: 'sum' } : functions.includes('count') && { aggregate: 'count' }),
    ...((functions.includes('lower') || functions.includes('upper') || indexOf(tokens, 'ilike') >= 0) && { ignoresCase: true }),
    ...(indexOf(tokens, '<>', '!=', 'exists') >= 0 && { asksAboutOtherRows: true }),
    ...(functions.includes('row_count') && { readsRowCount: true }),
  };
  return { traits, usesNoData: !usesOtherData && !usesNamedLock };
}

export class SqlExecution {
  readonly exchange: Exchange;
  readonly #statements: readonly Statement[];
  readonly #parameters: ExactValues;
  readonly #results: StatementResult[] = [];
  #rows: DecodedValues[] = [];
  #rowCount = 0;

  /** `sql` is the text of the `statements` in standard SQL. */
  constructor(sql: string, statements: readonly Statement[], { values, exact }: DecodedValues) {
    const tokens = tokensOf(sql, values);
    const text = statementInWords(tokens, LONGEST_STATEMENT);
    this.#statements = statements;
    this.#parameters = exact;
    this.exchange = {
      text,
      whole: JSON.stringify([sql, values]),
      result: null,
      failed: false,
      accesses: accessesOf(statements, exact),
      ...(statements.some(({ isUnknown }) => isUnknown) && { isUnknown: true }),
      ...traitsOf(tokens, statements, text),
      ...controlOf(text),
      ...isolationOf(text),
    };
  }

  get rowCount(): number {
    return this.#rowCount;
  }

  /** Only the first rows are read. */
  addRow(read: () => DecodedValues): void {
    if (this.#rowCount++ < MOST_ROWS) this.#rows.push(read());
  }

  complete({ names, originsIn, count, changesRows, isRolledBack = false }: Completion): void {
    const { exchange } = this;
    const first = this.#rows[0]?.values.map((value, i) => `${/^\w+$/.test(names[i] ?? '') ? `${names[i]} = ` : ''}${valueInWords(value)}`);
    const rows = `${count === 0 ? 'no' : count} ${count === 1 ? 'row' : 'rows'}${changesRows ? ' changed' : ''}`;
    const isRefused = exchange.control === 'commit' && isRolledBack;
    const head = isRefused ? 'rolled back' : count === undefined ? 'ok' : rows;
    const more = this.#rowCount > 1 ? '; ...' : '';
    exchange.result = oneLine(first === undefined ? head : `${head}: ${first.join(', ')}${more}`, LONGEST_RESULT);
    exchange.failed = isRefused;
    if (exchange.traits?.aggregate === 'count' && String(this.#rows[0]?.values) === '0') exchange.countsZero = true;
    [exchange.rowCount, exchange.changedRows] = [count, changesRows ? count : undefined];
    const statement = this.#statements[this.#results.length];
    // An unknown statement, such as CALL, may have several results.
    if (statement !== undefined && (this.#statements.length === 1 || !exchange.isUnknown)) {
      this.#results.push({ origins: originsIn?.(statement) ?? [], rows: this.#rows.map(({ exact }) => exact), count });
      if (statement === this.#statements.at(-1)) exchange.accesses = accessesOf(this.#statements, this.#parameters, this.#results);
    }
    [this.#rows, this.#rowCount] = [[], 0];
  }

  /** `isDuplicate`: it broke a unique index. */
  fail(code: string, message: string, isDuplicate: boolean): void {
    const { exchange } = this;
    exchange.result = oneLine(`error ${code}: ${message}`, LONGEST_RESULT);
    Object.assign(exchange, { failed: true, error: { code, message }, rowCount: undefined, changedRows: undefined });
    if (isDuplicate) exchange.accesses = exchange.accesses.map(afterDuplicateKey);
  }
}
