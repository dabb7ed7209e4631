/** The writing side of a store: appends with their checks, and commands. */
import { checkFields, LightconeError, type OptionFields } from '../../base/core/index.ts';
import { capabilitiesOf, extrasOf, type WriteScope } from './capabilities.ts';
import { checkFilter, MISPLACED_READS } from './check-filter.ts';
import { COMMANDS, type Done } from './collections.ts';
import { checkId, contentOf, digestOf, type Earlier, findEarlier, refuseReuse } from './command-ids.ts';
import { DECIDER_FIELDS, type Decider, decideOn, RULES_POLICY } from './decider.ts';
import type { Engine, Reader, Transaction } from './engine.ts';
import type { CallerTransaction, Event, Filter, Recorded } from './event.ts';
import type { KnownTypes } from './event-types.ts';
import { checkName } from './json-value.ts';
import { Pacer } from './pacer.ts';
import { checkSpan, PAGE } from './pages.ts';
import type { StateReader } from './state-reader.ts';
import { capture } from './stored-row.ts';

/** How often a decision is taken anew because others were faster. */
const ATTEMPTS = 100;

export interface AppendOptions {
  /** The version that the stream must have: the number of its events. Without it, any. */
  readonly expectedVersion?: number;
  /** Refuses the events if matching events were appended after a position (a dynamic consistency boundary). */
  readonly condition?: { readonly failIfEventsMatch: Filter; readonly after: number };
  /**
   * The id of the command. A repeated command appends nothing and returns the events of the first call. An id that comes with
   * another stream or other content is refused (LC_ID_REUSED).
   */
  readonly id?: string;
  /** In PostgreSQL: appends inside the open transaction of this `pg` client. The events are stored when the caller commits. */
  readonly transaction?: CallerTransaction;
}

const APPEND_FIELDS: OptionFields<AppendOptions> = {
  expectedVersion: { otherNames: ['expectedRevision', 'expectedStreamVersion', 'version', 'revision', 'ifVersion'] },
  condition: {
    otherNames: ['appendCondition'],
    fields: { failIfEventsMatch: 'refuse', after: { otherNames: ['afterPosition', 'position'] } },
  },
  id: { otherNames: ['idempotencyKey', 'commandId'] },
  transaction: { otherNames: ['tx', 'trx'], method: 'query' },
};

const APPEND_POLICY = { misplaced: { tags: 'give it to each event', reads: 'write { condition: { failIfEventsMatch, after } }' } };

export interface HandleOptions {
  /** The events that the decision depends on; without it, those of the stream. */
  readonly reads?: Filter;
  /** See `AppendOptions`. */
  readonly id?: string;
  /** See `AppendOptions`. */
  readonly transaction?: CallerTransaction;
}

export const HANDLE_FIELDS: OptionFields<HandleOptions> = {
  reads: { otherNames: ['filter', 'filters'] },
  id: { otherNames: ['idempotencyKey', 'commandId'] },
  transaction: { otherNames: ['tx', 'trx'], method: 'query' },
};

/** The conditions of `append`, which a command does not take. */
export const MISPLACED_CONDITIONS = Object.fromEntries(
  ['expectedVersion', 'condition', 'failIfEventsMatch'].map((field) => [field, 'check the state in the decide of handle']),
);
const HANDLE_POLICY = { misplaced: { ...MISPLACED_CONDITIONS, types: MISPLACED_READS.types, tags: MISPLACED_READS.tags } };

interface Append {
  readonly stream: string;
  readonly events: readonly Event[];
  readonly expectedVersion: number | undefined;
  readonly condition: AppendOptions['condition'];
  readonly id: string | undefined;
  /** Of the command, if the events come from a decision. */
  readonly digest: string | undefined;
}

interface InlineProjection {
  catchUp(): Promise<void>;
  advance(transaction: Transaction): Promise<boolean>;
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
  { expectedVersion, condition }: Append,
): Promise<void> {
  if (expectedVersion !== undefined && expectedVersion !== version) {
    const since = await transaction.read({ stream }, { afterVersion: expectedVersion }, PAGE);
    throw conflict(`${stream} has version ${version}, not ${expectedVersion}`, since, { stream, expectedVersion, version });
  }
  if (condition === undefined) return;
  const { failIfEventsMatch: filter, after } = condition;
  const since = await (extrasOf(transaction).readSince?.(filter, after, PAGE) ?? transaction.read(filter, { after }, PAGE));
  if (since.length > 0) throw conflict(`what ${stream} depends on has changed`, since, { stream, after });
}

export class EventWriter<E extends Event> {
  readonly #engine: Engine;
  readonly #types: KnownTypes<E>;
  readonly #states: StateReader<E>;
  readonly #inline: InlineProjection[] = [];
  /** The inline projections that have not caught up in this process yet. */
  readonly #unbuilt = new Set<InlineProjection>();
  #building: Promise<void> | undefined;

  constructor(engine: Engine, types: KnownTypes<E>, states: StateReader<E>) {
    this.#engine = engine;
    this.#types = types;
    this.#states = states;
  }

  addInline(projection: InlineProjection): void {
    this.#inline.push(projection);
    this.#unbuilt.add(projection);
  }

  async append(stream: string, events: readonly E[], options: AppendOptions): Promise<readonly Recorded<E>[]> {
    checkFields('append', options, APPEND_FIELDS, APPEND_POLICY);
    const { expectedVersion, condition, id, transaction } = options;
    checkName(stream, 'the stream');
    checkId(id);
    if (condition !== undefined) {
      checkFilter(condition.failIfEventsMatch, 'condition.failIfEventsMatch');
      checkSpan({ after: condition.after });
    }
    return this.#append({ stream, events: this.#capture(events), expectedVersion, condition, id, digest: undefined }, transaction);
  }

  async handle<C, S>(decider: Decider<C, S, E>, command: C, stream: string, options: HandleOptions): Promise<readonly Recorded<E>[]> {
    checkFields('handle', options, HANDLE_FIELDS, HANDLE_POLICY);
    checkFields('the decider', decider, DECIDER_FIELDS, RULES_POLICY);
    const { reads, id, transaction: caller } = options;
    checkName(stream, 'the stream');
    checkId(id);
    if (reads !== undefined) checkFilter(reads, 'reads');
    const digest = id === undefined ? undefined : digestOf(command);
    const decide = async (transaction?: Transaction): Promise<Append | Earlier> => {
      const reader: Reader = transaction ?? this.#engine;
      const before = await findEarlier(reader, id);
      if (before !== undefined) return before;
      const { state, position, version } = await this.#states.read(decider, reads ?? { stream }, {}, transaction);
      try {
        const events = this.#capture(decideOn(decider, command, state));
        // In a caller's transaction, the locks have kept the state as it was read.
        const condition = reads === undefined || transaction !== undefined ? undefined : { failIfEventsMatch: reads, after: position };
        return { stream, events, id, digest, condition, expectedVersion: reads === undefined ? version : undefined };
      } catch (error) {
        // The first call with this id may have finished meanwhile, and its own events made the decider refuse.
        return (await findEarlier(reader, id)) ?? Promise.reject(error);
      }
    };
    const carryOut = async (transaction?: Transaction): Promise<readonly Recorded<E>[]> => {
      const decision = await decide(transaction);
      if ('upToVersion' in decision) {
        if (transaction !== undefined || capabilitiesOf(this.#engine).write === undefined)
          return this.#answerAgain(decision, { stream, digest, events: [] }, transaction);
        return this.#transact({ stream, events: [], id, reads: undefined, caller }, async (confirming) => {
          const earlier = await findEarlier(confirming, id);
          if (earlier === undefined) throw conflict(`a failover has lost the command ${id}`, [], { stream });
          return this.#answerAgain(earlier, { stream, digest, events: [] }, confirming);
        });
      }
      if (decision.events.length === 0 && id === undefined) return [];
      return transaction === undefined ? this.#append(decision) : this.#appendIn(transaction, decision);
    };
    if (caller !== undefined) return this.#transact({ stream, events: [], id, reads, caller }, carryOut);
    for (let attempt = 1; ; attempt++)
      try {
        return await carryOut();
      } catch (error) {
        if (!(error instanceof LightconeError) || error.code !== 'LC_CONFLICT' || attempt === ATTEMPTS) throw error;
      }
  }

  #capture(events: readonly E[]): readonly Event[] {
    if (!Array.isArray(events)) throw new LightconeError('LC_EVENT', `the events are of type ${typeof events}: use a list of events`);
    return Array.from(this.#types.stamped(events), (event) => capture(event));
  }

  async #append(append: Append, caller?: CallerTransaction): Promise<readonly Recorded<E>[]> {
    const { stream, events, id, condition } = append;
    const capabilities = capabilitiesOf(this.#engine);
    if (capabilities.appendAtOnce !== undefined && caller === undefined && condition === undefined && this.#inline.length === 0) {
      const recorded = await capabilities.appendAtOnce(append);
      if (recorded !== null) return recorded as readonly Recorded<E>[];
    }
    if (caller === undefined && this.#unbuilt.size > 0) await this.#buildInline();
    const scope = { stream, events, id, reads: condition?.failIfEventsMatch, caller };
    return this.#transact(scope, (transaction) => this.#appendIn(transaction, append));
  }

  /** A new inline projection reads the history in transactions of its own, which do not hold up other writers. */
  #buildInline(): Promise<void> {
    const build = async (): Promise<void> => {
      for (const projection of this.#unbuilt) {
        await projection.catchUp();
        this.#unbuilt.delete(projection);
      }
    };
    this.#building ??= build().finally(() => {
      this.#building = undefined;
    });
    return this.#building;
  }

  #transact<T>(scope: Omit<WriteScope, 'alone'>, work: (transaction: Transaction) => Promise<T>): Promise<T> {
    const alone = this.#inline.length > 0;
    const capabilities = capabilitiesOf(this.#engine);
    if (capabilities.write !== undefined) return capabilities.write({ ...scope, alone }, work);
    if (scope.caller !== undefined)
      throw new LightconeError('LC_USAGE', 'the option `transaction` needs a store in PostgreSQL: leave it out for this store');
    return this.#engine.transact(work, alone || scope.reads !== undefined);
  }

  async #appendIn(transaction: Transaction, append: Append): Promise<readonly Recorded<E>[]> {
    const { stream, events, id, digest } = append;
    const earlier = await findEarlier(transaction, id);
    if (earlier !== undefined) return this.#answerAgain(earlier, append, transaction);
    const version = await transaction.version(stream);
    await refuseConflict(transaction, stream, version, append);
    const recorded = (await transaction.append(stream, version, events)) as readonly Recorded<E>[];
    if (id !== undefined) {
      const done: Done = { stream, afterVersion: version, upToVersion: version + events.length };
      await transaction.put(COMMANDS, id, digest === undefined ? done : { ...done, digest });
    }
    for (const projection of this.#inline)
      for (const pacer = new Pacer(); !(await projection.advance(transaction)); ) await pacer.yieldIfDue();
    return recorded;
  }

  /** Commands are compared by their digest, appends by their events. Format 1 kept no digests: there, only the stream is compared. */
  async #answerAgain(
    earlier: Earlier,
    { stream, digest, events }: Pick<Append, 'stream' | 'digest' | 'events'>,
    transaction: Transaction | undefined,
  ): Promise<readonly Recorded<E>[]> {
    const first = this.#types.lifted(earlier.events);
    const isSame =
      digest === undefined ? digestOf(contentOf(first)) === digestOf(contentOf(events)) : (earlier.digest ?? digest) === digest;
    refuseReuse(earlier, stream, isSame);
    // After LC_UNCERTAIN, the first call's events may be on the primary alone.
    if (transaction !== undefined) await extrasOf(transaction).confirm?.(COMMANDS, earlier.id);
    return first;
  }
}
