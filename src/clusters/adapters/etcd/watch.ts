/**
 * A watch of one key, with the server's events in the order in which they arrive. After a broken stream, the watch
 * continues from the last revision that it has seen. If etcd has compacted that revision, it continues from the key's
 * current state. etcd's own clients do the same, and the checker judges the combined result.
 */
import { type ClientRequest, request } from 'node:http';
import { request as encryptedRequest } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Value } from '../../../base/core/index.ts';
import { jsonAnswer } from '../json-answer.ts';
import { type Destination, tlsOptions } from '../tls.ts';
import type { Access, Found } from './gateway.ts';

const MAX_LINE = 1 << 20;
const RETRY_MS = 100;
const POLL_MS = 5;

interface Event {
  readonly kv?: { readonly value?: string; readonly mod_revision?: string; readonly version?: string };
}
interface Told {
  readonly result?: { readonly events?: readonly Event[]; readonly canceled?: boolean; readonly compact_revision?: string };
}

export class Watch {
  readonly #address: Destination;
  readonly #access: Access;
  #key: string | null = null;
  #request: ClientRequest | null = null;
  #retry: NodeJS.Timeout | undefined;
  #told: Value[] = [];
  #revision = 0;
  #changes = 0;
  #compacted = false;
  #closed = false;

  constructor(address: Destination, access: Access = {}) {
    this.#address = address;
    this.#access = access;
  }

  /** The number of changes that the key had had at the last event. */
  get changes(): number {
    return this.#changes;
  }

  /** The requested revision was compacted. No events arrive until `resume`. */
  get isCompacted(): boolean {
    return this.#compacted;
  }

  /** Starts at the beginning of the key's history. */
  follow(key: string): void {
    if (this.#key !== null) return;
    this.#key = key;
    this.#ask();
  }

  /** Continues from a state that was just read. Returns false if changes between the last event and that state are lost. */
  resume({ revision, kvs: [now] }: Found): boolean {
    const missed = (now?.version ?? 0) - this.#changes;
    if (this.#changes > 0 && missed > 1) return false;
    if (now !== undefined && missed > 0) this.#tell(now.value, now.version);
    this.#revision = revision;
    this.#compacted = false;
    this.#ask();
    return true;
  }

  /** Returns false if the stream did not reach `revision` within `withinMs`. */
  async reached(revision: number, withinMs: number): Promise<boolean> {
    const deadline = performance.now() + withinMs;
    while (this.#revision < revision && !this.#closed && !this.#compacted && performance.now() < deadline) await sleep(POLL_MS);
    return this.#revision >= revision;
  }

  /** The events since the last call. */
  take(): readonly Value[] {
    const told = this.#told;
    this.#told = [];
    return told;
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#retry);
    this.#request?.destroy();
  }

  #tell(value: string, version: number): void {
    this.#told.push(jsonAnswer(value));
    this.#changes = version;
  }

  #ask(): void {
    const { host, port, tls } = this.#address;
    const { prefix = '', login } = this.#access;
    const headers = login === undefined ? {} : { authorization: login.token };
    const key = Buffer.from(prefix + (this.#key ?? '')).toString('base64');
    const options = { host, port, method: 'POST', path: '/v3/watch', headers, ...(tls && tlsOptions(host, tls)) };
    const asked = (tls === undefined ? request : encryptedRequest)(options, (response) => {
      let rest = '';
      response.setEncoding('utf8');
      response.on('data', (piece: string) => {
        const lines = (rest + piece).split('\n');
        rest = lines.pop() ?? '';
        for (const line of lines) this.#line(line);
        if (rest.length > MAX_LINE) asked.destroy();
      });
      response.on('error', () => {});
    });
    asked.on('error', () => {});
    asked.on('close', () => {
      if (this.#request === asked && !this.#closed && !this.#compacted) this.#retry = setTimeout(() => this.#ask(), RETRY_MS);
    });
    this.#request = asked;
    const progress = { progress_notify: true, start_revision: this.#revision + 1 };
    asked.end(JSON.stringify({ create_request: { key, ...progress } }));
  }

  #line(line: string): void {
    try {
      const { events = [], canceled = false, compact_revision: compacted = '0' } = (JSON.parse(line) as Told).result ?? {};
      for (const { kv } of events) {
        this.#tell(Buffer.from(kv?.value ?? '', 'base64').toString('utf8'), Number(kv?.version ?? 0));
        this.#revision = Math.max(this.#revision, Number(kv?.mod_revision ?? 0));
      }
      this.#compacted ||= Number(compacted) > 0;
      // Whatever the reason, this stream says nothing more.
      if (canceled) this.#request?.destroy();
    } catch {
      // Garbage: asked for again, from the last revision that was understood.
      this.#request?.destroy();
    }
  }
}
