/** What a statement or a call has changed, as far as its exchange shows. */
import type { Exchange } from './exchange.ts';
import { GRPC } from './http2/call-words.ts';
import { patternOfPath, withoutValues } from './values.ts';

export interface Effect {
  /** `upserted` is an insert that may meet an existing row, and `stored` any write to a key of Redis. */
  readonly kind: 'inserted' | 'upserted' | 'changed' | 'stored' | 'called';
  /** The table, the pattern of the key, or the pattern of the path. */
  readonly place: string;
  /** The number of rows, or 1. */
  readonly count: number;
}

/** The names that Google's API guide gives to methods without an effect, and the like. */
const READING_PATH = /^\/[\w.]+\/(Batch)?([Gg]et|[Ll]ist|[Ff]ind|Search|Query|Read|Fetch|Lookup|Count|Watch)(?![a-z]|\w*(Or|And)[A-Z])/;

export const isSafeMethod = (method: string): boolean => ['GET', 'HEAD', 'OPTIONS'].includes(method);

/** Whether a call only reads, by its method of HTTP or by the name of its method of gRPC. */
export const isReadingCall = (method: string, path: string): boolean =>
  isSafeMethod(method) || (method === GRPC && READING_PATH.test(path));

/** A failed exchange has the effects that it asked for. */
export function effectsOf({ command = '', path, args, accesses, changedRows }: Exchange): readonly Effect[] {
  if (path !== undefined) return isReadingCall(command, path) ? [] : [{ kind: 'called', place: patternOfPath(path), count: 1 }];
  return accesses.flatMap(({ name, writes, insert }): readonly Effect[] => {
    if (!writes) return [];
    if (args !== undefined) return [{ kind: 'stored', place: withoutValues(name), count: 1 }];
    return [
      { kind: insert === undefined ? 'changed' : insert === 'plain' ? 'inserted' : 'upserted', place: name, count: changedRows || 1 },
    ];
  });
}
