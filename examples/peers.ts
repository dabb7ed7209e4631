/**
 * For the chat, the leaderboard and the text: terminals that find each other over a port of this machine. Whoever connects
 * tries again as long as nobody is there.
 */
import { createServer } from 'node:http';
import { parseArgs } from 'node:util';
import { type Connects, keepReplicating, replicateOver } from 'lightcone/sync';
import { acceptWebSocket } from 'lightcone/sync/node';

/** What is exchanged, by its name. */
type Shared = { readonly [name: string]: Connects };

/** The longest pause between two attempts. */
const PAUSE_MS = 1000;

function listen(port: number, shared: Shared): void {
  const server = createServer((_request, response) => response.writeHead(426).end('a WebSocket is needed'));
  server.on('upgrade', (request, socket, head) => {
    const replica = new Map(Object.entries(shared)).get((request.url ?? '').slice(1));
    if (replica === undefined) return void socket.destroy();
    const webSocket = acceptWebSocket(request, socket, head);
    if (webSocket !== null) replicateOver(webSocket, replica, refused);
  });
  server.on('error', ({ message }) => {
    console.error(message);
    process.exitCode = 2;
    process.emit('SIGTERM');
  });
  server.listen(port, '127.0.0.1');
}

const refused = ({ message }: Error): void => console.error(`refused: ${message}`);

export function fail(sentence: string): never {
  console.error(sentence);
  process.exit(2);
}

/** A change whose write failed stays in its replica, which tries again. */
export const notSaved = ({ message }: Error): void => console.error(`not saved yet: ${message}`);

/** Ends the process once `close` is done. */
export function atEnd(close: () => Promise<unknown>): void {
  let isEnding = false;
  const end = async (): Promise<void> => {
    // Ctrl-C may arrive twice.
    if (isEnding) return;
    isEnding = true;
    await close();
    process.exit();
  };
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, end);
}

export interface Started {
  /** The first word: a name, or a file. */
  readonly own: string;
  /** Exchanges with the others from now on. */
  share(shared: Shared): void;
}

/** Reads `WORD [--listen PORT] [--connect PORT]`. */
export function start(usage: string): Started {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    strict: false,
    options: { listen: { type: 'string' }, connect: { type: 'string' } },
  });
  const [own] = positionals;
  const [listens, connects] = [values.listen, values.connect].map((port) => (port === undefined ? undefined : Number(port)));
  const isPort = (port: number | undefined): boolean => port === undefined || (Number.isInteger(port) && port > 0 && port < 65_536);
  // A full disk, for example.
  process.on('uncaughtException', (error) => fail(error instanceof Error ? error.message : String(error)));
  if (own === undefined || !isPort(listens) || !isPort(connects)) fail(`${usage} [--listen PORT] [--connect PORT]`);
  return {
    own,
    share(shared) {
      if (listens !== undefined) listen(listens, shared);
      if (connects === undefined) return;
      for (const [name, replica] of Object.entries(shared))
        keepReplicating(() => new WebSocket(`ws://127.0.0.1:${connects}/${name}`), replica, { onRefused: refused, mostMs: PAUSE_MS });
    },
  };
}
