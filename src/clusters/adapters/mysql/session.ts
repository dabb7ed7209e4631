/** A connection to MySQL or MariaDB through `mysql2`, with time limits and with errors that say whether a statement may have run. */
import { connect, type Socket } from 'node:net';
import type { Connection, ConnectionOptions } from 'mysql2/promise';
import { within } from '../../../base/node/timeout.ts';
import type { CanaryServer } from '../canary.ts';
import { Broken, Refused } from '../completion.ts';
import type { Patience } from '../patience.ts';
import { tlsFailure } from '../tls.ts';

export type MysqlRow = { readonly [column: string]: string | null };

interface DriverError extends NodeJS.ErrnoException {
  readonly sqlState?: string;
  readonly sqlMessage?: string;
}

/**
 * Errors of the server after which a statement certainly had no effect: a missing privilege (1044, 1142, 1227), a missing database or
 * table (1049, 1146), a lock time-out or deadlock (1205, 1213), and a read-only server (1290, 1836).
 */
const DEFINITE: readonly number[] = [1044, 1049, 1142, 1146, 1205, 1213, 1227, 1290, 1836];

/** The login needs encryption, or the server has `require_secure_transport`. */
const WANTS_TLS: readonly string[] = ['LOGIN_UNSUPPORTED', 'MYSQL_3159'];
/** Servers that have said so. Each failed handshake would count towards their `max_connect_errors`. */
const needsTls = new WeakSet<CanaryServer>();

const codes: { readonly [driverCode: string]: string } = {
  PROTOCOL_CONNECTION_LOST: 'CONNECTION_LOST',
  ECONNRESET: 'CONNECTION_LOST',
  HANDSHAKE_NO_SSL_SUPPORT: 'TLS_NOT_OFFERED',
  AUTH_SWITCH_PLUGIN_ERROR: 'LOGIN_UNSUPPORTED',
  PUBLIC_KEY_RETRIEVAL_NOT_ALLOWED: 'LOGIN_UNSUPPORTED',
  MYSQL_CLEAR_PASSWORD_NOT_ENABLED: 'LOGIN_UNSUPPORTED',
  PROTOCOL_UNEXPECTED_PACKET: 'NOT_MYSQL',
};

/** `mysql2` replaces the code of every TLS error, and keeps the message. */
function handshakeCode({ message }: DriverError): string {
  if (/altnames|cert's (CN|list)/.test(message)) return 'TLS_WRONG_NAME';
  if (/expired|not yet valid/.test(message)) return 'TLS_EXPIRED';
  return /self.signed|unable to (verify|get)/.test(message) ? 'TLS_UNTRUSTED' : 'TLS_FAILED';
}

function translated(error: DriverError, sent: boolean): Broken | Refused {
  if (error instanceof Broken) return error;
  const { code = 'ERROR', errno, sqlMessage } = error;
  if (sqlMessage !== undefined && errno !== undefined) return new Refused(`MYSQL_${errno}`, !sent || DEFINITE.includes(errno), sqlMessage);
  return new Broken(tlsFailure(error) ?? (code === 'HANDSHAKE_SSL_ERROR' ? handshakeCode(error) : (codes[code] ?? code)), sent);
}

function optionsOf({ host, user = 'root', password, tls }: CanaryServer, socket: Socket): ConnectionOptions {
  const { pem = {}, verify = 'full', serverName = host } = tls ?? {};
  // `mysql2` names no host to TLS if that is an IP address. Node.js then checks the certificate against this field of the socket.
  Object.assign(socket, { _host: serverName });
  return {
    stream: socket,
    host: serverName,
    user,
    ...(password === undefined ? {} : { password }),
    ...(tls === undefined ? {} : { ssl: { ...pem, rejectUnauthorized: verify !== 'none', verifyIdentity: verify === 'full' } }),
    connectTimeout: 0,
    // A server may ask a client for any of its files unless this is off.
    flags: ['-LOCAL_FILES'],
    typeCast: (field) => field.string('utf8'),
    connectAttributes: { program_name: 'lightcone' },
  };
}

/** Destroys the socket when the time is up. `LOGIN_STALLED`: the connection was made, but no session. Throws Broken and Refused. */
async function exchange<T>(socket: Socket, timeoutMs: number, sent: boolean, work: Promise<T>): Promise<T> {
  const isStalled = (): boolean => !sent && socket.remoteAddress !== undefined;
  try {
    return await within(work, timeoutMs, () => Promise.reject(new Broken(isStalled() ? 'LOGIN_STALLED' : 'LC_TIMEOUT', sent)));
  } catch (error) {
    const failure = translated(error as DriverError, sent);
    if (failure instanceof Broken || !sent) socket.destroy();
    throw failure;
  }
}

export class MysqlSession {
  readonly #socket: Socket;
  readonly #connection: Connection;
  readonly #patience: Patience;

  private constructor(socket: Socket, connection: Connection, patience: Patience) {
    this.#socket = socket;
    this.#connection = connection;
    this.#patience = patience;
    connection.on('error', () => socket.destroy());
  }

  /**
   * Without `server.tls` it connects unencrypted. If the server insists, it encrypts without checking the certificate, as the
   * `mysql` client does by default: a password for `caching_sha2_password` is only sent encrypted. Throws Broken and Refused.
   */
  static async connect(server: CanaryServer, patience: Patience): Promise<MysqlSession> {
    const { createConnection } = await loadDriver();
    const open = async (destination: CanaryServer): Promise<MysqlSession> => {
      const socket = connect({ host: server.host, port: server.port, noDelay: true });
      return new MysqlSession(
        socket,
        await exchange(socket, patience(), false, createConnection(optionsOf(destination, socket))),
        patience,
      );
    };
    if (server.tls !== undefined) return await open(server);
    try {
      return await open(needsTls.has(server) ? { ...server, tls: { verify: 'none' } } : server);
    } catch (error) {
      const { code } = error as Broken | Refused;
      if (code === 'TLS_NOT_OFFERED') needsTls.delete(server);
      if (needsTls.has(server) || !WANTS_TLS.includes(code)) throw error;
      needsTls.add(server);
      return await open({ ...server, tls: { verify: 'none' } });
    }
  }

  get isOpen(): boolean {
    return this.#socket.writable;
  }

  /** Every value is text. Throws Broken and Refused. */
  async query(sql: string): Promise<readonly MysqlRow[]> {
    const [rows] = await exchange(this.#socket, this.#patience(), true, this.#connection.query(sql));
    return Array.isArray(rows) ? (rows as MysqlRow[]) : [];
  }

  /** Says goodbye first, or the server logs an aborted connection. */
  async close(): Promise<void> {
    if (this.isOpen) await exchange(this.#socket, this.#patience(), true, this.#connection.end()).catch(() => undefined);
    this.#socket.destroySoon();
  }
}

/** Throws Broken if the package is not installed. */
async function loadDriver(): Promise<typeof import('mysql2/promise')> {
  try {
    return await import('mysql2/promise');
  } catch {
    throw new Broken('NO_MYSQL2', false);
  }
}

/** Loads the driver ahead of time. Its types stay out of our declarations, because users need not have them. Throws Broken. */
export const loadMysql = async (): Promise<void> => void (await loadDriver());
