/** One etcd member of a recovery, through its JSON gateway. Answers may be large, and a snapshot is a stream. */
import { type IncomingMessage, request } from 'node:http';
import { request as requestTls } from 'node:https';
import { Broken, EtcdMember, HttpExchange, tlsOptions } from '../../../clusters/adapters/index.ts';
import { type EtcdAddress, type Json, object } from '../../watch/index.ts';
import { ServerError } from '../step.ts';

const LARGEST_ANSWER = 64 << 20;
/** For requests that read all data. */
export const LONG_MS = 300_000;
export const TOO_LARGE = 'TOO_LARGE';
const WANTS_LOGIN = /user name is empty|invalid auth token|revision of auth store/;

export interface Listed {
  readonly ID: string;
  readonly name?: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs?: readonly string[];
  readonly isLearner?: boolean;
}

export const listOf = <T>(value: unknown): readonly T[] => (Array.isArray(value) ? value : []);
export const base64 = (text: string): string => Buffer.from(text).toString('base64');

export class Member {
  readonly address: EtcdAddress;
  readonly #timeoutMs: number;
  #hashes: EtcdMember;
  #token: string | null = null;

  constructor(address: EtcdAddress, timeoutMs: number) {
    this.address = address;
    this.#timeoutMs = timeoutMs;
    this.#hashes = new EtcdMember(address);
  }

  get node(): string {
    return this.address.node;
  }

  /** A token names an index of its log, for which a member of another log would wait. */
  forgetLogin(): void {
    this.#token = null;
    this.#hashes = new EtcdMember(this.address);
  }

  #post(path: string, body: object, timeoutMs: number): Promise<IncomingMessage> {
    const { host, port, tls } = this.address;
    const headers = this.#token === null || path === 'auth/authenticate' ? {} : { authorization: this.#token };
    const options = { host, port, method: 'POST', path: `/v3/${path}`, headers, agent: false, timeout: timeoutMs };
    return new Promise((resolve, reject) => {
      const sent = tls === undefined ? request(options, resolve) : requestTls({ ...options, ...tlsOptions(host, tls) }, resolve);
      sent.on('timeout', () => sent.destroy(new Error('no answer in time'))).on('error', reject);
      sent.end(JSON.stringify(body));
    });
  }

  /** The gateway sends each message of a stream as one line. */
  async *#lines(path: string, body: object, timeoutMs: number): AsyncGenerator<Json> {
    try {
      let [parts, length]: [string[], number] = [[], 0];
      const response = await this.#post(path, body, timeoutMs);
      for await (const chunk of response.setEncoding('utf8') as AsyncIterable<string>) {
        parts.push(chunk);
        length += chunk.length;
        if (length > LARGEST_ANSWER) throw new ServerError(this.node, TOO_LARGE, `the answer to ${path} is too large`);
        if (!chunk.includes('\n')) continue;
        const lines = parts.join('').split('\n');
        [parts, length] = [[lines.pop() as string], 0];
        for (const line of lines) yield object(JSON.parse(line));
      }
      if (parts.join('').trim() !== '') yield object(JSON.parse(parts.join('')));
    } catch (error) {
      const { code = 'NO_ANSWER', message } = error as NodeJS.ErrnoException;
      throw error instanceof ServerError ? error : new ServerError(this.node, code, `${path} failed (${message})`);
    }
  }

  /** Logs in when the member asks for that. Throws ServerError, whose reason is the member's message. */
  async *stream(path: string, body: object, timeoutMs = this.#timeoutMs, mayLogIn = true): AsyncGenerator<Json> {
    for await (const message of this.#lines(path, body, timeoutMs)) {
      const failure = typeof message.error === 'object' ? object(message.error).message : (message.message ?? message.error);
      if (failure === undefined) {
        yield message.result === undefined ? message : object(message.result);
        continue;
      }
      const { user = 'root', password } = this.address;
      if (!mayLogIn || password === undefined || !WANTS_LOGIN.test(String(failure)))
        throw new ServerError(this.node, String(failure), `${path} failed (${String(failure)})`);
      this.#token = String((await this.call('auth/authenticate', { name: user, password })).token);
      return yield* this.stream(path, body, timeoutMs, false);
    }
  }

  async call(path: string, body: object = {}, timeoutMs = this.#timeoutMs): Promise<Json> {
    for await (const message of this.stream(path, body, timeoutMs)) return message;
    throw new ServerError(this.node, 'NO_ANSWER', `${path} gave no answer`);
  }

  /** Reads a page outside the gateway, such as `/metrics`. Returns null if the member does not show it. */
  async readPage(path: string): Promise<string | null> {
    const http = new HttpExchange(this.address, () => this.#timeoutMs);
    try {
      const { status, body } = await http.send('GET', path);
      return status === 200 ? body : null;
    } catch (error) {
      if (error instanceof Broken) return null;
      throw error;
    } finally {
      http.close();
    }
  }

  async members(): Promise<readonly Listed[]> {
    return listOf<Listed>((await this.call('cluster/member/list')).members);
  }

  async header(): Promise<{ readonly id: string; readonly revision: number; readonly version: string; readonly databaseBytes: number }> {
    const { header, version, dbSize = 0 } = await this.call('maintenance/status');
    const { member_id, revision } = object(header);
    return { id: String(member_id), revision: Number(revision), version: String(version), databaseBytes: Number(dbSize) };
  }

  /** Hashes are comparable only at equal compactions. Null: the revision is compacted or in the future. */
  async hash(revision: number): Promise<{ readonly hash: number; readonly compactRevision: number } | null> {
    const result = await this.#hashes.hash(revision, LONG_MS);
    if (typeof result !== 'string') return result;
    if (result.startsWith('MVCC_')) return null;
    throw new ServerError(this.node, result, `HashKV failed (${result})`);
  }
}
