/** The list that is the result of a search: the places where a request acts on data that another request can change. */
import type { FaultPlaceKind } from '../../faults/index.ts';
import type { SourceLine } from '../../steps/index.ts';

/** Why a place was not reached, and what the user can do about that. */
export interface Obstacle {
  /** A clause that follows "because". */
  readonly reason: string;
  /** An imperative clause. */
  readonly action: string;
}

export interface Place {
  /**
   * A read that decides on a write, a lock that another request takes in the opposite order, or a write that others see before the next.
   * On real processes also a step that stalls, a step that fails, the beginning of a periodic job, a check during the start, or a
   * change that another instance, a restart, a cache, a replica or an older event may miss.
   */
  readonly kind: 'read' | 'lock-order' | 'half-done' | FaultPlaceKind;
  /** The operations that send the statement. For a periodic job: its service. */
  readonly operations: readonly string[];
  /** The method and path of the first operation. Null if that operation sends no HTTP request. */
  readonly request: string | null;
  readonly statement: string;
  readonly source: SourceLine | null;
  /** The later statements of the same request. Another request can run between `statement` and these. */
  readonly following: readonly string[];
  /** The operations that can access the same data in between. */
  readonly rivals: readonly string[];
  readonly state: 'race' | 'tried' | 'not-reached';
  /** For a race: the name of the finding. */
  readonly finding?: string;
  /** For a place that was tried: the name of a review item from overlapping its operation with a rival. */
  readonly review?: string;
  /** For a place that was not reached. */
  readonly obstacle?: Obstacle;
}

/** The advice when the time limit or Ctrl-C has ended the search. */
const LET_IT_FINISH = 'let it run to the end, with more `--time` if needed';

export const OBSTACLES = {
  'out-of-time': { reason: 'the search ended before trying it', action: LET_IT_FINISH },
  'partly-tried': { reason: 'the search ended before trying all competing requests, values and limits', action: LET_IT_FINISH },
  'first-finding': { reason: 'the search stopped at a finding', action: 'add `--keep-going`' },
  breakdown: { reason: 'a service failed without any overlap', action: 'fix that failure, and search again' },
  unconfirmed: { reason: 'a difference was seen, but not confirmed', action: 'try it alone with `--only race:PAIR`' },
  'made-rows': {
    reason: 'a difference near its limit was not confirmed, because that limit was reached only with rows that Lightcone added',
    action: 'lower the limit to 1 in `setup` or `env`',
  },
  'missed-step': { reason: 'a repeated request did not send the statement', action: 'switch off the cache or the sampling that skips it' },
  'short-login': { reason: 'the login expired during a wait', action: 'set the lifetime of tokens and sessions to two hours in `env`' },
  'not-held': {
    reason: 'the requests did not overlap at the statement',
    action: 'search without `--quick`',
  },
  'idle-rival': {
    reason: 'RIVAL did not change that data during the overlap',
    action: 'record both requests for the same item, in an order in which both succeed',
  },
  'no-state': {
    reason: 'the recording has no state in which both it and RIVAL succeed',
    action: 'record the earlier action once more, for another item',
  },
  'other-items': { reason: 'RIVAL refers to a different item', action: 'record both requests for the same item' },
  'other-rows': {
    reason: 'RIVAL changes different rows when both requests succeed',
    action: 'record both requests once more, for rows that exist already',
  },
  'one-item': { reason: 'it checks rows of other items, and needs a second item', action: 'record the same action for another item' },
  'one-user': { reason: 'it needs a second user', action: 'record the same action with a second account' },
  'one-change': { reason: 'the service accepted no other change of that document', action: 'record two changes of different fields' },
  'one-value': {
    reason: 'a lock or a check stopped one of two identical calls, and the service accepted no other values',
    action: 'record the request once more, with other values',
  },
  'one-order': {
    reason: 'it locks several rows one after the other, and no recorded request locks them in the opposite order',
    action: 'if that order comes from the user, record the same items in the opposite order',
  },
  'one-flow': {
    reason: 'it may rely on a check in an earlier request, and no second client could repeat those requests',
    action: 'record them with a second account',
  },
  'flow-limit': {
    reason: 'it may rely on a check in an earlier request, which never refused a client',
    action: 'if it guards a limit, set that limit to 1 in `setup`',
  },
  'random-amount': {
    reason: 'the number that it overwrites is random, so a lost update does not show',
    action: 'let the service use a fixed number during the search',
  },
} as const satisfies Record<string, Obstacle>;

export type ObstacleId = keyof typeof OBSTACLES;
