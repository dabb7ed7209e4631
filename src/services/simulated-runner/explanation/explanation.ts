/** Makes the explanation of a failure from the traffic of its run. It states what happened, and names no cause. */

import { groupBy } from '../../../base/core/index.ts';
import type { ExplainedActor, ExplainedStep, Explanation } from '../../../verdicts/report/index.ts';
import type { BlamedStatement } from '../../race-search/index.ts';
import { oneLine } from '../../wire/index.ts';
import type { CallSites } from './call-sites.ts';
import { type CitedOperation, citationOf } from './cited-operations.ts';
import { type KnowledgeGap, knowledgeGapsOf } from './knowledge-gaps.ts';
import { queueResultOf, queueTextOf } from './queue-statements.ts';
import { type Conflict, conflictsOf, type Race, racesOf } from './races.ts';
import { redeliveriesInWords, withOriginals } from './redeliveries.ts';
import { repeatedEffect, selectStatements } from './selection.ts';
import { isBlamed, linesOfStatements } from './statement-lines.ts';
import { isHeldUp, type Statement } from './statements.ts';
import { type Actor, type Crash, isBackground, type Traffic } from './traffic.ts';

export interface FaultMoment {
  readonly atUs: number;
  readonly text: string;
  readonly isEnd: boolean;
  /** The nodes that it hits. */
  readonly nodes: readonly string[];
}

export interface FailedRun {
  readonly traffic: Pick<Traffic, 'requests' | 'staleReads' | 'lostWrites' | 'failovers'>;
  readonly statements: readonly Statement[];
  readonly faults: readonly FaultMoment[];
  readonly crashes: readonly Crash[];
  /** The violation is the end of a process. */
  readonly hasEnded: boolean;
  readonly sites: CallSites;
  /** The operations that the violation names. */
  readonly cited: readonly CitedOperation[];
  /** Present if the violation is a deadlock or the verdict of a rollout: the statements that it is about. */
  readonly blamed?: readonly Statement[] | undefined;
  readonly isDeadlock?: boolean;
  /** The statements of the finding's cause, if that is known. No others are marked. */
  readonly ofCause?: readonly BlamedStatement[] | undefined;
}

const MOST_FAULTS = 12;
const MOST_CRASHES = 3;
const MOST_PLACES = 2;
const MOST_REQUESTS = 8;
const LONGEST_RESPONSE = 60;
const NO_ANSWER = 'no answer';

const labelOf = (index: number): string => String.fromCharCode(65 + (index % 26)) + (index < 26 ? '' : Math.floor(index / 26));
/** A call gets its host: `POST payments.example/charges`. */
function textOf(statement: Statement): string {
  const { exchange, connection } = statement;
  return connection.isDatabase
    ? (queueTextOf(statement) ?? exchange.text)
    : exchange.text.replace(/(?<=^\S+) \//, () => ` ${connection.peer}/`);
}

const listed = (items: readonly string[], most: number): string =>
  items.length > most ? `${items.slice(0, most).join(', ')} and ${items.length - most} more` : items.join(' and ');

function raceInWords({ conflicts, isCertain }: Race, [a, b]: readonly string[], others: number): string {
  const stale = conflicts.filter(({ isStaleRead }) => isStaleRead);
  const placeOf = ({ name, rows }: Conflict): string => (rows === '' ? name : `${name} (${rows})`);
  const readByBoth = [...groupBy(stale, placeOf)].filter(([, same]) => new Set(same.map(({ first }) => first.actor)).size === 2);
  const places = readByBoth.length > 0 ? readByBoth.map(([place]) => place) : [...new Set([...stale, ...conflicts].map(placeOf))];
  const where = listed(places, MOST_PLACES);
  const what =
    readByBoth.length > 0
      ? `${a} and ${b} each read ${where} before the other's write took effect`
      : `${a} and ${b} interleave on ${where}`;
  const more = others === 0 ? '' : ` ${others} other ${others === 1 ? 'pair interleaves' : 'pairs interleave'} too.`;
  // Scripts and blind writes often interleave without harm.
  if (stale.length === 0) return `Possibly a race: ${what}.${more}`;
  return isCertain
    ? `The race: ${what}.${more}`
    : `Possibly a race: ${what}. The statements do not show whether the rows are the same.${more}`;
}

function repetitionInWords(same: readonly Statement[], label: (actor: Actor) => string): string {
  if (same[0] === undefined) return '';
  const senders = [...new Set(same.map(({ actor }) => label(actor)))].sort();
  const times = same.length === 2 ? 'twice' : `${same.length} times`;
  return ` ${oneLine(textOf(same[0]), 80)} is sent ${times}, by ${listed(senders, 3)}.`;
}

const withRelease = ({ node, child = node, release }: Pick<Actor, 'node' | 'child' | 'release'>): string =>
  release === undefined ? child : `${child} (${release})`;

function actorInWords({ request, job, isRepetition, ...process }: Actor, label: string, isRestarted: boolean): ExplainedActor {
  if (process.release === 'migration') return { label, text: 'a migration of the new release', result: null };
  const node = withRelease(process);
  if (request !== null)
    return {
      label,
      text: `${isRepetition === true ? 'again: ' : ''}${request.text} on ${node}`,
      result: oneLine(request.result ?? NO_ANSWER, LONGEST_RESPONSE),
    };
  if (job !== undefined) return { label, text: `a job${job.queue === null ? '' : ` of ${job.queue}`} on ${node}`, result: null };
  return {
    label,
    text: `${node}${isRestarted && process.release === undefined ? ' after a restart' : ''}, not traced to a request`,
    result: null,
  };
}

const event = (kind: 'fault' | 'crash', atUs: number, text: string, code: readonly string[] = []): ExplainedStep => ({
  kind,
  atUs,
  actor: null,
  text,
  result: null,
  failed: kind === 'crash',
  conflicts: false,
  link: null,
  connection: null,
  code,
  notes: [],
});

/** A request that sent nothing is its own step. */
const arrivalOf = ({ request, startUs, ...process }: Actor, label: string): ExplainedStep => ({
  ...event('fault', startUs, `${request?.text} arrives at ${withRelease(process)}`),
  kind: 'call',
  actor: label,
  result: request?.result ?? NO_ANSWER,
  failed: request?.failed === true || request?.result === null,
});

const isUnanswered = ({ sentUs, endUs, connection }: Statement, { atUs, nodes }: Pick<FaultMoment, 'atUs' | 'nodes'>): boolean =>
  sentUs <= atUs && (endUs === null || endUs >= atUs) && nodes.some((node) => node === connection.node || node === connection.peer);

/** The race as far as it is about the data of the blamed statements. */
function narrowRace(race: Race, blamed: ReadonlySet<Statement>): readonly Race[] {
  const names = new Set([...blamed].flatMap(({ accesses }) => accesses.map(({ name }) => name)));
  const conflicts = race.conflicts.filter(({ name }) => names.size === 0 || names.has(name));
  return conflicts.length === 0 ? [] : [{ ...race, conflicts }];
}

class Explainer {
  readonly #run: FailedRun;
  readonly #statements: readonly Statement[];
  readonly #conflicts: readonly Conflict[];
  readonly #races: readonly Race[];
  readonly #gaps: readonly KnowledgeGap[];
  /** The statements of `run.cited`. */
  readonly #cited: readonly Statement[];
  readonly #faults: readonly FaultMoment[];
  readonly #crashes: readonly Crash[];
  /** The moments at which a fault began or a process crashed. */
  readonly #hits: readonly Pick<FaultMoment, 'atUs' | 'nodes'>[];

  constructor(run: FailedRun) {
    this.#run = run;
    const all = run.statements;
    const { requests, staleReads, lostWrites, failovers } = run.traffic;
    const citation = citationOf(run.cited, requests, all);
    this.#cited = citation?.statements ?? [];
    const lastBlamedUs = run.blamed?.at(-1)?.atUs ?? Number.POSITIVE_INFINITY;
    this.#faults = run.faults.filter(({ atUs }) => atUs <= lastBlamedUs).slice(-MOST_FAULTS);
    const faults = this.#faults.filter(({ isEnd }) => !isEnd);
    this.#gaps = knowledgeGapsOf({ staleReads, lostWrites, failovers, faults, citation }, all);
    const ofGaps = this.#gaps.flatMap(({ statements }) => statements);
    this.#statements = all.filter((each) => each.actor.isOfCheck !== true || ofGaps.includes(each));
    this.#conflicts = conflictsOf(this.#statements);
    this.#crashes = run.crashes.filter(({ atUs }) => atUs <= lastBlamedUs).slice(-MOST_CRASHES);
    this.#hits = [...this.#faults.filter(({ isEnd }) => !isEnd), ...this.#crashes.map(({ atUs, node }) => ({ atUs, nodes: [node] }))];
    const crashed = run.hasEnded ? this.#crashes.at(-1) : undefined;
    const races = racesOf(this.#statements, this.#conflicts);
    // With a fault, that is the better lead unless the race is a clear one. A crash can follow only from a race of its own process.
    const isRelevant = ({ actors, isMutual, isCertain }: Race): boolean => {
      if (run.blamed !== undefined) return false;
      if (run.hasEnded) return run.faults.length === 0 && actors.some(({ node }) => node === crashed?.node);
      return run.faults.length === 0 || (isMutual && (isCertain || !actors.some(isBackground)));
    };
    // A race that is certain would also happen on one server.
    this.#races = races.filter((race) => isRelevant(race) && (this.#gaps.length === 0 || (race.isMutual && race.isCertain)));
    if (this.#races.length > 0) this.#gaps = this.#gaps.filter(({ kind }) => kind === 'lost-write');
  }

  explain(): Explanation | null {
    const { ofCause } = this.#run;
    const blamed = ofCause && new Set(this.#statements.filter((statement) => isBlamed(statement, ofCause)));
    const [race = null] = blamed === undefined ? this.#races : this.#races.flatMap((each) => narrowRace(each, blamed));
    const inFlight = new Set(this.#statements.filter((statement) => this.#hits.some((hit) => isUnanswered(statement, hit))));
    const hasCrashed = this.#run.hasEnded;
    const ofGaps =
      this.#gaps.length === 0 ? (this.#run.blamed ?? []) : [...this.#gaps.flatMap(({ statements }) => statements), ...this.#cited];
    const isRelated = ({ first, second, isCertain, rows }: Conflict): boolean => {
      if (this.#run.blamed !== undefined) return ofGaps.includes(second) && (ofGaps.includes(first) || first.doneUs > second.atUs);
      return isCertain && (ofGaps.length > 0 ? ofGaps.includes(first) : rows !== '');
    };
    const related = race?.conflicts ?? this.#conflicts.filter((conflict) => !hasCrashed && isRelated(conflict));
    const both = (conflicts: readonly Conflict[]): Set<Statement> => new Set(conflicts.flatMap(({ first, second }) => [first, second]));
    const moments = this.#hits.map(({ atUs }) => atUs);
    const repeated =
      hasCrashed || this.#run.blamed !== undefined
        ? []
        : repeatedEffect(this.#statements.filter(({ actor }) => race?.actors.includes(actor) ?? true));
    const counts = selectStatements(this.#statements, {
      race,
      moments,
      conflicting: blamed ?? both(related),
      inFlight,
      hasCrashed,
      repeated,
      ofGaps,
      redelivered: withOriginals(this.#run.traffic.requests),
    });
    const shown = [...counts.keys()];
    const conflicting = blamed ?? both(related.filter(({ first, second }) => counts.has(first) && counts.has(second)));
    const lines = linesOfStatements(shown, this.#run.sites);
    const silent = race === null && ofGaps.length === 0 ? this.#silentRequests() : [];
    const firsts = [...shown.map(({ actor, atUs }) => ({ actor, atUs })), ...silent.map((actor) => ({ actor, atUs: actor.startUs }))];
    const actors = [...new Set([...firsts.sort((a, b) => a.atUs - b.atUs).map(({ actor }) => actor), ...(race?.actors ?? [])])];
    const label = (actor: Actor): string => labelOf(actors.indexOf(actor));
    const work = [
      ...shown.map((each) => ({
        ...this.#stepOf(each, label(each.actor), conflicting.has(each), inFlight.has(each), counts.get(each) ?? 1),
        code: lines.get(each) ?? [],
      })),
      ...silent.map((actor) => arrivalOf(actor, label(actor))),
    ];
    const steps = [...work, ...this.#events(work)].sort((a, b) => a.atUs - b.atUs);
    if (steps.length === 0) return null;
    // Polling may have gone on long before anything happened.
    const polls = new Set(work.filter((_, i) => shown[i] !== undefined && isBackground(shown[i].actor) && counts.get(shown[i]) !== 1));
    const timed = polls.size === steps.length ? steps : steps.filter((step) => !polls.has(step));
    const times = [...timed.map(({ atUs }) => atUs), ...this.#timesOfRequests(actors, race)];
    const viewpoint = race === null ? this.#gaps[0]?.viewpoint : undefined;
    const subject = race?.isCertain === false ? 'table' : 'rows or keys';
    const legend = blamed ? 'A statement of the cause.' : `Same ${subject} as another request, job or process, and at least one writes.`;
    const { kind, headline } = this.#headline(race, repeated, label);
    const again = redeliveriesInWords(actors, label);
    return {
      kind,
      headline: again === '' ? headline : `${again} ${kind === 'sequence' ? repetitionInWords(repeated, label).trim() : headline}`.trim(),
      ...(viewpoint !== undefined && { viewpoint }),
      legend: steps.some(({ conflicts }) => conflicts) ? legend : null,
      actors: actors.map((actor) => actorInWords(actor, label(actor), this.#isRestarted(actor))),
      steps,
      leftOut: this.#statements.length - shown.length,
      range: [Math.min(...times), Math.max(...times)],
    };
  }

  #isRestarted({ node, child, startUs }: Actor): boolean {
    return this.#statements.some(
      ({ connection: { process } }) => process.node === node && process.child === child && process.startUs < startUs,
    );
  }

  #timesOfRequests(actors: readonly Actor[], race: Race | null): readonly number[] {
    return (race?.actors ?? actors).flatMap(({ request, startUs, endUs }) => (request === null ? [] : [startUs, endUs ?? startUs]));
  }

  /** The last requests that sent no statement and no call. */
  #silentRequests(): readonly Actor[] {
    const active = new Set(this.#statements.map(({ actor }) => actor));
    return this.#run.traffic.requests.filter((actor) => !active.has(actor)).slice(-MOST_REQUESTS);
  }

  /** The end of a fault is shown only if something that is shown follows it. */
  #events(work: readonly ExplainedStep[]): readonly ExplainedStep[] {
    const lastUs = Math.max(...work.map(({ atUs }) => atUs), ...this.#crashes.map(({ atUs }) => atUs));
    return [
      ...this.#faults.filter(({ isEnd, atUs }) => !isEnd || atUs <= lastUs).map(({ atUs, text }) => event('fault', atUs, text)),
      ...this.#crashes.map(({ atUs, message, stack, ...process }) =>
        event('crash', atUs, `${withRelease(process)} ends: ${oneLine(message, 300)}`, this.#run.sites.stackOf(stack)),
      ),
    ];
  }

  #stepOf(statement: Statement, actor: string, conflicts: boolean, isInFlight: boolean, count: number): Omit<ExplainedStep, 'code'> {
    const { exchange, connection, atUs, doneUs, endUs } = statement;
    const isOvertaken = this.#statements.some((other) => other.atUs > atUs && other.atUs < doneUs && other.actor !== statement.actor);
    const hit = this.#faults.some((fault) => !fault.isEnd && isUnanswered(statement, fault)) ? 'fault' : 'crash';
    return {
      kind: connection.isDatabase ? 'statement' : 'call',
      atUs,
      actor,
      text: textOf(statement),
      result: queueResultOf(statement) ?? exchange.result ?? (endUs === null ? NO_ANSWER : `${NO_ANSWER}: the connection was lost`),
      failed: exchange.failed || exchange.result === null,
      conflicts,
      link: [connection.node, connection.peer],
      connection: connection.isDatabase ? `${connection.peer} connection ${connection.number}` : null,
      notes: [
        ...(connection.process.release === undefined ? [] : [connection.process.release]),
        ...(connection.process.child === statement.actor.child ? [] : [`from ${connection.process.child ?? connection.node}`]),
        ...this.#gaps.flatMap(({ notes }) => notes.get(statement) ?? []),
        ...(statement.actor.isRepetition === true ? ['in the repeated request'] : []),
        ...(isOvertaken ? [`finished at ${(doneUs / 1000).toFixed(1)} ms`] : []),
        ...(isHeldUp(statement) && endUs !== null ? [`answer received at ${(endUs / 1000).toFixed(1)} ms`] : []),
        ...(isInFlight ? [`in flight at the ${hit}`] : []),
        ...(count > 1 ? [`sent ${count} times`] : []),
      ],
    };
  }

  #headline(race: Race | null, same: readonly Statement[], label: (actor: Actor) => string): Pick<Explanation, 'kind' | 'headline'> {
    const raced = race === null ? '' : raceInWords(race, race.actors.map(label).sort(), this.#races.length - 1);
    const fault = this.#faults.filter(({ isEnd }) => !isEnd).map(({ text }) => text);
    const gaps = this.#gaps.map((gap) => gap.headline(label)).join(' ');
    const crash = this.#run.hasEnded ? this.#crashes.at(-1) : undefined;
    if (crash !== undefined) {
      const before = this.#faults.findLast(({ isEnd, atUs }) => !isEnd && atUs <= crash.atUs);
      const headline = `The crash: ${withRelease(crash)} ends with ${oneLine(crash.message, 160).replace(/\.$/, '')}.`;
      return {
        kind: 'crash',
        headline: [headline, before === undefined ? raced : `The last fault before it: ${before.text}.`, gaps].filter(Boolean).join(' '),
      };
    }
    if (this.#run.isDeadlock === true)
      return { kind: 'race', headline: 'The deadlock: each transaction waits for a lock that another one holds.' };
    if (this.#run.blamed !== undefined) return { kind: 'fault', headline: 'The rollout, with the release of each step.' };
    const repeated = repetitionInWords(same, label);
    if (race !== null) return { kind: 'race', headline: `${raced}${repeated} ${gaps}`.trim() };
    if (this.#gaps[0] !== undefined) return { kind: this.#gaps[0].kind, headline: gaps + repeated };
    if (fault.length > 0)
      return {
        kind: 'fault',
        headline: `The ${fault.length === 1 ? 'fault' : 'faults'}: ${fault.slice(0, 3).join('; ')}${fault.length > 3 ? `; and ${fault.length - 3} more.` : '.'}${repeated}`,
      };
    return { kind: 'sequence', headline: `No fault took effect, and no race between statements was found.${repeated}` };
  }
}

/** Null if the run has nothing to show. */
export const explanationOf = (run: FailedRun): Explanation | null => new Explainer(run).explain();
