/** Commands that wait until there is something to take. Their last word is how long. */
import { float } from './command.ts';
import type { Keyspace } from './keyspace.ts';
import { move, type Side, sideOf, take } from './list-commands.ts';
import { Failure, NO_LIST, type Reply } from './reply.ts';

interface Blocking {
  readonly words: number;
  /** Null: there is nothing yet. */
  readonly attempt: (keys: Keyspace, ...words: string[]) => Reply | null;
  /** What is answered within a transaction, where nobody waits. */
  readonly nothing: Reply;
}

const pops = (side: Side): Blocking => ({
  words: -3,
  nothing: NO_LIST,
  attempt(keys, ...names) {
    for (const key of names) {
      const value = take(keys, key, side);
      if (value !== null) return [key, value];
    }
    return null;
  },
});

export const blockingCommands: { readonly [name: string]: Blocking } = {
  BLPOP: pops('LEFT'),
  BRPOP: pops('RIGHT'),
  BLMOVE: { words: 6, nothing: null, attempt: (keys, from, to, out, into) => move(keys, from, to, sideOf(out), sideOf(into)) },
  BRPOPLPUSH: { words: 4, nothing: null, attempt: (keys, from, to) => move(keys, from, to, 'RIGHT', 'LEFT') },
};

/** How long a client waits, in milliseconds; 0: for ever. */
export function patienceMs(word: string): number {
  const seconds = float(word, 'ERR timeout is not a float or out of range');
  if (seconds < 0) throw new Failure('ERR timeout is negative');
  return Math.ceil(seconds * 1000);
}
