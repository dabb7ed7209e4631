/**
 * What a store with siblings owes its clients. Each write says which values its client had seen (`seen`), so what replaces
 * what is known without version vectors. Plain data: the explorer keeps it in its states.
 */
import type { Reply, Request } from '../../../base/core/index.ts';
import type { Broken } from '../../../simulator/index.ts';
import { type Level, levelOf, type QuorumOp, type QuorumValues, sees } from '../index.ts';

/** `value` of a deletion: a number that names it. */
export type JudgedOp = QuorumOp & { readonly seen?: readonly number[] };

interface Write {
  /** Everything that it replaces, directly or through others. */
  readonly replaces: readonly number[];
  readonly level: Level;
  acknowledged: boolean;
}

/** The writes of one key. */
export interface Writes {
  readonly by: { [value: string]: Write };
  /** What was deleted, or may have been. */
  deleted: readonly number[];
}

export interface Judged {
  readonly writes: { [key: string]: Writes };
  /** What was not answered yet, with the writes that a read has to see. */
  readonly open: { [name: string]: { readonly op: JudgedOp; readonly owed: readonly number[] } };
}

export const unjudged = (): Judged => ({ writes: {}, open: {} });

const nameOf = ({ session, id }: { readonly session: number; readonly id: number }): string => `${session}/${id}`;

export function asked({ writes: all, open }: Judged, request: Request, copies: number): void {
  const op = request.op as unknown as JudgedOp;
  const level = levelOf(op.level ?? 'strong', op.copies ?? copies);
  // A read that is asked again, at another server, may get the answer of the first one.
  if (open[nameOf(request)] !== undefined) return;
  const writes = all[op.key] ?? { by: {}, deleted: [] };
  all[op.key] = writes;
  const isOwed = ({ acknowledged, level: other }: Write): boolean => acknowledged && sees(level, other);
  const owed = op.f === 'read' ? Object.keys(writes.by).filter((value) => isOwed(writes.by[value] as Write)) : [];
  open[nameOf(request)] = { op, owed: owed.map(Number) };
  if (op.f === 'read') return;
  const value = op.value as number;
  const replaces = [...new Set((op.seen ?? []).flatMap((old) => [old, ...(writes.by[old]?.replaces ?? [])]))];
  if (op.f === 'delete') writes.deleted = [...new Set([...writes.deleted, ...replaces, value])];
  writes.by[value] = { replaces, level, acknowledged: false };
}

/** Returns what is wrong with the answer, or null. */
export function answered({ writes: all, open }: Judged, reply: Reply): Broken | null {
  const task = open[nameOf(reply)];
  if (task === undefined || reply.outcome !== 'ok') return null;
  delete open[nameOf(reply)];
  const { key, f, value } = task.op;
  const writes = all[key] as Writes;
  if (f === 'read') {
    const found = (reply.value as unknown as QuorumValues).values as readonly number[];
    return returned(writes, task.owed, found) ?? replacedSibling(writes, found) ?? missing('fresh-reads', writes, task.owed, found);
  }
  (writes.by[`${value}`] as Write).acknowledged = true;
  return null;
}

/** Something is back that was replaced or deleted before this read began. */
function returned({ by }: Writes, owed: readonly number[], values: readonly number[]): Broken | null {
  for (const value of values) {
    const newer = owed.find((write) => by[write]?.replaces.includes(value));
    if (newer !== undefined) return { invariant: 'fresh-reads', message: `${value} is there, which ${newer} had replaced or deleted` };
  }
  return null;
}

/** One of the values had been seen by the client that wrote another one of them. */
function replacedSibling({ by }: Writes, values: readonly number[]): Broken | null {
  for (const value of values) {
    const old = by[value]?.replaces.find((replaced) => values.includes(replaced));
    if (old !== undefined) return { invariant: 'concurrent-siblings', message: `${old} is there beside ${value}, which replaced it` };
  }
  return null;
}

/** Each owed write is there, or a value that replaced it is, or it was deleted. */
export function missing(invariant: string, { by, deleted }: Writes, owed: readonly number[], values: readonly number[]): Broken | null {
  const known = new Set([...deleted, ...values, ...values.flatMap((value) => by[value]?.replaces ?? [])]);
  const lost = owed.find((value) => !known.has(value));
  return lost === undefined ? null : { invariant, message: `${lost} was acknowledged, and there is only ${JSON.stringify(values)}` };
}
