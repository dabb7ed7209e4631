/** A small Redis behind ordinary TCP. What it cannot answer as Redis does, it does not answer. */
import { createServer, type Server, type Socket } from 'node:net';
import { RespParser, RespSyntaxError } from '../../../../../clusters/adapters/index.ts';
import { Unsupported } from './command.ts';
import { Failure } from './reply.ts';
import { Session, Shared } from './session.ts';

/** The commands that are complete now. Throws a Failure after which nothing more can be read. */
function* readCommands(parser: RespParser, bytes: Buffer): Generator<readonly string[]> {
  parser.push(bytes);
  try {
    for (let value = parser.next(); value !== undefined; value = parser.next()) {
      const words = value as readonly Buffer[];
      if (words.length > 0) yield words.map((word) => word.toString('latin1'));
    }
  } catch (error) {
    throw error instanceof RespSyntaxError ? new Failure(`ERR Protocol error: ${error.message}`) : error;
  }
}

/** `refuse` hears who asked for what is not here, and throws. */
export function createRedis(refuse: (client: Socket, what: string) => never): Server {
  const shared = new Shared();
  return createServer((socket) => {
    const parser = new RespParser({ commandsOnly: true });
    const session = new Session(
      shared,
      (bytes) => socket.write(bytes, 'latin1'),
      () => socket.end(),
    );
    socket.setNoDelay(true);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => session.closed());
    socket.on('data', (data) => {
      socket.cork();
      try {
        for (const words of readCommands(parser, data)) session.receive(words);
      } catch (error) {
        if (error instanceof Unsupported) refuse(socket, error.message);
        if (!(error instanceof Failure)) throw error;
        session.answer(error);
        socket.end();
      } finally {
        socket.uncork();
      }
    });
  });
}
