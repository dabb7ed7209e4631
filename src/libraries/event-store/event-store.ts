/** Appends events, reads them back, follows them, and answers what was true at any moment. */
import { setMaxListeners } from 'node:events';
import { checkFields, getOrCreate, LightconeError, type OptionFields } from '../../base/core/index.ts';
import { checkFilter, checkFilterField } from './check-filter.ts';
import { openCursor, withCursor } from './cursor.ts';
import { type Decider, FOLD_FIELDS, type Fold, RULES_POLICY } from './decider.ts';
import { DeliveredEvents, type LostEvent } from './delivered-events.ts';
import type { Engine } from './engine.ts';
import type { Event, Filter, Recorded, Span } from './event.ts';
import { type EventTypes, KnownTypes } from './event-types.ts';
import { exportLines } from './export-lines.ts';
import { HistoryGuard } from './history.ts';
import { InFlight } from './in-flight.ts';
import { checkName } from './json-value.ts';
import { Lifetime } from './lifetime.ts';
import type { Delivery } from './ownership.ts';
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
  /** The types of events, with the functions that convert old versions. Without it, every type is accepted in version 1. */
  readonly types?: EventTypes<E>;
  /** Instead of `types`: reads every version as it was written. For tools, and for programs that check `schema` themselves. */
  readonly anyVersion?: boolean;
}

export const STORE_FIELDS: OptionFields<EventStoreOptions> = { types: { otherNames: ['eventTypes'] }, anyVersion: 'refuse' };

export interface FollowOptions {
  /** The subscription starts after this position. The default is the start of the store. */
  readonly after?: number;
  /** Instead of `after`: what `cursorOf` returned. If the store has lost or reordered events since, `follow` throws LC_STORE. */
  readonly cursor?: string;
  readonly signal?: AbortSignal;
}

const FOLLOW_FIELDS: OptionFields<FollowOptions> = {
  after: { otherNames: ['from', 'since', 'position', 'afterPosition', 'fromPosition'] },
  cursor: 'refuse',
  signal: { otherNames: ['abortSignal'], method: 'throwIfAborted' },
};

const FOLLOW_POLICY = {
  misplaced: Object.fromEntries(
    ['filter', 'stream', 'types', 'tags'].map((field) => [field, 'move it to the filter, which is the first argument']),
  ),
};

export interface SubscribeOptions {
  readonly filter?: Filter;
  readonly signal?: AbortSignal;
  /** Several processes share the subscription. Events are then in order only within each stream. */
  readonly shared?: boolean;
  /**
   * Called when the store has lost events that this process delivered, as in a fail-over, with the last 1,000 at most. The
   * subscription then continues. Without it, the subscription ends once with LC_REPLACED.
   */
  readonly onLostEvents?: (events: readonly LostEvent[]) => Promise<void> | void;
}

const SUBSCRIBE_FIELDS: OptionFields<SubscribeOptions> = {
  filter: { otherNames: ['read', 'reads'] },
  signal: { otherNames: ['abortSignal'], method: 'throwIfAborted' },
  shared: 'refuse',
  onLostEvents: 'refuse',
};

function lostEventsError(name: string, events: readonly LostEvent[]): LightconeError {
  const problem = `the store has lost ${events.length} of the events that the subscription ${name} delivered, from position ${events[0]?.position}`;
  const advice = 'their positions are given again, so tell events apart by their ids, and subscribe again';
  return new LightconeError('LC_REPLACED', `${problem}, as in a failover or a restore: ${advice}`, { name, events });
}

export class EventStore<E extends Event = Event> {
  readonly #engine: Engine;
  readonly #types: KnownTypes<E>;
  readonly #states: StateReader<E>;
  readonly #writer: EventWriter<E>;
  readonly #inFlight = new InFlight();
  readonly #subscriptions = new InFlight();
  /** By subscription. They outlast a call of `subscribe`, which a fail-over usually ends. */
  readonly #delivered = new Map<string, DeliveredEvents>();
  #runningHandlers = 0;
  readonly #closing = new AbortController();

  constructor(engine: Engine, options: EventStoreOptions<E> = {}) {
    checkFields('EventStore', options, STORE_FIELDS);
    const { types, anyVersion } = options;
    this.#engine = engine;
    this.#types = new KnownTypes(types, anyVersion);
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
    checkFilter(filter);
    checkSpan(span);
    for await (const page of pagesOf(this.#engine, filter, span)) for (const event of this.#types.liftedOrReported(page)) yield event;
  }

  /** Reads events, then waits for more, until the signal is aborted or the store is closed. */
  async *follow(filter: Filter = {}, options: FollowOptions = {}): AsyncGenerator<Recorded<E>, void, undefined> {
    checkFields('follow', options, FOLLOW_FIELDS, FOLLOW_POLICY);
    const { cursor, signal } = options;
    this.#inFlight.refuseIfClosed();
    checkFilter(filter);
    checkSpan({ after: options.after === undefined ? 0 : options.after });
    if (cursor !== undefined && options.after !== undefined)
      throw new LightconeError('LC_USAGE', 'follow got both after and cursor: leave one out', { path: 'cursor' });
    const lifetime = new Lifetime(signal, this.#closing.signal);
    try {
      const { after = 0, mark } = cursor === undefined ? { after: options.after, mark: undefined } : await openCursor(this.#engine, cursor);
      await refuseUnknownCursor(this.#engine, after, 'the cursor of follow');
      const guard = new HistoryGuard(this.#engine, mark);
      for await (const event of followEvents(this.#engine, filter, after, lifetime.signal, guard))
        yield withCursor(this.#types.lift(event), guard.mark);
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
  subscribe(
    name: string,
    handler: (event: Recorded<E>, delivery: Delivery) => Promise<void> | void,
    options?: SubscribeOptions,
  ): Promise<void>;
  /** For code that takes a handler's type from this method, and calls it with the event alone. */
  subscribe(name: string, handler: (event: Recorded<E>) => Promise<void> | void, options?: SubscribeOptions): Promise<void>;
  async subscribe(
    name: string,
    handler: (event: Recorded<E>, delivery: Delivery) => Promise<void> | void,
    options: SubscribeOptions = {},
  ): Promise<void> {
    // Without `filter`, any unknown field may be a filter under another name.
    checkFields('subscribe', options, SUBSCRIBE_FIELDS, { unknown: options?.filter === undefined ? 'refuse' : 'warn' });
    const { filter = {}, signal, shared = false, onLostEvents } = options;
    this.#subscriptions.refuseIfClosed();
    checkName(name, 'the name of a subscription');
    checkFilterField(options, 'filter');
    const delivered = getOrCreate(this.#delivered, name, () => new DeliveredEvents(this.#engine));
    const lifetime = new Lifetime(signal, this.#closing.signal);
    const deliver = async (event: Recorded, delivery: Delivery): Promise<void> => {
      delivered.add(event, delivery.id);
      this.#runningHandlers++;
      try {
        await handler(this.#types.lift(event), delivery);
      } finally {
        this.#runningHandlers--;
      }
    };
    const reportLostEvents = async (): Promise<void> => {
      const lost = await delivered.findLost();
      if (lost.length === 0) return;
      await onLostEvents?.(lost);
      delivered.forget(lost);
      if (onLostEvents === undefined) throw lostEventsError(name, lost);
    };
    const subscription = { name, filter, handler: deliver, signal: lifetime.signal, reportLostEvents };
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
    return this.#inFlight.run(async () => {
      checkFields('the fold', fold, FOLD_FIELDS, RULES_POLICY);
      return this.#states.read(fold, filter, span);
    });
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
    if (filter !== undefined) checkFilter(filter);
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
