/**
 * Tells apart the jobs of one process, without knowing any queue. There are two kinds of worker:
 *
 * * A package polls on its own: one call of the user's code leads to several fetches. Each time that it calls the user's code is a job.
 * * The user's code polls. What follows from an answer that delivered a job is that job, up to the answer to the next fetch.
 */

import { getOrCreate, groupBy } from '../../../base/core/index.ts';
import { isRedisScript, withoutValues } from '../../wire/index.ts';
import type { CallSites, PackageFunction } from './call-sites.ts';
import { type Fetch, fetchOf } from './fetches.ts';
import type { Origin as AnyOrigin } from './origins.ts';
import type { Statement } from './statements.ts';
import type { Actor } from './traffic.ts';

type Origin = AnyOrigin<Actor>;

interface Poll extends Fetch {
  readonly statement: Statement;
  readonly origin: Origin;
}

/** Where a job begins. */
interface Start {
  /** The package that runs it, or null. */
  readonly queue: string | null;
  /** Made when the job sends its first statement. */
  actor?: Actor;
}

/** The start of a statement's text tells the places of a poller apart. */
const PLACE_LENGTH = 30;

const placeOf = ({ statement }: Poll): string => withoutValues(statement.exchange.text).slice(0, PLACE_LENGTH);

/** A poller finds nothing at times. */
const isPolling = (polls: readonly Poll[]): boolean => polls.some(({ isCertain, jobs }) => isCertain || jobs === 0);

/** The result for the nearest of `origin` and its ancestors for which `decide` has one, or `ofRoot` of the first. Chains are too long for recursion. */
function findInAncestors<T>(origin: Origin, known: Map<Origin, T>, decide: (at: Origin) => T | undefined, ofRoot: (root: Origin) => T): T {
  const passed: Origin[] = [];
  let result: T | undefined;
  for (let at = origin; result === undefined; at = at.parent ?? at) {
    passed.push(at);
    result = known.has(at) ? known.get(at) : decide(at);
    if (result === undefined && at.parent === null) result = ofRoot(at);
  }
  for (const at of passed) known.set(at, result);
  return result;
}

class Jobs {
  readonly #sites: CallSites;
  readonly #userCalls = new Map<Origin, Origin>();
  /** The calls of the user's code that made a package poll. */
  readonly #workers = new Map<Origin, { readonly queue: string; readonly hasBatches: boolean }>();
  /** The fetches of the user's own pollers, by the promises that their answers settled. */
  readonly #answers = new Map<Origin, Poll>();
  readonly #starts = new Map<Origin | Poll, Start>();
  readonly #jobs = new Map<Origin, Start | null>();

  constructor(statements: readonly Statement[], sites: CallSites) {
    this.#sites = sites;
    const polls = statements.flatMap((statement): Poll[] => {
      const { exchange, connection, origin, actor } = statement;
      const fetch = connection.isDatabase && actor.request === null ? fetchOf(exchange) : null;
      return fetch === null || origin === null ? [] : [{ ...fetch, statement, origin }];
    });
    for (const [call, own] of groupBy(polls, ({ origin }) => this.#userCallOf(origin))) {
      // A package that a notification has woken has no call of the user's code behind it.
      const isByItself = own.length > 1 || !sites.isInUserCode(call);
      const queue = isByItself && isPolling(own) ? sites.packageOf((own.at(-1) as Poll).origin)?.name : undefined;
      if (queue !== undefined) this.#workers.set(call, { queue, hasBatches: own.some(({ jobs }) => (jobs ?? 0) > 1) });
    }
    const ofUser = polls.filter(({ origin }) => !this.#workers.has(this.#userCallOf(origin)));
    for (const same of groupBy(ofUser, placeOf).values()) this.#addPlace(same);
  }

  /** What is first sent within a job is part of its work, such as a conditional update. */
  #addPlace(polls: readonly Poll[]): void {
    if (!isPolling(polls) || this.#jobOf((polls[0] as Poll).origin) !== null) return;
    for (const poll of polls) {
      poll.statement.isFetch = true;
      for (const promise of poll.statement.settled) this.#answers.set(promise, poll);
    }
    this.#jobs.clear();
  }

  /** The nearest origin that has the user's code on its stack. */
  #userCallOf(origin: Origin): Origin {
    const decide = (at: Origin): Origin | undefined => (this.#sites.isInUserCode(at) ? at : undefined);
    return findInAncestors(origin, this.#userCalls, decide, (root) => root);
  }

  #jobOf(origin: Origin): Start | null {
    const decide = (at: Origin): Start | null | undefined => {
      const poll = at.cause === null ? undefined : this.#answers.get(at.cause);
      return poll === undefined ? this.#calledByQueue(at) : this.#deliveredBy(poll, at);
    };
    return findInAncestors(origin, this.#jobs, decide, () => null);
  }

  #deliveredBy(poll: Poll, origin?: Origin): Start | null {
    if (!poll.jobs) return null;
    return this.#startAt((poll.jobs > 1 && origin !== undefined ? this.#branchOf(origin) : undefined) ?? poll, null);
  }

  /** Undefined unless a polling package has just called the user's code. */
  #calledByQueue(origin: Origin): Start | undefined {
    const { parent, siblings } = origin;
    if (this.#workers.size === 0 || parent === null || !this.#sites.isInUserCode(origin) || this.#sites.isInUserCode(parent))
      return undefined;
    const call = this.#userCallOf(parent);
    const worker = this.#workers.get(call);
    if (worker === undefined) return undefined;
    // Within a job, a package may poll for a lock and then call back.
    const outer = this.#jobOf(call);
    return outer ?? this.#startAt((worker.hasBatches ? this.#branchOf(origin) : undefined) ?? (siblings[0] as Origin), worker.queue);
  }

  /** Code that starts a batch of jobs at once calls one function several times. Returns the call to which `origin` belongs. */
  #branchOf(origin: Origin): Origin | undefined {
    const calls = groupBy(origin.siblings, (sibling) => this.#sites.userStackOf(sibling));
    calls.delete(null);
    const repeated = [...calls.values()].find(({ length }) => length > 1);
    return repeated?.findLast(({ number }) => number <= origin.number);
  }

  #startAt(key: Origin | Poll, queue: string | null): Start {
    return getOrCreate(this.#starts, key, () => ({ queue }));
  }

  /** A queue's scripts are its own even if a request calls them, as when it adds a job. */
  #queueOf({ exchange }: Statement, origin: Origin): PackageFunction | null {
    if (this.#workers.size === 0 || !(isRedisScript(exchange) || this.#workers.has(this.#userCallOf(origin)))) return null;
    const sender = this.#sites.packageOf(origin);
    return [...this.#workers.values()].some(({ queue }) => queue === sender?.name) ? sender : null;
  }

  assign(statement: Statement): void {
    const { origin, connection, settled, isFetch } = statement;
    if (origin === null) return;
    statement.queue = this.#queueOf(statement, origin);
    if (statement.actor.request !== null) return;
    const poll = isFetch && settled[0] !== undefined ? this.#answers.get(settled[0]) : undefined;
    const job = isFetch ? poll && this.#deliveredBy(poll) : this.#jobOf(origin);
    if (!job) return;
    job.actor ??= {
      node: connection.node,
      child: connection.process.child,
      release: connection.process.release,
      request: null,
      job: { queue: job.queue },
      startUs: statement.sentUs,
      endUs: null,
    };
    statement.actor = job.actor;
  }
}

/** Gives the statements of each job an actor of their own, and marks those that a queue sends for itself. */
export function assignJobs(statements: readonly Statement[], sites: CallSites): void {
  const jobs = new Jobs(statements, sites);
  for (const statement of statements) jobs.assign(statement);
}
