/** Takes the objections of the judge to their end: a known cause, a new finding, an item to review, or nothing. */
import { isDeepStrictEqual } from 'node:util';
import { intersects } from '../../dependencies/index.ts';
import type { Experiment, Work } from '../../experiments/index.ts';
import { faultOf } from '../../faults/index.ts';
import { CodeSites } from '../causes/code-sites.ts';
import { type Conflict, conflictsOf } from '../causes/conflicts.ts';
import { diagnose } from '../causes/diagnosis.ts';
import { type Confirmation, type Examiner, type Verdict, verdictOf } from '../judge/examiner.ts';
import { type ComparisonFinding, nameOf, type ReviewItem, withAliases } from '../judge/finding.ts';
import type { Objection } from '../judge/judge.ts';
import { solosOf } from '../judge/serial-orders.ts';
import { Advice, PENDING } from '../remedies/advice.ts';
import { tryRemedies } from '../remedies/trials.ts';
import type { ComparisonOptions } from '../report/result.ts';
import type { OpenCycle } from '../survey/reach.ts';
import { holdsForRealCalls } from '../survey/second-guards.ts';
import type { Survey } from '../survey/survey.ts';
import type { ExcuseId } from '../terms/excuse-table.ts';
import { matchesPattern } from '../terms/name-words.ts';
import { Causes } from './causes.ts';
import { judgeWithJobs, mayLackJobs } from './jobs.ts';
import { describeRun } from './requests.ts';
import { Review } from './review.ts';
import { type Sighted, Sightings } from './sightings.ts';

const NOT_WAITED = 'It is not known whether the service mends this minutes later: the login of `prepare` had expired by then.';

export class Findings {
  /** While true, the comparison continues after the `only` finding, so that the other likely races of its pair are reported too. */
  searchesPair = false;
  /** The value of `only`, unless it selects just a pair. */
  readonly #asked: string | undefined;
  readonly #survey: Survey;
  readonly #examiner: Examiner;
  readonly #options: ComparisonOptions;
  readonly #causes: Causes;
  readonly #sites: CodeSites;
  readonly #review: Review;
  readonly #sightings: Sightings;
  /** The suspicions that still have to be reproduced on new processes. They are findings already, with `isUnconfirmed`. */
  readonly #waiting: Sighted[] = [];
  readonly #breakdowns = new Map<string, ComparisonFinding>();
  /** The last reported version of each finding, in order of discovery. */
  readonly #current = new Map<string, ComparisonFinding>();

  constructor(survey: Survey, examiner: Examiner, options: ComparisonOptions, asked: string | undefined) {
    this.#asked = asked;
    this.#survey = survey;
    this.#examiner = examiner;
    this.#options = options;
    this.#causes = new Causes(survey, asked);
    this.#sites = new CodeSites(survey.knowledge);
    this.#sightings = new Sightings(survey.knowledge, examiner.unconfirmed);
    this.#review = new Review(survey.timing);
  }

  /** Includes accepted and unconfirmed findings. */
  get all(): readonly ComparisonFinding[] {
    return [...this.#current.values()];
  }

  /** Without the items that an open finding with the same operations and place already stands for. */
  get review(): readonly ReviewItem[] {
    const open = this.#causes.findings.filter((finding) => !this.#isAccepted(finding));
    // A finding about a lost effect must not hide a review item about a repeated effect.
    const covers = (finding: ComparisonFinding, { name, excuse }: ReviewItem): boolean =>
      withAliases(finding).includes(name.slice(0, -excuse.length - 1)) &&
      !(finding.cause?.kind === 'unfinished work' && (excuse === 'repeated-notification' || excuse === 'message-id'));
    const isShown = (item: ReviewItem): boolean => item.name !== this.#asked && open.some((finding) => covers(finding, item));
    return this.#options.strict === true ? [] : this.#review.items.filter((item) => !isShown(item));
  }

  /** Three calls have dozens of serial runs, all of which are needed to show once more that a listed guess is used. */
  listedGuessesFor({ calls }: Experiment): readonly ExcuseId[] {
    return calls.length > 2 ? this.#review.guessesAbout(calls) : [];
  }

  get hasToStop(): boolean {
    const { keepGoing, only } = this.#options;
    if (only === undefined) return !keepGoing && this.all.some((finding) => !this.#isAccepted(finding));
    // Keep searching if the match is accepted under another name: a second cause may also have the `only` name.
    const isAnswer = (finding: ComparisonFinding): boolean =>
      !finding.isOtherRace && (!this.#isAccepted(finding) || this.#survey.knowledge.isAccepted(only));
    const isGuess = ({ name, causeId }: ComparisonFinding): boolean => causeId?.startsWith('review') === true && name !== only;
    return this.#asked !== undefined && !this.searchesPair && this.all.some((finding) => isAnswer(finding) && !isGuess(finding));
  }

  /** Whether a crash or another breakdown has that name. */
  hasBreakdown(name: string): boolean {
    return this.#breakdowns.has(name);
  }

  /** Whether the finding is not accepted and, with `only`, is the requested finding. Only open findings let the search skip experiments. */
  isOpen(name: string): boolean {
    return this.all.some((finding) => finding.name === name && !finding.isOtherRace && !this.#isAccepted(finding));
  }

  /** As in `CaseContext`. A race that only gives an error or a wrong answer may still damage data with other values. */
  blames({ label, read }: OpenCycle): boolean {
    return this.all.some((finding) => {
      const first = finding.evidence.blamed?.first ?? finding.evidence.blamed?.harmful;
      if (finding.kind !== 'race' || first === undefined || this.#options.only !== undefined) return false;
      const isOfPair = withAliases(finding).some((each) => each.split(':')[1] === label);
      return isOfPair && intersects(first.reads, [read.data]);
    });
  }

  #isAccepted(finding: ComparisonFinding): boolean {
    return withAliases(finding).some(this.#survey.knowledge.isAccepted);
  }

  #isOtherRace(finding: ComparisonFinding): boolean {
    const asked = this.#asked;
    return asked !== undefined && !withAliases(finding).some((name) => matchesPattern(asked, name));
  }

  get waitingCount(): number {
    return this.#waiting.length;
  }

  addBreakdown(finding: ComparisonFinding): void {
    if (!this.#breakdowns.has(finding.name)) this.#breakdowns.set(finding.name, finding);
    this.#handOver();
  }

  /** Returns the names of the findings to which the objection belongs. Only a new cause costs further experiments. */
  *examine(screened: Objection): Work<readonly string[]> {
    const [survey, { experiment }] = [this.#survey, screened.trial];
    // The jobs of this pair may mend what those of another pair leave.
    const needsJobs = screened.excuse === undefined && mayLackJobs(survey, experiment) && !this.#causes.hasPairOf(screened);
    const known = needsJobs ? null : yield* this.#join(screened);
    if (known !== null) return known;
    // Without waits, repetitions are the cheapest way to rule out chance.
    const repeatsFirst =
      survey.knowledge.isRealTime === true && experiment.calls.length > 1 && experiment.settleMs <= survey.timing.quietMs;
    const sighted = repeatsFirst ? yield* this.#sightings.repeat(screened) : undefined;
    if (sighted === null) {
      // Beside the new serial runs, a guess may excuse what nothing has excused before.
      const left = screened.excuse === undefined ? (yield* this.#examiner.judge(experiment, [], true)).verdict : [];
      for (const doubt of left) if (doubt.excuse !== undefined) yield* this.examine(doubt);
      return [];
    }
    // Its source lines may show that the cause is known, which saves the serial runs with other timing.
    const located = sighted === undefined || needsJobs ? null : yield* this.#join(sighted.objection);
    if (located !== null) return located;
    const verdict = yield* verdictOf(survey.knowledge, screened.trial, false, this.listedGuessesFor(experiment));
    const suspicion = verdict.find(({ excuse }) => excuse === screened.excuse) ?? verdict[0];
    if (suspicion === undefined) return [];
    const left = yield* this.#awaitMending(suspicion);
    const names: string[] = [];
    for (const objection of left ?? [suspicion]) {
      const isAsScreened = objection === suspicion && objection.kind === screened.kind && objection.excuse === screened.excuse;
      const joined = isAsScreened ? null : yield* this.#join(objection);
      names.push(...(joined ?? (yield* this.#confirm(objection, left === null ? [NOT_WAITED] : [], isAsScreened ? sighted : undefined))));
    }
    return names;
  }

  /** As in `Examiner`, but also for an experiment without its jobs. */
  *#awaitMending(suspicion: Objection): Work<Verdict | null> {
    const [survey, examiner] = [this.#survey, this.#examiner];
    const withJobs = mayLackJobs(survey, suspicion.trial.experiment) ? yield* judgeWithJobs(survey, examiner, suspicion) : [suspicion];
    if (withJobs === null) return [suspicion];
    return withJobs.length === 1 ? yield* examiner.awaitMending(withJobs[0] as Objection, survey.hasPeriodicWork) : withJobs;
  }

  *#conflictsOf(objection: Objection, mayProbe: boolean): Work<readonly Conflict[] | null> {
    if (objection.excuse !== undefined) return [];
    const conflicts = yield* conflictsOf(this.#survey, objection, (cycle) => this.#causes.damageOf(cycle), mayProbe);
    const located: Conflict[] = [];
    for (const conflict of conflicts ?? []) located.push(yield* this.#sites.locate(conflict));
    return conflicts && located;
  }

  /** Null if the objection has a cause that is not known yet. */
  *#join(objection: Objection): Work<readonly string[] | null> {
    // A further hold of a pair mostly shows its cause again, which is cheaper to find out than to confirm.
    const conflicts = yield* this.#conflictsOf(objection, this.#causes.hasPairOf(objection));
    if (conflicts === null) return null;
    const isKnown = objection.excuse === undefined ? conflicts.every((each) => this.#causes.knows(each)) : this.#review.join(objection);
    if (!isKnown) return null;
    const names = conflicts.flatMap((conflict) => this.#causes.join(conflict) ?? []);
    this.#handOver();
    return names;
  }

  *#confirm(suspicion: Objection, notes: readonly string[], repeated?: Sighted): Work<readonly string[]> {
    if (!(yield* holdsForRealCalls(this.#survey, suspicion, (why) => this.#examiner.unconfirmed.set(nameOf(suspicion), why)))) return [];
    if (this.#survey.knowledge.isRealTime !== true) return yield* this.#add(yield* this.#examiner.confirm(suspicion), notes);
    const sighted = repeated ?? (yield* this.#sightings.repeat(suspicion));
    // A line to review is not worth a start.
    if (sighted === null || sighted.objection.excuse !== undefined) return yield* this.#add(sighted, notes);
    const known = yield* this.#join(sighted.objection);
    if (known !== null) return known;
    const { keepGoing, only } = this.#options;
    const { starts, knowledge } = this.#survey;
    // Waiting saves nothing if a test's state cannot be restored, or if each run of a stateful operation restarts anyway.
    const gainsNothing = starts.recorded?.isForwardOnly || knowledge.outcomes.needsFreshProcesses(suspicion.trial.experiment);
    if (!keepGoing || only !== undefined || gainsNothing) return yield* this.#add(yield* this.#sightings.afterStart(sighted), notes);
    const [waiting, earlier] = [{ ...sighted, isUnconfirmed: true }, this.all.map(({ name }) => name)];
    const names = yield* this.#add(waiting, notes);
    if (names.some((name) => !earlier.includes(name))) this.#waiting.push(waiting);
    return names;
  }

  /** Confirms all waiting suspicions with one restart. Adds to `orphans` the objections merged into a cause that is withdrawn. */
  *confirmWaiting(orphans: Objection[]): Work<void> {
    for (let next = this.#waiting.shift(), hasStarted = false; next !== undefined; next = this.#waiting.shift(), hasStarted = true) {
      const { experiment } = next.objection.trial;
      const followers = this.#causes.settle(next, (yield* this.#sightings.afterStart(next, hasStarted))?.repeats);
      orphans.push(...followers.filter(({ trial }) => !isDeepStrictEqual(trial.experiment, experiment)));
      this.#handOver();
    }
  }

  *#add(confirmation: Confirmation | null, notes: readonly string[]): Work<readonly string[]> {
    if (confirmation === null) return [];
    const { objection } = confirmation;
    if (objection.excuse !== undefined) this.#review.add(confirmation, objection.excuse);
    const conflicts = (yield* this.#conflictsOf(objection, true)) ?? [];
    const names: string[] = [];
    for (const conflict of conflicts) names.push(this.#causes.add(yield* this.#adviseOn(conflict), confirmation, notes));
    this.#handOver();
    return names;
  }

  /** A redelivery and periodic work have no runs of single calls. */
  *#adviseOn(conflict: Conflict): Work<Advice> {
    const { trial, order } = conflict.objection;
    const { effect = 'interrupts' } = faultOf(trial.experiment) ?? {};
    const solos = effect !== 'interrupts' ? [order] : yield* solosOf(this.#survey.knowledge, trial.experiment);
    return new Advice(conflict, yield* diagnose(this.#survey, conflict, solos), solos);
  }

  /** No experiment without a remedy may follow. */
  tryRemedies(): Work<void> {
    const { advice, findings } = this.#causes;
    const open = advice.filter((_, i) => !this.#isAccepted(findings[i] as ComparisonFinding));
    return tryRemedies(this.#survey, open, advice, () => this.#handOver());
  }

  giveUpRemedies(reason: string): void {
    const result = this.#options.only === undefined ? `${reason} ${PENDING.result}` : reason;
    for (const advice of this.#causes.advice) while (advice.next !== undefined) advice.note({ status: 'not-tried', result });
    this.#handOver();
  }

  /** Tells `onFinding` of each finding that is new or has changed. */
  #handOver(): void {
    const doubts = this.#options.strict === true ? this.#review.findings : [];
    const stateOf = (finding?: ComparisonFinding): string => JSON.stringify({ ...finding, evidence: undefined });
    const all = [...this.#breakdowns.values(), ...this.#causes.findings, ...doubts];
    for (const [key, { isUnconfirmed }] of this.#current)
      if (isUnconfirmed && !all.some(({ causeId }) => causeId === key)) this.#current.delete(key);
    for (const found of all) {
      const finding = { ...found, ...describeRun(this.#survey, found), ...(this.#isOtherRace(found) && { isOtherRace: true }) };
      const key = finding.causeId ?? finding.name;
      if (stateOf(this.#current.get(key)) === stateOf(finding)) continue;
      this.#current.set(key, finding);
      this.#options.onFinding?.(finding);
    }
  }
}
