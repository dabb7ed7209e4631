/** The findings of one search: the first of each name, apart from those that the definition accepts. */
import { acceptedReason, findingKinds, unusedEntries } from '../../../comparison/index.ts';
import type { Finding } from '../finding.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';
import type { AcceptedFinding } from './outcome.ts';

export class FindingList {
  readonly #accept: { readonly [name: string]: string };
  readonly #onFinding: ((finding: Finding) => void) | undefined;
  readonly #findings = new Map<string, Finding>();
  readonly #accepted = new Map<string, string>();

  /** `onFinding` is told of each new finding that is not accepted. */
  constructor(simulated: SearchedProgram, onFinding?: (finding: Finding) => void) {
    this.#accept = ownOperationsOf(simulated)?.accept ?? {};
    this.#onFinding = onFinding;
  }

  add(finding: Finding): void {
    if (this.noteIfAccepted(finding.name) || this.#findings.has(finding.name)) return;
    this.#findings.set(finding.name, finding);
    this.#onFinding?.(finding);
  }

  /** Returns whether the definition accepts the name. */
  noteIfAccepted(name: string): boolean {
    const reason = acceptedReason(this.#accept, name);
    if (reason !== undefined) this.#accepted.set(name, reason);
    return reason !== undefined;
  }

  get isEmpty(): boolean {
    return this.#findings.size === 0;
  }

  /** Wrong data first, and otherwise in the order in which they were found. */
  get sorted(): readonly Finding[] {
    return [...this.#findings.values()].sort((a, b) => findingKinds.indexOf(a.kind) - findingKinds.indexOf(b.kind));
  }

  get accepted(): readonly AcceptedFinding[] {
    return [...this.#accepted].map(([name, reason]) => ({ name, reason }));
  }

  get acceptedNotSeen(): readonly string[] {
    return unusedEntries(this.#accept, [...this.#accepted.keys()]);
  }
}
