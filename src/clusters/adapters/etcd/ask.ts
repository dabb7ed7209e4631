/** What one member of an etcd cluster says of its own state, for observers. It answers even without a majority. */

import { completionOf, failureCode } from '../completion.ts';
import { always } from '../patience.ts';
import type { Destination } from '../tls.ts';
import { FORGOTTEN, Gateway, type Login } from './gateway.ts';
import { hashKv, type KeyValueHash } from './hash-kv.ts';

type Status = { readonly [field: string]: unknown };

/** Codes of a connection that the member has closed since the last question. */
const CLOSED = ['CONNECTION_LOST', 'ECONNRESET', 'EPIPE'];

/** Each check of a password costs the member about 100 ms of CPU time. */
const REFUSED_LOGIN_MS = 5000;

type Address = Destination & { readonly user?: string; readonly password?: string };

/** The login for an address with a password. The default user is `root`. */
export const loginOf = ({ user = 'root', password }: Address): Login | undefined =>
  password === undefined ? undefined : { user, password, token: '' };

/** A connection to one member, for repeated requests. It logs in when the member asks for that. */
export class EtcdMember {
  readonly #address: Address;
  readonly #login: Login | undefined;
  #timeoutMs = 0;
  #gateway: Gateway | null = null;
  #refused: { readonly code: string; readonly untilMs: number } | null = null;

  constructor(address: Address) {
    this.#address = address;
    this.#login = loginOf(address);
  }

  /** The answer of `/v3/maintenance/status`, or the code of the error: `LC_TIMEOUT`, `ECONNREFUSED`, `NOT_JSON` ... */
  ask(timeoutMs: number): Promise<Status | string> {
    return this.#call('maintenance/status', timeoutMs);
  }

  /** The answer of `/v3/cluster/member/list` from the member's own state, or the code of the error. */
  members(timeoutMs: number): Promise<Status | string> {
    return this.#call('cluster/member/list', timeoutMs);
  }

  /** Counts one key with a linearizable read. Returns the answer, or the code of the error. */
  readLinearizably(timeoutMs: number): Promise<Status | string> {
    return this.#call('kv/range', timeoutMs, { key: btoa('lightcone/progress'), count_only: true });
  }

  /** The hash of the keys and values up to a revision (0: the newest), or the code of the error. It needs the role `root`. */
  async hash(revision: number, timeoutMs: number): Promise<KeyValueHash | string> {
    const hash = await hashKv(this.#address, revision, this.#login?.token ?? '', timeoutMs);
    if (this.#login === undefined || typeof hash !== 'string' || !FORGOTTEN.has(hash)) return hash;
    const gateway = new Gateway(this.#address, always(timeoutMs));
    try {
      this.#login.token = await gateway.authenticate(this.#login.user, this.#login.password);
      return await hashKv(this.#address, revision, this.#login.token, timeoutMs);
    } catch (error) {
      return failureCode(error);
    } finally {
      gateway.close();
    }
  }

  /** Uses the token of another member. A learner accepts tokens, but issues none. */
  borrowToken(other: EtcdMember): void {
    if (this.#login !== undefined && other.#login !== undefined) this.#login.token = other.#login.token;
  }

  async #call(path: string, timeoutMs: number, body: Status = {}): Promise<Status | string> {
    if (this.#refused !== null && performance.now() < this.#refused.untilMs) return this.#refused.code;
    this.#timeoutMs = timeoutMs;
    const isNew = this.#gateway === null;
    this.#gateway ??= new Gateway(this.#address, () => this.#timeoutMs, { login: this.#login, polls: true });
    try {
      return await this.#gateway.call(path, body);
    } catch (error) {
      const code = failureCode(error);
      this.close();
      if (code.startsWith('AUTHENTICATION_FAILED')) this.#refused = { code, untilMs: performance.now() + REFUSED_LOGIN_MS };
      return !isNew && CLOSED.includes(code) ? await this.#call(path, timeoutMs, body) : code;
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
