/**
 * Decides whether the finding of `only` is gone. That it did not come is not enough: an operation that fails or does nothing has no
 * races either. So its operations have to work, to have run in some order, and to still write the data that the finding is named after.
 * Other findings of these operations do not matter, unless they may be the same finding with changed code.
 */

import { plural } from '../../../verdicts/report/index.ts';
import { hasMissedAim } from '../../experiments/index.ts';
import { CALL_FAULTS, faultFindingKinds, faultOf, isKindOfRepetition, isKindOfReplay } from '../../faults/index.ts';
import { type NamedFinding, namesPeriodicWork } from '../cases/named-finding.ts';
import type { Trial } from '../effects/effects.ts';
import { type DescribedFinding, exactNameOf, labelOf, placeInName, placeOfJob, type ReviewItem, withAliases } from '../judge/finding.ts';
import type { ComparisonResult } from '../report/result.ts';
import type { Survey } from '../survey/survey.ts';
import { EXCUSES } from '../terms/excuse-table.ts';
import { matchesPattern } from '../terms/name-words.ts';
import { isRead, mention } from '../terms/statements.ts';

/** These suffixes name an answer instead of data. */
const OF_ANSWER = /^(status-\d+|no-answer)\b/;
const SAFE_REQUEST = /^(GET|HEAD) /;

/** A name that was printed may have `[redacted]` in place of a secret. */
const beginsWith = (name: string, printed: string): boolean => matchesPattern(`${printed}:*`, `${name}:`);

const placeOfData = (name: string): string => placeInName(name.slice(name.indexOf(' ') + 1));

export class FixCheck {
  readonly #survey: Survey;
  readonly #named: NamedFinding;
  /** The different overlaps, interruptions or repetitions of the finding's operations that were judged. */
  readonly #orders = new Set<string>();
  /** The tables, keys, hosts and probes that the orders have affected, as in the name of a finding. */
  readonly #places = new Set<string>();
  /** The operations that have sent another request than GET or HEAD. */
  readonly #meantToWrite = new Set<string>();
  /** For the signature of each statement at which a hold was aimed: whether a call was ever held there. */
  readonly #holds = new Map<string, boolean>();

  constructor(survey: Survey, named: NamedFinding) {
    this.#survey = survey;
    this.#named = named;
  }

  /** False for a name such as `race:A+B`, which only selects operations. They may never have had a finding. */
  get namesFinding(): boolean {
    return this.#named.suffix !== '' || ['answer', 'error'].includes(this.#named.kind);
  }

  record({ experiment, outcome }: Trial): void {
    const { kind, operations } = this.#named;
    const { calls, schedule, probes } = experiment;
    const isOfKind = faultFindingKinds.some((each) => each === kind)
      ? faultOf(experiment)?.findingKind === kind
      : schedule.kind !== 'serial';
    const hasOperations = operations.every((name) => calls.some(({ operation }) => operation === name));
    if (!isOfKind || !hasOperations) return;
    const hasRun = !hasMissedAim(experiment, outcome) && !this.#survey.knowledge.outcomes.hasLostLogin(outcome);
    if (schedule.kind === 'overlap')
      this.#holds.set(schedule.hold.aim.signature, hasRun || this.#holds.get(schedule.hold.aim.signature) === true);
    if (!hasRun) return;
    this.#orders.add(JSON.stringify(experiment));
    const written = outcome.steps.flatMap(({ writes, hasChangedNothing }) => (hasChangedNothing ? [] : writes));
    const places = [
      ...this.#survey.knowledge.effects.factsOf({ outcome }).map(({ place }) => place),
      ...written.map(placeOfData),
      ...probes.map(({ operation }) => operation),
      ...(outcome.jobs ?? []).map(({ name }) => placeOfJob(name)),
    ];
    for (const place of places) this.#places.add(placeInName(place));
    for (const { id, operation } of calls) {
      const requests = outcome.answers.find((answer) => answer.id === id)?.requests ?? [];
      if (requests.some((request) => !SAFE_REQUEST.test(request))) this.#meantToWrite.add(operation);
    }
  }

  /** Adds to the result whether the finding was reproduced. If it was not, adds `gone`, or a gap that says why it could not be checked. */
  conclude(result: ComparisonResult): ComparisonResult {
    const { name } = this.#named;
    const { findings, review = [], left, gaps } = result;
    const isAccepted = (seen: ReviewItem | DescribedFinding): boolean => withAliases(seen).some(this.#survey.knowledge.isAccepted);
    const isFound = findings.some(({ isOtherRace }) => !isOtherRace) || review.some((item) => this.#isAskedItem(item));
    const answered = this.namesFinding ? { ...result, asked: { name, isFound } } : result;
    if (isFound || left.length > 0 || gaps.length > 0) return answered;
    const twin = findings.find(({ resemblesAsked }) => resemblesAsked);
    const twinName =
      twin && !isAccepted(twin) && withAliases(twin).find((each) => each.startsWith(exactNameOf(twin)) && !beginsWith(name, each));
    const advice = twinName ? `If that is another race, add --accept ${twinName}` : 'Fix that finding too';
    const remnant = review.find((item) => this.#isRemnant(item) && !isAccepted(item));
    const doubt =
      (twin && `${twin.name} does the same harm with a similar read. ${advice}`) ??
      (remnant && `${remnant.name} is listed under "To review": fix or accept that item`) ??
      this.#findDoubt();
    if (doubt !== null) return { ...answered, gaps: [`it is not known whether ${name} is fixed, because ${doubt}`] };
    if (this.namesFinding) return { ...answered, gone: { name, orders: this.#orders.size } };
    const note = `${this.#label} gave no finding in ${plural(this.#orders.size, 'order')}`;
    return { ...result, notes: [...result.notes, note] };
  }

  get #label(): string {
    if (isKindOfReplay(this.#named.kind)) return 'the whole recording';
    return namesPeriodicWork(this.#named.kind) ? 'periodic work' : labelOf(this.#named.operations);
  }

  get #asksForItem(): boolean {
    return Object.hasOwn(EXCUSES, this.#named.name.split(':').at(-1) as string);
  }

  /** Whether `only` names this review item. If `only` names a finding about data, an item about the same data does not match. */
  #isAskedItem(item: ReviewItem): boolean {
    return (this.#asksForItem || !this.#namesData) && withAliases(item).some((each) => beginsWith(each, this.#named.name));
  }

  /** Whether the review item may be the `only` finding after a partial fix. */
  #isRemnant(item: ReviewItem): boolean {
    const { name } = this.#named;
    const isRelated = withAliases(item).some((each) => beginsWith(each, name) || beginsWith(name, each));
    return !this.#asksForItem && (isRelated || (this.#namesData && item.excuse === 'server-error'));
  }

  #findDoubt(): string | null {
    const { name, kind, operations, suffix } = this.#named;
    const { profiles, failures, runner } = this.#survey;
    if (isKindOfReplay(kind))
      return this.#orders.size > 0 ? null : `no experiment of the kind ${kind} ran: see "Not tested", \`nodes\` and \`faults\``;
    const failing = operations.find((operation) => !profiles.has(operation));
    if (failing !== undefined) return `${failing} never succeeded (${failures.get(failing) ?? 'it does not replay'})`;
    // A program without `services` has a single service, "default". That name does not appear in the instance names.
    const [, service = 'default'] = namesPeriodicWork(kind) ? name.split(':') : [];
    if (service !== 'default' && !runner.instanceNames.some((instance) => `${instance}-`.startsWith(`${service}-`)))
      return `the program has no service ${JSON.stringify(service)}`;
    const label = this.#label;
    const ifIntended = `If that is intended, ask for ${namesPeriodicWork(kind) ? kind : `${kind === 'error' ? 'race' : kind}:${label}`}`;
    const idle = operations.find((operation) => this.#changesNothing(operation));
    if (idle !== undefined && profiles.get(idle)?.paths.flat().length === 0) return `${idle} does nothing`;
    if (idle !== undefined && (kind === 'error' || this.#namesData)) return `${idle} changes nothing. ${ifIntended}`;
    if (this.#orders.size === 0) return this.#describeNoOrders(label);
    const isNamed = (place: string): boolean => beginsWith(suffix, place) || beginsWith(place, suffix);
    if (this.#namesData && ![...this.#places].some(isNamed)) return `${label} did not write to ${suffix}. ${ifIntended}`;
    const steps = this.#survey.profilesOf(operations).flatMap(({ paths }) => paths.flat());
    const reads = steps.filter((step) => isRead(step) && step.reads.map(placeOfData).some(isNamed));
    const missed = reads.find(({ signature }) => this.#holds.get(signature) === false);
    return missed === undefined ? null : `no call could be paused at ${mention(missed)}`;
  }

  /** A finding may also be named after an excuse, or after the operation whose answer is wrong. */
  get #namesData(): boolean {
    const { kind, suffix } = this.#named;
    const [first = ''] = suffix.split(':');
    const isOther = OF_ANSWER.test(suffix) || Object.hasOwn(EXCUSES, first) || this.#survey.profiles.get(first)?.isReader === true;
    return kind !== 'answer' && kind !== 'error' && suffix !== '' && !isOther;
  }

  #changesNothing(operation: string): boolean {
    const { hasEffect, paths } = this.#survey.profileOf(operation);
    const writes = paths.flat().some((step) => step.kind !== 'commit' && step.writes.length > 0 && !step.hasChangedNothing);
    return this.#meantToWrite.has(operation) && !hasEffect && !writes;
  }

  #describeNoOrders(label: string): string {
    const { kind, operations } = this.#named;
    if (namesPeriodicWork(kind)) return 'no periodic work ran (testing it needs the fault `calendar`)';
    if (isKindOfRepetition(kind)) return `${label} was not delivered again, which needs its name in \`atLeastOnce\``;
    if (CALL_FAULTS.some(({ effect, findingKind }) => effect === 'delays' && findingKind === kind))
      return `no job of ${label} ran late, which needs a later request on the same data`;
    if (operations.length === 1) return `${label} was not interrupted, which needs a write and a fault such as kill or reset`;
    return `the calls of ${label} never overlapped`;
  }
}
