/** Appends events, reads them back, follows them, and answers what was true at any moment. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../core/index.ts';
import { Alarm } from './alarm.ts';
import { Checkpoint } from './checkpoint.ts';
import { COMMANDS, type Done, SUBSCRIPTIONS } from './collections.ts';
import type { Decider, Fold } from './decider.ts';
import type { Engine, Transaction } from './engine.ts';
import type { Event, Filter, Recorded, Span } from './event.ts';
import { type EventTypes, KnownTypes } from './event-types.ts';
import { exportLines } from './export-lines.ts';
import { Projection, type ProjectionDefinition } from './projection.ts';
import { refuseShared, SharedSubscription } from './shared-subscription.ts';

const PAGE = 500;
/** How often a decision is taken anew because others were faster. */
const ATTEMPTS = 100;
/** How often a subscription that another process handles is asked for. */
const CLAIM_MS = 500;
const SNAPSHOTS = 'snapshots';

export interface EventStoreOptions<E extends Event = Event> {
  /** The types of events, with the functions that convert old versions. Without it, every type is accepted and read as it was written. */
  readonly types?: EventTypes<E>;
}

export interface AppendOptions {
  /** The version that the stream must have: the number of its events. Without it, any. */
  readonly expectedVersion?: number;
  /** Refuses the events if matching events were appended after a position (a dynamic consistency boundary). */
  readonly condition?: { readonly failIfEventsMatch: Filter; readonly after: number };
  /** The id of the command. A repeated command appends nothing and returns the events of the first call. */
  readonly id?: string;
}

export interface State<S> {
  readonly state: S;
  /** The position of the last event that it contains, and its version in its stream; 0 without events. */
  readonly position: number;
  readonly version: number;
}

export interface HandleOptions {
  /** The events that the decision depends on; without it, those of the stream. */
  readonly reads?: Filter;
  /** See `AppendOptions`. */
  readonly id?: string;
}

export interface FollowOptions {
  /** The subscription starts after this position. The default is the start of the store. */
  readonly after?: number;
  readonly signal?: AbortSignal;
}

export interface SubscribeOptions {
  readonly filter?: Filter;
  readonly signal?: AbortSignal;
  /** Several processes share the subscription. Events are then in order only within each stream. */
  readonly shared?: boolean;
}

function conflict(words: string, events: readonly Recorded[], data: object): LightconeError {
  const [first] = events;
  const since = first === undefined ? '' : `: ${first.type} at position ${first.position} came first`;
  return new LightconeError('LC_CONFLICT', `${words}${since}`, { ...data, events });
}

async function refuseConflict(
  transaction: Transaction,
  stream: string,
  version: number,
  { expectedVersion, condition }: AppendOptions,
): Promise<void> {
  if (expectedVersion !== undefined && expectedVersion !== version) {
    const since = await transaction.read({ stream }, { afterVersion: expectedVersion }, PAGE);
    throw conflict(`${stream} has version ${version}, not ${expectedVersion}`, since, { stream, expectedVersion, version });
  }
  if (condition === undefined) return;
  const since = await transaction.read(condition.failIfEventsMatch, { after: condition.after }, PAGE);
  if (since.length > 0) throw conflict(`what ${stream} depends on has changed`, since, { stream, after: condition.after });
}

/** False if the signal ended it. */
const pause = (ms: number, signal: AbortSignal | undefined): Promise<boolean> =>
  sleep(ms, true, signal === undefined ? {} : { signal }).catch(() => false);

export class EventStore<E extends Event = Event> {
  readonly #engine: Engine;
  readonly #types: KnownTypes<E>;
  readonly #inline: Projection<unknown, E>[] = [];

  constructor(engine: Engine, { types }: EventStoreOptions<E> = {}) {
    this.#engine = engine;
    this.#types = new KnownTypes(types);
  }

  /** Appends all events or none. Throws LC_CONFLICT, with the events in between, if another writer came first. */
  append(stream: string, events: readonly E[], options: AppendOptions = {}): Promise<readonly Recorded<E>[]> {
    const stamped = this.#types.stamped(events);
    return this.#engine.transact(
      async (transaction) => {
        const { id } = options;
        const done = id === undefined ? undefined : await this.#done(transaction, id);
        if (done !== undefined) return done;
        const version = await transaction.version(stream);
        await refuseConflict(transaction, stream, version, options);
        const recorded = (await transaction.append(stream, version, stamped)) as readonly Recorded<E>[];
        const result: Done = { stream, afterVersion: version, upToVersion: version + events.length };
        if (id !== undefined) await transaction.put(COMMANDS, id, result);
        for (const projection of this.#inline) await projection.advance(transaction);
        return recorded;
      },
      options.condition !== undefined || this.#inline.length > 0,
    );
  }

  /** Reads events in order: of one stream, with some tags, or all (`{}`). */
  async *read(filter: Filter = {}, span: Span = {}): AsyncGenerator<Recorded<E>, void, undefined> {
    for await (const page of this.#pages(filter, span)) for (const event of page) yield event;
  }

  /** Reads events, then waits for more, until the signal is aborted. */
  async *follow(filter: Filter = {}, { after = 0, signal }: FollowOptions = {}): AsyncGenerator<Recorded<E>, void, undefined> {
    const alarm = new Alarm(this.#engine, signal);
    try {
      let position = after;
      do
        for await (const event of this.read(filter, { after: position })) {
          if (signal?.aborted === true) return;
          yield event;
          position = event.position;
        }
      while (await alarm.next());
    } finally {
      alarm.close();
    }
  }

  /**
   * Passes each event to `handler`, in order, and saves the position under `name`. After a crash inside `handler`, the event is
   * delivered again.
   */
  async subscribe(
    name: string,
    handler: (event: Recorded<E>) => Promise<void> | void,
    { filter = {}, signal, shared = false }: SubscribeOptions = {},
  ): Promise<void> {
    if (shared) return new SharedSubscription(this.#engine, this.#types, { name, filter, handler, signal }).run();
    while (!(await this.#engine.claim(name))) if (!(await pause(CLAIM_MS, signal))) return;
    try {
      const checkpoint = new Checkpoint(this.#engine, SUBSCRIPTIONS, name);
      let position = await checkpoint.position();
      refuseShared(name, position);
      for await (const event of this.follow(filter, { after: position, ...(signal === undefined ? {} : { signal }) })) {
        await handler(event);
        if (!(await checkpoint.move(position, event.position)))
          throw new LightconeError('LC_CONFLICT', `the subscription ${name} also runs elsewhere, and goes on there`, { name });
        position = event.position;
      }
    } finally {
      await this.#engine.release(name);
    }
  }

  /** Documents derived from events. It is kept up to date by `run`, `catchUp` or, if it is inline, by `append`. */
  projection<Document>(definition: ProjectionDefinition<Document, E>): Projection<Document, E> {
    const projection = new Projection(this.#engine, this.#types, definition);
    if (definition.inline === true) this.#inline.push(projection as unknown as Projection<unknown, E>);
    return projection;
  }

  /** The state after the events, now or at an earlier moment: `state(account, { stream: 'ann' }, { until: noon })`. */
  async state<S>(fold: Fold<S, E>, filter: Filter = {}, span: Span = {}): Promise<State<S>> {
    const { evolve, snapshot } = fold;
    const name = snapshot !== undefined && Object.keys(span).length === 0 ? JSON.stringify([snapshot.name, filter]) : undefined;
    const kept = name === undefined ? undefined : ((await this.#engine.document(SNAPSHOTS, name)) as State<S> | undefined);
    let { state, position, version } = kept ?? { state: fold.initial(), position: 0, version: 0 };
    let count = 0;
    for await (const page of this.#pages(filter, position === 0 ? span : { after: position })) {
      for (const event of page) state = evolve(state, event);
      ({ position, version } = page.at(-1) as Recorded<E>);
      count += page.length;
    }
    if (name !== undefined && count >= (snapshot?.every ?? 0))
      await this.#engine.transact((transaction) => transaction.put(SNAPSHOTS, name, { state, position, version }));
    return { state, position, version };
  }

  /**
   * Decides on a command and appends the resulting events. If another writer first appends events that the decision depends on, it
   * decides again.
   */
  async handle<C, S>(
    decider: Decider<C, S, E>,
    command: C,
    stream: string,
    { reads, id }: HandleOptions = {},
  ): Promise<readonly Recorded<E>[]> {
    for (let attempt = 1; ; attempt++) {
      const done = id === undefined ? undefined : await this.#done(this.#engine, id);
      if (done !== undefined) return done;
      const { state, position, version } = await this.state(decider, reads ?? { stream });
      const events = decider.decide(command, state);
      if (events.length === 0 && id === undefined) return [];
      try {
        const unchanged = reads === undefined ? { expectedVersion: version } : { condition: { failIfEventsMatch: reads, after: position } };
        return await this.append(stream, events, id === undefined ? unchanged : { ...unchanged, id });
      } catch (error) {
        if (!(error instanceof LightconeError) || error.code !== 'LC_CONFLICT' || attempt === ATTEMPTS) throw error;
      }
    }
  }

  /** The whole store as JSON Lines, for `importEvents`: events, checkpoints of subscriptions, and ids of commands. */
  lines(): AsyncGenerator<string, void, undefined> {
    return exportLines(this.#engine);
  }

  /** The position of the newest event; 0 without events. */
  head(): Promise<number> {
    return this.#engine.head();
  }

  close(): Promise<void> {
    return this.#engine.close();
  }

  /** Pages that have at least one event. A loop over a page costs far less than an asynchronous one over its events. */
  async *#pages(filter: Filter, span: Span): AsyncGenerator<readonly Recorded<E>[], void, undefined> {
    for (let after = span.after ?? 0; ; ) {
      const page = await this.#engine.read(filter, { ...span, after }, PAGE);
      const last = page.at(-1);
      if (last === undefined) return;
      yield this.#types.lifted(page);
      if (page.length < PAGE) return;
      after = last.position;
    }
  }

  /** The events of a command that was carried out before. */
  async #done(reader: Pick<Engine, 'document' | 'read'>, id: string): Promise<readonly Recorded<E>[] | undefined> {
    const done = (await reader.document(COMMANDS, id)) as Done | undefined;
    if (done === undefined) return undefined;
    const { stream, ...versions } = done;
    return this.#types.lifted(await reader.read({ stream }, versions, versions.upToVersion - versions.afterVersion));
  }
}
