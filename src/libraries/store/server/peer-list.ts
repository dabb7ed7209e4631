/** The machines of `--peers`, and which of them this one is. */
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';
import { LightconeError } from '../../../base/core/index.ts';
import { addressOf, isLoopback } from './addresses.ts';

const MAX_PEERS = 9;

export interface Peer {
  readonly host: string;
  /** For clients. The next one is for peers. */
  readonly port: number;
}

/** What a machine knows of itself. */
export interface Machine {
  readonly name: string;
  readonly addresses: readonly string[];
  /** Empty if the name does not resolve now. */
  resolve(host: string): Promise<readonly string[]>;
}

export const thisMachine = (): Machine => ({
  name: hostname().toLowerCase(),
  addresses: Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address)),
  resolve: (host) =>
    lookup(host, { all: true }).then(
      (found) => found.map(({ address }) => address),
      () => [],
    ),
});

const refuse = (message: string): LightconeError => new LightconeError('LC_USAGE', message);
const show = ({ host, port }: Peer): string => `${isIP(host) === 6 ? `[${host}]` : host}:${port}`;

function parsePeer(text: string, defaultPort: number, hasTls: boolean): Peer {
  const [, scheme, host, port] =
    /^(?:(https?):\/\/)?(\[[\da-f:.]+\]|[\w.-]+)(?::(\d+))?\/?$/i.exec(isIP(text) === 6 ? `[${text}]` : text) ?? [];
  const number = Number(port ?? defaultPort);
  if (host === undefined || !URL.canParse(`http://${host}`) || number < 1 || number > 65_534)
    throw refuse(`the peer ${JSON.stringify(text.replace(/[^/]*@/, ''))} is invalid: write HOST or HOST:PORT, with a port from 1 to 65534`);
  if (scheme !== undefined && (scheme.toLowerCase() === 'https') !== hasTls)
    throw refuse(`${text} ${hasTls ? 'has no TLS' : 'has TLS'}: all members use it, or none`);
  return { host: addressOf(`http://${host}`).host, port: number };
}

/** Sorted, so that the order on the command line does not matter. */
export function parsePeers(texts: readonly string[], defaultPort: number, hasTls: boolean): Peer[] {
  if (texts.length > MAX_PEERS) throw refuse(`${texts.length} peers are too many: give at most ${MAX_PEERS}`);
  const peers = texts.map((text) => parsePeer(text.trim(), defaultPort, hasTls));
  for (const [at, peer] of peers.entries()) {
    const other = peers.slice(0, at).find(({ host, port }) => host === peer.host && Math.abs(port - peer.port) < 2);
    if (other) throw refuse(`the peers ${show(other)} and ${show(peer)} overlap: each takes its port and the next one`);
  }
  return peers.sort((a, b) => (a.host === b.host ? a.port - b.port : a.host < b.host ? -1 : 1));
}

const labelOf = (name: string): string => name.split('.')[0] as string;

/** By `host` and `port` if given, else by the machine's addresses, else by its name, which need not resolve yet. */
export async function findSelf(
  peers: readonly Peer[],
  given: { host?: string | undefined; port?: number | undefined },
  machine: Machine,
): Promise<Peer> {
  const host = given.host === undefined ? undefined : parsePeer(given.host, 1, false).host;
  let found = peers.filter((peer) => (host ?? peer.host) === peer.host && (given.port ?? peer.port) === peer.port);
  if (host === undefined) {
    const named = found.filter((peer) => !isIP(peer.host) && labelOf(peer.host) === labelOf(machine.name));
    const isOwn = async ({ host }: Peer): Promise<boolean> =>
      (isIP(host) ? [host] : await machine.resolve(host)).some((address) => isLoopback(address) || machine.addresses.includes(address));
    // A name comes first: DNS may still give another peer's name the address that this machine has now.
    if (named.length === 1) found = named;
    else found = (await Promise.all(found.map(async (peer) => ((await isOwn(peer)) ? [peer] : [])))).flat();
  }
  if (found.length === 1) return found[0] as Peer;
  if (found.length > 1) throw refuse(`this machine could be any of ${found.map(show).join(', ')}: choose one with --host or --port`);
  const own = `${host ?? machine.name}${given.port === undefined ? '' : `, port ${given.port}`}`;
  throw refuse(`this machine (${own}) is none of the peers ${peers.map(show).join(', ')}: add it, or give its name there with --host`);
}

/**
 * A name may not resolve yet, or still to an earlier address, and /etc/hosts often gives the machine's own name loopback addresses that
 * no other machine sees. So a member with a name listens on all addresses, unless that is an alias of loopback and so are all `others`.
 */
export async function listenHostOf(host: string, others: readonly string[], machine: Machine): Promise<string> {
  if (isIP(host) || isLoopback(host)) return host;
  const isLocal = async (name: string): Promise<boolean> => {
    const addresses = isIP(name) ? [name] : await machine.resolve(name);
    return addresses.length > 0 && addresses.every(isLoopback);
  };
  if (labelOf(host) !== labelOf(machine.name) && (await Promise.all([host, ...others].map(isLocal))).every(Boolean)) return host;
  return machine.addresses.some((address) => isIP(address) === 6) ? '::' : '0.0.0.0';
}

/** Without a list of peers, a member listens at its `host`, unless the name leads to loopback here. */
export async function listenHostWithoutPeers(host: string, joined: readonly string[], machine: Machine): Promise<string> {
  return !isIP(host) && (await machine.resolve(host)).some(isLoopback) ? await listenHostOf(host, joined, machine) : host;
}
