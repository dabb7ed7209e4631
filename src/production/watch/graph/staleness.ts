/**
 * How old is what a standby shows? It is as fresh as the last moment whose data it has replayed completely. That is
 * measured by the observer's clock alone, and it is right when nobody writes and when a standby is cut off. The answer is
 * late by up to two looks.
 */

import { type Answer, isComparable, type View } from '../polling/view.ts';
import { type AnsweringServer, isAnswering, type ReplicationGraph, replicationGraph } from './graph.ts';

/** A standby that lags by more than this causes a warning. */
export const STALE_MS = 10_000;

interface Mark {
  /** Everything that the primary had at this moment is there. */
  readonly freshMs: number;
  /** What the primary had at `sinceMs`, which the standby has yet to reach. */
  readonly goal: number;
  readonly sinceMs: number;
}

export class Staleness {
  readonly #marks = new Map<string, Mark>();

  /**
   * Returns the age of each answering standby's data in milliseconds. It needs the answer of exactly one primary in the standby's
   * shard. A standby on another history only gets older, whatever its position.
   */
  after(views: readonly View[], nowMs: number, graph: ReplicationGraph = replicationGraph(views)): ReadonlyMap<string, number> {
    const ages = new Map<string, number>();
    const servers = graph.servers.filter(isAnswering);
    for (const { name, claimants } of graph.shards) {
      const primary = servers.find(({ node }) => node === claimants[0])?.view;
      if (primary === undefined || claimants.length > 1 || !isComparable(primary)) continue;
      // If it becomes a standby again, its age counts from now and not from before its promotion.
      this.#marks.set(primary.node, { freshMs: nowMs, goal: primary.position, sinceMs: nowMs });
      for (const server of servers) {
        const isUnknown = server.lineage?.relation === 'unknown' && (server.upstream?.state !== 'down' || !isComparable(server.view));
        if (server.shard === name && server.lineage !== null && !isUnknown) ages.set(server.node, this.#age(server, primary, nowMs));
      }
    }
    return ages;
  }

  #age({ node, view, lineage }: AnsweringServer, primary: Answer, nowMs: number): number {
    const position = lineage?.relation === 'same' ? view.position : Number.NEGATIVE_INFINITY;
    const known = this.#marks.get(node) ?? { freshMs: nowMs, goal: primary.position, sinceMs: nowMs };
    const here = { goal: primary.position, sinceMs: nowMs };
    const reached = position >= primary.position ? nowMs : position >= known.goal ? known.sinceMs : null;
    const mark = reached === null ? known : { ...here, freshMs: reached };
    this.#marks.set(node, mark);
    return nowMs - mark.freshMs;
  }
}
