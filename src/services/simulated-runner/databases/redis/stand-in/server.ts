/** A small Redis behind ordinary TCP. What it cannot answer as Redis does, it does not answer. */
import { createServer, type Server, type Socket } from 'node:net';
import { Unsupported } from './command.ts';
import { Failure } from './reply.ts';
import { Requests } from './requests.ts';
import { Session, Shared } from './session.ts';

/** `refuse` hears who asked for what is not here, and throws. */
export function createRedis(refuse: (client: Socket, what: string) => never): Server {
  const shared = new Shared();
  return createServer((socket) => {
    const requests = new Requests();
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
        for (const words of requests.read(data)) session.receive(words);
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
