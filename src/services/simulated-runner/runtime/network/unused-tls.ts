/** TLS sockets and servers that are not simulated. Some packages create them as they load, so only their use is refused. */
import net from 'node:net';
import { Duplex } from 'node:stream';
import { type Life, refuse } from '../process/life.ts';
import { requireInternal } from '../process/node-builtins.ts';
import { refuseOnUse, whileSimulated } from '../process/replace.ts';

export const USE_HTTP = 'use http:// between the nodes';

/** Stands in for the constructor of `TLSSocket`, whose native handles would wait for the real event loop. */
export function initializeUnusedSocket(life: Life, socket: net.Socket, stream: unknown): net.Socket {
  const refuseUse = (): never => {
    throw refuse(life.name, 'TLS', USE_HTTP);
  };
  const ignore = (): number => 0;
  const handle = Object.assign(refuseOnUse(life, 'TLS', USE_HTTP), {
    // http2-wrapper creates a socket only to get this class.
    _parentWrap: { constructor: requireInternal('internal/js_stream_socket') },
    close: (done?: () => void) => done && process.nextTick(done),
    readStart: ignore,
    readStop: ignore,
    ref: ignore,
    unref: ignore,
    bytesRead: 0,
    bytesWritten: 0,
  });
  Reflect.apply(net.Socket, socket, []);
  if (stream instanceof Duplex) stream.on('data', refuseUse).resume();
  return Object.assign(socket, { _handle: handle, encrypted: true, authorized: false, connect: refuseUse, _start: refuseUse });
}

/** The servers that this function creates can neither listen nor be handed a connection. */
export function refuseTlsServers(owner: object, name: string, instead: string): void {
  whileSimulated(owner, name, (life, args, _self, original) => {
    const listen = (): never => {
      throw refuse(life.name, 'TLS', instead);
    };
    return Object.assign((original(...args) as net.Server).prependListener('connection', listen), { listen });
  });
}
