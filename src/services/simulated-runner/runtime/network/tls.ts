/**
 * TLS to a stubbed host or to a server with a route is a plain connection that looks like a `TLSSocket` to its client. TLS to any other
 * node is refused.
 */
import net from 'node:net';
import tls from 'node:tls';
import { addressOfName } from '../container/dns.ts';
import { type Life, refuse } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';
import { hostOf, TcpHandle } from './tcp-handle.ts';
import { initializeUnusedSocket, refuseTlsServers, USE_HTTP } from './unused-tls.ts';

/** The way out for HTTP/2 between nodes. */
export const WITHOUT_TLS = 'use `http2.createServer` and http:// between the nodes, or the insecure credentials of gRPC';

/** The arguments are `(options, listener)` or `(port, host, options, listener)`, each of the later ones optional. */
function optionsIn(args: readonly unknown[]): tls.ConnectionOptions {
  const [port, host] = args;
  const options = args.find((arg) => typeof arg === 'object');
  return typeof port === 'object' ? { ...options } : { port: Number(port), ...(typeof host === 'string' ? { host } : {}), ...options };
}

/** Passes `tls.checkServerIdentity`, which some drivers call themselves. */
const certificateOf = (host: string): object => ({
  subject: { CN: host },
  subjectaltname: net.isIP(host) === 0 ? `DNS:${host}` : `IP Address:${host}`,
});

/** A stubbed host speaks both protocols, and prefers HTTP/1.1. */
const offersOnlyHttp2 = ({ ALPNProtocols: offered }: tls.ConnectionOptions): boolean =>
  Array.isArray(offered) && offered.includes('h2') && !offered.includes('http/1.1');

function disguiseAsTls(socket: net.Socket, servername: string | undefined, certificate: object): net.Socket {
  return Object.assign(socket, {
    encrypted: true,
    authorized: true,
    alpnProtocol: false,
    servername,
    getProtocol: () => 'TLSv1.3',
    getCipher: () => ({ name: 'TLS_AES_256_GCM_SHA384', standardName: 'TLS_AES_256_GCM_SHA384', version: 'TLSv1.3' }),
    getPeerCertificate: () => certificate,
    getSession: () => undefined,
    isSessionReused: () => false,
  });
}

/** The handle of a socket that is connected to a server with a route, or null. */
function upgradableHandle(socket: unknown): TcpHandle | null {
  const handle = (socket as { readonly _handle?: unknown } | null | undefined)?._handle;
  return handle instanceof TcpHandle && handle.acceptsTls ? handle : null;
}

/** The handle of a socket that is connected to a stubbed host, or null. gRPC connects first, and then begins TLS. */
function handleToStub(life: Life, socket: net.Socket | null, { servername, host }: tls.ConnectionOptions): TcpHandle | null {
  const handle: unknown = socket && Reflect.get(socket, '_handle');
  if (!(handle instanceof TcpHandle)) return null;
  const names = [servername, host, handle.hostName];
  return names.some((name) => name !== undefined && hostOf(life).stubAt(name, socket?.remotePort ?? 0) !== null) ? handle : null;
}

/** As in Node.js, a new socket takes over the handle, and each of the two closes the other. */
function upgrade(plain: net.Socket, handle: TcpHandle, servername: string | undefined): net.Socket {
  const options = { handle, allowHalfOpen: plain.allowHalfOpen };
  // Activity refreshes the timeout of a `_parent`.
  const secure = Object.assign(new net.Socket(options), { _parent: plain });
  plain.once('close', () => secure.destroy());
  secure.once('close', () => plain.destroy());
  const finishHandshake = (): void => {
    if (secure.destroyed) return;
    secure.emit('secure');
    secure.emit('secureConnect');
  };
  if (plain.connecting) plain.once('connect', finishHandshake);
  else process.nextTick(finishHandshake);
  return disguiseAsTls(secure, servername, certificateOf(servername ?? handle.hostName ?? 'localhost'));
}

function open(life: Life, { host = 'localhost', port: given, servername, timeout }: tls.ConnectionOptions): net.Socket {
  const port = Number(given);
  const hasRoute = hostOf(life).destinationOf(host, port) !== null;
  if (!hasRoute && hostOf(life).stubAt(host, port) === null) {
    const origin = `https://${host}${port === 443 ? '' : `:${port}`}`;
    const stub = `use http:// between the nodes, and stub a third party: \`hosts: { '${origin}': (request) => response }\``;
    const instead = life.diagnostics?.adviseOnPort(port, host) ?? stub;
    // A host outside the simulation may be denied. The connection then fails before any handshake.
    const address = addressOfName(life, host, instead);
    if (address !== null && hostOf(life).nodeAt(address) !== null) throw refuse(life.name, 'TLS', instead);
  }
  const socket = net.connect({ host, port, ...(timeout ? { timeout } : {}) }, () => socket.emit('secureConnect'));
  return disguiseAsTls(socket, servername, hasRoute ? certificateOf(servername ?? host) : {});
}

function connect(life: Life, args: readonly unknown[]): net.Socket {
  const options = optionsIn(args);
  const plain = (options.socket ?? null) as net.Socket | null;
  const handle = upgradableHandle(plain) ?? handleToStub(life, plain, options);
  // The connection has been lost since the server agreed to TLS.
  const isHttp2 = offersOnlyHttp2(options);
  const isLost = plain?.destroyed === true && (isHttp2 || hostOf(life).router.routes.length > 0);
  if (plain !== null && handle === null && !isLost)
    throw refuse(life.name, 'TLS', isHttp2 ? WITHOUT_TLS : 'turn it off for this connection (`ssl: false`, no proxy)');
  if (isLost) return new net.Socket().destroy(Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET' }));
  const socket = plain !== null && handle !== null ? upgrade(plain, handle, options.servername) : open(life, options);
  if (isHttp2) Object.assign(socket, { alpnProtocol: 'h2' });
  const listener = args.at(-1);
  if (typeof listener === 'function') socket.once('secureConnect', listener as () => void);
  return socket;
}

/** The package `mysql` constructs the socket itself, and uses these internals of Node.js. */
function construct(plain: net.Socket, handle: TcpHandle): net.Socket {
  const secure = upgrade(plain, handle, undefined);
  secure.on('error', (error) => secure.emit('_tlsError', error));
  return Object.assign(secure, { _start: () => undefined, ssl: { verifyError: () => null } });
}

export function simulateTls(): void {
  whileSimulated(tls, 'connect', connect);
  refuseTlsServers(tls, 'createServer', USE_HTTP);
  whileSimulated(tls, 'TLSSocket', (life, args, self) => {
    const handle = upgradableHandle(args[0]);
    return handle === null ? initializeUnusedSocket(life, self as net.Socket, args[0]) : construct(args[0] as net.Socket, handle);
  });
}
