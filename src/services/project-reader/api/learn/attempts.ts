/** Sends variants of a request until one succeeds. */
import { ACCOUNT, listRoots } from '../workflow/expressions.ts';
import type { Answer } from '../workflow/interpreter.ts';
import { listBasePaths } from './base-path.ts';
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
/** A request without an answer has often crashed the service, and a restart is slow. */
const MAX_UNANSWERED = 2;

const isDenied = ({ status }: Answer): boolean => status === 401 || status === 403;

/** The route does not exist, as opposed to the resource. */
export const isUnknownRoute = ({ status, text }: Answer): boolean =>
  status === 405 || (status === 404 && /Cannot (GET|POST|PUT|PATCH|DELETE)|route\b.*not.found/i.test(text));

/** Makes the fixtures of the request again if another operation has changed them, as when an order has been cancelled. */
async function discardTouched(trial: Trial, exchange: Exchange): Promise<boolean> {
  const touched = listRoots(exchange.call).filter((root) => trial.touched.has(root));
  for (const root of touched) trial.discard(root);
  // A delete has to work while the resource has its children.
  if (exchange.call.method === 'DELETE') for (const root of touched) await trial.provideDependents(root);
  return touched.length > 0;
}

/** The service may refuse this account and accept another. */
const mayDependOnActor = (answer: Answer): boolean =>
  isDenied(answer) || answer.status === 404 || isConflict(answer) || /\bown|yoursel|allowed|permi|auth|admin/i.test(answer.text);

/** Returns the success, or else the failure that says most: one that got past the login, and of those the one before blind changes. */
export async function attempt(trial: Trial, draft: Draft, options: AttemptOptions): Promise<Exchange> {
  const { account, maxRequests = MAX_REQUESTS } = options;
  const actors = (async function* () {
    yield* options.actors;
  })();
  const nextActor = async (): Promise<Actor | null> => (await actors.next()).value ?? null;
  // The routes of one description may have different prefixes.
  const basePaths = [...new Set([...draft.basePaths, trial.basePath, ...listBasePaths(trial.source)])];
  let actor = (await nextActor()) ?? { root: null };
  let telling: Exchange | undefined;
  let isGuessing = false;
  let unanswered = 0;
  /** The first actor that was not denied. */
  let admitted: Actor | null = null;
  for (let count = 0; count < maxRequests && basePaths.length > 0; count++) {
    const exchange = await trial.send(
      draft.build(basePaths[0] as string, actor, (name) => trial.interpreter.hasCookie(name)),
      account,
    );
    const { answer } = exchange;
    if (answer.ok) return exchange;
    if (isUnknownRoute(answer)) {
      telling ??= exchange;
      basePaths.shift();
      continue;
    }
    if (telling === undefined || isUnknownRoute(telling.answer) || (!isDenied(answer) && (!isGuessing || isDenied(telling.answer))))
      telling = exchange;
    if (answer.status === 429 || (answer.status === null && ++unanswered === MAX_UNANSWERED)) break;
    if (!isDenied(answer)) admitted ??= actor;
    if (!isDenied(answer) && answer.status !== 404 && answer.status !== null && (await draft.repair(answer))) continue;
    if (await discardTouched(trial, exchange)) continue;
    isGuessing ||= !isDenied(answer);
    if ((!isDenied(answer) || actor.root === ACCOUNT) && draft.varyLinks()) continue;
    draft.resetLinks();
    if (!mayDependOnActor(answer) && (await draft.vary())) continue;
    const next = await nextActor();
    actor = next ?? admitted ?? actor;
    if (next === null && (admitted === null || !(await draft.vary()))) break;
  }
  return telling as Exchange;
}
