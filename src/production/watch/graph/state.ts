/**
 * The state of a cluster, and the one table that says what follows from it: the alert, its severity and delay, the health
 * status and the exit code. Metrics and the status page show the state itself.
 */
import { exitCodes } from '../../../base/core/index.ts';
import type { Trouble, TroubleKind } from '../polling/observation.ts';

/** The state of a cluster. If several apply, it is the first of this list. */
export type State =
  /** Several primaries of one shard take writes. */
  | 'split-brain'
  /** The servers belong to different clusters. */
  | 'several-clusters'
  /** The primary lacks writes that were there before. */
  | 'data-loss'
  /** Servers hold different data at the same position. */
  | 'contradiction'
  /** Fewer voters are up than a write needs. */
  | 'no-quorum'
  /** The primary does not answer, or cannot commit. */
  | 'cannot-write'
  /** Every server answers, and none is the primary. */
  | 'no-primary'
  /** Several servers believe that they are the primary. At most one of them takes writes. */
  | 'fail-over'
  /** A replica has writes that the primary lacks. */
  | 'diverged'
  /** A replica is in another epoch than the primary, or peers do not see each other. */
  | 'disagreement'
  /** A replica's link is down. */
  | 'replica-detached'
  /** A server did not answer, so its role is unknown. */
  | 'silence'
  /** The watcher cannot log in, or lacks a privilege. */
  | 'watcher-problem'
  /** The servers answer, but do not show enough to call the cluster healthy. */
  | 'unverified'
  /** Replication is intact, but something needs attention, such as lag or a wrong clock. */
  | 'degraded'
  /** Healthy: each shard has one writable primary, and every replica follows it on the same history. */
  | 'one-truth';

export type UnhealthyState = Exclude<State, 'one-truth'>;

/** One reason why a cluster is not healthy. */
export interface Problem {
  readonly state: UnhealthyState;
  /** The servers that it is about. For a problem of a whole shard, all of its servers. */
  readonly nodes: readonly string[];
  /** One line for people. It stays the same while no server changes its belief. */
  readonly sentence: string;
}

interface Consequences {
  readonly alert: TroubleKind;
  readonly severity: Trouble['severity'];
  /** The alert fires when the state has lasted this long, and for this many observations. */
  readonly holdMs: number;
  readonly observations: number;
  readonly exit: number;
}

/** Longer than an election or a switchover. */
const PAGE_MS = 5000;
/** Longer than a restart or a reconnection. */
const TICKET_MS = 10_000;

const page = (alert: TroubleKind, holdMs: number, observations: number, exit: number = exitCodes.unknown): Consequences => ({
  alert,
  severity: 'page',
  holdMs,
  observations,
  exit,
});
const ticket = (alert: TroubleKind): Consequences => ({ ...page(alert, TICKET_MS, 3), severity: 'ticket' });

/** The worst state first. */
export const consequences: { readonly [state in UnhealthyState]: Consequences } = {
  'split-brain': page('split-brain', 0, 2, exitCodes.violation),
  'several-clusters': page('several-clusters', 0, 2, exitCodes.badInput),
  'data-loss': page('lost-write', 0, 1),
  contradiction: page('contradiction', 0, 2),
  'no-quorum': page('quorum-lost', 0, 3),
  'cannot-write': page('cannot-write', PAGE_MS, 3),
  'no-primary': page('agreement-fails', PAGE_MS, 3),
  'fail-over': ticket('second-primary'),
  diverged: ticket('replica-diverged'),
  disagreement: ticket('disagreement'),
  'replica-detached': ticket('replica-detached'),
  silence: ticket('server-silent'),
  'watcher-problem': ticket('watcher-problem'),
  unverified: ticket('unverified'),
  degraded: ticket('degraded'),
};

/** Every state, the worst first. */
export const states: readonly State[] = [...(Object.keys(consequences) as UnhealthyState[]), 'one-truth'];

export const worstFirst = (a: { readonly state: State }, b: { readonly state: State }): number =>
  states.indexOf(a.state) - states.indexOf(b.state);

export const isUnwritable = (state: State): boolean => state === 'cannot-write' || state === 'no-primary' || state === 'no-quorum';

/** The exit code of `watch --once`. */
export const exitCodeOf = (state: State): number => (state === 'one-truth' ? exitCodes.pass : consequences[state].exit);

/** The status in `/health/consensus`: `fail` for the states that page. */
export function healthOf(state: State): 'pass' | 'warn' | 'fail' {
  if (state === 'one-truth') return 'pass';
  return consequences[state].severity === 'page' ? 'fail' : 'warn';
}

/** The state that a trouble implies. Detectors find what the graph cannot show, such as a canary's lost write. */
export function stateOfTrouble({ kind, severity }: Pick<Trouble, 'kind' | 'severity'>): UnhealthyState {
  if (kind === 'spreading-inconsistency') return 'contradiction';
  if (kind === 'agreement-fails' && severity === 'page') return 'cannot-write';
  const found = Object.entries(consequences).find(([, each]) => each.alert === kind && each.severity === severity);
  return (found?.[0] as UnhealthyState | undefined) ?? 'degraded';
}
