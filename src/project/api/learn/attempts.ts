/** Sends variants of a request until one succeeds. */
import { ACCOUNT, listRoots } from '../workflow/expressions.ts';
import type { Answer } from '../workflow/interpreter.ts';
import { isConflict } from './complaints.ts';
import type { Actor, Draft } from './draft.ts';
import type { Exchange, Trial } from './trial.ts';

export interface AttemptOptions {
  /** Who may send it, the likeliest first. */
  readonly actors: Iterable<Actor> | AsyncIterable<Actor>;
  /** What `ACCOUNT` stands for. */
  readonly account?: unknown;
  readonly maxRequests?: number;
}

const MAX_REQUESTS = 30;

const isDenied = ({ status }: Answer): boolean => status === 401 || status === 403;

/** The route does not exist, as opposed to the resource. */
export const isUnknownRoute = ({ status, text }: Answer): boolean =>
  status === 405 || (status === 404 && /Cannot (GET|POST|PUT|PATCH|DELETE)|route\b.*not.found/i.test(text));

/** Makes the fixtures of the request again if another operation has changed them, as when an order has been cancelled. */
function discardTouched(trial: Trial, exchange: Exchange): boolean {
  const touched = listRoots(exchange.call).filter((root) => trial.touched.has(root));
  for (const root of touched) trial.discard(root);
  return touched.length > 0;
}

/** Returns the success, or else the failure that says most: one that got past the login, and of those the one before blind changes. */
export async function attempt(trial: Trial, draft: Draft, options: AttemptOptions): Promise<Exchange> {
  const { account, maxRequests = MAX_REQUESTS } = options;
  const actors = (async function* () {
    yield* options.actors;
  })();
  const nextActor = async (): Promise<Actor | null> => (await actors.next()).value ?? null;
  let actor = (await nextActor()) ?? { root: null };
  let telling: Exchange | undefined;
  let isGuessing = false;
  /** The last actor that was not denied. */
  let admitted: Actor | null = null;
  for (let count = 0; count < maxRequests; count++) {
    const exchange = await trial.send(draft.build(trial.basePath, actor), account);
    const { answer } = exchange;
    if (answer.ok) return exchange;
    if (telling === undefined || (!isDenied(answer) && (!isGuessing || isDenied(telling.answer)))) telling = exchange;
    if (answer.status === null || answer.status === 429 || isUnknownRoute(answer)) break;
    if (!isDenied(answer)) admitted ??= actor;
    if (!isDenied(answer) && answer.status !== 404 && (await draft.repair(answer))) continue;
    if (discardTouched(trial, exchange)) continue;
    isGuessing ||= !isDenied(answer);
    if ((!isDenied(answer) || actor.root === ACCOUNT) && draft.varyLinks()) continue;
    const mayBeActor =
      isDenied(answer) || answer.status === 404 || isConflict(answer) || /own|yoursel|allowed|permi|auth|admin/i.test(answer.text);
    draft.resetLinks();
    if (!mayBeActor && (await draft.vary())) continue;
    const next = await nextActor();
    actor = next ?? admitted ?? actor;
    if (next === null && (admitted === null || !(await draft.vary()))) break;
  }
  return telling as Exchange;
}
