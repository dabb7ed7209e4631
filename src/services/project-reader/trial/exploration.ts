/** Starts the services of a definition once, and learns their operations from a description, or replays a HAR file. */
import { type ErrorCode, LightconeError } from '../../../base/core/index.ts';
import type { PrepareContext } from '../../definition/index.ts';
import type { StartFacts } from '../../real-runner/index.ts';
import type { ServerSetting } from '../../simulated-runner/index.ts';
import { type Learned, learnWorkflow } from '../api/learn/learn-workflow.ts';
import { type DescriptionHints, findServedDescription } from '../api/openapi/served-description.ts';
import { findSeededAccounts } from '../api/source/seeded-accounts.ts';
import type { ApiSource, Endpoint, SeededAccount } from '../api/source/source.ts';
import type { LiveService } from '../api/workflow/interpreter.ts';
import type { Workflow } from '../api/workflow/workflow.ts';
import type { Fields } from './draft.ts';
import { countReplayed, type HarReplay, type HarTrial, type RunWork } from './har-trial.ts';
import { createSimulatedRunner, type TrialRunner } from './runners.ts';

/** What the files of a project say about its API. */
export interface ApiKnowledge {
  /** Null: the running service may serve a description. */
  readonly source: ApiSource | null;
  /** It takes the place of any description. */
  readonly har?: HarTrial | undefined;
  readonly hints: DescriptionHints;
  readonly accounts: readonly SeededAccount[];
  readonly roleNames: readonly string[];
  /** Why a description that the project has was not used. */
  readonly problems: readonly string[];
}

export interface Failure {
  readonly code: ErrorCode;
  /** The whole error, with the end of the log and the next step. */
  readonly message: string;
  /** The index of the step of `setup` that failed. Undefined: the setup was not the cause. */
  readonly step?: number;
  /** The port on which the service listens, if that is not the expected one. */
  readonly port?: number;
  /** What the definition's `servers` lack. */
  readonly setting?: ServerSetting;
  /** The process that failed, such as `worker-1`. */
  readonly node?: string;
  /** The line of a real process's output that best says why it failed. */
  readonly printed?: string | undefined;
  /** That process runs without listening, or has ended with code 0. */
  readonly isIdle?: boolean;
}

/** A request that made the service use something which is not simulated. */
export interface RefusedEndpoint {
  readonly endpoint: Endpoint;
  readonly reason: string;
}

export interface Exploration {
  /** Null: the services have started. */
  readonly failure: Failure | null;
  readonly setupLines: readonly string[];
  /** The outside hosts that the services called. */
  readonly origins: readonly string[];
  /** False: the program has a SQL database, and that is empty after the start. */
  readonly hasTables: boolean;
  readonly source: ApiSource | null;
  readonly workflow: Workflow | null;
  /** Present with a HAR file, also if nothing of it could be sent. */
  readonly replay?: HarReplay;
  /** The name under which the services have reached the default database of PostgreSQL, if that is not its own. */
  readonly postgresName?: string | undefined;
  /** Present within the fence. */
  readonly facts?: StartFacts | undefined;
  /** Why the simulator has ended that replay. */
  readonly notSimulated?: string;
  /** For a workflow whose `prepare` fails on fresh data. Resolves with null if there is no other. */
  assembleAgain?(): Promise<Workflow | null>;
  readonly refused: readonly RefusedEndpoint[];
  /** The uncaught errors that ended the service, each with the method and path of the request before it. */
  readonly crashes: ReadonlyMap<string, string>;
  /** Why a service that has started was not explored to the end. */
  readonly interruption: string | null;
  /** Without a source: a route that answers a GET request. */
  readonly workingRoute: string | null;
}

const MOST_REFUSED = 8;
export const NO_LISTENER = { onRequest: () => undefined, onPrinted: () => undefined, onCrash: () => undefined };
const MOST_LOG_LINES = 200;
/** For rate limits, in all. */
const MOST_REAL_WAIT_MS = 10_000;
const TIMEOUT_MS = 10_000;
const USUAL_ROUTES = ['/', '/health', '/api', '/api/health', '/healthz', '/status', '/ping', '/api/v1', '/v1'];
const SYSTEM_SCHEMAS = "'pg_catalog', 'information_schema', 'mysql', 'performance_schema', 'sys'";
/** Migration tools create their own tables even if they find no migration. */
const TOOL_TABLE = /migration|sequelizemeta|schemaversion|adonis_schema|^lightcone/i;

export function failureOf(error: unknown): Failure {
  if (!(error instanceof LightconeError) || error.code === 'LC_INTERRUPTED') throw error;
  return { ...error.data, code: error.code, message: error.message };
}

export async function hasTablesIn({ sql }: PrepareContext<unknown>): Promise<boolean> {
  const rows = await sql(`SELECT table_name AS name FROM information_schema.tables WHERE table_schema NOT IN (${SYSTEM_SCHEMAS})`);
  return rows.some((row) => !TOOL_TABLE.test(String((row as { readonly name: unknown }).name)));
}

async function findWorkingRoute(url: string): Promise<string | null> {
  for (const route of USUAL_ROUTES) {
    const response = await fetch(url + route, { redirect: 'manual', signal: AbortSignal.timeout(TIMEOUT_MS) }).catch(() => null);
    await response?.body?.cancel();
    if (response?.ok === true) return route;
  }
  return null;
}

/** The endpoint of a request such as `POST http://api-1:8080/v1/posts/3`. Of several, the one with the longest fixed text. */
function endpointOf(request: string, endpoints: readonly Endpoint[]): Endpoint | undefined {
  const [method, url = ''] = request.split(' ');
  const segments = (URL.parse(url)?.pathname ?? '').split('/').filter(Boolean);
  const matches = ({ path }: Endpoint): boolean =>
    path
      .split('/')
      .filter(Boolean)
      .every((part, i, all) => part.includes('{') || part === segments[segments.length - all.length + i]);
  const fixedLength = ({ path }: Endpoint): number => path.replace(/\{[^}]*\}/g, '').length;
  return endpoints.filter((one) => one.method === method && matches(one)).toSorted((a, b) => fixedLength(b) - fixedLength(a))[0];
}

const hasSqlIn = ({ databases = [] }: Fields): boolean =>
  (databases as readonly string[]).some((kind) => kind === 'postgres' || kind === 'mysql');

async function exploreHar(fields: Fields, har: HarTrial, runner: TrialRunner): Promise<Exploration> {
  const [origins, crashes] = [new Set<string>(), new Map<string, string>()];
  const found = { hasStarted: false, hasTables: true, setupLines: [] as readonly string[], failure: null as Failure | null };
  const run: RunWork = async (work) => {
    const start: typeof work = async (context) => {
      found.hasStarted = true;
      found.hasTables = !hasSqlIn(fields) || (await hasTablesIn(context));
      return work(context);
    };
    const trial = await runner.tryWork(fields, start, { ...NO_LISTENER, onCrash: (error) => void crashes.set(error, '') });
    for (const origin of trial.origins) origins.add(origin);
    Object.assign(found, { setupLines: trial.setupLines ?? [], facts: trial.facts, postgresName: trial.postgresName });
    if ('value' in trial) return trial.value;
    found.failure = failureOf(trial.error);
    return null;
  };
  const replay = await har.findBest(fields, run, runner.usesRealTime);
  const { hasStarted, failure, ...facts } = found;
  return {
    ...facts,
    failure: hasStarted ? null : failure,
    interruption: hasStarted && replay === null ? `${failure?.code}: ${failure?.message}` : null,
    ...(failure?.code === 'LC_NOT_SIMULATED' && { notSimulated: failure.message }),
    replay: replay ?? har.untried(fields),
    origins: [...origins].toSorted(),
    crashes,
    source: null,
    workflow: null,
    refused: [],
    workingRoute: null,
  };
}

/** Whether as many requests succeed if they go to the instances in turn. */
export async function sharesData(fields: Fields, har: HarTrial, replay: HarReplay, runner: TrialRunner): Promise<boolean> {
  const run: RunWork = async (work) => {
    const trial = await runner.tryWork(fields, work, NO_LISTENER);
    if ('value' in trial) return trial.value;
    // It throws an interruption.
    failureOf(trial.error);
    return null;
  };
  const count = countReplayed(replay);
  return count === 0 || countReplayed((await har.replay(replay, run, runner.usesRealTime, true)) ?? undefined) >= count;
}

export const explore = (fields: Fields, api: ApiKnowledge, runner = createSimulatedRunner()): Promise<Exploration> =>
  api.har === undefined ? exploreDescription(fields, api, runner) : exploreHar(fields, api.har, runner);

/** A request that is refused ends the run, so the exploration begins again without its endpoint. */
async function exploreDescription(
  fields: Fields,
  { source: given, hints, accounts, roleNames }: ApiKnowledge,
  runner: TrialRunner,
): Promise<Exploration> {
  const databases = (fields.databases ?? []) as readonly string[];
  const hasSql = hasSqlIn(fields);
  const refused: RefusedEndpoint[] = [];
  const origins = new Set<string>();
  const crashes = new Map<string, string>();
  const log: string[] = [];
  const found = { hasStarted: false, hasTables: true, source: given, workingRoute: null as string | null };
  const serviceOf = ({ url, mail, sql, mongodb }: PrepareContext<unknown>): LiveService => ({
    url,
    mail,
    accountRoutes: hints.accountRoutes,
    roleNames,
    takeLog: () => log.splice(0).join('\n'),
    // A served description has example logins too.
    accounts: given === null ? [...accounts, ...findSeededAccounts([], found.source)] : accounts,
    ...(runner.usesRealTime && { mostWaitedMs: MOST_REAL_WAIT_MS }),
    ...(hasSql && { sql }),
    ...(databases.includes('mongodb') && { mongodb }),
  });
  const assembleAgain = async (learned: Learned): Promise<Workflow | null> => {
    const trial = await runner.tryWork(fields, (context) => learned.assembleAgain(serviceOf(context)), NO_LISTENER);
    return 'value' in trial ? trial.value : null;
  };
  const work = async (context: PrepareContext<unknown>): Promise<Learned | null> => {
    found.hasStarted = true;
    found.hasTables = !hasSql || (await hasTablesIn(context));
    found.source ??= await findServedDescription(context, { ...hints, isAnyFramework: runner.usesRealTime });
    found.workingRoute ??= await findWorkingRoute(context.url);
    if (found.source === null) return null;
    const endpoints = found.source.endpoints.filter((endpoint) => refused.every((one) => one.endpoint !== endpoint));
    return learnWorkflow({ ...found.source, endpoints }, serviceOf(context));
  };
  for (;;) {
    let lastRequest = '';
    const trial = await runner.tryWork(fields, work, {
      onRequest(line) {
        lastRequest = line;
      },
      onPrinted(text) {
        if (log.length < MOST_LOG_LINES) log.push(text);
      },
      onCrash(error) {
        crashes.set(error, crashes.get(error) ?? lastRequest.replace(/ \w+:\/\/[^/]*/, ' ').replace(/\?.*/, ''));
      },
    });
    for (const origin of trial.origins) origins.add(origin);
    const { hasStarted, ...facts } = found;
    const seen = { facts: trial.facts, postgresName: trial.postgresName };
    const known = { ...facts, ...seen, setupLines: trial.setupLines ?? [], origins: [...origins].toSorted(), refused, crashes };
    if ('value' in trial) {
      const { value: learned } = trial;
      const again = learned === null ? {} : { assembleAgain: () => assembleAgain(learned) };
      return { ...known, ...again, failure: null, workflow: learned?.workflow ?? null, interruption: null };
    }
    const failure = failureOf(trial.error);
    if (!hasStarted) return { ...known, failure, workflow: null, interruption: null };
    const endpoint = failure.code === 'LC_NOT_SIMULATED' ? endpointOf(lastRequest, found.source?.endpoints ?? []) : undefined;
    if (endpoint === undefined || refused.length >= MOST_REFUSED || refused.some((one) => one.endpoint === endpoint))
      return { ...known, failure: null, workflow: null, interruption: `${failure.code}: ${failure.message}` };
    refused.push({ endpoint, reason: failure.message });
  }
}
