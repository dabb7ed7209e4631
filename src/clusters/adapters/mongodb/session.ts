/** A direct connection to one MongoDB server through the package `mongodb`, with time limits and without retries. */
import { createRequire } from 'node:module';
import type { MongoClient, MongoClientOptions } from 'mongodb';
import { within } from '../../../base/node/timeout.ts';
import type { CanaryServer } from '../canary.ts';
import { Broken, Refused } from '../completion.ts';
import { findOptionalPackage } from '../optional-package.ts';
import { tlsFailure, tlsOptions } from '../tls.ts';

export type MongoDocument = { readonly [field: string]: unknown };

interface DriverError extends Error {
  readonly code?: string | number;
  readonly codeName?: string;
  readonly cause?: DriverError;
}

/** Refused before the command runs: Unauthorized, AuthenticationFailed, NotWritablePrimary. */
const DEFINITE: readonly number[] = [13, 18, 10_107];

function translated(error: DriverError, sent: boolean): Broken | Refused {
  if (error instanceof Broken) return error;
  if (typeof error.code === 'number') return new Refused(`MONGODB_${error.code}`, !sent || DEFINITE.includes(error.code), error.message);
  for (let cause: DriverError | undefined = error; cause !== undefined && cause !== null; cause = cause.cause) {
    const code = tlsFailure(cause as NodeJS.ErrnoException) ?? cause.code;
    if (typeof code === 'string') return new Broken(code === 'ECONNRESET' ? 'CONNECTION_LOST' : code, sent);
  }
  if (/Credentials|Compatibility/.test(error.name)) return new Broken('LOGIN_UNSUPPORTED', false);
  return new Broken(/timed out/i.test(error.message) ? 'LC_TIMEOUT' : 'CONNECTION_LOST', sent);
}

function optionsOf({ host, user, password, database = 'admin', tls }: CanaryServer): MongoClientOptions {
  const byPassword = user === undefined ? {} : { auth: { username: user, password: password ?? '' }, authSource: database };
  return {
    ...(database === '$external' && password === undefined ? { authMechanism: 'MONGODB-X509', authSource: database } : byPassword),
    ...(tls === undefined ? {} : ({ tls: true, ...tlsOptions(host, tls) } as MongoClientOptions)),
    appName: 'lightcone',
    directConnection: true,
    readPreference: 'secondaryPreferred',
    retryReads: false,
    retryWrites: false,
    maxPoolSize: 1,
    serverMonitoringMode: 'poll',
  };
}

const DRIVER = {
  name: 'mongodb',
  alias: 'lightcone-mongodb',
  accepts: (major: number, minor: number) => major > 6 || (major === 6 && minor >= 10),
};

let driver: typeof import('mongodb') | undefined;

/** Throws Broken if the package is not installed, or too old. */
async function loadDriver(): Promise<typeof import('mongodb')> {
  driver ??= await importDriver();
  return driver;
}

async function importDriver(): Promise<typeof import('mongodb')> {
  const found = findOptionalPackage(DRIVER);
  if (found?.isUsable === false) throw new Broken('OLD_MONGODB', false);
  try {
    // In a bundle the driver has no folder.
    return found === null ? await import('mongodb') : createRequire(`${found.folder}/`)(found.folder);
  } catch {
    throw new Broken('NO_MONGODB', false);
  }
}

/** It keeps its connection between commands, because MongoDB logs several lines for each login. */
export class MongoSession {
  readonly #server: CanaryServer;
  #client: MongoClient | null = null;

  constructor(server: CanaryServer) {
    this.#server = server;
  }

  /** Connects if need be. Throws Broken and Refused. */
  async command(database: string, command: MongoDocument, timeoutMs: number): Promise<MongoDocument> {
    const driver = await loadDriver();
    let sent = false;
    const run = async (): Promise<MongoDocument> => {
      const client = this.#client ?? (await this.#connect(driver, timeoutMs));
      sent = true;
      return await client.db(database).command(command, { promoteLongs: true });
    };
    try {
      return await within(run(), timeoutMs, () => Promise.reject(new Broken('LC_TIMEOUT', sent)));
    } catch (error) {
      const failure = translated(error as DriverError, sent);
      if (failure instanceof Broken || !sent) this.#drop();
      throw failure;
    }
  }

  async close(): Promise<void> {
    this.#drop();
  }

  async #connect({ MongoClient: Client }: typeof import('mongodb'), timeoutMs: number): Promise<MongoClient> {
    const { host, port } = this.#server;
    // These limits only end what an abandoned client still does, such as its goodbye to a frozen server.
    const limitMs = Math.ceil(2 * timeoutMs + 1000);
    const limits = { connectTimeoutMS: limitMs, socketTimeoutMS: limitMs, serverSelectionTimeoutMS: limitMs };
    const client = new Client(`mongodb://${host.includes(':') ? `[${host}]` : host}:${port}`, { ...optionsOf(this.#server), ...limits });
    this.#client = client;
    // The driver would try again until its time is up, and then hide the reason.
    const refused = new Promise<never>((_resolve, reject) => client.once('serverHeartbeatFailed', ({ failure }) => reject(failure)));
    return await Promise.race([client.connect(), refused]);
  }

  #drop(): void {
    void this.#client?.close().catch(() => undefined);
    this.#client = null;
  }
}

/** Loads the driver ahead of time. Its types stay out of our declarations, because it is optional. Throws Broken. */
export const loadMongodb = async (): Promise<void> => void (await loadDriver());
