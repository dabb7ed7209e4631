/** Lets a server of `node:http` hand over the connections on which a client speaks HTTP/2. */
import net from 'node:net';
import { matchesPreface } from '../../../../wire/index.ts';

/** Moves the handle to a new socket, because the HTTP/1 parser cannot be taken off the old one. */
function takeOver(socket: net.Socket): net.Socket {
  const options = { handle: Reflect.get(socket, '_handle'), allowHalfOpen: false };
  Reflect.set(socket, '_handle', null);
  socket.destroy();
  return new net.Socket(options);
}

/** `onHttp2` gets each connection whose first bytes are the preface. Nothing changes for the others. */
export function divertHttp2(server: net.Server, onHttp2: (socket: net.Socket) => void): void {
  server.on('connection', (socket) => {
    socket.push = (chunk: Buffer | null) => {
      Reflect.deleteProperty(socket, 'push');
      // A shorter start could also be that of POST or PROPFIND.
      if (chunk === null || chunk.length < 'PRI'.length || !matchesPreface(chunk)) return socket.push(chunk);
      const taken = takeOver(socket);
      taken.unshift(chunk);
      onHttp2(taken);
      return true;
    };
  });
}
