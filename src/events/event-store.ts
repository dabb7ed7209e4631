/** Appends events, reads them back, follows them, and answers what was true at any moment. */
import { setMaxListeners } from 'node:events';
import type { Decider, Fold } from './decider.ts';
import type { Engine } from './engine.ts';
import type { Event, Filter, Recorded, Span } from './event.ts';
import { type EventTypes, KnownTypes } from './event-types.ts';
import { exportLines } from './export-lines.ts';
import { InFlight } from './in-flight.ts';
import { checkName } from './json-value.ts';
import { Lifetime } from './lifetime.ts';
import { checkSpan, followEvents, pagesOf, refuseUnknownCursor } from './pages.ts';
import { Projection, type ProjectionDefinition } from './projection.ts';
import { SharedSubscription } from './shared-subscription.ts';
import type { State } from './snapshots.ts';
import { StateReader } from './state-reader.ts';
import { runSubscription } from './subscription.ts';
import { type AppendOptions, EventWriter, type HandleOptions } from './writer.ts';

/** How long `close` waits for the handlers of subscriptions. A handler may hang, or wait for `close` itself. */
const HANDLERS_MS = 10_000;

export interface EventStoreOptions<E extends Event = Event> {
  /** The types of events, with the functions that convert old versions. Without it, every type is accepted and read as it was written. */
  readonly types?: EventTypes<E>;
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

export class EventStore<E extends Event = Event> {
  readonly #engine: Engine;
  readonly #types: KnownTypes<E>;
  readonly #states: StateReader<E>;
  readonly #writer: EventWriter<E>;
  readonly #inFlight = new InFlight();
  readonly #subscriptions = new InFlight();
  #runningHandlers = 0;
  readonly #closing = new AbortController();

  constructor(engine: Engine, { types }: EventStoreOptions<E> = {}) {
    this.#engine = engine;
    this.#types = new KnownTypes(types);
    this.#states = new StateReader(engine, this.#types);
    this.#writer = new EventWriter(engine, this.#types, this.#states);
    setMaxListeners(0, this.#closing.signal);
  }

  /**
   * Appends all events or none, and returns them as readers will get them. Throws LC_CONFLICT, with the events in between, if
   * another writer came first.
   */
  append(stream: string, events: readonly E[], options: AppendOptions = {}): Promise<readonly Recorded<E>[]> {
    return this.#inFlight.run(() => this.#writer.append(stream, events, options));
  }

  /** Reads events in order: of one stream, with some tags, or all (`{}`). */
  async *read(filter: Filter = {}, span: Span = {}): AsyncGenerator<Recorded<E>, void, undefined> {
    checkSpan(span);
    for await (const page of pagesOf(this.#engine, filter, span)) for (const event of this.#types.lifted(page)) yield event;
  }

  /** Reads events, then waits for more, until the signal is aborted or the store is closed. */
  async *follow(filter: Filter = {}, { after = 0, signal }: FollowOptions = {}): AsyncGenerator<Recorded<E>, void, undefined> {
    this.#inFlight.refuseIfClosed();
    checkSpan({ after });
    const lifetime = new Lifetime(signal, this.#closing.signal);
    try {
      await refuseUnknownCursor(this.#engine, after, 'the cursor of follow');
      for await (const event of followEvents(this.#engine, filter, after, lifetime.signal)) yield this.#types.lift(event);
    } catch (error) {
      lifetime.rethrowUnlessClosed(error);
    } finally {
      lifetime.end();
    }
  }

  /**
   * Passes each event to `handler`, in order, and saves the position under `name`. After a crash inside `handler`, the event is
   * delivered again. It ends when the signal is aborted or the store is closed.
   */
  async subscribe(
    name: string,
    handler: (event: Recorded<E>) => Promise<void> | void,
    { filter = {}, signal, shared = false }: SubscribeOptions = {},
  ): Promise<void> {
    this.#subscriptions.refuseIfClosed();
    checkName(name, 'the name of a subscription');
    const lifetime = new Lifetime(signal, this.#closing.signal);
    const deliver = async (event: Recorded): Promise<void> => {
      this.#runningHandlers++;
      try {
        await handler(this.#types.lift(event));
      } finally {
        this.#runningHandlers--;
      }
    };
    const subscription = { name, filter, handler: deliver, signal: lifetime.signal };
    try {
      await this.#subscriptions.run(() =>
        shared ? new SharedSubscription(this.#engine, subscription).run() : runSubscription(this.#engine, subscription),
      );
    } catch (error) {
      lifetime.rethrowUnlessClosed(error);
    } finally {
      lifetime.end();
    }
  }

  /** Documents derived from events. It is kept up to date by `run`, `catchUp` or, if it is inline, by `append`. */
  projection<Document>(definition: ProjectionDefinition<Document, E>): Projection<Document, E> {
    const projection = new Projection(this.#engine, this.#types, definition, this.#closing.signal);
    if (definition.inline === true) this.#writer.addInline(projection);
    return projection;
  }

  /** The state after the events, now or at an earlier moment: `state(account, { stream: 'ann' }, { until: noon })`. */
  state<S>(fold: Fold<S, E>, filter: Filter = {}, span: Span = {}): Promise<State<S>> {
    return this.#inFlight.run(() => this.#states.read(fold, filter, span));
  }

  /**
   * Decides on a command and appends the resulting events. If another writer first appends events that the decision depends on, it
   * decides again.
   */
  handle<C, S>(decider: Decider<C, S, E>, command: C, stream: string, options: HandleOptions = {}): Promise<readonly Recorded<E>[]> {
    return this.#inFlight.run(() => this.#writer.handle(decider, command, stream, options));
  }

  /**
   * The whole store at one moment as JSON Lines, for `importEvents`: events, checkpoints of subscriptions, and ids of commands.
   * With a filter, only the matching events.
   */
  lines(filter?: Filter): AsyncGenerator<string, void, undefined> {
    return exportLines(this.#engine, filter);
  }

  /** The position of the newest event; 0 without events. */
  head(): Promise<number> {
    return this.#engine.head();
  }

  /** Ends subscriptions, and waits for their handlers and for the writes in progress. Later calls throw LC_CLOSED. */
  async close(): Promise<void> {
    this.#closing.abort();
    // A handler that still runs may need the store to finish.
    if (this.#runningHandlers === 0) void this.#inFlight.close();
    await this.#subscriptions.close(HANDLERS_MS);
    await this.#inFlight.close();
    await this.#engine.close();
  }
}
