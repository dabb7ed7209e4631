/**
 * A branch writes its own history, without asking the others: a till that is offline, or a region. Its store has a stream for
 * each branch that it knows, with all events of that one up to some version. To merge is to copy what is missing. Every command
 * reads the whole store.
 */

import { compareTimestamps, HybridClock, type Timestamp } from '../../base/clocks/index.ts';
import { checkFields, LightconeError, type OptionFields, pickFields } from '../../base/core/index.ts';
import { contentOf, digestOf, refuseReuse } from './command-ids.ts';
import { DECIDER_FIELDS, type Decider, decideOn, FOLD_FIELDS, RULES_POLICY } from './decider.ts';
import type { Event, Recorded } from './event.ts';
import type { EventStore } from './event-store.ts';
import { asCopy } from './event-types.ts';
import { inOneOrder, type Merged, type MergeRules, mergedState, type Stamp, stampOf } from './merged.ts';
import { capture } from './stored-row.ts';
import { HANDLE_FIELDS, MISPLACED_CONDITIONS } from './writer.ts';

const PAGE = 500;
/** Ends a decision about a command whose events came back by a merge. */
const REPEATED = new Error('the command was carried out before');

export interface BranchOptions {
  /** The wall clock in milliseconds. */
  readonly now?: () => number;
  /** How far the events of other branches may be ahead of the wall clock. The default is a minute. */
  readonly maxDriftMs?: number;
}

const BRANCH_FIELDS: OptionFields<BranchOptions> = { now: 'warn', maxDriftMs: 'refuse' };

const COMMAND_FIELDS: OptionFields<Parameters<Branch['append']>[1]> = { id: { otherNames: ['idempotencyKey', 'commandId'] } };

const MERGE_FIELDS: OptionFields<MergeRules<unknown>> = { ...FOLD_FIELDS, resolve: 'refuse' };
const RULE_FIELDS: OptionFields<Decider<unknown, unknown> & MergeRules<unknown>> = { ...DECIDER_FIELDS, ...MERGE_FIELDS };

function latest(events: readonly Recorded[]): Timestamp {
  let newest: Timestamp = { ms: 0, count: 0 };
  for (const event of events) {
    const { at } = stampOf(event);
    if (compareTimestamps(at, newest) > 0) newest = at;
  }
  return newest;
}

function versionsIn(events: readonly Recorded[]): { readonly [branch: string]: number } {
  // No prototype: a branch may be called `constructor`.
  const versions: { [branch: string]: number } = Object.create(null);
  for (const { stream, version } of events) versions[stream] = version;
  return versions;
}

/** A part of an event store that decides commands on its own, such as an offline till, and merges with the others later. */
export class Branch<E extends Event = Event> {
  readonly name: string;
  readonly #store: EventStore<E>;
  readonly #options: Required<BranchOptions>;

  /** The store must hold only events of branches. No other store may use the same name. */
  constructor(store: EventStore<E>, name: string, options: BranchOptions = {}) {
    checkFields('Branch', options, BRANCH_FIELDS);
    const { now = Date.now, maxDriftMs = 60_000 } = options;
    this.#store = store;
    this.name = name;
    this.#options = { now, maxDriftMs };
  }

  /** Appends events to this branch. With an `id`, a second call appends nothing. */
  async append(events: readonly E[], options: { readonly id?: string } = {}): Promise<readonly Recorded<E>[]> {
    checkFields('append', options, COMMAND_FIELDS, { misplaced: MISPLACED_CONDITIONS });
    const captured = events.map(capture);
    return this.handle({ initial: () => null, evolve: () => null, decide: () => captured }, contentOf(captured), options);
  }

  /** Decides on a command, using the events that this branch has. */
  async handle<C, S>(
    rules: Decider<C, S, E> & MergeRules<S, E>,
    command: C,
    options: { readonly id?: string } = {},
  ): Promise<readonly Recorded<E>[]> {
    checkFields('handle', options, COMMAND_FIELDS, { misplaced: MISPLACED_CONDITIONS });
    checkFields('the rules', rules, RULE_FIELDS, RULES_POLICY);
    const { id } = options;
    const own: Stamp['command'] = id === undefined ? undefined : [id, digestOf(command)];
    let earlier: readonly Recorded<E>[] = [];
    const decider: Decider<C, Recorded<E>[], E> = {
      initial: () => [],
      evolve(events, event) {
        events.push(event);
        return events;
      },
      decide: (asked, events) => {
        earlier = id === undefined ? [] : events.filter((event) => event.stream === this.name && stampOf(event)?.command?.[0] === id);
        const [first] = earlier;
        if (first === undefined) return this.#stamped(decideOn(rules, asked, mergedState(rules, events).state), events, own);
        refuseReuse({ id: String(id), stream: this.name }, this.name, stampOf(first).command?.[1] === own?.[1]);
        throw REPEATED;
      },
    };
    try {
      return await this.#store.handle(decider, command, this.name, { ...pickFields(options, HANDLE_FIELDS), reads: {} });
    } catch (error) {
      if (error === REPEATED) return earlier;
      throw error;
    }
  }

  /** The state after all known events, and the events that `resolve` replaced. */
  async state<S>(rules: MergeRules<S, E>): Promise<Merged<S, E>> {
    checkFields('the rules', rules, MERGE_FIELDS, RULES_POLICY);
    return mergedState(rules, await this.#known());
  }

  /** All known events in the order that every branch gives them. `stream` is the branch, and `metadata` a `Stamp`. */
  async log(): Promise<readonly Recorded<E>[]> {
    return inOneOrder(await this.#known());
  }

  /** Copies the events that another branch has and this one has not, and returns their number. A `log` may also come from elsewhere. */
  async merge(other: Pick<Branch<E>, 'log'>): Promise<number> {
    const [own, theirs] = [await this.#known(), await other.log()];
    const versions = versionsIn(own);
    new HybridClock(this.#options).receive(latest(theirs.filter(({ stream, version }) => version > (versions[stream] ?? 0))));
    this.#refuseNamesakes(own, theirs, versions);
    let copied = 0;
    for (const branch of Object.keys(versionsIn(theirs))) {
      const missing = theirs.filter(({ stream, version }) => stream === branch && version > (versions[branch] ?? 0));
      const gap = missing.findIndex(({ version }, i) => version !== (versions[branch] ?? 0) + i + 1);
      if (gap >= 0) {
        const version = (versions[branch] ?? 0) + gap + 1;
        throw new LightconeError('LC_EVENT', `the log lacks event ${version} of ${branch}: merge a complete log`, { branch, version });
      }
      for (let i = 0; i < missing.length; i += PAGE) {
        const page = missing.slice(i, i + PAGE);
        const plain = page.map(({ position: _position, stream: _stream, version: _version, time: _time, ...event }) =>
          asCopy(event as unknown as E),
        );
        await this.#store.append(branch, plain, { expectedVersion: (versions[branch] ?? 0) + i });
        copied += page.length;
      }
    }
    return copied;
  }

  /** Closes the store. */
  close(): Promise<void> {
    return this.#store.close();
  }

  async #known(): Promise<readonly Recorded<E>[]> {
    const events: Recorded<E>[] = [];
    for await (const event of this.#store.read()) {
      if (stampOf(event)?.at === undefined) {
        const words = `the event at position ${event.position} was appended without a branch: keep branches in a store of their own`;
        throw new LightconeError('LC_EVENT', words, { position: event.position });
      }
      events.push(event);
    }
    return events;
  }

  #stamped(events: readonly E[], known: readonly Recorded<E>[], command: Stamp['command']): readonly E[] {
    const clock = new HybridClock({ now: this.#options.now, maxDriftMs: Number.POSITIVE_INFINITY });
    const saw = versionsIn(known);
    let at = latest(known);
    return events.map((event, i) => {
      at = clock.receive(at);
      const own = (saw[this.name] ?? 0) + i;
      const metadata: Stamp = {
        at,
        saw: { ...saw, [this.name]: own },
        ...(command === undefined ? {} : { command }),
        ...(event.metadata === undefined ? {} : { metadata: event.metadata }),
      };
      return { ...event, metadata };
    });
  }

  /** Two stores that write under one name have different events with the same number. */
  #refuseNamesakes(own: readonly Recorded<E>[], theirs: readonly Recorded<E>[], versions: { readonly [branch: string]: number }): void {
    const others = versionsIn(theirs);
    for (const branch of Object.keys(versions)) {
      const common = Math.min(versions[branch] ?? 0, others[branch] ?? 0);
      const [mine, other] = [own, theirs].map((events) => events.find(({ stream, version }) => stream === branch && version === common));
      if (mine === undefined || other === undefined) continue;
      // Programs with different versions of a type read different data.
      const content = ({ data, metadata }: Event): string => digestOf([(mine.schema ?? 1) === (other.schema ?? 1) ? data : null, metadata]);
      if (content(mine) === content(other)) continue;
      const words = `two stores write as ${branch}: their events number ${common} differ, so give each store a name of its own`;
      throw new LightconeError('LC_CONFLICT', words, { branch, version: common });
    }
  }
}
