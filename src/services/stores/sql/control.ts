/** What a SQL query does to its transaction and its session. These statements are the same in all dialects. */
import type { Exchange, StatementTraits } from '../../wire/index.ts';
import { split, wordOf } from './items.ts';
import { wordSet } from './scope.ts';
import { splitStatements, type Token, tokensOf } from './text.ts';

const CONTROL_VERBS = wordSet('begin start commit end rollback abort savepoint release set');
/** Utility statements that, like `CONTROL_VERBS`, take no snapshot. */
const OTHER_UTILITIES = wordSet('show lock listen notify');
const ISOLATION = /^(?:set|begin|start)\b.*isolation\W+(?:level\W+|to\W+)?(read|repeatable|serializable)/i;

const verbOf = (tokens: readonly Token[]): string => tokens.find(({ kind }) => kind === 'word')?.value ?? '';

export const verbOfSql = (statement: string): string => verbOf(tokensOf(statement));

export const isControl = (statement: string): boolean => CONTROL_VERBS.has(verbOfSql(statement));

/** Without the empty statements. */
export const statementsOfSql = (sql: string): readonly string[] => splitStatements(sql).filter((each) => verbOfSql(each) !== '');

export const verbsOf = (sql: string): readonly string[] => statementsOfSql(sql).map(verbOfSql);

export const isQuery = ({ verb = '' }: StatementTraits): boolean =>
  !CONTROL_VERBS.has(verb.toLowerCase()) && !OTHER_UTILITIES.has(verb.toLowerCase());

/** Returns why the commit cannot be delayed, or null if every verb is in `delayable`, a space-separated list. */
export function whyVerbsCannotWait(verbs: readonly string[], delayable: string): string | null {
  const other = verbs.find((verb) => !delayable.split(' ').includes(verb));
  return other === undefined ? null : `the commit of a query with ${other.toUpperCase()} cannot be delayed`;
}

/** The first verb that is not in `CONTROL_VERBS`. Falls back to the verb of the first statement. */
export function mainVerbOf(tokens: readonly Token[]): string {
  const verbs = split(tokens, ';').map((statement) => verbOf(statement as readonly Token[]));
  return (verbs.find((verb) => verb !== '' && !CONTROL_VERBS.has(verb)) ?? verbs.find(Boolean) ?? '').toUpperCase();
}

/** The words of the first ORDER BY, without values. */
export function orderKeyOf(tokens: readonly Token[]): string | undefined {
  const at = tokens.findIndex((token, i) => wordOf(token) === 'order' && wordOf(tokens[i + 1]) === 'by');
  if (at < 0) return undefined;
  const [clause = []] = split(tokens.slice(at + 2), 'for', 'limit', 'lock', 'on', ')', ';');
  return (clause as readonly Token[]).map(({ kind, value }) => (kind === 'value' ? '#' : value)).join(' ');
}

/** `text` is the display text of the query. */
export function controlOf(text: string): Pick<Exchange, 'control'> {
  if (/^(begin|start transaction|set transaction)\b.*(repeatable read|serializable)/i.test(text)) return { control: 'snapshot' };
  if (/^(begin|start transaction)\b(?!.*;\s*(commit|end)\b)/i.test(text)) return { control: 'begin' };
  if (/^(commit|end)\b/i.test(text)) return { control: 'commit' };
  return /^(rollback|abort)\b(?!.*\bto\b)/i.test(text) ? { control: 'rollback' } : {};
}

export function transactionTraitsOf(text: string): StatementTraits {
  if (/^begin (immediate|exclusive)/i.test(text)) return { beginsWith: 'lock' };
  if (/^start transaction\b.*consistent snapshot/i.test(text)) return { beginsWith: 'snapshot' };
  return /^(rollback|abort)\b/i.test(text) ? { undoesWrites: true } : {};
}

export function isolationOf(text: string): Pick<Exchange, 'isolation'> {
  const level = ISOLATION.exec(text)?.[1]?.toLowerCase();
  if (level === undefined) return {};
  const scope = /session|default_|tx_isolation/i.test(text) ? 'session' : /\stransaction_isolation/i.test(text) ? 'current' : 'transaction';
  return { isolation: { readsSnapshot: level !== 'read', ...(level === 'serializable' && { isSerializable: true }), scope } };
}
