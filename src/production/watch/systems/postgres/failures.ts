/** What a failed poll of a PostgreSQL server means: it is out of reach, it turns every client away, or only the watcher has a problem. */

import type { PostgresAddress } from '../../../../clusters/adapters/index.ts';
import { Broken, identifier, type PostgresFailure, postgresFailure, StatementError } from '../../../../clusters/adapters/index.ts';
import type { Silence } from '../../polling/view.ts';
import { isWatchersOwn, silenceOf, turnsClientsAway, unexpectedError } from '../silence.ts';
import { grantFor } from './status-reader.ts';

/** Where the poll failed. `search`: while it looked for the parts of its query that the server refuses. */
export type Step = 'login' | 'query' | 'search';

const POOLER_ERROR = 'SQL_08P01';
const POOLER_FULL = /max_client_conn\b|max_db_client_connections/i;

/** PgBouncer gives all its errors one code. These are about the client; the others mean that it does not reach the server. */
const POOLER_REFUSALS: readonly (readonly [message: RegExp, silence: string])[] = [
  [/auth|password|no such user|not allowed|login rejected/i, 'is a pooler that refuses this user and password'],
  [/no such database/i, 'is a pooler that has no such database'],
  [/no more connections|max_user_client_connections|query_wait_timeout/i, 'is a pooler that has no free connection'],
  [/unsupported|SSL required|transaction blocks/i, "is a pooler whose settings refuse the watcher's session"],
];

/** Whose limit on connections is reached. The message may be translated, but it quotes the role if the limit is the role's. */
export function limitIn({ code, message }: PostgresFailure, user: string): 'server' | 'user' | null {
  if (code === POOLER_ERROR && POOLER_FULL.test(message)) return 'server';
  if (code === POOLER_ERROR) return /no more connections|max_user_client_connections/i.test(message) ? 'user' : null;
  if (code !== 'SQL_53300') return null;
  return message.split(/\s*["«»]\s*/).includes(user) && !/database/i.test(message) ? 'user' : 'server';
}

function poolerSilence(node: string, message: string): Silence {
  if (POOLER_FULL.test(message)) return { node, silence: 'is a pooler that takes no more connections', cause: 'full' };
  const [, own] = POOLER_REFUSALS.find(([pattern]) => pattern.test(message)) ?? [];
  if (own !== undefined) return { node, silence: own, cause: 'watcher' };
  return { node, silence: 'is a pooler that does not reach its server', cause: 'full' };
}

/** Throws the error again if it is not one of a session. */
export function silenceAfter({ node, login }: PostgresAddress, error: unknown, step: Step): Silence {
  const { code, message } = postgresFailure(error);
  const user = identifier(login.user);
  if (code === POOLER_ERROR) return poolerSilence(node, message);
  if (limitIn({ code, message }, login.user) === 'user') return { node, silence: 'allows this user no more connections', cause: 'watcher' };
  if (code === 'SQL_42501') {
    const grant = /\bdatabase\b/.test(message)
      ? `GRANT CONNECT ON DATABASE ${identifier(login.database)} TO ${user}`
      : grantFor(message, user);
    return { node, silence: 'denies this user a privilege', cause: 'watcher', grant };
  }
  if (step !== 'login' && error instanceof StatementError) return unexpectedError(node, code);
  if (step === 'search' && code === 'LC_TIMEOUT')
    return { node, silence: 'refuses a part of the status, and the timeout is too short to find it', cause: 'watcher' };
  // An unsupported feature (0A000) is one that this client asked for.
  if (step !== 'login' || isWatchersOwn(code) || code === 'SQL_0A000') return silenceOf(node, code);
  const isConnected = error instanceof Broken && error.sent && (code === 'LC_TIMEOUT' || code === 'CONNECTION_LOST');
  return isConnected || code.startsWith('SQL_') ? turnsClientsAway(node, code) : silenceOf(node, code);
}
