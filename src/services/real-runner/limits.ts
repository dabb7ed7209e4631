/** What real processes could not show: the reasons for which a search is no pass, and what it has not tested. */

import { basename, dirname } from 'node:path';
import { plural } from '../../verdicts/report/index.ts';
import type { Experiment, Outcome, RecordedOperations, Runner } from '../experiments/index.ts';
import { hasHeldDriver } from '../experiments/index.ts';
import { interruptedJobOf } from '../faults/index.ts';
import { hasEffect } from '../steps/index.ts';
import { oneLine } from '../wire/index.ts';
import { shownPath } from './files/change-tracker.ts';
import { describeSerialJobs, hasOverlappingJob } from './job-overlaps.ts';
import { describeLostJobs, describeUnknownQueue } from './queue-limits.ts';
import { errorIn, explainLayerError } from './run/output.ts';
import type { Session } from './run/session.ts';

const MOST_NAMED = 3;
const LONGEST_ERROR = 300;
const ONE_LOGIN = 'because the service runs the requests of one login in turn';
const ONE_PROCESS =
  'a second process: the only process waits for each statement of SQLite, which keeps its requests apart; if production has more processes, give it two `nodes`';
const ONE_CONNECTION =
  'some orders of statements, because the requests wait for one connection to SQLite or for a lock in the service; two `nodes` reach all orders, but also those that only two processes have';

export function listed(items: Iterable<string>): string {
  const all = [...items];
  return [...all.slice(0, MOST_NAMED), ...(all.length > MOST_NAMED ? [`and ${all.length - MOST_NAMED} more`] : [])].join(', ');
}

const describeLeak = (operation: string, text: string): string =>
  `${operation} has answered but left its transaction open, with the locks of ${text}: commit or roll back on every path`;

export interface ObservedRunner extends Runner {
  readonly servesInTurn: boolean;
  readonly observations: { readonly hasGotPage: boolean };
}

const NAME_SETS = [
  // The pairs whose calls were to overlap, and those of which a call has ever been held.
  'overlappedPairs',
  'heldPairs',
  // The pairs in which a call has waited for the lock of a login, or may have, and those in which a call on another instance has moved during a hold.
  'lockedPairs',
  'stalledPairs',
  'movedPairs',
  // The pairs that have overlapped in two sessions.
  'separatedPairs',
  // The operations that have ever succeeded, and those that got a server error or no answer in a serial run.
  'succeeded',
  'failed',
  // The services of which a job was held, and those that began another job meanwhile.
  'heldWorkers',
  'overlappingWorkers',
  'leakedTransactions',
  'sqliteGaps',
  'sqliteLimits',
  'reusedIds',
  // `changedTables` holds tables with any write. `updatedTables` holds those in which existing rows were updated or deleted.
  'changedTables',
  'updatedTables',
  'cacheFolders',
  'unreadablePeers',
  'doubtfulPolls',
  'lateSteps',
  'unknownOrigins',
  'distrustedOrigins',
  'usedDatabases',
  'clockObstacles',
  // The interruptions after which a queue library has not retried a job. Each entry is `LIBRARY killed` or `LIBRARY failed`.
  'lostJobs',
  'unknownQueues',
] as const;

type NameSets = Record<(typeof NAME_SETS)[number], ReadonlySet<string>>;

/** What one session has seen, as plain data. */
export interface SessionLimits {
  /** For each operation that has got a server error, what the service printed. Null once the operation has succeeded. */
  readonly errors: ReadonlyMap<string, string | null>;
  readonly names: NameSets;
  readonly refusedConnections: number;
  readonly restlessWaits: number;
  readonly isRateLimited: boolean;
  readonly hasGotPage: boolean;
}

function joinNames(sessions: readonly SessionLimits[]): NameSets {
  const unionOf = (key: keyof NameSets): ReadonlySet<string> => new Set(sessions.flatMap(({ names }) => [...names[key]]));
  return Object.fromEntries(NAME_SETS.map((key) => [key, unionOf(key)])) as NameSets;
}

/** The pairs that the lock of their login has kept apart, and the operations that are in no other pair. */
function findKeptApart(names: NameSets): { readonly pairs: readonly string[]; readonly operations: readonly string[] } {
  const { heldPairs, lockedPairs, stalledPairs, movedPairs, separatedPairs } = names;
  const isKeptApart = (label: string): boolean =>
    !separatedPairs.has(label) && (lockedPairs.has(label) || (stalledPairs.has(label) && !movedPairs.has(label)));
  const operationsOf = (labels: readonly string[]): Set<string> => new Set(labels.flatMap((label) => label.split('+')));
  const pairs = [...heldPairs].filter(isKeptApart);
  const overlapped = operationsOf([...heldPairs].filter((label) => !isKeptApart(label)));
  return { pairs, operations: [...operationsOf(pairs)].filter((operation) => !overlapped.has(operation)) };
}

export class Limits {
  ofOtherSessions: readonly SessionLimits[] = [];
  readonly #session: Session;
  readonly #runner: ObservedRunner;
  readonly #refusedAtStart: number;
  readonly #errors = new Map<string, string | null>();
  #isRateLimited = false;
  readonly #seen = {
    overlappedPairs: new Set<string>(),
    heldPairs: new Set<string>(),
    lockedPairs: new Set<string>(),
    stalledPairs: new Set<string>(),
    movedPairs: new Set<string>(),
    separatedPairs: new Set<string>(),
    changedTables: new Set<string>(),
    updatedTables: new Set<string>(),
    sqliteLimits: new Set<string>(),
    heldWorkers: new Set<string>(),
    overlappingWorkers: new Set<string>(),
    succeeded: new Set<string>(),
    failed: new Set<string>(),
    lostJobs: new Set<string>(),
  };

  constructor(session: Session, runner: ObservedRunner) {
    this.#session = session;
    this.#runner = runner;
    this.#refusedAtStart = session.deployment.countOfTcp('AttemptFails');
  }

  /** Only the service's output says why it gives a server error, or no answer. */
  #observeErrors({ calls }: Experiment, { answers }: Outcome): void {
    const [call, answer] = [calls[0], answers[0]];
    if (calls.length !== 1 || call === undefined || answer === undefined) return;
    if (answer.ok) this.#errors.set(call.operation, null);
    if ((answer.status ?? 500) < 500 || this.#errors.has(call.operation)) return;
    const lines = this.#session.deployment.fronts.flatMap(({ output }) => output.take());
    const error = errorIn(lines) ?? lines.findLast((line) => /error|exception|fatal/i.test(line));
    if (error !== undefined) this.#errors.set(call.operation, explainLayerError(lines) ?? oneLine(error, LONGEST_ERROR));
  }

  #observeTables({ changes, steps }: Outcome): void {
    for (const { table, before } of changes) {
      this.#seen.changedTables.add(table);
      if (before !== null) this.#seen.updatedTables.add(table);
    }
    // Also count the writes of steps: `changes` misses a job row that was inserted and then deleted by a worker.
    for (const { name, writes } of steps.filter(hasEffect).flatMap(({ accesses }) => accesses))
      if (writes) this.#seen.changedTables.add(name);
  }

  observe(experiment: Experiment, outcome: Outcome): void {
    const [{ calls, schedule }, { hit, loginLock }] = [experiment, outcome];
    this.#observeErrors(experiment, outcome);
    this.#observeTables(outcome);
    this.#isRateLimited ||= outcome.answers.some(({ status }) => status === 429);
    for (const { id, operation } of calls) {
      const answer = outcome.answers.find((each) => each.id === id);
      if (answer?.ok === true) this.#seen.succeeded.add(operation);
      else if (schedule.kind === 'serial' && (answer?.status ?? 500) >= 500) this.#seen.failed.add(operation);
    }
    const { library } = outcome.jobs?.find(({ name }) => name === interruptedJobOf(experiment)) ?? {};
    const hasEndedEarly = outcome.lostJob === 'killed' || outcome.jobs?.some(({ hasFailed }) => hasFailed);
    if (library && outcome.lostJob && hasEndedEarly) this.#seen.lostJobs.add(`${library} ${outcome.lostJob}`);
    if (schedule.kind !== 'overlap' || calls.length !== 2) return;
    const label = calls
      .map(({ operation }) => operation)
      .sort()
      .join('+');
    this.#seen.overlappedPairs.add(label);
    if (hit === null) return;
    this.#seen.heldPairs.add(label);
    if (loginLock === undefined && (experiment.start?.rival?.sender ?? 'same') !== 'same') this.#seen.separatedPairs.add(label);
    const work = hit.step.isBackground ? outcome.steps.filter((step) => !this.#session.deployment.tap.routine.hasStep(step)) : [];
    const [overlaps, [service = '']] = [hasOverlappingJob(hit.step, work), hit.step.signature.split(' ')];
    if (hasHeldDriver(outcome) && this.#runner.frontCount === 1 && loginLock === undefined)
      this.#seen.sqliteLimits.add(hit.step.sqlite?.isSynchronous ? ONE_PROCESS : ONE_CONNECTION);
    if (overlaps !== null) this.#seen[overlaps ? 'overlappingWorkers' : 'heldWorkers'].add(service);
    if (loginLock === 'seen') this.#seen.lockedPairs.add(label);
    else if (loginLock === 'possible') this.#seen.stalledPairs.add(label);
    else if (calls[0]?.instance !== calls[1]?.instance) this.#seen.movedPairs.add(label);
  }

  get ofSession(): SessionLimits {
    const { deployment, outside, waiting, fileReview } = this.#session;
    const { tap, sqlite } = deployment;
    return {
      errors: this.#errors,
      names: {
        ...this.#seen,
        leakedTransactions: new Set([...tap.leakedTransactions].map(([operation, text]) => describeLeak(operation, text))),
        sqliteGaps: fileReview.sqliteGaps,
        reusedIds: sqlite.doubts.reusedIds,
        cacheFolders: new Set([...deployment.fileStates.caches.keys()].map((path) => basename(dirname(shownPath(path))))),
        unreadablePeers: tap.unreadable,
        doubtfulPolls: tap.routine.doubtful,
        lateSteps: new Set(tap.lateSteps.values()),
        unknownOrigins: outside.unknownOrigins,
        distrustedOrigins: outside.distrusted,
        usedDatabases: deployment.usedDatabases,
        unknownQueues: new Set(tap.jobs.data.unknownLibraries),
        clockObstacles: new Set([deployment.clock.obstacle ?? []].flat()),
      },
      refusedConnections: deployment.countOfTcp('AttemptFails') - this.#refusedAtStart,
      restlessWaits: waiting.restlessCount,
      isRateLimited: this.#isRateLimited,
      hasGotPage: this.#runner.observations.hasGotPage,
    };
  }

  get gaps(): readonly string[] {
    const sessions = [this.ofSession, ...this.ofOtherSessions];
    const { leakedTransactions, sqliteGaps, overlappedPairs, heldPairs, unreadablePeers, succeeded } = joinNames(sessions);
    const neverHeld = [...overlappedPairs].filter((label) => !heldPairs.has(label));
    const uneven = [...succeeded].filter((name) => sessions.some(({ names }) => names.failed.has(name) && !names.succeeded.has(name)));
    const alone = findKeptApart(joinNames(sessions)).operations;
    const isSerial = this.#runner.servesInTurn && this.#runner.frontCount === 1;
    return [
      ...(isSerial ? ['no requests overlapped, because the only instance serves one at a time: give it two `nodes`, or more workers'] : []),
      ...(neverHeld.length > 0
        ? [`the requests of ${listed(neverHeld)} never overlapped, because their statements differ from run to run`]
        : []),
      ...(alone.length > 0
        ? [
            `${listed(alone)} never overlapped with another request, ${ONE_LOGIN}: record the same actions with a second login if you have not, and let the search finish`,
          ]
        : []),
      ...[...leakedTransactions].slice(0, MOST_NAMED),
      ...[...sqliteGaps].slice(0, MOST_NAMED),
      ...[...joinNames(sessions).unknownQueues].map(describeUnknownQueue),
      ...[...unreadablePeers].map((peer) => `some traffic to ${peer} could not be read, and its connections were closed`),
      ...(uneven.length > 0 ? [`${listed(uneven)} succeeded on one worker and only failed on another: run with --parallel 1`] : []),
    ];
  }

  /**
   * Reports tables that changed during recording but in no experiment.
   * This is a gap if the request only inserts rows into its other tables: the service may be refusing it and logging the attempt.
   */
  describeMissedTables(recorded: RecordedOperations | undefined): { readonly gaps: string[]; readonly notTested: string[] } {
    const { succeeded, changedTables, updatedTables } = joinNames([this.ofSession, ...this.ofOtherSessions]);
    const [gaps, others] = [[] as string[], new Set<string>()];
    for (const { name, tables = [], mustChangeData } of recorded?.operations ?? []) {
      const missed = new Set(tables.filter((table) => succeeded.has(name) && !changedTables.has(table)));
      const onlyAddsRows = tables.some((table) => changedTables.has(table)) && !tables.some((table) => updatedTables.has(table));
      if (missed.size > 0 && mustChangeData && onlyAddsRows)
        gaps.push(
          `${name} changed ${listed(missed)} when it was recorded, but not in any experiment. The service may be refusing it: record again`,
        );
      else for (const table of missed) others.add(table);
    }
    const cause = 'the code may depend on the time, or on chance';
    return {
      gaps,
      notTested: others.size === 0 ? [] : [`${listed(others)}, which changed during recording but not in any experiment; ${cause}`],
    };
  }

  /** Says what was not tested because time could not be skipped, and why. Null if all sessions could skip time. */
  get withoutSkipping(): string | null {
    const [obstacle] = joinNames([this.ofSession, ...this.ofOtherSessions]).clockObstacles;
    return obstacle === undefined ? null : `stalls, timeouts and periodic work, which need skipped time: ${obstacle}`;
  }

  get notes(): readonly string[] {
    return describeLostJobs(joinNames([this.ofSession, ...this.ofOtherSessions]).lostJobs);
  }

  get general(): readonly string[] {
    const hasGotPage = [this.#runner.observations, ...this.ofOtherSessions].some((each) => each.hasGotPage);
    return ['files', ...(hasGotPage ? ['the text of HTML pages'] : [])];
  }

  get notTested(): readonly string[] {
    const sessions = [this.ofSession, ...this.ofOtherSessions];
    const { doubtfulPolls, lateSteps, unknownOrigins, distrustedOrigins, usedDatabases, cacheFolders } = joinNames(sessions);
    const unused = this.#session.program.databases.filter(({ kind }) => !usedDatabases.has(kind));
    const refused = sessions.reduce((sum, each) => sum + each.refusedConnections, 0);
    const restless = sessions.reduce((sum, each) => sum + each.restlessWaits, 0);
    const hasSucceeded = (operation: string): boolean => sessions.some(({ errors }) => errors.get(operation) === null);
    const keptApart = findKeptApart(joinNames(sessions)).pairs;
    const { readOnlyPlaces } = this.#session.deployment.files;
    const { heldWorkers, overlappingWorkers, sqliteLimits, reusedIds } = joinNames(sessions);
    const lines = [
      ...[...heldWorkers].filter((service) => !overlappingWorkers.has(service)).map(describeSerialJobs),
      ...sqliteLimits,
      reusedIds.size > 0 && `a new row that gets the id of a deleted row in ${listed(reusedIds)}; AUTOINCREMENT would rule that out`,
      keptApart.length > 0 && `races of two users in ${listed(keptApart)}, ${ONE_LOGIN}`,
      ...[...new Map(sessions.flatMap(({ errors }) => [...errors]))].map(
        ([operation, error]) => !hasSucceeded(operation) && `what follows the error that the service printed for ${operation}: ${error}`,
      ),
      refused > 0 &&
        `what follows ${plural(refused, 'connection')} that nothing in the fence took; add a server to \`hosts\` with its port, or the port of a database to the \`addresses\` of \`servers\``,
      sessions.some(({ isRateLimited }) => isRateLimited) &&
        'what a rate limit has refused with status 429; a higher limit in `env` also makes the search faster',
      doubtfulPolls.size > 0 && `overlaps at ${listed(doubtfulPolls)}, which the service polls too often to tell a request from a poll`,
      lateSteps.size > 0 && `work that came after the wait or from a timer (${listed(lateSteps)}); \`settleMs\` makes the wait longer`,
      unknownOrigins.size > 0 && `what follows a call to ${listed(unknownOrigins)}, which \`hosts\` lacks`,
      distrustedOrigins.size > 0 &&
        `what follows a call to ${listed(distrustedOrigins)}, whose client does not trust the certificate in SSL_CERT_FILE`,
      unused.length > 0 && `${listed(unused.map(({ kind }) => kind))}, to which no service has connected`,
      restless > 0 && `the end of some work, because the services did not come to rest in ${restless} waits`,
      this.#runner.servesInTurn && this.#runner.frontCount > 1 && 'overlaps within one instance, which serves one request at a time',
      cacheFolders.size > 0 &&
        `requests that find the caches in ${listed(cacheFolders)} empty, because those files stayed between experiments`,
      readOnlyPlaces.length > 0 && `what follows a write to ${listed(readOnlyPlaces)}, which the fence could only make read-only`,
    ];
    return lines.filter((line) => line !== false);
  }
}
