/**
 * The query that reads one page of events. Each selection reads from the index that fits it, in order and only as far as
 * the page goes, so a long history is never sorted.
 */
import { type Filter, type Selection, type Span, selectionsOf } from './event.ts';

export type Parameter = string | number;

export interface Statement {
  /** With `?` for each parameter. */
  readonly text: string;
  readonly parameters: readonly Parameter[];
}

const MAX_VERSION = 2 ** 31 - 1;

/** What differs between databases. */
export interface Dialect {
  /** Stands before the names of tables. */
  readonly schema: string;
  /** The columns of a result: those of a `StoredRow`, then what checks it. */
  readonly columns: string;
  /** The columns that order all events, which `events` and `tags` have. */
  readonly order: readonly string[];
  /** The column that orders one stream. */
  readonly streamOrder: string;
  /** The conditions for `after` and `upTo` on a table. `stream`: the events are read from the index of that stream. */
  range(table: string, span: Span, stream: string | undefined): readonly Statement[];
}

export const rowColumns = ['position', 'stream', 'version', 'type', 'time', 'data', 'more', 'checksum']
  .map((name) => `events.${name}`)
  .join(', ');

export const sql = (text: string, ...parameters: readonly Parameter[]): Statement => ({ text, parameters });

const joined = (parts: readonly Statement[], operator: 'AND' | 'OR'): Statement => ({
  text: parts.length === 0 ? String(operator === 'AND') : `(${parts.map(({ text }) => text).join(` ${operator} `)})`,
  parameters: parts.flatMap(({ parameters }) => parameters),
});

const isSameEvent = ({ order }: Dialect, table: string): string => order.map((name) => `${table}.${name} = events.${name}`).join(' AND ');

function matching({ stream, types, tags = [] }: Selection, dialect: Dialect): Statement {
  // The offset keeps PostgreSQL from reading all events of the tag for each page.
  const hasTag = `EXISTS (SELECT 1 FROM ${dialect.schema}tags other WHERE other.tag = ? AND ${isSameEvent(dialect, 'other')} LIMIT 1 OFFSET 0)`;
  const conditions = tags.map((tag) => sql(hasTag, tag));
  if (stream !== undefined) conditions.push(sql('events.stream = ?', stream));
  if (types !== undefined)
    conditions.push(sql(types.length === 0 ? 'FALSE' : `events.type IN (${types.map(() => '?').join(', ')})`, ...types));
  return joined(conditions, 'AND');
}

/** A limit such as `Infinity` does not fit the column. */
const asVersion = (limit: number): number => Math.floor(Math.max(0, Math.min(limit, MAX_VERSION)));

function within({ afterVersion, upToVersion, until }: Span): Statement[] {
  const conditions: Statement[] = [];
  if (afterVersion !== undefined) conditions.push(sql('events.version > ?', asVersion(afterVersion)));
  if (upToVersion !== undefined) conditions.push(sql('events.version <= ?', asVersion(upToVersion)));
  if (until !== undefined) conditions.push(sql('events.time <= ?', until.getTime()));
  return conditions;
}

function select(columns: string, from: string, conditions: readonly Statement[], order: readonly string[], limit: number): Statement {
  const { text, parameters } = joined(conditions, 'AND');
  return { text: `SELECT ${columns} FROM ${from} WHERE ${text} ORDER BY ${order.join(', ')} LIMIT ?`, parameters: [...parameters, limit] };
}

const orderOf = ({ order }: Dialect, table: string): readonly string[] => order.map((name) => `${table}.${name}`);

/** A stream is mostly shorter than what its tags select, so its index comes first. */
function fromIndex(columns: string, selection: Selection, span: Span, dialect: Dialect, limit: number): Statement {
  const { schema, streamOrder } = dialect;
  const { stream, tags: [first = '', ...others] = [] } = selection;
  if (stream !== undefined) {
    const conditions = [matching(selection, dialect), ...dialect.range('events', span, stream), ...within(span)];
    return select(columns, `${schema}events`, conditions, [`events.${streamOrder}`], limit);
  }
  const conditions = [
    sql('tags.tag = ? AND events.position = tags.position', first),
    matching({ ...selection, tags: others }, dialect),
    ...dialect.range('tags', span, undefined),
    ...within(span),
  ];
  return select(columns, `${schema}tags CROSS JOIN ${schema}events`, conditions, orderOf(dialect, 'tags'), limit);
}

/** Whether the filter has a selection that no index serves. */
export const needsScan = (filter: Filter): boolean =>
  selectionsOf(filter).some(({ stream, tags = [] }) => stream === undefined && tags.length === 0);

export function pageOf(filter: Filter, span: Span, dialect: Dialect, limit: number): Statement {
  const { schema, columns } = dialect;
  const selections = selectionsOf(filter);
  const [first] = selections;
  if (first === undefined || needsScan(filter)) {
    const matches = selections.map((selection) => matching(selection, dialect));
    const conditions = [joined(matches, 'OR'), ...dialect.range('events', span, undefined), ...within(span)];
    return select(columns, `${schema}events`, conditions, orderOf(dialect, 'events'), limit);
  }
  if (selections.length === 1) return fromIndex(columns, first, span, dialect, limit);
  const each = selections.map((selection) => fromIndex(orderOf(dialect, 'events').join(', '), selection, span, dialect, limit));
  const found = each.map(({ text }, i) => `SELECT * FROM (${text}) AS selection${i}`).join(' UNION ');
  const from = `(${found}) AS found CROSS JOIN ${schema}events`;
  const { text, parameters } = select(columns, from, [sql('events.position = found.position')], orderOf(dialect, 'found'), limit);
  return { text, parameters: [...each.flatMap((statement) => statement.parameters), ...parameters] };
}
