/** What a statement of SQL is, as far as faults are aimed at it. */
import { type RequestKind, type ServiceRequest, shortened, withoutValues } from '../traffic/requests.ts';

/** More of a statement is not read. */
export const LONGEST_SQL = 4000;

/** The first that matches decides. */
const KINDS: readonly (readonly [RegExp, RequestKind])[] = [
  [/skip locked/i, 'job'],
  [/^(commit|end)\b/i, 'commit'],
  [/advisory_(xact_)?lock|\bget_lock\(|^lock |for (no key )?update|for (key )?share|lock in share mode/i, 'lock'],
  [/^(begin|start transaction)\b[^;]*;?$/i, 'begin'],
  [/^listen /i, 'subscribe'],
  [/^(select|show|set|values)\b/i, 'read'],
];

export function requestOfSql(sql: string): ServiceRequest {
  const text = sql
    .replace(/\/\*.*?\*\/|--[^\n]*/gs, ' ')
    .replace(/'(?:[^']|'')*'/g, '#')
    .replace(/\s+/g, ' ')
    .trim();
  const kind = KINDS.find(([pattern]) => pattern.test(text))?.[1] ?? 'write';
  return { kind, statement: shortened(withoutValues(text).replace(/\$#/g, '#')) };
}
