/** What the page of a search shows. It is plain data, whose secrets are already hidden. */
import type { Verdict } from '../checkers/index.ts';
import type { Explanation } from './explanation.ts';

/** As in the cause of a finding. */
export type StepRole = 'first' | 'rival' | 'harmful';

/** By the index of the step. */
export type StepRoles = { readonly [index: number]: StepRole };

export interface PageStatement {
  readonly role: StepRole;
  /** Such as `second request` or `POST /refund`. */
  readonly sender: string;
  readonly text: string;
  readonly source: { readonly file: string; readonly line: number; readonly code: string | null } | null;
}

export interface PageRemedy {
  readonly status: 'works' | 'fails' | 'not-tried' | 'pending';
  readonly advice: string;
  readonly code: readonly string[];
  readonly result: string;
  readonly query?: string;
}

export interface PageSteps {
  readonly explanation: Explanation;
  readonly roles: StepRoles;
  /** False on real processes, where only the order is known. */
  readonly isTimed: boolean;
}

export interface PageCommand {
  readonly label: string;
  readonly text: string;
}

export interface PageFinding {
  readonly name: string;
  readonly headline: string;
  /** Such as `Two requests POST /pay overlap`. Null for a finding of a seed. */
  readonly requests: string | null;
  readonly details: readonly string[];
  /** Such as `server.js:31`. Null if it is not known. */
  readonly place: string | null;
  readonly cause: { readonly kind: string; readonly explanation: string; readonly statements: readonly PageStatement[] } | null;
  /** The best comes first. */
  readonly remedies: readonly PageRemedy[];
  readonly steps: PageSteps | null;
  readonly notes: readonly string[];
  readonly commands: readonly PageCommand[];
  /** Its run was shrunk, and breaks an invariant by itself. */
  readonly isOfSeed: boolean;
  /** The simulated run, packed like the data of a report. Null if there is none. */
  readonly run: string | null;
}

export interface PageReviewItem {
  readonly name: string;
  readonly summary: string;
  readonly reason: string;
  readonly accept: string;
}

/** A place where a race is possible. */
export interface PagePlace {
  readonly state: 'race' | 'tried' | 'not-reached';
  readonly place: string;
  readonly statement: string;
  readonly rivals: string;
  readonly result: string;
}

export interface FindingsPage {
  readonly title: string;
  readonly verdict: Verdict;
  /** Why the verdict is unknown. */
  readonly reason: string | null;
  readonly findings: readonly PageFinding[];
  readonly review: readonly PageReviewItem[];
  readonly howToSettle: string;
  readonly places?: readonly PagePlace[];
  readonly notTested: readonly string[];
  /** What was covered and what was accepted. */
  readonly notes: readonly string[];
}
