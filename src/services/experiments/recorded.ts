/** What the comparison and the runners know of operations that come from a recording. Each starts from the state just before its request. */
import type { RequestOptions, Rival } from './variation.ts';

export interface StartingState {
  /** The recording has run up to the request of this operation. Null: to its end. */
  readonly before: string | null;
  /** The names of earlier requests that were left out, so that they can overlap a later one. */
  readonly without: readonly string[];
  /** A second client has then gone its way. */
  readonly rival?: Rival;
}

/** A request that another system sends at least once, and in any order. */
export interface Webhook {
  /** The evidence that the request is a webhook, such as `its header stripe-signature`. */
  readonly sign: string;
  /** Events about one object share one of these ids. */
  readonly objectIds: readonly string[];
  /** The event's timestamps and version numbers, by field path. */
  readonly clocks: { readonly [path: string]: string };
}

/** A request in the replay of the whole recording. */
export interface ReplayedRequest {
  readonly name: string;
  /** The same for requests to one route or procedure. */
  readonly kind: string;
  /** Its method and path. */
  readonly request: string;
  /** A `view` only reads. `other` is a write that was refused or is skipped. */
  readonly role: 'change' | 'view' | 'other';
  /** Marks an added view. `warming` fills the other instance's caches, `again` repeats a view after a change, `last` runs at the end. */
  readonly extra?: 'warming' | 'again' | 'last' | undefined;
  /** Equal for the requests of one session. Empty without any cookie, token or header that names a user. */
  readonly client: string;
  /** The values in its body, without secrets. */
  readonly typedValues: readonly string[];
  readonly isLogin: boolean;
  readonly mustSucceed: boolean;
  readonly fillsCache: boolean;
}

export interface RecordedOperation {
  readonly name: string;
  /** Its method and path. */
  readonly request: string;
  /** The fields that distinguish requests to the same path, such as `action=delete`. */
  readonly selectors?: readonly string[];
  /** Ends the message that it no longer replays, for example with the variables that it sends. */
  readonly failureHint?: string;
  /** It was refused when it was recorded, and changed data all the same, as a failed login may. */
  readonly isRefusal: boolean;
  /** It no longer replays unless it has an effect other than the `ambientEffects`. */
  readonly mustChangeData: boolean;
  /** The tables, keys and hosts that it has changed when it was recorded, apart from the `ambientEffects`. Absent: not known. */
  readonly places?: readonly string[] | undefined;
  /** The entries in `places` that are database tables or collections. */
  readonly tables?: readonly string[] | undefined;
  /** A page view, a login or the like. Its races seldom matter, so they are tried last. */
  readonly isMinor?: boolean;
  /** A first view often fills a cache, so that its survey costs restarts. It is surveyed after the other operations. */
  readonly isPageView?: boolean;
  /** It sends an authorization code, which works once. After a fault its client logs in anew, and does not retry. */
  readonly isSingleUse?: true;
  readonly webhook?: Webhook | undefined;
  /** Present if it came too late, as for the last seat. It races only with the first of these operations without which it works. */
  readonly winners?: readonly string[];
}

export interface RecordedOperations {
  /** In the order of the recording. */
  readonly operations: readonly RecordedOperation[];
  /** What reading requests do too, such as an `update` of the sessions. The other kinds are `insert`, `delete` and `cache`. */
  readonly ambientEffects: readonly { readonly kind: string; readonly place: string }[];
  /** Returning to an earlier state is so slow that all experiments of a state run before the next state. */
  readonly isForwardOnly: boolean;
  readonly notTested: readonly string[];
  /** The state at the end, in which operations that were written by hand find the recorded data. Absent: there is none. */
  readonly end?: StartingState;
  /** Absent if the recording cannot be replayed as a whole. */
  readonly whole?: { readonly requests: readonly ReplayedRequest[] };
  /** The states in which both operations may succeed, the likeliest first. Empty if they are not to overlap. */
  startsOf(earlier: string, later: string): readonly StartingState[];
  /** The name of the login on which a request relies. */
  loginOf?(request: string): string | undefined;
  /** Absent if the requests cannot be varied. */
  optionsOf?(operation: string): RequestOptions | undefined;
}

/** A runner throws it into the work if it cannot reach a starting state, or cannot keep it. The message is a clause that says why. */
export class LostStart extends Error {}

export const stateBefore = (operation: string): StartingState => ({ before: operation, without: [] });

/** Equal for equal states. Undefined is the state after `prepare`. */
export const keyOfStart = (start: StartingState | undefined): string => JSON.stringify(start ?? null);
