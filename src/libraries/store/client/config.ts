/**
 * A live copy of one JSON value. A watch only says when to read again. The value and its age always come from a linearizable
 * read, so a watch that silently lags cannot make the copy look current.
 */

import { checkFields, LightconeError, type OptionFields } from '../../../base/core/index.ts';
import { performance } from '../../../base/node/real-time.ts';
import type { ByteString, KeyValue, RangeResponse } from '../messages/index.ts';
import { quoted, toWire } from './entry.ts';
import { hasCode, warn } from './failure.ts';
import { checkDuration, misuse, STRICT } from './options.ts';
import { readRange } from './pages.ts';
import { parseStored, type StandardSchema } from './schema.ts';
import { backoffMs, childController, pause } from './signals.ts';
import { compareAndSet } from './transaction.ts';
import type { Reply, Transport } from './transport.ts';
import { Watcher } from './watch.ts';

/** The options of a live configuration. */
export interface ConfigOptions<Output> {
  /** Called with each new valid value after the first. */
  readonly onChange?: ((value: Output) => void) | undefined;
  /** Called once for each invalid stored value and each outage. Default: a process warning. */
  readonly onError?: ((error: LightconeError) => void) | undefined;
  /** How often the copy is confirmed, which bounds `ageMs` while all is well. Default: 2,000. */
  readonly refreshMs?: number | undefined;
}

const CONFIG_FIELDS: OptionFields<ConfigOptions<unknown>> = { onChange: 'refuse', onError: 'refuse', refreshMs: 'refuse' };

/** A configuration value in memory that follows the store. */
export interface Config<Input, Output = Input> {
  /** The last valid value. */
  readonly value: Output;
  /** The revision at which it was written, or 0 for the schema's default. */
  readonly revision: number;
  /** The time since a quorum last confirmed that `value` is what the store holds. Infinity if none ever did. */
  readonly ageMs: number;
  /** Why the copy is not current: an invalid stored value or an outage. */
  readonly error: LightconeError | undefined;
  /** Validates and stores a value. Afterwards the copy has it, or a later one. */
  set(value: Input): Promise<void>;
  /** Stores `change(current)`, and calls `change` again if somebody else wrote in between. */
  update(change: (current: Output) => Input): Promise<void>;
  close(): void;
}

/** How many earlier versions are searched for a valid one. */
const MAX_LOOKBACK = 100;

const storedValue = (kv: KeyValue | undefined): ByteString | undefined => (kv === undefined ? undefined : (kv.value ?? ''));

export class LiveConfig<Input, Output> implements Config<Input, Output> {
  readonly #transport: Transport;
  readonly #key: ByteString;
  readonly #schema: StandardSchema<Input, Output>;
  readonly #options: ConfigOptions<Output>;
  readonly #closer: AbortController;
  #served: { readonly value: Output; readonly kv: KeyValue | undefined } | null = null;
  /** What the store held at the last read, valid or not. */
  #stored: { readonly kv: KeyValue | undefined; readonly arrivedAt: number } | null = null;
  #confirmedAt = Number.NEGATIVE_INFINITY;
  #invalid: LightconeError | undefined;
  #outage: LightconeError | undefined;
  #applying: Promise<unknown> = Promise.resolve();

  static async open<Input, Output>(
    transport: Transport,
    key: ByteString,
    schema: StandardSchema<Input, Output>,
    options: ConfigOptions<Output>,
    closing: AbortSignal,
  ): Promise<Config<Input, Output>> {
    checkFields('config', options, CONFIG_FIELDS, STRICT);
    const refreshMs = checkDuration('refreshMs', options.refreshMs ?? 2000);
    if (typeof schema?.['~standard']?.validate !== 'function') throw misuse('the schema must be a Standard Schema, as of Zod or Valibot');
    const config = new LiveConfig(transport, key, schema, options, childController(closing));
    try {
      await config.#refresh();
    } catch (error) {
      config.close();
      throw error;
    }
    void config.#poll(refreshMs);
    void config.#watch();
    return config;
  }

  constructor(
    transport: Transport,
    key: ByteString,
    schema: StandardSchema<Input, Output>,
    options: ConfigOptions<Output>,
    closer: AbortController,
  ) {
    this.#transport = transport;
    this.#key = key;
    this.#schema = schema;
    this.#options = options;
    this.#closer = closer;
  }

  get value(): Output {
    return this.#served?.value as Output;
  }

  get revision(): number {
    return this.#served?.kv?.mod_revision ?? 0;
  }

  get ageMs(): number {
    return performance.now() - this.#confirmedAt;
  }

  get error(): LightconeError | undefined {
    return this.#outage ?? this.#invalid;
  }

  set(value: Input): Promise<void> {
    return this.#write(async () => value, false);
  }

  update(change: (current: Output) => Input): Promise<void> {
    return this.#write(async (kv) => change(await parseStored(this.#schema, this.#key, storedValue(kv))), true);
  }

  close(): void {
    this.#closer.abort(new LightconeError('LC_CLOSED', `the configuration ${quoted(this.#key)} is closed`));
  }

  async #write(next: (kv: KeyValue | undefined) => Promise<Input>, exact: boolean): Promise<void> {
    for (let conflicts = 0; ; conflicts++) {
      const seen = (await this.#read()).response.kvs?.[0];
      const value = this.#toJson(await next(seen));
      // The text is validated, because that is what every reader gets.
      await parseStored(this.#schema, this.#key, value);
      const reply = await compareAndSet(this.#transport, this.#key, seen, value, { exact });
      if (reply === null) {
        await pause(backoffMs(conflicts), this.#closer.signal);
        continue;
      }
      // The write has succeeded, whatever happens to the read.
      if (!(await this.#accept({ value, mod_revision: reply.revision }, reply.sentAt, !reply.isRepeat)))
        await this.#refresh().catch(() => {});
      return;
    }
  }

  #toJson(value: Input): ByteString {
    try {
      return toWire(JSON.stringify(value), 'the value');
    } catch (error) {
      throw new LightconeError('LC_VALUE', `the new value of ${quoted(this.#key)} cannot be written as JSON`, {}, error);
    }
  }

  #read(revision?: number): Promise<Reply<RangeResponse>> {
    return readRange(this.#transport, { key: this.#key, revision }, this.#closer.signal);
  }

  async #refresh(): Promise<Reply<RangeResponse>> {
    for (;;) {
      const reply = await this.#read();
      this.#outage = undefined;
      if (await this.#accept(reply.response.kvs?.[0], reply.sentAt, true)) return reply;
    }
  }

  /** One at a time, because a schema may be asynchronous. False if the answer may be outdated and was ignored. */
  #accept(kv: KeyValue | undefined, sentAt: number, wasCurrent: boolean): Promise<boolean> {
    const applied = this.#applying.then(() => this.#apply(kv, sentAt, wasCurrent));
    this.#applying = applied.catch(() => {});
    return applied;
  }

  async #apply(kv: KeyValue | undefined, sentAt: number, wasCurrent: boolean): Promise<boolean> {
    const before = this.#stored;
    if (before !== null && before.kv?.mod_revision === kv?.mod_revision && storedValue(before.kv) === storedValue(kv)) {
      if (this.#invalid === undefined && wasCurrent) this.#confirmedAt = Math.max(this.#confirmedAt, sentAt);
      return true;
    }
    // Answers may overtake each other. One that is not plainly newer counts only if it was asked for after the known one arrived.
    const isNewer = (kv?.mod_revision ?? 0) > (before?.kv?.mod_revision ?? Number.POSITIVE_INFINITY);
    if (before !== null && !isNewer && sentAt < before.arrivedAt) return false;
    this.#stored = { kv, arrivedAt: performance.now() };
    try {
      await this.#serve(kv);
      this.#invalid = undefined;
      if (wasCurrent) this.#confirmedAt = sentAt;
    } catch (error) {
      if (!hasCode(error, 'LC_CONFIG')) throw error;
      this.#invalid = error;
      await this.#serveEarlier(kv);
      if (this.#served === null) throw error;
      this.#report(error);
    }
    return true;
  }

  async #serve(kv: KeyValue | undefined): Promise<void> {
    const value = await parseStored(this.#schema, this.#key, storedValue(kv));
    const isChange = this.#served !== null;
    this.#served = { value, kv };
    // An exception of the listener is the application's uncaught exception, and must not stop the copy.
    if (isChange && !this.#closer.signal.aborted) queueMicrotask(() => this.#options.onChange?.(value));
  }

  /** Gives an instance that starts during a bad value the same last good value as those that were running. */
  async #serveEarlier(invalid: KeyValue | undefined): Promise<void> {
    let kv = invalid;
    for (let step = 0; step < MAX_LOOKBACK && kv !== undefined && kv.version !== 1; step++) {
      try {
        kv = (await this.#read((kv.mod_revision ?? 0) - 1)).response.kvs?.[0];
        if (kv === undefined || kv.mod_revision === this.revision) return;
        return await this.#serve(kv);
      } catch (error) {
        if (!hasCode(error, 'LC_CONFIG')) return;
      }
    }
  }

  #report(error: LightconeError): void {
    if (!this.#closer.signal.aborted) queueMicrotask(() => (this.#options.onError ?? warn)(error));
  }

  async #poll(refreshMs: number): Promise<void> {
    const { signal } = this.#closer;
    for (await pause(refreshMs, signal); !signal.aborted; await pause(refreshMs, signal)) {
      try {
        await this.#refresh();
      } catch (error) {
        if (signal.aborted) return;
        if (this.#outage === undefined) this.#report(error as LightconeError);
        this.#outage = error as LightconeError;
      }
    }
  }

  async #watch(): Promise<void> {
    const { signal } = this.#closer;
    for (let failures = 0; !signal.aborted; await pause(backoffMs(failures++), signal)) {
      try {
        let known = await this.#refresh();
        for await (const { kv } of new Watcher(this.#transport, { key: this.#key }, known).events(signal)) {
          failures = 0;
          if ((kv?.mod_revision ?? 0) > known.revision) known = await this.#refresh();
        }
      } catch {
        // After a compaction or a restore it starts from the current state. The poll reports outages.
      }
    }
  }
}
