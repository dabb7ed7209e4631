/**
 * What the status page shows: the last observation of each cluster, and its last hour. Each event has all that the page asked
 * for, so the page needs no memory of its own.
 */
import type { FiringAlert } from '../alerts/alerting.ts';
import { replicationGraph } from '../graph/graph.ts';
import type { State } from '../graph/state.ts';
import type { Observation } from '../polling/observation.ts';
import { hasAnswered, type View } from '../polling/view.ts';
import { usualWords, type Words } from '../systems/words.ts';
import { type ClusterHealth, statusOf } from './health.ts';
import { kindOf, type PageMember, type PageShard, pageShards, roleWord } from './page-graph.ts';
import { agesOf, PageSeries, type Series, WINDOW_MS } from './page-series.ts';

export interface PageServer {
  readonly node: string;
  /** `leader`, `follower`, `leader that takes no writes` or `silent`. */
  readonly role: string;
  readonly epoch: number | null;
  readonly position: number | null;
  /** The age of the server's data. Null: unknown. */
  readonly staleSeconds: number | null;
  /** Why there is no answer. */
  readonly silence: string | null;
}

/** From this time on (Unix, milliseconds) the server had this role in this epoch. */
export type PageBelief = readonly [atMs: number, role: string, epoch: number | null];

export interface PageCluster {
  readonly cluster: string;
  readonly atMs: number;
  readonly state: State;
  readonly sentence: string;
  readonly servers: readonly PageServer[];
  readonly beliefs: readonly { readonly node: string; readonly changes: readonly PageBelief[] }[];
  /** The ages of the servers that were furthest behind. */
  readonly ages: {
    readonly times: readonly number[];
    readonly servers: readonly { readonly node: string; readonly seconds: readonly (number | null)[] }[];
  };
  /** The status in `/health/consensus`. */
  readonly status?: ClusterHealth['status'];
  /** True if the observation is too old to say anything about the present. */
  readonly isOld?: boolean;
  /** What the system calls an epoch and a position. */
  readonly words?: { readonly epoch: string; readonly position: string };
  readonly shards?: readonly PageShard[];
  /** Null: there is no canary. The times are quantiles of its latest acknowledged writes. */
  readonly canary?: { readonly medianSeconds: number | null; readonly p99Seconds: number | null; readonly isFailing: boolean } | null;
  /** Null: no conflict was ever reported. */
  readonly conflictsPerSecond?: number | null;
  /** Null: the page did not ask for it. The series have the times of `ages`. */
  readonly history?: {
    readonly states: readonly (readonly [atMs: number, state: State, status: ClusterHealth['status']])[];
    readonly roles: readonly {
      readonly node: string;
      readonly changes: readonly (readonly [atMs: number, role: string, epoch: number | null, kind: PageMember['kind']])[];
    }[];
    readonly writeSeconds: Series;
    readonly readSeconds: Series;
    readonly conflictsPerSecond: Series;
  } | null;
}

export interface PageState {
  /** The worst first. */
  readonly clusters: readonly PageCluster[];
  /** Pages first. `isClearing`: its cause is gone, and it ends unless that comes back. */
  readonly alerts: readonly (FiringAlert & { readonly isClearing?: boolean })[];
  /** The watcher's time (Unix, milliseconds). */
  readonly nowMs?: number;
}

type History = NonNullable<PageCluster['history']>;

const MOST_CHANGES = 200;

function roleOf(view: View): string {
  if (!hasAnswered(view)) return 'silent';
  if (view.role === 'standby') return 'follower';
  return view.heldBack === null ? 'leader' : 'leader that takes no writes';
}

type Change = readonly [atMs: number, ...values: unknown[]];

/** Appends the change unless it repeats the last one. The last change before the window says what held at its beginning. */
function append<C extends Change>(changes: C[], change: C): C[] {
  const [last, [atMs]] = [changes.at(-1), change];
  if (last === undefined || change.some((value, i) => i > 0 && value !== last[i])) changes.push(change);
  while (changes.length > MOST_CHANGES || (changes[1]?.[0] ?? atMs) < atMs - WINDOW_MS) changes.shift();
  return changes;
}

function serversOf(observation: Observation): readonly PageServer[] {
  const ages = agesOf(observation);
  return observation.views.map((view): PageServer => {
    const common = { node: view.node, role: roleOf(view), staleSeconds: ages.get(view.node) ?? null };
    if (!hasAnswered(view)) return { ...common, epoch: null, position: null, silence: view.silence };
    return { ...common, epoch: view.epoch, position: view.unknown?.includes('position') === true ? null : view.position, silence: null };
  });
}

/** A canary that has had no write acknowledged for this many observations is failing. */
const CANARY_OBSERVATIONS = 3;

/** The hour of one cluster. What only the page needs is computed when it asks. */
export class PageHistory {
  readonly #words: Words;
  readonly #beliefs = new Map<string, PageBelief[]>();
  readonly #roles = new Map<string, History['roles'][number]['changes'][number][]>();
  readonly #states: History['states'][number][] = [];
  readonly #series = new PageSeries();
  #last: Observation | null = null;
  #withoutWrite = 0;

  constructor(words: Words = usualWords) {
    this.#words = words;
  }

  /** With the whole hour. Null before the first observation. */
  get cluster(): PageCluster | null {
    return this.over(WINDOW_MS);
  }

  take(observation: Observation): void {
    const { atMs, views, finding, operations, graph = replicationGraph(views) } = observation;
    this.#last = observation;
    this.#series.take(observation);
    this.#withoutWrite = operations?.some(({ f, outcome }) => f === 'write' && outcome === 'ok') === true ? 0 : this.#withoutWrite + 1;
    append(this.#states, [atMs, finding.state, statusOf(observation)]);
    for (const view of views)
      this.#beliefs.set(view.node, append(this.#beliefs.get(view.node) ?? [], [atMs, roleOf(view), hasAnswered(view) ? view.epoch : null]));
    for (const server of graph.servers) {
      const { node, view } = server;
      const [role, epoch] = hasAnswered(view) ? [roleWord(server, this.#words), view.epoch] : ['no answer', null];
      this.#roles.set(node, append(this.#roles.get(node) ?? [], [atMs, role, epoch, kindOf(server, graph, this.#words)]));
    }
  }

  /** The cluster with this much of its history. Null: with none. */
  over(rangeMs: number | null): PageCluster | null {
    if (this.#last === null) return null;
    const { cluster, atMs, views, finding, graph = replicationGraph(views) } = this.#last;
    return {
      cluster,
      atMs,
      state: finding.state,
      sentence: finding.sentence,
      servers: serversOf(this.#last),
      words: { epoch: this.#words.epoch, position: this.#words.positionName ?? 'position' },
      shards: pageShards(graph, this.#words),
      canary: this.#canary(this.#last),
      conflictsPerSecond: this.#series.conflictsPerSecond,
      ...(rangeMs === null ? { beliefs: [], ages: { times: [], servers: [] }, history: null } : this.#since(atMs - rangeMs)),
    };
  }

  #canary({ operations, measures }: Observation): NonNullable<PageCluster['canary']> | null {
    if (operations === undefined) return null;
    const at = (quantile: string): number | null =>
      measures.find(({ name, labels }) => name === 'write_seconds' && labels.quantile === quantile)?.value ?? null;
    return { medianSeconds: at('0.5'), p99Seconds: at('0.99'), isFailing: this.#withoutWrite >= CANARY_OBSERVATIONS };
  }

  #since(fromMs: number): Pick<PageCluster, 'beliefs' | 'ages' | 'history'> {
    const { times, servers, write, read, conflicts } = this.#series.since(fromMs);
    const roles = [...this.#roles].map(([node, changes]) => ({ node, changes }));
    return {
      beliefs: [...this.#beliefs].map(([node, changes]) => ({ node, changes })),
      ages: { times, servers },
      history: { states: this.#states, roles, writeSeconds: write, readSeconds: read, conflictsPerSecond: conflicts },
    };
  }
}
