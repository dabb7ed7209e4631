/**
 * The address of the work queue: `nats://host:4222`, several joined by commas, or `tls://` for encrypted connections.
 * The login is part of the URL, or comes from the environment variables of NATS' own command. Secrets are never shown.
 */
import { readFileSync } from 'node:fs';
import type { NatsConnection } from '@nats-io/transport-node';
import { hideSecrets, LightconeError } from '../../../base/core/index.ts';

export interface QueueAddress {
  readonly servers: readonly string[];
  /** The address without user, password and token, for logs and reports. */
  readonly shown: string;
  readonly encrypted: boolean;
  readonly user?: string;
  readonly password?: string;
  readonly token?: string;
  /** Content of a credentials file (NATS_CREDS). */
  readonly credentials?: string;
}

type Environment = { readonly [name: string]: string | undefined };

const DEFAULT_PORT = '4222';
const CONNECT_MS = 5000;

/** Throws LC_USAGE. The error message never contains the part before an `@`. */
export function queueAddress(given: string, environment: Environment = {}): QueueAddress {
  const refuse = (): never => {
    const harmless = given.replace(/^([a-z]+:\/\/)?.*@/, '$1');
    throw new LightconeError('LC_USAGE', `--queue takes a URL such as nats://host:4222, not ${JSON.stringify(harmless)}`, {
      given: harmless,
    });
  };
  const urls = given.split(',').map((part) => {
    const text = /^[a-z]+:\/\//.test(part) ? part : `nats://${part}`;
    return URL.canParse(text) ? new URL(text) : refuse();
  });
  for (const { protocol, hostname, pathname } of urls)
    if (!['nats:', 'tls:'].includes(protocol) || hostname === '' || !['', '/'].includes(pathname)) refuse();
  const [first] = urls as [URL];
  const servers = urls.map(({ hostname, port }) => `${hostname}:${port === '' ? DEFAULT_PORT : port}`);
  return {
    servers,
    shown: servers.map((server) => `${first.protocol}//${server}`).join(','),
    encrypted: first.protocol === 'tls:',
    ...identity(first, environment),
  };
}

function identity(
  { username, password }: URL,
  environment: Environment,
): Pick<QueueAddress, 'user' | 'password' | 'token' | 'credentials'> {
  if (password !== '') return { user: decodeURIComponent(username), password: decodeURIComponent(password) };
  if (username !== '') return { token: decodeURIComponent(username) };
  const { NATS_USER: user, NATS_PASSWORD: secret, NATS_CREDS: file } = environment;
  if (file !== undefined && file !== '') return { credentials: readCredentials(file) };
  return user === undefined || user === '' ? {} : { user, password: secret ?? '' };
}

function readCredentials(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new LightconeError('LC_FILE', `${file} (NATS_CREDS) cannot be read: ${code ?? 'unknown reason'}`, { path: file }, error);
  }
}

/** The message of an error, with all secrets removed. */
export function withoutSecrets(error: unknown, { password, token }: QueueAddress): string {
  return hideSecrets(error instanceof Error ? error.message : String(error), { known: [password ?? '', token ?? ''] });
}

/** After the first connection, reconnects without a limit. Throws LC_ENVIRONMENT if the queue cannot be reached. */
export async function connectQueue(address: QueueAddress, name: string): Promise<NatsConnection> {
  const { connect, credsAuthenticator } = await import('@nats-io/transport-node');
  const { servers, user, password, token, credentials, encrypted } = address;
  try {
    return await connect({
      servers: [...servers],
      name,
      timeout: CONNECT_MS,
      maxReconnectAttempts: -1,
      reconnectTimeWait: 500,
      ...(user === undefined ? {} : { user, pass: password ?? '' }),
      ...(token === undefined ? {} : { token }),
      ...(credentials === undefined ? {} : { authenticator: credsAuthenticator(new TextEncoder().encode(credentials)) }),
      ...(encrypted ? { tls: {} } : {}),
    });
  } catch (error) {
    const said = withoutSecrets(error, address);
    throw new LightconeError('LC_ENVIRONMENT', `the queue at ${address.shown} cannot be reached: ${said}`, { queue: address.shown });
  }
}
