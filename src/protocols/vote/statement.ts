/**
 * The statements that voters sign: first an answer (is the voter ready?), then a vote (the verdict that follows from the
 * answers shown to it). Each statement is signed for one asker, by its nonce, and for a limited time, by its expiry. A
 * voter says the same about a question to every asker.
 */
import { type NodeId, type Schema, schema, type Value } from '../../base/core/index.ts';

export const strategies = ['majority_ready_or_abort', 'unanimous_ready_or_abort'] as const;
export type Strategy = (typeof strategies)[number];

/** A question. Two askers ask the same question if all fields are equal. */
export interface Question {
  /** The name of the occasion, such as `deploy 2.3 on Thursday`. A question is decided once and forever. */
  readonly id: string;
  /** The subject of the question, for the services that answer, such as `orders 2.3`. */
  readonly subject: string;
  readonly strategy: Strategy;
}

export type Answer = 'ready' | 'not-ready';
export type Verdict = 'go' | 'abort';

/** The asker's nonce and the lifetime of a statement. `expiryUs` refers to the clocks of the voters. */
export interface Occasion {
  readonly question: Question;
  readonly nonce: string;
  readonly expiryUs: number;
}

/** A statement that a voter has signed. */
export type Statement = Occasion & { readonly voter: NodeId; readonly signature: Value } & (
    | { readonly step: 'answer'; readonly says: Answer }
    | { readonly step: 'vote'; readonly says: Verdict }
  );

/** One voter's part of a set of answers, or of a certificate. */
export interface SignedAnswer {
  readonly voter: NodeId;
  readonly says: Answer;
  readonly signature: Value;
}

export const LONGEST_TEXT = 512;

/** A cache: what a key is never depends on it. */
const keys = new WeakMap<Question, string>();

/** Returns a key that is equal for equal questions. */
export function questionKey(question: Question): string {
  let key = keys.get(question);
  if (key === undefined) {
    const { id, subject, strategy } = question;
    key = JSON.stringify([id, subject, strategy]);
    keys.set(question, key);
  }
  return key;
}

export const sameOccasion = (a: Occasion, b: Occasion): boolean =>
  a.nonce === b.nonce && a.expiryUs === b.expiryUs && questionKey(a.question) === questionKey(b.question);

/** The signed content. The engine adds the cluster's domain, which identifies the voters. */
export function contentOf(step: Statement['step'], { question, nonce, expiryUs }: Occasion, says: Answer | Verdict): Value {
  const { id, subject, strategy } = question;
  return { step, id, subject, strategy, says, nonce, expiryUs };
}

const short = (text: unknown): text is string => typeof text === 'string' && text.length > 0 && text.length <= LONGEST_TEXT;

/** Returns the value as a question, or null if it is none. */
export function questionOf(value: Value | undefined): Question | null {
  if (value === undefined || value === null || typeof value !== 'object' || Array.isArray(value) || value instanceof Uint8Array)
    return null;
  const { id, subject, strategy } = value as { readonly [name: string]: Value | undefined };
  const known = strategies.find((each) => each === strategy);
  return short(id) && short(subject) && known !== undefined ? { id, subject, strategy: known } : null;
}

export const isOccasion = ({ question, nonce, expiryUs }: Occasion): boolean =>
  short(question.id) && short(question.subject) && short(nonce) && Number.isSafeInteger(expiryUs);

const { uint, text, value, struct, oneOf, list } = schema;
export const questionSchema: Schema<Question> = struct<Question>({ id: text, subject: text, strategy: oneOf(...strategies) });
export const answerSchema: Schema<Answer> = oneOf('ready', 'not-ready');
export const verdictSchema: Schema<Verdict> = oneOf('go', 'abort');
export const signedAnswersSchema: Schema<readonly SignedAnswer[]> = list(
  struct<SignedAnswer>({ voter: uint, says: answerSchema, signature: value }),
);
