/** The errors that simulated processes print. Nobody sees them, but where their clients get nowhere, they say why. */
import { adviceForPort, describeFailedConnections, missesKnownServer } from '../network/failed-connections.ts';

let last: string | null = null;

const MENTIONS_ERROR = /\berr(or)?\b|exception|\bfail(ed|ure)\b|ECONN/i;
const LONGEST_COMPLAINT = 500;

/** Loggers print errors to the standard output, too. */
export function notePrinted(text: string, isError: boolean): void {
  if (isError || MENTIONS_ERROR.test(text)) last = text;
}

const ADVICE: readonly (readonly [RegExp, string])[] = [
  [
    /ECONNREFUSED (127\.0\.0\.1|::1):(5432|6379)/,
    'A database is not on localhost here: read DATABASE_URL or REDIS_URL, or give the service its address with `env`',
  ],
  [/does not support SSL/, 'The simulated PostgreSQL has no TLS: turn `ssl` off by a variable in `env`'],
];

/** The first line of an error's text, and the way out if it is a common mistake in a program's set-up. */
export function withAdvice(text: string): string {
  const [line = ''] = text.split('\n', 1);
  const refusedPort = Number(/ECONNREFUSED (?:127\.0\.0\.1|::1):(\d+)/.exec(text)?.[1]);
  const advice = ADVICE.find(([pattern]) => pattern.test(text))?.[1] ?? adviceForPort(refusedPort);
  return line + (advice === undefined ? '' : `. ${advice}`);
}

/** For a service that never came up. */
export function whyNotListening({ name, port }: { readonly name: string; readonly port: number | null }): string {
  const failed = describeFailedConnections();
  const hint = missesKnownServer() ? '' : ' (process.env.PORT); set `port` if it uses another';
  return `${name} does not listen on port ${port}${hint}${failed === null ? '' : `. ${failed}`}`;
}

/** Returns the last one, and forgets it. Null: there was none. */
export function takeComplaint(): string | null {
  const text = last;
  last = null;
  return text === null ? null : withAdvice(text.slice(0, LONGEST_COMPLAINT));
}
