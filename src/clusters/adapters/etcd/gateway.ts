/**
 * etcd's API version 3 through its JSON gateway (`POST /v3/kv/put`): keys and values in base64, 64-bit numbers as text.
 */

import { Broken, beforehand, codeOf, Refused } from '../completion.ts';
import { refusal } from '../definite-codes.ts';
import { HttpExchange } from '../http-exchange.ts';
import { HttpPoll } from '../http-poll.ts';
import { type Json, jsonAnswer, object } from '../json-answer.ts';
import type { Patience } from '../patience.ts';
import type { Destination } from '../tls.ts';

export interface KeyValue {
  readonly key: string;
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  /** The number of writes since the key was created. */
  readonly version: number;
}
export interface Found {
  readonly revision: number;
  readonly kvs: readonly KeyValue[];
}
export interface Compare {
  readonly key: string;
  readonly target: 'VALUE' | 'MOD' | 'CREATE';
  readonly value: string | number;
}
export type Write = { readonly put: string; readonly value: string; readonly lease?: string } | { readonly delete: string };
export interface RangeOptions {
  /** True: this node answers from its local state. Otherwise a majority confirms the answer. */
  readonly serializable?: boolean;
}
/** The number of keys in one answer. A key with a number as its value takes about 100 bytes. */
const PAGE = 10_000;
const OLDEST = 100;

const text = (value: unknown): string => (typeof value === 'string' ? value : '');
const count = (value: unknown): number => Number(value ?? 0);
const encode = (value: string): string => Buffer.from(value, 'utf8').toString('base64');
const decode = (value: unknown): string => Buffer.from(text(value), 'base64').toString('utf8');
/** Every answer of etcd contains its revision. An answer without one does not come from etcd. */
function revisionOf({ header }: Json): number {
  const revision = count(object(header).revision);
  if (!Number.isSafeInteger(revision) || revision < 1) throw new Broken('NOT_ETCD', true);
  return revision;
}
const list = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** The first key after all keys that start with `prefix`. */
function endOf(prefix: string): string {
  const bytes = Buffer.from(prefix, 'utf8');
  bytes[bytes.length - 1] = (bytes.at(-1) ?? 0) + 1;
  return bytes.toString('base64');
}

/** Members keep tokens only in memory. After a restart a new token is needed. */
export interface Login {
  readonly user: string;
  readonly password: string;
  /** The newest token. All members know it. Empty: the login is made when a member asks for one. */
  token: string;
}
/** The codes of a request that needs a new token. */
export const FORGOTTEN: ReadonlySet<string> = new Set(['INVALID_AUTH_TOKEN', 'REVISION_OF_AUTH_STORE_IS', 'USER_NAME_IS_EMPTY']);

/** How to access a cluster that the user operates: all keys have a prefix, and a login may be necessary. */
export interface Access {
  readonly prefix?: string;
  readonly login?: Login | undefined;
  /** True if the requests are short and safe to repeat, as an observer's are. */
  readonly polls?: boolean;
}

export class Gateway {
  readonly #http: HttpExchange | HttpPoll;
  readonly #prefix: string;
  readonly #login: Login | undefined;

  constructor(address: Destination, patience: Patience, { prefix = '', login, polls = false }: Access = {}) {
    this.#http = polls ? new HttpPoll(address, patience) : new HttpExchange(address, patience);
    this.#prefix = prefix;
    this.#login = login;
  }

  close(): void {
    this.#http.close();
  }

  async call(path: string, body: Json): Promise<Json> {
    const login = this.#login;
    if (login === undefined) return await this.#send(path, body);
    const { token } = login;
    try {
      return await this.#send(path, body, token);
    } catch (error) {
      if (!(error instanceof Refused && FORGOTTEN.has(error.code))) throw error;
      // Somebody else may have got a new one meanwhile. Nothing was done yet: it may be asked again.
      if (login.token === token) login.token = await beforehand(this.authenticate(login.user, login.password));
      return await this.#send(path, body, login.token);
    }
  }

  async #send(path: string, body: Json, token?: string): Promise<Json> {
    const headers = token === undefined || token === '' ? {} : { authorization: token };
    const answer = await this.#http.send('POST', `/v3/${path}`, JSON.stringify(body), headers);
    // With logins on, the gateway refuses such a certificate in plain text (embed/serve.go).
    if (answer.status === 400 && answer.body.startsWith('CommonName of client')) throw new Broken('TLS_COMMON_NAME', true);
    const json = object(jsonAnswer(answer.body));
    if (answer.status === 200) return json;
    const message = text(json.message ?? json.error);
    throw refusal('etcd', codeOf(message), message);
  }

  range(key: string, { serializable = false }: RangeOptions = {}): Promise<Found> {
    return this.#range({ key: this.#key(key), serializable });
  }

  /** All keys that start with `prefix`, at one revision, however many there are. */
  async all(prefix: string, { serializable = false }: RangeOptions = {}): Promise<Found> {
    const range = { range_end: endOf(this.#prefix + prefix), serializable, limit: PAGE };
    const first = await this.#range({ ...range, key: this.#key(prefix) });
    const kvs = [...first.kvs];
    for (let page = first.kvs; page.length === PAGE; ) {
      const after = `${(page.at(-1) as KeyValue).key}\0`;
      page = (await this.#range({ ...range, key: this.#key(after), revision: first.revision })).kvs;
      for (const kv of page) kvs.push(kv);
    }
    return { revision: first.revision, kvs };
  }

  /** Some of the keys that start with `prefix`, oldest first. For this, etcd reads all of them. */
  oldest(prefix: string): Promise<Found> {
    const range = { key: this.#key(prefix), range_end: endOf(this.#prefix + prefix) };
    return this.#range({ ...range, limit: OLDEST, sort_order: 'ASCEND', sort_target: 'CREATE' });
  }

  async #range(request: Json): Promise<Found> {
    const json = await this.call('kv/range', request);
    return { revision: revisionOf(json), kvs: list(json.kvs).map((kv) => this.#keyValue(kv)) };
  }

  async put(key: string, value: string): Promise<number> {
    const json = await this.call('kv/put', { key: this.#key(key), value: encode(value) });
    return revisionOf(json);
  }

  /** Writes if and only if all comparisons hold. */
  async txn(compares: readonly Compare[], writes: readonly Write[]): Promise<{ readonly succeeded: boolean; readonly revision: number }> {
    const json = await this.call('kv/txn', {
      compare: compares.map((compare) => ({ ...comparison(compare), key: this.#key(compare.key) })),
      success: writes.map((write) =>
        'put' in write
          ? {
              requestPut: {
                key: this.#key(write.put),
                value: encode(write.value),
                ...(write.lease === undefined ? {} : { lease: write.lease }),
              },
            }
          : { requestDeleteRange: { key: this.#key(write.delete) } },
      ),
    });
    return { succeeded: json.succeeded === true, revision: revisionOf(json) };
  }

  /** Several keys at one revision. The result for a missing key is `[]`. */
  async readAll(keys: readonly string[]): Promise<readonly Found[]> {
    const json = await this.call('kv/txn', { success: keys.map((key) => ({ requestRange: { key: this.#key(key) } })) });
    const revision = revisionOf(json);
    return list(json.responses).map((each) => {
      const { response_range } = object(each);
      return { revision, kvs: list(object(response_range).kvs).map((kv) => this.#keyValue(kv)) };
    });
  }

  async grant(ttlSeconds: number): Promise<string> {
    const json = await this.call('lease/grant', { TTL: ttlSeconds });
    if (text(json.ID) === '') throw new Broken('NOT_ETCD', true);
    return text(json.ID);
  }

  /** Deletes all keys under the prefix. Does nothing without a prefix. */
  async deleteAll(): Promise<void> {
    if (this.#prefix === '') return;
    const json = await this.call('kv/deleterange', { key: encode(this.#prefix), range_end: endOf(this.#prefix) });
    revisionOf(json);
  }

  /** Returns a token for requests by this user. */
  async authenticate(name: string, password: string): Promise<string> {
    const json = await this.#send('auth/authenticate', { name, password });
    if (text(json.token) === '') throw new Broken('NOT_ETCD', true);
    return text(json.token);
  }

  async status(): Promise<Json> {
    return await this.call('maintenance/status', {});
  }

  #key(key: string): string {
    return encode(this.#prefix + key);
  }

  #keyValue(value: unknown): KeyValue {
    const kv = object(value);
    return {
      key: decode(kv.key).slice(this.#prefix.length),
      value: decode(kv.value),
      createRevision: count(kv.create_revision),
      modRevision: count(kv.mod_revision),
      version: count(kv.version),
    };
  }
}

function comparison({ target, value }: Compare): Json {
  const field = { VALUE: 'value', MOD: 'mod_revision', CREATE: 'create_revision' }[target];
  return { result: 'EQUAL', target, [field]: typeof value === 'string' ? encode(value) : value };
}
