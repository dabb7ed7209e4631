/** A recording as operations of a program. The progress of its replay is a hidden part of `state`, so it is put back with that. */

import { getOrCreate, LightconeError, type Random } from '../../base/core/index.ts';
import {
  type Choices,
  keyOfStart,
  type RecordedOperation,
  type RecordedOperations,
  type RequestOptions,
  type StartingState,
  stateBefore,
} from '../experiments/index.ts';
import { describeRequest, type Effect, type Recording } from './entry.ts';
import { selectorsOf } from './names.ts';
import { describeHiddenValues } from './placeholders.ts';
import { isCallback } from './provider-requests.ts';
import { operationResultOf } from './refusals.ts';
import type { SendHook } from './replay/before-send.ts';
import { VARIANT_COUNT } from './replay/own-keys.ts';
import { type Plan, type PlannedRequest, planReplay } from './replay/plan.ts';
import { Replay, type ReplayContext, type ReplayedAnswer } from './replay/replay.ts';
import { isOfSessionOrCache } from './roles.ts';
import { Branch } from './variations/branch.ts';
import { Rivals } from './variations/rivals.ts';
import { Sessions } from './variations/sessions.ts';
import { findWebhook } from './webhooks.ts';
import { WholeReplay } from './whole-replay.ts';

/** Whether the effect writes to a table. Effects do not name their store, so a place with `:` or `*` is assumed to be a Redis key. */
const isOfTable = ({ kind, place }: Effect): boolean => ['insert', 'update', 'delete'].includes(kind) && !/[:*]/.test(place);

const FIELD = 'lightcone.replay';
const MOST_NAMED = 5;

type Operation = (context: { readonly url: string; readonly state: unknown; readonly random: Random }) => Promise<Response>;

interface Progress {
  readonly replay: Replay;
  /** With the key of its starting state, from which no other state can be reached. */
  readonly rival?: { readonly branch: Branch; readonly start: string } | undefined;
}

export interface RecordingOptions {
  /** Those of the operations that were written by hand. */
  readonly takenNames: readonly string[];
  /** Such a request is still replayed for the requests after it. */
  isSkipped(name: string): boolean;
  readonly sendHook?: SendHook | undefined;
}

/** Some services put such a token into every link, so it marks an action only together with a change of data. */
const FORGERY_TOKEN = /[?&;](\w*(nonce|csrf|sesskey)\w*=|\w+=[\da-f]{32})/i;

const isPageView = ({ isAction, hasOwnEffects, entry }: PlannedRequest): boolean =>
  !isAction && !(hasOwnEffects && FORGERY_TOKEN.test(entry.request.path));

const isUntestedWrite = ({ isOperation, isReading, winners }: PlannedRequest): boolean =>
  !isOperation && !isReading && winners.length === 0;

/** A name that Lightcone has chosen gets a number if it is taken. */
const isRenamed = ({ entry: { name = '' }, kind }: PlannedRequest): boolean => !new RegExp(`^(get)?${kind}\\d*$`, 'i').test(name);

function listNames(names: readonly string[]): string {
  const all = [...new Set(names)];
  return all.slice(0, MOST_NAMED).join(', ') + (all.length > MOST_NAMED ? ` and ${all.length - MOST_NAMED} more` : '');
}

export class RecordedProgram implements RecordedOperations {
  readonly isForwardOnly = false;
  readonly operations: readonly RecordedOperation[];
  readonly functions: { readonly [name: string]: Operation };
  /** Of all requests that are replayed. */
  readonly names: readonly string[];
  /** A name that the user has given to a request, and that an operation of the definition has too. */
  readonly clashingName: string | undefined;
  readonly ambientEffects: RecordedOperations['ambientEffects'];
  readonly notTested: readonly string[];
  readonly end: StartingState;
  readonly #plan: Plan;
  readonly #isSkipped: RecordingOptions['isSkipped'];
  readonly #sendHook: SendHook | undefined;
  readonly #options = new Map<string, RequestOptions>();
  /** The latest answer of each operation, for a call that names that operation in `follows`. */
  readonly #latestAnswers = new Map<string | undefined, readonly [PlannedRequest, ReplayedAnswer]>();
  readonly #planWholeReplay: () => WholeReplay;
  #whole: WholeReplay | undefined;
  #knownRivals: Rivals | undefined;
  #sessions: Sessions | undefined;

  constructor({ entries, notTested }: Recording, { takenNames, isSkipped, sendHook }: RecordingOptions) {
    this.#sendHook = sendHook;
    this.#plan = planReplay(entries, takenNames);
    this.#isSkipped = isSkipped;
    this.#planWholeReplay = () => new WholeReplay(entries, takenNames, isSkipped, sendHook);
    const { requests, ambientEffects } = this.#plan;
    const ambientPlaces = ambientEffects.map(({ place }) => place);
    const namesOf = (matches: (request: PlannedRequest) => boolean): readonly string[] => requests.filter(matches).map(({ name }) => name);
    const chosen = requests.filter(({ isOperation, name, winners }) => (isOperation || winners.length > 0) && !isSkipped(name));
    const views = new Set(namesOf(isPageView));
    this.operations = chosen.map(
      ({ name, entry: { request, effects, variables }, isRefused, isAction, isLogin, isLogout, hasOwnEffects, winners }, i) => ({
        name,
        request: describeRequest(request),
        selectors: selectorsOf(request),
        failureHint: describeHiddenValues(request, variables),
        isMinor:
          views.has(name) || isLogin || isLogout || (effects?.every(isOfSessionOrCache) === true && !hasOwnEffects && winners.length === 0),
        places: effects?.flatMap(({ kind, place }) => (kind === 'cache' || ambientPlaces.includes(place) ? [] : place)),
        tables: effects?.flatMap((effect) => (isOfTable(effect) && !ambientPlaces.includes(effect.place) ? effect.place : [])),
        isPageView: views.has(name),
        ...(isCallback(request) && { isSingleUse: true as const }),
        webhook: findWebhook(chosen[i] as PlannedRequest),
        isRefusal: isRefused,
        mustChangeData: isAction && hasOwnEffects,
        ...(winners.length > 0 && { isRefusal: false, mustChangeData: true, winners: winners.map((winner) => winner.name) }),
      }),
    );
    this.functions = Object.fromEntries(chosen.map((request) => [request.name, this.#operationOf(request)]));
    this.names = namesOf(() => true);
    this.clashingName = requests.find((each) => takenNames.includes(each.entry.name ?? '') && isRenamed(each))?.entry.name;
    this.ambientEffects = ambientEffects;
    this.end = { before: null, without: namesOf(({ isLogout }) => isLogout) };
    const lists = [
      [
        namesOf(({ name, isOperation, winners }) => (isOperation || winners.length > 0) && isSkipped(name)),
        'which `recording.skip` leaves out',
      ],
      [namesOf((each) => isUntestedWrite(each) && each.isRefused), 'which failed when they were recorded'],
      [namesOf((each) => isUntestedWrite(each) && !each.isRefused), 'which changed no data when they were recorded'],
      [namesOf((each) => !each.isOperation && each.isReading && each.hasOwnEffects), 'which repeat a reading request that is tested'],
    ] as const;
    this.notTested = [
      ...notTested,
      ...lists.flatMap(([names, why]) => (names.length === 0 ? [] : `the requests ${listNames(names)}, ${why}`)),
      ...(ambientPlaces.length === 0
        ? []
        : [`races between different reading requests in ${listNames(ambientPlaces)}, which several of them change`]),
    ];
  }

  get whole(): WholeReplay {
    this.#whole ??= this.#planWholeReplay();
    return this.#whole;
  }

  get #rivals(): Rivals {
    this.#knownRivals ??= new Rivals(this.#plan);
    return this.#knownRivals;
  }

  #storedIn(state: unknown): Progress {
    return (Object(state) as { readonly [FIELD]?: Progress })[FIELD] ?? { replay: new Replay(this.#plan, this.#sendHook) };
  }

  #operationOf(request: PlannedRequest): Operation {
    return async ({ url, state, random }) => {
      const drawn = request.ownKeys.size === 0 ? 0 : random.below(VARIANT_COUNT);
      const { variant = drawn, variation } = random as Partial<Choices>;
      const { replay, rival } = this.#storedIn(state);
      const branch = (variation?.rival && rival?.branch.copy()) || new Branch(replay);
      for (const planned of variation?.flow === undefined ? [] : this.#rivals.flowOf(variation.flow, request)) {
        const answer = await branch.send(planned, url, variant, []);
        if (answer.refusal !== null) return operationResultOf(answer.response, answer.refusal);
        branch.take(planned, answer);
      }
      const previous = this.#latestAnswers.get(variation?.follows);
      if (previous !== undefined) branch.take(...previous);
      const answer = await (variation ? branch.send(request, url, variant, variation.edits ?? []) : replay.send(request, url, variant));
      this.#latestAnswers.set(request.name, [request, answer]);
      return operationResultOf(answer.response, answer.refusal);
    };
  }

  loginOf(name: string): string | undefined {
    const request = this.#plan.requests[this.names.indexOf(name)];
    this.#sessions ??= new Sessions(this.#plan);
    return request && this.#sessions.loginOf(request)?.name;
  }

  optionsOf(operation: string): RequestOptions | undefined {
    const request = this.#plan.requests[this.names.indexOf(operation)];
    return request && getOrCreate(this.#options, operation, () => this.#rivals.optionsOf(request));
  }

  /** First the state in which neither has happened. If the later request needs the earlier one, that is sent a second time. */
  startsOf(earlier: string, later: string): readonly StartingState[] {
    const between = this.#plan.requests.slice(this.names.indexOf(earlier) + 1, this.names.indexOf(later));
    const logouts = between.flatMap(({ name, isLogout }) => (isLogout ? name : []));
    return [[earlier, ...logouts], logouts].map((without) => ({ ...stateBefore(later), without }));
  }

  /** How far the replay in `state` has come. Later replays do not change the result. */
  progressIn(state: unknown): Pick<Replay, 'canReach' | 'statuses'> {
    const { replay, rival } = this.#storedIn(state);
    return rival === undefined ? replay : { statuses: replay.statuses, canReach: (start) => keyOfStart(start) === rival.start };
  }

  /** Goes on with the replay in `state`. Resolves with the `replayFailures` of an outcome. */
  async replayTo(start: StartingState, state: unknown, context: ReplayContext): Promise<{ readonly [name: string]: string }> {
    if (!Object.isExtensible(state))
      throw new LightconeError('LC_USAGE', 'with a recording, `state` must return an object that is not frozen');
    const replay = this.#storedIn(state).replay.copy();
    await replay.advance(start, context);
    const plan = start.rival && this.#rivals.plan(start.rival, start.without);
    const branch = this.#storedIn(state).rival?.branch ?? new Branch(replay, plan);
    if (plan !== undefined && this.#storedIn(state).rival === undefined) await branch.follow(plan, context);
    const rival = plan && { branch, start: keyOfStart(start) };
    Object.defineProperty(state, FIELD, { value: { replay, rival, texts: [...replay.texts, ...branch.texts] }, configurable: true });
    // A skipped login still explains the failures after it.
    const shown = [...replay.failures.keys()].flatMap((name) => (this.#isSkipped(name) ? [] : [name, this.loginOf(name)]));
    return Object.fromEntries([...replay.failures].filter(([name]) => shown.includes(name)));
  }
}
