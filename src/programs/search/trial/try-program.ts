/** The trial run of `init program`: starts a program without faults, and lets a function use it as `prepare` would. */
import { Random } from '../../../core/index.ts';
import type { Subject } from '../../../simulation/index.ts';
import { checkedOperations, type OperationContext, type PrepareContext } from '../../definition/operations.ts';
import { setupLinesOf } from '../../run/backends.ts';
import { withRequests } from '../../run/operation.ts';
import { attemptOperation } from '../../run/operations/attempt.ts';
import { operationsSubjects } from '../../run/operations/subject.ts';
import { inTurn, prepared } from '../../run/simulation.ts';
import { isTelemetryHost } from '../../runtime/container/denials.ts';
import { createPlanner } from '../plans/planner.ts';

export interface TrialContext extends PrepareContext<unknown> {
  /** Runs an operation against `url`, and resolves with null or with why it was not acknowledged. */
  attempt(name: string, operation: (context: OperationContext<unknown>) => unknown, url: string): Promise<string | null>;
}

export type Trial<T> = ({ readonly value: T } | { readonly error: unknown }) & {
  /** What the steps of `setup` ran and skipped. */
  readonly setupLines: readonly string[];
  /** The outside hosts without a stub that the services called. Each request got an empty JSON object. */
  readonly origins: readonly string[];
  /** The method and URL of the last request of `work`. Null: it sent none. */
  readonly lastRequest: string | null;
};

/** These stand for all hosts that have no stub. */
const ANY_HOST = [
  { scheme: 'http', node: 'any-http-host.invalid', port: 80 },
  { scheme: 'https', node: 'any-https-host.invalid', port: 443 },
];
const TIMEOUT_MS = 10_000;

function createAttempt(context: PrepareContext<unknown>): TrialContext['attempt'] {
  let count = 0;
  return async (name, operation, url) => {
    const id = ++count;
    const requests = { seen: [], started: [], signal: AbortSignal.timeout(TIMEOUT_MS) };
    const work = (): unknown => operation({ ...context, url, round: 1, id, random: new Random(1, 'operation', id) });
    return (await attemptOperation(name, requests, work)).error;
  };
}

/** `definition` has no `prepare` or `operations`. Its relative paths begin at `base`. An error of the definition or of the run is part of the result. */
export async function tryProgram<T>(
  definition: { readonly [field: string]: unknown },
  base: URL,
  work: (context: TrialContext) => Promise<T>,
): Promise<Trial<T>> {
  const origins = new Set<string>();
  let lastRequest: string | null = null;
  let value: T | undefined;
  const stubs = ANY_HOST.map(({ scheme, node }) => {
    const stub = ({ headers }: Request): Response => {
      const url = URL.parse(`${scheme}://${headers.get('host')}`);
      if (url !== null && !isTelemetryHost(url.hostname)) origins.add(url.origin);
      return Response.json({});
    };
    return [`${scheme}://${node}`, stub] as const;
  });
  const onRequest = (line: string): void => {
    lastRequest = line;
  };
  const fields = {
    ...definition,
    hosts: { ...(definition.hosts as object | undefined), ...Object.fromEntries(stubs) },
    // A request that crashes the service is for the search to report.
    allowUncaught: true,
    async prepare(context: PrepareContext<unknown>) {
      value = await withRequests({ seen: [], signal: null, onRequest }, () => work({ ...context, attempt: createAttempt(context) }));
    },
    operations: { none: () => undefined },
  };
  let setupLines = (): readonly string[] => [];
  const observed = () => ({ setupLines: setupLines(), origins: [...origins].toSorted(), lastRequest });
  try {
    const program = prepared(() => checkedOperations(fields, 'the definition', base));
    setupLines = () => setupLinesOf(program);
    const subjects = operationsSubjects(program);
    const withRoutes = (subject: Subject): Subject => ({
      ...subject,
      reactToFaults(parts, reach) {
        const reactions = subject.reactToFaults?.(parts, reach) ?? null;
        subjects.currentRun().routes.push(...ANY_HOST.map(({ node, port }) => ({ node, port, usualPorts: [port] })));
        return reactions;
      },
    });
    const planner = createPlanner(program, { ...subjects, subject: withRoutes(subjects.subject), services: withRoutes(subjects.services) });
    // The planner starts the services, and runs `prepare` to measure it.
    await inTurn(() => planner.plan(1, program.nodes, []));
    return { value: value as T, ...observed() };
  } catch (error) {
    return { error, ...observed() };
  }
}
