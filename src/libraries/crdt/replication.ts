/**
 * Brings two stores together over any channel that carries bytes: a WebSocket, an HTTP request, a file. Each side keeps the
 * changes that it made or heard, and sends those that the other one lacks, or everything if they are gone by now. A channel
 * may end at any time; the next one goes on where it ended, after days if need be. Changes are numbered per session, so that a
 * restart or a restore never gives a number a second meaning (`cursors.ts`).
 */
import { checkFields, digest, LightconeError, type OptionFields, type Value, Writer } from '../../base/core/index.ts';
import { type Change, changeBytes, changeFrom, emptyChangeLike } from './bytes.ts';
import { ChangeLog, type LogEntry } from './change-log.ts';
import { Cursors } from './cursors.ts';
import type { Delta } from './dot-store.ts';
import { Measures } from './measures.ts';
import { type Heard, MAX_CHANGE_BYTES, messageBytes, messageFrom, type ReplicationMessage } from './messages.ts';
import { type OwnershipTest, ownershipTestOf } from './ownership.ts';
import type { MergeOptions, Replicated } from './replicated.ts';
import { recordBytes, recordFrom, type SavedRecord } from './saved-records.ts';
import { type Dot, dotOf, numberOf, placeOf } from './seen.ts';
import { splitMessage } from './state-pieces.ts';

export interface ReplicationOptions {
  /**
   * The name under which changes are numbered. The channels of `lightcone/sync` replace it by a random one for each start. With a
   * channel of your own, pass `session` to `connect`, or use a new name for each start, such as `crypto.randomUUID()`.
   */
  readonly name: string;
  /**
   * How many changes are kept for others. A replica that lacks older ones gets the whole state. The default is 10,000. Together
   * they take no more bytes than the state, or 64 KiB if that is more.
   */
  readonly keep?: number;
  /** Called when a new change arrives, with its age. Null: the age is unknown. */
  readonly onChange?: (delayMs: number | null) => void;
  /** Called once for each of the store's `unknownFields`, when data for it is loaded or received. */
  readonly onUnknownField?: (field: string) => void;
  /** The wall clock, such as `Date.now`, for measuring the delay of changes. Without it, delays are not measured. */
  readonly now?: () => number;
  /** Receives a record for each change before it is sent, and a few for connections. After a restart, pass them to `load` in order. */
  readonly onRecord?: (record: Uint8Array) => void;
}

const REPLICATION_FIELDS: OptionFields<ReplicationOptions> = {
  name: 'refuse',
  keep: 'warn',
  onChange: 'warn',
  onUnknownField: 'warn',
  now: 'warn',
  onRecord: { otherNames: ['onSave', 'save', 'persist'] },
};

const UNSAVED_POLICY = { misplaced: { file: 'use SavedReplica with fileStorage', storage: 'use SavedReplica.open(storage, create)' } };

export interface Link {
  /** Takes a message of the other side. Throws LC_CODEC or LC_DELTA if it is invalid; close the channel then. */
  receive(bytes: Uint8Array): void;
  close(): void;
  /** While a link is paused, no changes are sent or queued for it. Afterwards it gets what it missed. */
  setPaused?(isPaused: boolean): void;
}

const RECEIPT_EVERY = 8;
const RECEIPT_BYTES = 4096;
/** A larger state is sent in pieces. The difference is room for the message and a greeting. */
const MAX_WHOLE_BYTES = MAX_CHANGE_BYTES - 64 * 1024;
const PIECE_BYTES = 8 * 1024 * 1024;

const LOAD_FIELDS: OptionFields<Parameters<Replication<Change>['load']>[1]> = { isShared: { otherNames: ['shared'] } };

interface Peer {
  readonly send: (bytes: Uint8Array) => void;
  readonly waits: boolean;
  /** Its session, once it has greeted. */
  name: string | null;
  /** Its sessions, each with the last change of that session that it has. */
  sessions: Heard;
  /** The number of the last change that it was sent or had; 0 if it needs the whole state. */
  told: number;
  /** It needs no change up to this number: it was sent them, or sent them itself. */
  checked: number;
  /** The size of its own changes after `told`. */
  skippedBytes: number;
  isPaused: boolean;
  /** Its cursor has moved since the last record that holds it. */
  isCursorUnsaved: boolean;
}

/** A piece of a state has no number, so only the session that sent it is sure to have it. */
const hasSent = ({ sessions }: Peer, { from, fromNumber }: Pick<LogEntry, 'from' | 'fromNumber'>): boolean =>
  (fromNumber || Number.POSITIVE_INFINITY) <= (sessions.get(from) ?? -1);

function callBack(callback: string, call: () => void): void {
  try {
    call();
  } catch (error) {
    // Channels tell this from a refused change by `callback`, and stay open.
    throw new LightconeError('LC_USAGE', `${callback} threw after a change was merged: ${error}`, { callback }, error);
  }
}

export class Replication<C extends Change> {
  readonly #store: Replicated<unknown, C>;
  readonly #belongsToStore: OwnershipTest<C>;
  readonly #options: ReplicationOptions;
  readonly #peers = new Set<Peer>();
  readonly #log: ChangeLog;
  readonly #cursors = new Cursors();
  readonly #measures = new Measures();
  /** The name of this session; empty until the first `connect`. */
  #session = '';
  /** The peers that have greeted this session. Null if its name is random, so that no earlier run can have had it. */
  #met: Set<string> | null = null;
  /** A digest of the numbered changes. It shows whether a saved record continues this numbering. */
  #history = '';
  /** A change that changes nothing. Null until a change has shown the type. */
  #receipt: Uint8Array | null = null;
  /** The type of the store's changes. Null until its state was first needed. */
  #type: string | null = null;
  readonly #reportedFields = new Set<string>();

  constructor(store: Replicated<unknown, C>, options: ReplicationOptions) {
    checkFields('Replication', options, REPLICATION_FIELDS, options?.onRecord === undefined ? UNSAVED_POLICY : {});
    this.#store = store;
    this.#belongsToStore = ownershipTestOf(store);
    this.#options = options;
    this.#log = new ChangeLog(options.keep ?? 10_000, () => this.#stateBytes().length);
  }

  /**
   * Sends a change that the store has made or merged to all connected replicas. Throws LC_USAGE, and records and sends nothing, for
   * a change of another type or another object.
   */
  publish(change: C): void {
    this.#type ??= this.#store.state().type;
    if (change?.type !== this.#type) {
      const got = typeof change?.type === 'string' ? `a change of type ${change.type}` : 'something that is not a change';
      throw new LightconeError('LC_USAGE', `publish got ${got}: pass one change that this replica's data (${this.#type}) has returned`);
    }
    if (!this.#belongsToStore(change))
      throw new LightconeError(
        'LC_USAGE',
        `publish got a change that this replica's data (${this.#type}) has neither made nor merged: publish it on the replica whose data returned it`,
      );
    this.#add({ change: changeBytes(change), from: '', fromNumber: 0, atMs: this.#nowMs() ?? 0 });
    this.#measures.made++;
  }

  /** Metrics with Prometheus names: changes made and received, conflicts, and the delay of changes. */
  get measures(): ReadonlyMap<string, number> {
    return this.#measures.series(this.#store.conflicts ?? 0);
  }

  /** One record with the data and the changes kept for other replicas. It replaces all records so far. */
  snapshot(): Uint8Array {
    const { last, entries } = this.#log;
    const ancestors = new Map(this.#cursors.ancestors);
    if (this.#session !== '') ancestors.set(this.#session, last);
    const { heard } = this.#cursors;
    return recordBytes({ kind: 'snapshot', history: this.#history, last, log: entries, ancestors, heard, state: this.#stateBytes() });
  }

  /**
   * Loads a snapshot, or a record after it. Call it before `publish` and `connect`. Only a record that another writer of the same
   * storage saved, such as a second browser tab, is loaded later, with `isShared`: it is then handled like a change from a peer,
   * but not recorded again. Throws LC_CODEC and LC_DELTA.
   */
  load(saved: Uint8Array, options: { readonly isShared?: boolean } = {}): void {
    checkFields('load', options, LOAD_FIELDS);
    const { isShared = false } = options;
    const record = recordFrom(saved);
    if (record.kind === 'session' || record.kind === 'cursor') return isShared ? undefined : this.#loadPosition(record);
    const entry = record.kind === 'change' ? record.entry : { change: record.state, from: '', fromNumber: 0, atMs: 0 };
    const isNew = this.#merge(changeFrom<C>(entry.change, entry.change.length), { saved: true });
    if (isShared) {
      if (!isNew) return;
      this.#number(entry);
      this.#sendToAll();
      this.#notify(entry.atMs);
    } else if (record.kind === 'change') {
      const continues = record.history === this.#history;
      this.#number(entry);
      if (continues && record.session !== '') this.#cursors.setAncestor(record.session, this.#log.last);
      if (entry.from !== '') this.#cursors.setHeard(entry.from, record.heard);
    } else if (record.kind === 'snapshot') this.#loadSnapshot(record);
    else this.#cursors.ancestors.clear();
    this.#reportUnknownFields();
  }

  #merge(change: C, options?: MergeOptions): boolean {
    const isNew = this.#store.merge(change, options);
    this.#receipt ??= changeBytes(emptyChangeLike(change));
    return isNew;
  }

  #reportUnknownFields(): void {
    for (const field of this.#store.unknownFields ?? []) {
      if (this.#reportedFields.has(field)) continue;
      this.#reportedFields.add(field);
      callBack('onUnknownField', () => this.#options.onUnknownField?.(field));
    }
  }

  #loadPosition(record: Extract<SavedRecord, { kind: 'session' | 'cursor' }>): void {
    if (record.kind === 'cursor') {
      for (const session of record.replaces) this.#cursors.heard.delete(session);
      this.#cursors.setHeard(record.session, record.heard);
    } else if (record.history === this.#history) this.#cursors.setAncestor(record.session, this.#log.last);
  }

  #loadSnapshot({ history, last, log, ancestors, heard, state }: Extract<SavedRecord, { kind: 'snapshot' }>): void {
    for (const [session, number] of heard) this.#cursors.setHeard(session, number);
    // Records of another writer came first. The snapshot's numbers do not cover them, so it counts as one more change.
    if (this.#log.last > 1) return this.#number({ change: state, from: '', fromNumber: 0, atMs: 0 });
    this.#history = history;
    this.#cursors.ancestors.clear();
    this.#log.restore(last, log, state.length);
    for (const [session, number] of ancestors) this.#cursors.setAncestor(session, number);
  }

  /**
   * Connects to another store. `send` is called at once. With `waits`, it is called after the other side has sent its name, so a
   * server need not list all replicas to each client. Only one side may wait. `session` is a random text; that of the first call
   * names this run of the replica.
   */
  connect(send: (bytes: Uint8Array) => void, waits = false, session?: string): Link {
    if (this.#session === '') this.#beginSession(session);
    const peer: Peer = {
      send,
      waits,
      name: null,
      sessions: new Map(),
      told: 0,
      checked: 0,
      skippedBytes: 0,
      isPaused: false,
      isCursorUnsaved: false,
    };
    this.#peers.add(peer);
    if (!waits) this.#greet(peer);
    return {
      receive: (bytes) => this.#receive(peer, bytes),
      close: () => {
        if (this.#peers.delete(peer) && peer.isCursorUnsaved) this.#recordCursor(peer.name as string, []);
      },
      setPaused: (isPaused) => {
        peer.isPaused = isPaused;
        this.#sendMissing(peer);
      },
    };
  }

  #beginSession(session: string | undefined): void {
    const { name } = this.#options;
    this.#session = session ?? (this.#cursors.ancestors.size === 0 ? name : `${name}/${this.#history}`);
    if (session === undefined) this.#met = new Set();
    this.#options.onRecord?.(recordBytes({ kind: 'session', history: this.#history, session: this.#session }));
  }

  #greet({ send }: Peer, to?: { readonly name: string; readonly heard: Heard }): void {
    const { heard, ancestors } = this.#cursors.greeting(to);
    // After a restore, a name that is not random may have been used for changes that this replica lacks.
    if (this.#met !== null && this.#cursors.ancestors.size > 0) ancestors.set(this.#session, this.#log.last);
    send(messageBytes({ kind: 'hello', name: this.#session, heard, ancestors }));
  }

  #number(entry: LogEntry): void {
    this.#log.add(entry);
    const w = new Writer(40);
    w.text(this.#history);
    w.text(digest(entry.change));
    this.#history = digest(w.bytes, w.length);
  }

  #add(entry: LogEntry): void {
    const history = this.#history;
    this.#number(entry);
    const heard = this.#cursors.heard.get(entry.from) ?? 0;
    this.#options.onRecord?.(recordBytes({ kind: 'change', history, session: this.#session, heard, entry }));
    this.#sendToAll(entry);
  }

  #recordCursor(session: string, replaces: readonly string[]): void {
    this.#options.onRecord?.(recordBytes({ kind: 'cursor', session, heard: this.#cursors.heard.get(session) ?? 0, replaces }));
  }

  /** `latest` may be too large for the log. Peers that are up to date get it all the same. */
  #sendToAll(latest?: LogEntry): void {
    const { last } = this.#log;
    for (const peer of this.#peers) {
      if (latest !== undefined && peer.name !== null && !peer.isPaused && peer.checked === last - 1) {
        peer.checked = last;
        if (latest.from !== peer.name) this.#send(peer, last, latest);
        else this.#confirmIfDue(peer, latest.change.length);
      } else this.#sendMissing(peer);
    }
  }

  #sendMissing(peer: Peer): void {
    while (peer.name !== null && !peer.isPaused && peer.checked < this.#log.last && this.#peers.has(peer)) {
      const entry = this.#log.at(peer.checked + 1);
      const run = entry === undefined ? this.#log.droppedRunAt(peer.checked + 1) : undefined;
      if (run !== undefined && hasSent(peer, run)) {
        peer.checked = run.last;
        this.#confirmIfDue(peer, Number.POSITIVE_INFINITY);
      } else if (entry !== undefined && !this.#isWanted(peer, entry)) {
        peer.checked++;
        this.#confirmIfDue(peer, entry.change.length);
      } else if (entry !== undefined && !this.#isRefused(entry)) this.#send(peer, ++peer.checked, entry);
      else {
        peer.told = 0;
        peer.checked = this.#log.last;
        this.#send(peer, peer.checked, { change: this.#stateBytes(), atMs: 0 });
      }
    }
  }

  /** Moves a peer's cursor past its own changes before they leave the log. Otherwise it would get them back in a whole state. */
  #confirmIfDue(peer: Peer, skippedBytes: number): void {
    peer.skippedBytes += skippedBytes;
    const count = peer.checked - peer.told;
    if (this.#receipt !== null && this.#log.isLargePart(count < RECEIPT_EVERY ? 0 : count, peer.skippedBytes))
      this.#send(peer, peer.checked, { change: this.#receipt, atMs: 0 });
  }

  /** Whether to send the entry that follows `peer.checked`. */
  #isWanted(peer: Peer, entry: LogEntry): boolean {
    const number = peer.checked + 1;
    // A peer that only writes gets one of its changes back now and then, or its cursor would fall out of the log.
    return (
      !hasSent(peer, entry) || (number === this.#log.last && number - peer.told >= RECEIPT_EVERY && entry.change.length <= RECEIPT_BYTES)
    );
  }

  /** Peers refuse a change that is too large, or was made while the clock was ahead. The state may no longer have that fault. */
  #isRefused({ change }: LogEntry): boolean {
    return change.length > MAX_CHANGE_BYTES || this.#store.isAhead?.(changeFrom<C>(change)) === true;
  }

  #send(peer: Peer, number: number, { change, atMs }: Pick<LogEntry, 'change' | 'atMs'>): void {
    const base = peer.told;
    peer.told = number;
    peer.skippedBytes = 0;
    const message = { kind: 'change', base, number, atMs, change } as const;
    for (const piece of change.length > MAX_WHOLE_BYTES ? splitMessage(message, PIECE_BYTES) : [message]) peer.send(messageBytes(piece));
  }

  #receive(peer: Peer, bytes: Uint8Array): void {
    const message = messageFrom(bytes);
    if (message.kind === 'hello') return this.#greeted(peer, message);
    if (peer.name === null) throw new LightconeError('LC_DELTA', 'a store has to say its name first');
    const { base, number, atMs, change } = message;
    const isNew = this.#merge(changeFrom<C>(change));
    const hasMoved = this.#cursors.advance(peer.name, base, number);
    peer.isCursorUnsaved = !isNew && (hasMoved || peer.isCursorUnsaved);
    this.#measures.received(isNew);
    if (!isNew) return;
    this.#add({ change, from: peer.name, fromNumber: number === base ? 0 : number, atMs });
    this.#notify(atMs);
    this.#reportUnknownFields();
  }

  #notify(atMs: number): void {
    const now = atMs === 0 ? undefined : this.#nowMs();
    // The clock of its maker may be ahead.
    const delayMs = now === undefined ? null : Math.max(0, now - atMs);
    if (delayMs !== null) this.#measures.delay(delayMs);
    callBack('onChange', () => this.#options.onChange?.(delayMs));
  }

  /** The other side says what it has heard of us. */
  #greeted(peer: Peer, { name, heard, ancestors }: Extract<ReplicationMessage, { kind: 'hello' }>): void {
    const sessions = new Map([[name, Number.POSITIVE_INFINITY], ...(ancestors ?? [])]);
    const replaced = this.#cursors.inherit(name, sessions);
    if (replaced.length > 0) this.#recordCursor(name, replaced);
    if (peer.waits && peer.name === null) this.#greet(peer, { name, heard });
    const cursor = heard.get(this.#session) ?? 0;
    // Otherwise the cursor is from an earlier run under the same name.
    const isOurs = cursor <= this.#log.last && (this.#met === null || this.#met.has(name));
    this.#met?.add(name);
    peer.name = name;
    peer.sessions = sessions;
    peer.told = cursor > 0 && !isOurs ? 0 : Math.max(cursor, this.#cursors.sharedWith(heard));
    peer.checked = peer.told;
    this.#sendMissing(peer);
  }

  /** Records hold whole milliseconds from 0, which a clock such as `performance.now` does not give. */
  #nowMs(): number | undefined {
    const ms = this.#options.now?.();
    return ms !== undefined && Number.isSafeInteger(Math.round(ms)) ? Math.max(0, Math.round(ms)) : undefined;
  }

  #stateBytes(): Uint8Array {
    const state: Change = this.#store.state();
    this.#type = state.type;
    const bytes = changeBytes('seen' in state ? withoutIdleWriters(state) : state);
    this.#log.setStateBytes(bytes.length);
    return bytes;
  }
}

/** Leaves out writers that have made no change, so that a session which only reads adds nothing to the state. */
function withoutIdleWriters(state: Delta<Value>): Delta<Value> {
  const { names, upTo, cloud } = state.seen;
  const inCloud = new Set(cloud.map(placeOf));
  const active = [...names.keys()].filter((place) => (upTo[place] ?? 0) > 0 || inCloud.has(place));
  if (active.length === names.length) return state;
  const places = new Map(active.map((place, i) => [place, i]));
  const move = (dot: Dot): Dot => dotOf(places.get(placeOf(dot)) as number, numberOf(dot));
  // `changeBytes` only counts and iterates the entries. A second Map of a large state would be slow to collect.
  const entries = {
    size: state.entries.size,
    *[Symbol.iterator]() {
      for (const [key, list] of state.entries) yield [key, list.map(({ dot, payload }) => ({ dot: move(dot), payload }))];
    },
  };
  return {
    ...state,
    seen: { names: active.map((place) => names[place] as string), upTo: active.map((place) => upTo[place] ?? 0), cloud: cloud.map(move) },
    entries: entries as unknown as Delta<Value>['entries'],
  };
}
