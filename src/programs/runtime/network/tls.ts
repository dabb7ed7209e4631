/** TLS to a stubbed host is a plain connection that looks like a `TLSSocket` to its client. TLS to any other node is refused. */
import net from 'node:net';
import tls from 'node:tls';
import { addressOfName } from '../container/dns.ts';
import { type Life, refuse } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';
import { hostOf } from './tcp-handle.ts';

/** The arguments are `(options, listener)` or `(port, host, options, listener)`, each of the later ones optional. */
function optionsIn(args: readonly unknown[]): tls.ConnectionOptions {
  const [port, host] = args;
  const options = args.find((arg) => typeof arg === 'object');
  return typeof port === 'object' ? { ...options } : { port: Number(port), ...(typeof host === 'string' ? { host } : {}), ...options };
}

function connect(life: Life, args: readonly unknown[]): net.Socket {
  const { host = 'localhost', port, socket: upgraded, servername, timeout } = optionsIn(args);
  if (upgraded !== undefined && upgraded !== null)
    throw refuse(life.name, 'TLS', 'turn it off for this connection (`ssl: false`, no proxy)');
  if (hostOf(life).stubAt(host, Number(port)) === null) {
    const origin = `https://${host}${Number(port) === 443 ? '' : `:${port}`}`;
    const instead = `use http:// between the nodes, and stub a third party: \`hosts: { '${origin}': (request) => response }\``;
    // A host outside the simulation may be denied. The connection then fails before any handshake.
    const address = addressOfName(life, host, instead);
    if (address !== null && hostOf(life).nodeAt(address) !== null) throw refuse(life.name, 'TLS', instead);
  }
  const socket = net.connect({ host, port: Number(port), ...(timeout ? { timeout } : {}) }, () => socket.emit('secureConnect'));
  const listener = args.at(-1);
  if (typeof listener === 'function') socket.once('secureConnect', listener as () => void);
  return Object.assign(socket, {
    encrypted: true,
    authorized: true,
    alpnProtocol: false,
    servername,
    getProtocol: () => 'TLSv1.3',
    getCipher: () => ({ name: 'TLS_AES_256_GCM_SHA384', standardName: 'TLS_AES_256_GCM_SHA384', version: 'TLSv1.3' }),
    getPeerCertificate: () => ({}),
    getSession: () => undefined,
    isSessionReused: () => false,
  });
}

export function simulateTls(): void {
  whileSimulated(tls, 'connect', connect);
}
