/** Addresses as the numbers of nodes: 48 bits of IPv4 address and port, so that nobody has to keep a list. */
import { lookup } from 'node:dns/promises';
import { isIPv4 } from 'node:net';
import { LightconeError, type NodeId } from '../../base/core/index.ts';

const PORTS = 65_536;
/** First bytes of addresses. */
const LOOPBACK = 127;
const MULTICAST = 224;

export interface Address {
  readonly host: string;
  readonly port: number;
}

export function nodeAt({ host, port }: Address): NodeId {
  const [a = 0, b = 0, c = 0, d = 0] = host.split('.').map(Number);
  return (((a * 256 + b) * 256 + c) * 256 + d) * PORTS + port;
}

export function addressOf(node: NodeId): Address {
  const ip = Math.floor(node / PORTS);
  return { host: [24, 16, 8, 0].map((bits) => Math.floor(ip / 2 ** bits) % 256).join('.'), port: node % PORTS };
}

export const addressText = (node: NodeId): string => {
  const { host, port } = addressOf(node);
  return `${host}:${port}`;
};

export const isLoopback = (host: string): boolean => host.startsWith('127.');

/** Whether a member at `own` can send to `other`. A member on the loopback interface never sends beyond it. */
export function reaches(own: NodeId, other: NodeId): boolean {
  const network = Math.floor(other / 2 ** 40);
  if (other % PORTS === 0 || network === 0 || network >= MULTICAST) return false;
  return network === LOOPBACK || Math.floor(own / 2 ** 40) !== LOOPBACK;
}

/** `HOST:PORT`, or a port on this machine. @throws LC_USAGE, LC_ENVIRONMENT for a name that is not known */
export async function parseAddress(text: string): Promise<Address> {
  const [, name = '127.0.0.1', digits = ''] = /^(?:([^:]+):)?(\d{1,5})$/.exec(text) ?? [];
  const port = Number(digits);
  if (port < 1 || port >= PORTS)
    throw new LightconeError('LC_USAGE', `${JSON.stringify(text)} is not an address: write HOST:PORT, such as 10.0.0.1:7946`, { text });
  if (isIPv4(name)) return { host: name, port };
  try {
    return { host: (await lookup(name, 4)).address, port };
  } catch (error) {
    throw new LightconeError('LC_ENVIRONMENT', `the host ${JSON.stringify(name)} has no IPv4 address`, { name }, error);
  }
}
