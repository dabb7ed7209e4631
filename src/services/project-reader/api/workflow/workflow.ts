/** What learning found to work, as data: the steps of `prepare`, and the requests of the operations. */
import type { Path } from '../source/json.ts';
import type { Encoding, Method } from '../source/source.ts';
import type { Expression, Reference } from './expressions.ts';

export interface Call {
  /** The account whose client sends the request. Null: a new client. */
  readonly actor: Reference | null;
  readonly method: Method;
  /** The path and the query. */
  readonly target: Expression;
  readonly headers: readonly (readonly [string, Expression])[];
  readonly body: { readonly encoding: Encoding; readonly value: Expression } | null;
  /** The service refuses with status 200 and a list of `errors`. */
  readonly isGraphql?: boolean;
}

/** What a step keeps of a response. */
export type Capture = { readonly into: Reference } /** With `where`, the path leads to a list, and the item with that value is kept. */ & (
  | { readonly from: 'body'; readonly path: Path; readonly where?: { readonly key: string; readonly value: Expression } }
  /** The first group of `pattern`, a regular expression, in a page or in the value of a header. */
  | { readonly from: 'page'; readonly pattern: string }
  | { readonly from: 'header'; readonly name: string; readonly pattern: string }
);

export type Step =
  | { readonly kind: 'call'; readonly call: Call; readonly captures: readonly Capture[] }
  | { readonly kind: 'set'; readonly into: Reference; readonly value: Expression }
  | { readonly kind: 'client'; readonly account: Reference }
  | { readonly kind: 'header'; readonly account: Reference; readonly name: string; readonly value: Expression }
  /** Keeps the first group of `pattern` in the latest mail to an address that has a match. */
  | { readonly kind: 'mail'; readonly into: Reference; readonly to: Expression; readonly pattern: string }
  | { readonly kind: 'sql'; readonly text: string; readonly values: readonly Expression[]; readonly into?: Reference }
  | { readonly kind: 'mongodb'; readonly command: Expression }
  | { readonly kind: 'sleep'; readonly ms: number }
  /** Runs the workflow's steps of that name for an account. */
  | { readonly kind: 'register' | 'logIn'; readonly account: Reference };

/** Something that `prepare` makes and keeps in `state`: an account, a resource or a token. */
export interface Fixture {
  readonly name: string;
  readonly steps: readonly Step[];
  /** It is made twice. Deletes aim at the second copy, and other operations alternate, so that they always have the first. */
  readonly isPair: boolean;
}

export interface Operation {
  readonly name: string;
  readonly call: Call;
  /** It always aims at the second copy of a pair. */
  readonly destroys: boolean;
}

/** How an operation of the source fared. */
export interface OperationReport {
  readonly name: string;
  readonly method: Method;
  readonly path: string;
  readonly writes: boolean;
  readonly succeeded: boolean;
  /** It is among the workflow's operations. A read that shows no effect of a write is not, nor is what exceeds the limit. */
  readonly included: boolean;
  /** The status of its success, or of its most telling failure. Null: it was not sent, or got no response. */
  readonly status: number | null;
  /** Why it failed or is not included; otherwise empty. */
  readonly reason: string;
}

export interface Routines {
  readonly register: readonly Step[];
  readonly logIn: readonly Step[];
}

export interface Workflow {
  readonly routines: Routines;
  readonly fixtures: readonly Fixture[];
  readonly operations: readonly Operation[];
  /** The last request of each writing operation that is not included, for the user to correct. */
  readonly omitted: readonly (Operation & { readonly reason: string })[];
  readonly report: readonly OperationReport[];
  /** Why the requests have no login although they need one, as sentences. */
  readonly missingLogin?: string | undefined;
  /** What the user should know, as sentences. */
  readonly notes: readonly string[];
}

/** The password of the accounts that a workflow registers. */
export const MADE_UP_PASSWORD = 'Lc7!vq2Rx@4m';
/** How long a service gets to send a mail. */
export const MAIL_WAIT_MS = 3000;
