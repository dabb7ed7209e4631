/**
 * The native HTTP parser of an open connection is a root for the garbage collector. A simulated process ends without closing its
 * connections, so its parsers would keep it in memory, and with it the whole run.
 */

interface Parser {
  /** Null while the parser waits in Node's pool. */
  readonly socket: { parser: Parser | null } | null;
  /** Takes it off its server's list of connections. */
  remove(): void;
  close(): void;
}

const parsers = new Set<Parser>();

export const trackParser = (parser: object): void => void parsers.add(parser as Parser);

/** After a run, or before one. */
export function closeParsers(): void {
  for (const parser of parsers) {
    if (parser.socket?.parser !== parser) continue;
    // A socket that is closed later must not return it to the pool.
    parser.socket.parser = null;
    parser.remove();
    parser.close();
  }
  parsers.clear();
}
