/**
 * The native HTTP parser of an open connection is a root for the garbage collector. A simulated process ends without closing its
 * connections, so its parsers would keep it in memory, and with it the whole run.
 */
import { afterRun } from '../process/after-run.ts';

interface Parser {
  /** Null while the parser waits in Node's pool. */
  readonly socket: { parser: Parser | null } | null;
  /** Takes it off its server's list of connections. */
  remove(): void;
  close(): void;
}

const parsers = new Set<Parser>();

export function trackParser(parser: object): void {
  if (parsers.size === 0) afterRun(closeParsers);
  parsers.add(parser as Parser);
}

function closeParsers(): void {
  for (const parser of parsers) {
    if (parser.socket?.parser !== parser) continue;
    // A socket that is closed later must not return it to the pool.
    parser.socket.parser = null;
    parser.remove();
    parser.close();
  }
  parsers.clear();
}
