/** What one member of an etcd cluster says of its own state, for observers. It answers even without a majority. */

import { completionOf } from '../completion.ts';
import { always } from '../patience.ts';
import type { Destination } from '../tls.ts';
import { Gateway } from './gateway.ts';

type Status = { readonly [field: string]: unknown };

/** Codes of a connection that the member has closed since the last question. */
const CLOSED = ['CONNECTION_LOST', 'ECONNRESET', 'EPIPE'];

/** A connection to one member, for repeated requests. */
export class EtcdMember {
  readonly #address: Destination;
  #timeoutMs = 0;
  #gateway: Gateway | null = null;

  constructor(address: Destination) {
    this.#address = address;
  }

  /** The answer of `/v3/maintenance/status`, or the code of the error: `LC_TIMEOUT`, `ECONNREFUSED`, `NOT_JSON` ... */
  async ask(timeoutMs: number): Promise<Status | string> {
    this.#timeoutMs = timeoutMs;
    const isNew = this.#gateway === null;
    this.#gateway ??= new Gateway(this.#address, () => this.#timeoutMs);
    try {
      return await this.#gateway.status();
    } catch (error) {
      const code = completionOf(error, true).code ?? 'ERROR';
      this.close();
      return !isNew && CLOSED.includes(code) ? await this.ask(timeoutMs) : code;
    }
  }

  close(): void {
    this.#gateway?.close();
    this.#gateway = null;
  }
}

/** Sends one request on a new connection. */
export async function askEtcd(address: Destination, timeoutMs: number): Promise<Status | string> {
  const member = new EtcdMember(address);
  try {
    return await member.ask(timeoutMs);
  } finally {
    member.close();
  }
}

/** Returns a digest of a member's data, and its revision. Returns null if the member does not answer, or wrote in the meantime. */
export async function askEtcdDigest(
  address: Destination,
  timeoutMs: number,
): Promise<{ readonly revision: number; readonly value: string } | null> {
  const gateway = new Gateway(address, always(timeoutMs));
  try {
    const { revision } = await gateway.range('\0', { serializable: true });
    const { hash } = await gateway.call('maintenance/hash', {});
    const after = await gateway.range('\0', { serializable: true });
    return hash === undefined || after.revision !== revision ? null : { revision, value: String(hash) };
  } catch (error) {
    completionOf(error, true);
    return null;
  } finally {
    gateway.close();
  }
}
