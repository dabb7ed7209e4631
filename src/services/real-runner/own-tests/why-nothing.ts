/** Explains a run of the tests in which no request has changed data. */
import { plural } from '../../../verdicts/report/index.ts';
import { describeEnding } from '../run/output.ts';

export interface EmptyRun {
  readonly requestCount: number;
  readonly notTested: readonly string[];
  /** Undefined if the command had to be stopped. */
  readonly ending: number | string | undefined;
  /** What the command has printed last. */
  readonly lines: readonly string[];
  readonly usesDatabase: boolean;
}

const NEEDS_DOCKER = /testcontainers|container runtime|docker daemon|docker\.sock|docker(-compose)?: (command )?not found/i;
const USE_SERVER = "let them use a server of the definition's `databases`, at its usual port or from DATABASE_URL";

export function whyNothingWasRecorded({ requestCount, notTested, ending, lines, usesDatabase }: EmptyRun): string {
  const sent = `the tests sent ${plural(requestCount, 'request')}`;
  const hasFailed = ending !== 0;
  const mend = hasFailed ? '; if the tests lack variables or tables, add them to `env` or `setup`' : '';
  if (hasFailed && lines.some((line) => NEEDS_DOCKER.test(line)))
    return `the tests start containers, as Testcontainers does, and Docker cannot be reached from the fence; ${USE_SERVER}`;
  if (requestCount === 0 && hasFailed)
    return `the command ${ending === undefined ? 'fell silent' : `ended with ${describeEnding(ending)}`} before any request${mend}`;
  if (requestCount === 0)
    return "no test sent a request to an http.Server of Node.js, to Fastify's `inject` or to Hono's `app.request`; name the command of the integration tests, and if its script sets NODE_OPTIONS, let it keep the given value";
  if (!usesDatabase)
    return `${sent}, but connected to no temporary database, so theirs is mocked or embedded (SQLite, PGlite, mongodb-memory-server); ${USE_SERVER}`;
  return `${sent}, and none of them committed a write${notTested.length === 0 ? '' : ` (${notTested.join('; ')})`}${mend}`;
}
