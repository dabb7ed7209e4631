/**
 * The addresses at which clients and nodes reach the service of a node. Each link is opened once. A client's successor
 * uses the same link, so that a cut lasts longer than a client.
 */
import { getOrCreate } from '../../base/core/index.ts';
import type { Address, Links } from '../nemesis/index.ts';

export class LinkBook {
  readonly #links: Links;
  readonly #opened = new Map<string, Promise<Address>>();

  constructor(links: Links) {
    this.#links = links;
  }

  /** The service of `to` (default: the one for clients) as `from` reaches it. `patienceMs` is that of OpenLink. */
  address(from: string, to: string, target: Address, service = 'client', patienceMs = 0): Promise<Address> {
    const key = `${from}\n${to}\n${service}`;
    return getOrCreate(this.#opened, key, () => this.#links.open({ from, to, target, service, patienceMs }));
  }
}

export const loopback = (port: number): Address => ({ host: '127.0.0.1', port });
export const hostPort = ({ host, port }: Address): string => `${host}:${port}`;
