/**
 * The whole recording as one sequence of requests, including its views (read-only requests).
 *
 * A developer may look at the data only before a change or only after it. So the views around each change are sent on both sides of that
 * change, and the latest views are sent once more at the end.
 */
import type { ReplayedRequest } from '../experiments/index.ts';
import { contentTypeOf, describeRequest, type Entry } from './entry.ts';
import { operationResultOf } from './refusals.ts';
import type { SendHook } from './replay/before-send.ts';
import { type Plan, type PlannedRequest, planReplay } from './replay/plan.ts';
import { Replay, type ReplayContext } from './replay/replay.ts';
import { identityHeadersOf, Sessions, typedValuesOf } from './variations/sessions.ts';

const MOST_VIEWS_AROUND_CHANGE = 3;
const MOST_LAST_VIEWS = 12;

const isView = ({ isAction, hasOwnEffects }: PlannedRequest): boolean => !isAction && !hasOwnEffects;

/** An HTML page is only repeated at the end, because it may renew a form's token. Its status is compared, but not its text. */
const isRepeatable = (request: PlannedRequest): boolean =>
  isView(request) && /json|text\/plain/.test(contentTypeOf(request.entry.response));

/** The booleans and digits in a JSON body, each with its key, because such a value alone is in almost any answer. */
const flagsIn = (body: string): readonly string[] =>
  Array.from(body.matchAll(/("\w+")\s*:\s*(true|false|\d)\s*[,}]/g), ([, key, value]) => `${key}:${value}`);

export class WholeReplay {
  readonly requests: readonly ReplayedRequest[];
  readonly #plan: Plan;
  readonly #sessions: Sessions;
  readonly #hook: SendHook | undefined;

  constructor(entries: readonly Entry[], takenNames: readonly string[], isSkipped: (name: string) => boolean, hook?: SendHook) {
    this.#plan = planReplay(entries, takenNames, true);
    this.#sessions = new Sessions(this.#plan);
    this.#hook = hook;
    const all = this.#plan.requests;
    const changes = all.filter((request) => !isView(request) && !request.isRefused && !isSkipped(request.name));
    const viewsBetween = (first: PlannedRequest | undefined, last: PlannedRequest | undefined): readonly PlannedRequest[] =>
      all.filter((view) => isRepeatable(view) && view.index > (first?.index ?? -1) && view.index < (last?.index ?? entries.length));
    const recorded = all.flatMap((request) => {
      const i = changes.indexOf(request);
      if (i < 0) return isView(request) ? this.#describeTwice(request) : this.#describe(request, 'other');
      const [before, after] = [viewsBetween(changes[i - 1], request), viewsBetween(request, changes[i + 1])];
      const isPossible = (view: PlannedRequest): boolean =>
        [...this.#sessions.sourcesOf(view), ...view.cookieSources.values()].every(({ index }) => index < request.index);
      const only = (views: readonly PlannedRequest[], others: readonly PlannedRequest[]): readonly PlannedRequest[] =>
        views.filter((view) => !others.some((other) => this.#keyOf(other) === this.#keyOf(view))).slice(0, MOST_VIEWS_AROUND_CHANGE);
      return [
        ...only(after.filter(isPossible), before).map((view) => this.#describe(view, 'view', 'warming')),
        this.#describe(request, 'change'),
        ...only(before.toReversed(), after).map((view) => this.#describe(view, 'view', 'again')),
      ];
    });
    const distinct = new Map(all.filter(isView).map((view) => [this.#keyOf(view), view]));
    this.requests = [...recorded, ...[...distinct.values()].slice(-MOST_LAST_VIEWS).flatMap((view) => this.#describeTwice(view, 'last'))];
  }

  #clientOf(request: PlannedRequest): string {
    const { first, login } = this.#sessions.of(request);
    const isAnonymous = login === undefined && request.cookieSources.size + identityHeadersOf(request).length === 0;
    return isAnonymous && this.#sessions.of(request).requests.every(({ cookieSources }) => cookieSources.size === 0) ? '' : first.name;
  }

  #keyOf(view: PlannedRequest): string {
    return `${this.#clientOf(view)} ${view.entry.request.path} ${view.entry.request.body}`;
  }

  /** Returns the view and, if it is repeatable, a copy that warms the other instance. */
  #describeTwice(view: PlannedRequest, extra?: 'last'): readonly ReplayedRequest[] {
    return [this.#describe(view, 'view', extra), ...(isRepeatable(view) ? [this.#describe(view, 'view', 'warming')] : [])];
  }

  #describe(planned: PlannedRequest, role: ReplayedRequest['role'], extra?: ReplayedRequest['extra']): ReplayedRequest {
    const { name, kind, entry, isLogin, isRefused } = planned;
    return {
      name,
      kind,
      request: describeRequest(entry.request),
      role,
      extra,
      client: this.#clientOf(planned),
      typedValues: [...typedValuesOf(planned).map(({ value }) => value), ...flagsIn(entry.request.body)],
      isLogin: role === 'change' && (isLogin || this.#sessions.of(planned).login === planned),
      mustSucceed: role === 'change' && !isRefused && planned.winners.length === 0,
      fillsCache: role === 'view' && entry.effects?.some((effect) => effect.kind === 'cache') === true,
    };
  }

  /** Begins a replay. The returned function sends the next recorded request, or with `isExtra` a view that the replay does not rely on. */
  begin(context: Omit<ReplayContext, 'url' | 'settle'>): (name: string, isExtra: boolean, url: string) => Promise<Response> {
    const replay = new Replay(this.#plan, this.#hook);
    return async (name, isExtra, url) => {
      const planned = this.#plan.requests.find((each) => each.name === name) as PlannedRequest;
      const { response, refusal } = await (isExtra
        ? replay.send(planned, url, 0)
        : replay.sendNext({ ...context, url, settle: async () => {} }));
      if (response === null) throw new Error(refusal?.reason);
      return operationResultOf(response, refusal);
    };
  }
}
