/** The logins that `prepare` has left in `state`: when they expire, and which values they consist of. */
import { isObject, parseJson } from '../../../base/core/index.ts';
import { jarOf } from '../client/client.ts';
import { refusesLogin } from '../experiment.ts';
import { containersOf, membersOf } from './state-snapshot.ts';

const JSON_WEB_TOKEN = /\beyJ[\w-]+\.(eyJ[\w-]+)\./g;
/** What expires sooner is a message for the next page, or the like. */
const SHORTEST_LOGIN_MS = 30_000;
/** A login whose end cannot be read is trusted for this long. */
const TRUSTED_MS = 240_000;

export const LOGIN_ADVICE = 'give tokens a longer life in `env`, or log in again where it is needed';

function claimsIn(text: string): readonly { readonly [name: string]: unknown }[] {
  return [...text.matchAll(JSON_WEB_TOKEN)]
    .map(([, payload = '']) => parseJson(Buffer.from(payload, 'base64url').toString()))
    .filter(isObject);
}

export class Logins {
  /** The texts in `state`, in its cookies, and in the claims of its JSON Web Tokens. Their order is the same in each run. */
  readonly texts: readonly string[];
  /** The date at which the first token or cookie expires. Infinity if none says so. */
  readonly expiresMs: number;
  /** The expiry times of all JSON Web Tokens, including tokens that are too short-lived for `expiresMs`. */
  readonly tokenEndsMs: readonly number[];
  readonly #madeMs: number;

  constructor(state: unknown, dateMs: number) {
    const containers = [...containersOf(state)];
    const cookies = containers.flatMap((container) => jarOf(container)?.cookies ?? []);
    const isText = (value: unknown): value is string => typeof value === 'string';
    const texts = [...containers.flatMap(membersOf).filter(isText), ...cookies.map(({ value }) => value)];
    const claims = texts.flatMap(claimsIn);
    this.tokenEndsMs = claims.map(({ exp }) => Number(exp) * 1000);
    const ends = [...this.tokenEndsMs, ...cookies.map(({ expiresMs }) => expiresMs)];
    this.texts = [...texts, ...claims.flatMap((each) => Object.values(each)).filter(isText)];
    this.expiresMs = ends.filter((ms) => ms > dateMs + SHORTEST_LOGIN_MS).reduce((a, b) => Math.min(a, b), Number.POSITIVE_INFINITY);
    this.#madeMs = dateMs;
  }

  hasExpired(dateMs: number): boolean {
    return dateMs >= this.expiresMs;
  }

  /**
   * Whether requests that got these statuses may have failed only because a login is gone. After a fault it may be, since a process or
   * a database may have kept it in memory.
   */
  mayBeGone(statuses: readonly (number | null)[], dateMs: number, hasHadFault: boolean): boolean {
    if (this.hasExpired(dateMs)) return statuses.length > 0;
    return statuses.some(refusesLogin) && (hasHadFault || dateMs > this.#madeMs + TRUSTED_MS);
  }
}
