/** Perl and Go build lists of columns from hashes, whose order differs each time. A step has to be known again all the same. */
import type { ServiceRequest } from '../../wire/index.ts';

/** The lists of a statement that was shortened cannot be sorted, so they are left out. */
function sortedList(list: string): string {
  return list.includes('...') ? '...' : list.split(/ ?, ?/).sort().join(', ');
}

export function withoutColumnOrder({ kind, statement }: ServiceRequest): ServiceRequest {
  const insert = /^(?:insert|replace)\b[^(]*(?=\()/i.exec(statement)?.[0];
  const [, update, assignments = '', condition = ''] = /^(update \S+ set )(.*?)( where .*)?$/i.exec(statement) ?? [];
  return { kind, statement: insert ?? (update === undefined ? statement : update + sortedList(assignments) + condition) };
}
