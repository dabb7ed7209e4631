/**
 * Decides whether the finding of `only` is gone. That it did not come is not enough: an operation that fails or does nothing has no
 * races either. So its operations have to work, to have run in some order, and to still write the data that the finding is named after.
 */

import { plural } from '../../../verdicts/report/index.ts';
import { hasMissedAim } from '../../experiments/index.ts';
import { matchesPattern } from '../acceptance.ts';
import type { Trial } from '../effects/effects.ts';
import { EXCUSES } from '../excuses/table.ts';
import { type DescribedFinding, labelOf, placeInName, type ReviewItem } from '../finding.ts';
import type { ComparisonResult } from '../result.ts';
import type { Survey } from '../survey/survey.ts';
import type { NamedFinding } from './named-finding.ts';

/** These suffixes name an answer instead of data. */
const OF_ANSWER = /^(status-\d+|no-answer)\b/;
const SAFE_REQUEST = /^(GET|HEAD) /;

/** A name that was printed may have `[redacted]` in place of a secret. */
const beginsWith = (name: string, printed: string): boolean => matchesPattern(`${printed}:*`, `${name}:`);

export class FixCheck {
  readonly #survey: Survey;
  readonly #named: NamedFinding;
  /** The different overlaps, interruptions or repetitions of the finding's operations that were judged. */
  readonly #orders = new Set<string>();
  /** The tables, keys, hosts and probes that the orders have affected, as in the name of a finding. */
  readonly #places = new Set<string>();
  /** The operations that have sent another request than GET or HEAD. */
  readonly #meantToWrite = new Set<string>();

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
    const isOfKind = kind === 'retry' || kind === 'redelivery' ? schedule.kind === kind : schedule.kind !== 'serial';
    const hasOperations = operations.every((name) => calls.some(({ operation }) => operation === name));
    if (!isOfKind || !hasOperations || hasMissedAim(experiment, outcome)) return;
    this.#orders.add(JSON.stringify(experiment));
    const written = outcome.steps.flatMap(({ writes, hasChangedNothing }) => (hasChangedNothing ? [] : writes));
    const places = [
      ...this.#survey.knowledge.effects.factsOf({ outcome }).map(({ place }) => place),
      ...written.map((name) => name.slice(name.indexOf(' ') + 1)),
      ...probes.map(({ operation }) => operation),
    ];
    for (const place of places) this.#places.add(placeInName(place));
    for (const { id, operation } of calls) {
      const requests = outcome.answers.find((answer) => answer.id === id)?.requests ?? [];
      if (requests.some((request) => !SAFE_REQUEST.test(request))) this.#meantToWrite.add(operation);
    }
  }

  /** If the comparison has ended without the finding, adds that it is gone, or why that is not known. */
  conclude(result: ComparisonResult): ComparisonResult {
    const { name } = this.#named;
    const { findings, review = [], left, gaps } = result;
    const namesOf = (seen: ReviewItem | DescribedFinding): readonly string[] => [seen.name, ...(seen.aliases ?? [])];
    const hasCome = [...findings, ...review].flatMap(namesOf).some((each) => beginsWith(each, name));
    const hasOther = findings.some((finding) => !namesOf(finding).some(this.#survey.knowledge.isAccepted));
    const isRemnant = (item: ReviewItem): boolean =>
      !namesOf(item).some(this.#survey.knowledge.isAccepted) &&
      (item.excuse === 'server-error' || namesOf(item).some((each) => beginsWith(each, name)));
    const asksForFinding = this.#namesData && !Object.hasOwn(EXCUSES, name.split(':').at(-1) as string);
    const remnant = asksForFinding && findings.length === 0 ? review.find(isRemnant) : undefined;
    if ((hasCome && remnant === undefined) || hasOther || left.length > 0 || gaps.length > 0) return result;
    const doubt = remnant === undefined ? this.#findDoubt() : `${remnant.name} is left to review: mend that, or accept it`;
    const note = `${labelOf(this.#named.operations)} gave no finding in ${plural(this.#orders.size, 'order')}`;
    if (doubt === null && !this.namesFinding) return { ...result, notes: [...result.notes, note] };
    if (doubt === null) return { ...result, gone: { name, orders: this.#orders.size } };
    return { ...result, gaps: [`it is not known whether ${name} is fixed, because ${doubt}`] };
  }

  #findDoubt(): string | null {
    const { kind, operations, suffix } = this.#named;
    const { profiles, failures } = this.#survey;
    const failing = operations.find((operation) => !profiles.has(operation));
    if (failing !== undefined) return `${failing} never succeeded (${failures.get(failing) ?? 'it does not replay'})`;
    const label = labelOf(operations);
    const ifIntended = `If that is intended, ask for ${kind === 'error' ? 'race' : kind}:${label}`;
    const idle = operations.find((operation) => this.#changesNothing(operation));
    if (idle !== undefined && profiles.get(idle)?.paths.flat().length === 0) return `${idle} does nothing`;
    if (idle !== undefined && (kind === 'error' || this.#namesData)) return `${idle} changes nothing. ${ifIntended}`;
    if (this.#orders.size === 0) return this.#describeNoOrders(label);
    const isWritten = [...this.#places].some((place) => `${suffix}:`.startsWith(`${place}:`) || beginsWith(place, suffix));
    return this.#namesData && !isWritten ? `${label} did not write to ${suffix}. ${ifIntended}` : null;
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
    if (kind === 'redelivery') return `${label} was not delivered again, which needs its name in \`atLeastOnce\``;
    if (operations.length === 1) return `${label} was not interrupted, which needs a write and a fault such as kill or reset`;
    return `the calls of ${label} never overlapped`;
  }
}
