/** Learns against the live service which requests work, and assembles them into a workflow. */

import { groupBy } from '../../../../base/core/index.ts';
import { MOST_OPERATIONS } from '../../../definition/index.ts';
import { isParameter, splitPath } from '../../../recording/index.ts';
import type { ApiSource, Endpoint } from '../source/source.ts';
import { listExpressions, listRoots } from '../workflow/expressions.ts';
import type { Answer, LiveService } from '../workflow/interpreter.ts';
import type { Fixture, Operation, OperationReport, Workflow } from '../workflow/workflow.ts';
import { isUnknownRoute } from './attempts.ts';
import { findBasePath } from './base-path.ts';
import { summarize } from './complaints.ts';
import { Learner, type Outcome } from './learner.ts';
import { findMissingRoutes } from './missing-routes.ts';
import { Rehearsal } from './rehearsal.ts';
import { concernsAccount, destroys, isLogin, isRegistration, pathWords, routeOf, showsOwnAccount, writes } from './roles.ts';
import { Trial } from './trial.ts';

/** A program with fewer writes gets reads only up to this number of operations, which keeps its comparison short. */
const THOROUGH_OPERATIONS = 8;
const MAX_READS = 4;
const LONGEST_WINDOW_MS = 901_000;

/** A GET that confirms an address or logs out writes as well. */
const changesData = (endpoint: Endpoint): boolean => writes(endpoint) || concernsAccount(endpoint);

/** Creates come first, then changes, reads and deletes. What concerns accounts comes last, as a seeded account cannot be made again. */
function rankStage(endpoint: Endpoint): number {
  if (concernsAccount(endpoint))
    return endpoint.method === 'DELETE' ? 8 : / password /.test(pathWords(endpoint)) ? 7 : destroys(endpoint) ? 6 : 5;
  if (!writes(endpoint)) return 3;
  return destroys(endpoint) ? 4 : endpoint.method === 'POST' ? 1 : 2;
}

function sortForLearning({ endpoints }: ApiSource): Endpoint[] {
  // Parents are created before their children, and deleted after them.
  const depth = (endpoint: Endpoint): number => {
    const segments = splitPath(endpoint.path);
    return destroys(endpoint) ? -segments.length - (isParameter(endpoint.path) ? 10 : 0) : segments.filter(isParameter).length;
  };
  return endpoints.toSorted((a, b) => rankStage(a) - rankStage(b) || depth(a) - depth(b));
}

const describeAnswer = (answer: Answer): string => (isUnknownRoute(answer) ? 'the service has no such route' : summarize(answer));

async function learnEndpoints(learner: Learner, source: ApiSource): Promise<void> {
  const sorted = sortForLearning(source);
  const early = sorted.filter((endpoint) => rankStage(endpoint) < 3);
  for (const endpoint of early) await learner.learn(endpoint);
  for (const endpoint of early) {
    const answer = learner.outcomes.get(endpoint)?.exchange?.answer;
    const mayWorkNow = answer !== undefined && !answer.ok && answer.status !== null && !isUnknownRoute(answer) && !isRegistration(endpoint);
    if (mayWorkNow) await learner.retry(endpoint);
  }
  for (const endpoint of sorted) await learner.learn(endpoint);
  for (const endpoint of early) await learner.repeatCreate(endpoint);
}

/** The reads that show the effects of most writes. */
function chooseReads(reads: readonly Endpoint[], written: readonly Endpoint[]): Endpoint[] {
  const count = written.length < THOROUGH_OPERATIONS ? THOROUGH_OPERATIONS - written.length : MOST_OPERATIONS - written.length;
  const rate = (read: Endpoint): number => {
    const route = routeOf(read.path);
    const below = written.filter(({ path }) => `${routeOf(path)}/`.startsWith(`${route}/`)).length;
    const own = showsOwnAccount(read) ? written.filter((one) => concernsAccount(one) && !isLogin(one)).length / 4 : 0;
    // One resource is a smaller answer than a list, which every create changes.
    return (isParameter(read.path) ? below : below / 4) + own;
  };
  const useful = reads.filter((read) => rate(read) > 0 || written.length === 0);
  return useful.sort((a, b) => rate(b) - rate(a)).slice(0, Math.max(0, Math.min(MAX_READS, count)));
}

/** Chooses among the endpoints that succeeded. Beyond the limit, those stay that meet others on a resource. */
function chooseEndpoints(trial: Trial, outcomes: ReadonlyMap<Endpoint, Outcome>): Endpoint[] {
  const succeeded = [...outcomes].filter(([, { exchange }]) => exchange?.answer.ok).map(([endpoint]) => endpoint);
  const priority = (endpoint: Endpoint): number => {
    const roots = listRoots({ ...outcomes.get(endpoint)?.exchange?.call, actor: null });
    const meets =
      roots.some((root) => trial.fixtures.get(root)?.kind !== 'lookup') || concernsAccount(endpoint) || isRegistration(endpoint);
    return meets ? 2 : Number(outcomes.get(endpoint)?.exchange?.call.body != null);
  };
  // Operations meet within a resource, so each resource is taken whole.
  const resources = groupBy(succeeded.filter(changesData), ({ path }) => routeOf(path).replace(/\/\{\}.*/, ''));
  const rank = (endpoints: readonly Endpoint[]): number => Math.max(...endpoints.map(priority));
  const written = [...resources.values()]
    .sort((a, b) => rank(b) - rank(a))
    .flat()
    .slice(0, MOST_OPERATIONS);
  const reads = succeeded.filter((endpoint) => !changesData(endpoint) && (outcomes.get(endpoint)?.exchange?.answer.status ?? 0) < 300);
  const chosen = new Set([...written, ...chooseReads(reads, written)]);
  return succeeded.filter((endpoint) => chosen.has(endpoint));
}

/** A fixture that exists once belongs to the second copy of its parent, so its operations have to aim there too. */
function alignCopies(operation: Operation, fixtures: readonly Fixture[]): Operation {
  const isPair = (name: string): boolean => fixtures.some((fixture) => fixture.name === name && fixture.isPair);
  const single = fixtures.filter(({ name }) => listRoots(operation.call).includes(name) && !isPair(name));
  return single.some(({ steps }) => listRoots(steps).some(isPair)) ? { ...operation, destroys: true } : operation;
}

function reportOn(endpoint: Endpoint, { exchange, remark }: Outcome, isIncluded: boolean, lack: string | undefined): OperationReport {
  const answer = exchange?.answer;
  const succeeded = answer?.ok === true && lack === undefined;
  const leftOut = changesData(endpoint) ? `the comparison takes at most ${MOST_OPERATIONS} operations` : 'a read that is not needed';
  const failure = lack ?? [answer === undefined ? '' : describeAnswer(answer), remark].filter(Boolean).join('; ');
  return {
    name: endpoint.name,
    method: endpoint.method,
    path: endpoint.path,
    writes: writes(endpoint),
    succeeded,
    included: isIncluded,
    status: lack === undefined ? (answer?.status ?? null) : null,
    reason: isIncluded ? '' : succeeded ? leftOut : failure,
  };
}

function listNotes(trial: Trial, fixtures: readonly Fixture[], report: readonly OperationReport[]): string[] {
  const isRateLimited = trial.interpreter.isRateLimited || report.some(({ status, writes }) => status === 429 && writes);
  const variables = [...new Set(listExpressions(fixtures, 'environment').map(({ name }) => name))];
  return [
    ...trial.notes,
    ...(variables.length === 0 ? [] : [`\`prepare\` reads its login from ${variables.join(' and ')}: set them for each run.`]),
    ...(isRateLimited
      ? ['The service limits the rate of requests (429). Raise the limit in `env`, or many operations will be refused.']
      : []),
  ];
}

function explainMissingLogin({ accounts }: Learner, report: readonly OperationReport[]): string | undefined {
  if (accounts.loginFailure !== null) return accounts.loginFailure;
  const denied = report.find(({ status }) => status === 401 || (status === 403 && accounts.session === null));
  if (denied === undefined) return undefined;
  const refusal = `${denied.method} ${denied.path} got ${denied.status}`;
  if (accounts.session === null) return `${refusal}, and neither the description nor the source names a route that logs in.`;
  const ofAccounts = [...accounts.exchanges.keys()].map(({ name }) => name);
  const isAccepted = report.some(({ name, writes, succeeded }) => writes && succeeded && !ofAccounts.includes(name));
  return isAccepted ? undefined : `${refusal}, although an account had logged in.`;
}

async function assembleWorkflow(trial: Trial, learner: Learner): Promise<Workflow> {
  const { source } = trial;
  const toOperation = (endpoint: Endpoint): Operation[] => {
    const { exchange, endsSession } = learner.outcomes.get(endpoint) as Outcome;
    return exchange === null ? [] : [{ name: endpoint.name, call: exchange.call, destroys: destroys(endpoint) || endsSession === true }];
  };
  const chosen = chooseEndpoints(trial, learner.outcomes).flatMap(toOperation);
  const { interpreter } = trial;
  // The rehearsal starts, as `prepare` does, with the whole allowance of a rate limit.
  if (interpreter.isRateLimited) await interpreter.waitForLimit(Math.min(interpreter.waitedMs, LONGEST_WINDOW_MS));
  const rehearsal = new Rehearsal(trial, chosen, learner.accounts.canMakeSpare);
  const lacks = new Map<string, string>();
  for (const { name, call } of chosen) {
    const missing = await rehearsal.makeAll(call);
    const answer = rehearsal.failures.get(missing ?? '');
    if (missing !== null) lacks.set(name, `\`prepare\` cannot make ${missing}${answer === undefined ? '' : `: ${describeAnswer(answer)}`}`);
  }
  const { fixtures } = rehearsal;
  const included = new Map(
    chosen.filter(({ name }) => !lacks.has(name)).map((operation) => [operation.name, alignCopies(operation, fixtures)]),
  );
  const report = source.endpoints.map((one) =>
    reportOn(one, learner.outcomes.get(one) as Outcome, included.has(one.name), lacks.get(one.name)),
  );
  const omitted = source.endpoints.flatMap((endpoint, index) => {
    const { status, reason, succeeded } = report[index] as OperationReport;
    const explanation = status === null || succeeded ? reason : `${status} ${reason}`.trim();
    return included.has(endpoint.name) || !changesData(endpoint)
      ? []
      : toOperation(endpoint).map((one) => ({ ...one, reason: explanation }));
  });
  // In the order of learning, each operation finds what it needs.
  const operations = [...included.values()];
  const described = report.filter((_, index) => source.endpoints[index]?.isUndescribed !== true);
  return {
    routines: trial.interpreter.routines,
    fixtures,
    operations,
    omitted,
    report: described,
    missingLogin: explainMissingLogin(learner, report),
    notes: listNotes(trial, fixtures, report),
  };
}

export interface Learned {
  readonly workflow: Workflow;
  /**
   * Makes the fixtures once more, in another run. That finds those which worked only because of the data that learning had left, and
   * the requests that they need first.
   */
  assembleAgain(fresh: LiveService): Promise<Workflow>;
}

/** Call it in a simulated client process, against a service whose data may be thrown away. */
export async function learnWorkflow(source: ApiSource, service: LiveService): Promise<Learned> {
  const trial = new Trial(source, service);
  trial.basePath = await findBasePath(trial);
  const missing = await findMissingRoutes(trial, service.accountRoutes ?? []);
  trial.source = { ...source, endpoints: [...source.endpoints, ...missing] };
  trial.notes.push(...missing.map(({ path }) => `POST ${path} is used, although the description lacks it.`));
  const learner = new Learner(trial);
  await learner.learnAccounts();
  await learnEndpoints(learner, trial.source);
  return {
    workflow: await assembleWorkflow(trial, learner),
    assembleAgain(fresh) {
      trial.interpreter.moveTo(fresh);
      return assembleWorkflow(trial, learner);
    },
  };
}
