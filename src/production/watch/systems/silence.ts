/** Turns the code of a failed exchange into a view that says why there is no answer, and whose problem that is. */
import { constants } from 'node:os';
import type { Silence } from '../polling/view.ts';

/** In words that follow the server's name. */
const reasons: { readonly [code: string]: string } = {
  ECONNREFUSED: 'refuses connections: no server listens there',
  LC_TIMEOUT: 'did not answer in time',
  ENOTFOUND: 'does not answer: its name is not known',
  EAI_AGAIN: 'does not answer: its name cannot be looked up',
  EHOSTUNREACH: 'cannot be reached',
  ENETUNREACH: 'cannot be reached',
  CONNECTION_LOST: 'hung up without an answer',
  NOT_JSON: 'is not a server of this kind',
  NOT_ETCD: 'is not a server of this kind',
  NOT_POSTGRES: 'is not a server of this kind',
  NOT_REDIS: 'is not a server of this kind',
  NOT_RESP: 'is not a server of this kind',
  NOT_NATS: 'is not a server of this kind',
  NOT_RABBITMQ: 'is not a server of this kind',
  GARBLED_ANSWER: 'is not a server of this kind',
  HTTP_404: 'is not a server of this kind',
  HTTP_401: 'refuses this user and password',
  HTTP_403: 'refuses this user',
  NOAUTH: 'wants a password: set REDISCLI_AUTH',
  SERVER_UNPROVEN: 'did not prove that it knows the password, so it may be another server than the one that was meant',
  WRONGPASS: 'refuses this user and password',
  MAX_CLIENTS: 'takes no more connections',
  UNKNOWN_COMMAND: 'has renamed or disabled a command that the watcher needs',
  DENIED: 'is in protected mode, and accepts only local connections',
  BUSY: 'is busy with a script, and serves no clients',
  USER_NAME_IS_EMPTY: 'wants a login: write http://USER@HOST:PORT and set ETCDCTL_PASSWORD',
  AUTHENTICATION_FAILED_INVALID_USER_ID: 'refuses this user and password',
  INVALID_AUTH_TOKEN: 'no longer accepts this login: its password may have changed',
  RPC_NOT_SUPPORTED_FOR_LEARNER: 'is a learner, which accepts only a login made at a voting member',
  PERMISSION_DENIED: 'refuses this user',
  NOPERM: 'refuses a command to this user',
  PASSWORD_WANTED: 'wants a password: set PGPASSWORD, or add a line to the password file (mode 0600)',
  SQL_28P01: 'refuses this user and password',
  SQL_28000: 'refuses this user (pg_hba.conf), or wants encryption (sslmode=verify-full) or a client certificate',
  SQL_3D000: 'has no such database',
  SQL_53300: 'takes no more connections',
  SQL_57P03: 'accepts no connections: it is starting up, shutting down, or no hot standby',
  SQL_57P01: 'is shutting down',
  SQL_57P02: 'is restarting after a crash',
  SQL_53000: 'lacks the resources for a new session',
  SQL_55000: 'has closed this database to connections',
  LOADING: 'is loading its data, and serves no clients',
  LOGIN_STALLED: 'did not answer in time',
  HTTP_502: 'is a proxy that does not reach its server',
  HTTP_503: 'says that it is unavailable',
  HTTP_504: 'is a proxy that does not reach its server',
  TLS_UNTRUSTED: 'has a certificate that no trusted authority signed: name its CA (--tls-ca, tls.caFile)',
  TLS_WRONG_NAME: 'has a certificate for another name: use that name in the address, or as tls.serverName',
  TLS_EXPIRED: 'has a certificate that has expired or is not valid yet',
  TLS_WRONG_PURPOSE: 'has a certificate that is not meant for a server',
  TLS_CLIENT_REFUSED: 'wants a valid client certificate from an authority that it trusts (--tls-cert, tls.certificateFile)',
  TLS_COMMON_NAME:
    'refuses a client certificate with a common name at its JSON gateway (use a certificate without a CN, and a user and password)',
  TLS_NOT_OFFERED: 'offers no encryption at this port',
  TLS_FAILED: 'ended the TLS handshake: it may offer no encryption at this port, or want a client certificate',
};

/** A login, a privilege, a certificate or the address is wrong. A failed handshake is not listed: a dying server causes it too. */
const WATCHERS_OWN =
  /^(NOT_(JSON|ETCD|POSTGRES|REDIS|RESP|NATS|RABBITMQ)|HTTP_40[134]|NOAUTH|WRONGPASS|NOPERM|NO_AUTH|UNKNOWN_COMMAND|DENIED|USER_NAME_IS_EMPTY|AUTHENTICATION_FAILED\w*|INVALID_AUTH_TOKEN|RPC_NOT_SUPPORTED_FOR_LEARNER|PERMISSION_DENIED|PASSWORD_WANTED|SERVER_UNPROVEN|LOGIN_UNSUPPORTED|SQL_(28P01|28000|3D000|42501)|TLS_(?!FAILED)\w+)$/;

/** Whether an error code shows a problem of the watcher, and none of the server. */
export const isWatchersOwn = (code: string): boolean => WATCHERS_OWN.test(code);

/** The server runs, and gives no client a session. */
const TURNS_AWAY = /^(SQL_(53300|57P0[123])|MAX_CLIENTS|BUSY|LOADING|LOGIN_STALLED)$/;
/** The watcher's own machine has run out of descriptors, ports or memory. */
const LOCAL = /^(EMFILE|ENFILE|ENOMEM|ENOBUFS|EADDRNOTAVAIL)$/;
const NO_ANSWER = /^(LC_TIMEOUT|CONNECTION_LOST|CLOSED|UNREACHABLE|TLS_FAILED|GARBLED_ANSWER|ENOTFOUND|EAI_\w+|HTTP_50[234])$/;
/** etcd's errors for a member that cannot serve. A login needs a majority, and the gateway needs its own server. */
const ETCD_UNAVAILABLE =
  /^(NO_LEADER|LEADER_CHANGED|REQUEST_TIMED_OUT|CONTEXT_|SERVER_STOPPED|TOO_MANY_REQUESTS|CORRUPT_CLUSTER|MVCC_DATABASE_SPACE|TRANSPORT_|ERROR_READING_|\w*CONNECTION_)/;

/** Whether an error code shows that the server is out of reach or out of service. Any other error says nothing against it. */
export const isOutage = (code: string): boolean =>
  TURNS_AWAY.test(code) ||
  NO_ANSWER.test(code) ||
  ETCD_UNAVAILABLE.test(code) ||
  (Object.hasOwn(constants.errno, code) && !LOCAL.test(code));

/** The view of a server that the watcher reaches, and that does not let it in for a reason that is not the watcher's. */
export const turnsClientsAway = (node: string, code: string): Silence => ({
  node,
  silence: reasons[code] ?? `refuses new sessions (${code})`,
  cause: 'full',
});

/** A server that answers with an error is running. */
export const unexpectedError = (node: string, code: string): Silence => ({
  node,
  silence: `answers the watcher with the error ${code}`,
  cause: 'watcher',
});

/** The view of a server after an exchange that failed with `code`. */
export function silenceOf(node: string, code: string): Silence {
  const silence = reasons[code] ?? `does not answer (${code})`;
  if (isWatchersOwn(code)) return { node, silence, cause: 'watcher' };
  if (LOCAL.test(code)) return { node, silence: `could not be asked (${code} on the watcher's machine)`, cause: 'watcher' };
  if (TURNS_AWAY.test(code)) return turnsClientsAway(node, code);
  if (!isOutage(code)) return unexpectedError(node, code);
  return code === 'ECONNREFUSED' ? { node, silence, cause: 'refused' } : { node, silence };
}
