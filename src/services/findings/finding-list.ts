/** The findings of one search: one for each cause, apart from those that the definition accepts. */

import { oneLine } from '../../verdicts/report/index.ts';
import { namesInFinding, type PublicNames, publicNamesOf, redactValue } from '../definition/index.ts';
import { acceptedReason, type DescribedFinding, findingKinds, impacts, type ReviewItem, unusedEntries } from '../race-search/index.ts';
import type { AcceptedFinding } from './outcome.ts';

type Tables = readonly string[] | undefined;

const shareTable = (some: Tables, others: Tables): boolean => some?.some((table) => others?.includes(table)) === true;

const areCovered = (some: Tables, others: Tables): boolean =>
  some !== undefined && some.length > 0 && some.every((table) => others?.includes(table));

/** A key that stays the same when the finding is updated. */
export const causeKeyOf = (finding: DescribedFinding): string => finding.causeId ?? finding.name;

/** Reports print each of these texts as one line. Returns the same object if none has a line break or a control character. */
function withSingleLines<Found extends DescribedFinding>(finding: Found): Found {
  const { summary, details, harm, otherHarm, requests, fault, cause, remedies } = finding;
  const entries = Object.entries({ summary, details, harm, otherHarm, requests, fault, cause, remedies });
  const texts = Object.fromEntries(entries.filter(([, text]) => text !== undefined));
  const cleaned = redactValue(texts, oneLine);
  return cleaned === texts ? finding : { ...finding, ...cleaned };
}

const rankOf = ({ kind, impact = 'other' }: DescribedFinding): number => (kind === 'upgrade' ? -1 : impacts.indexOf(impact));

export const worstFirst = (a: DescribedFinding, b: DescribedFinding): number =>
  rankOf(a) - rankOf(b) || findingKinds.indexOf(a.kind) - findingKinds.indexOf(b.kind);

/** A key-value program has no `accept`. */
type Accepting = { readonly name: string; readonly accept?: { readonly [name: string]: string } };

/** A finding without an `origin` comes from the comparison. */
export class FindingList<Listed extends DescribedFinding & { readonly origin?: 'seed' | 'comparison' }> {
  readonly #accept: { readonly [name: string]: string };
  readonly #onFinding: ((finding: Listed) => void) | undefined;
  readonly #publicNames: PublicNames;
  readonly #findings = new Map<string, Listed>();
  readonly #review = new Map<string, ReviewItem>();
  readonly #accepted = new Map<string, string>();
  /** The names and aliases of all accepted findings. */
  readonly #acceptedNames = new Set<string>();
  /** Of the deadlocks that are findings of the comparison, also accepted ones. */
  readonly #comparedTables: string[] = [];
  /** Of all deadlocks that were added, also accepted ones and those to review. */
  readonly #deadlockTables: string[] = [];

  /** `onFinding` is told of each new finding that is not accepted. */
  constructor({ program }: { readonly program: Accepting }, onFinding?: (finding: Listed) => void) {
    this.#accept = program.accept ?? {};
    this.#publicNames = publicNamesOf(program);
    this.#onFinding = onFinding;
  }

  /** A finding with a known `causeId` replaces the earlier state of that finding. */
  add(given: Listed): void {
    const finding = withSingleLines(given);
    this.#publicNames.add(namesInFinding(finding));
    if (this.#repeatsDeadlock(finding)) return;
    this.#noteDeadlock(finding);
    const key = causeKeyOf(finding);
    const isKnown = this.#findings.has(key);
    if (this.noteIfAccepted(finding.name, finding.aliases)) return void this.#findings.delete(key);
    if (!isKnown || finding.causeId !== undefined) this.#findings.set(key, finding);
    if (!isKnown) this.#onFinding?.(finding);
  }

  #repeatsDeadlock({ origin, deadlockTables }: Listed): boolean {
    const listed = [...this.#findings.values()].flatMap((other) => other.deadlockTables ?? []);
    return origin === 'seed' && (shareTable(deadlockTables, listed) || areCovered(deadlockTables, this.#comparedTables));
  }

  /** A deadlock of the comparison replaces that of a seed, because its run is smaller and its name says more. If it is accepted, it has to have all its tables. */
  #noteDeadlock({ origin, name, aliases, deadlockTables = [] }: Listed): void {
    this.#deadlockTables.push(...deadlockTables);
    if (origin === 'seed') return;
    this.#comparedTables.push(...deadlockTables);
    const replaces = this.noteIfAccepted(name, aliases) ? areCovered : shareTable;
    for (const [key, other] of this.#findings)
      if (other.origin === 'seed' && replaces(other.deadlockTables, deadlockTables)) this.#findings.delete(key);
  }

  /** The tables on which the comparison has found a deadlock. Seeds need not report those. */
  get comparedDeadlockTables(): readonly string[] {
    return [...new Set(this.#comparedTables)];
  }

  /** Whether findings or items to review, accepted or not, are deadlocks on all of these tables. */
  hasDeadlockOn(tables: readonly string[]): boolean {
    return areCovered(tables, this.#deadlockTables);
  }

  addToReview(given: ReviewItem): void {
    const { identifiers = [], ...item } = given;
    this.#publicNames.add(identifiers);
    this.#deadlockTables.push(...(item.deadlockTables ?? []));
    if (!this.noteIfAccepted(item.name, item.aliases)) this.#review.set(`${item.name} ${item.excuse}`, item);
  }

  /** Returns whether the definition accepts the cause under any of its names. These are then listed, so that no operation is accepted in silence. */
  noteIfAccepted(name: string, aliases: readonly string[] = []): boolean {
    const names = [name, ...aliases];
    const reasons = names.map((each) => acceptedReason(this.#accept, each));
    const reason = reasons.find((each) => each !== undefined);
    if (reason === undefined) return false;
    const differsInSuffix = (a: string, b: string): boolean => a.startsWith(`${b}:`) || b.startsWith(`${a}:`);
    for (const [i, each] of names.entries()) {
      this.#acceptedNames.add(each);
      if (Object.hasOwn(this.#accept, each) || !names.slice(0, i).some((other) => differsInSuffix(each, other)))
        this.#accepted.set(each, reasons[i] ?? reason);
    }
    return true;
  }

  /** Without the deadlocks that a seed has shown to be findings. */
  get review(): readonly ReviewItem[] {
    const ofSeeds = [...this.#findings.values()].flatMap(({ origin, deadlockTables = [] }) => (origin === 'seed' ? deadlockTables : []));
    return [...this.#review.values()].filter(({ deadlockTables }) => !shareTable(deadlockTables, ofSeeds));
  }

  get isEmpty(): boolean {
    return this.#findings.size === 0;
  }

  /** Sorts the finding that `only` names first, then by impact. Ties stay in the order in which they were found. */
  get sorted(): readonly Listed[] {
    return [...this.#findings.values()].sort((a, b) => Number(a.isOtherRace === true) - Number(b.isOtherRace === true) || worstFirst(a, b));
  }

  get accepted(): readonly AcceptedFinding[] {
    return [...this.#accepted].map(([name, reason]) => ({ name, reason }));
  }

  get acceptedNotSeen(): readonly string[] {
    return unusedEntries(this.#accept, [...this.#acceptedNames]);
  }
}
