/**
 * Both ends of a login ("Start-up" in the manual's "Message Flow"): reading a client's first messages, and logging in to the server.
 *
 * 1. The client may ask for GSSAPI encryption or TLS, and gets one byte as the answer.
 * 2. It sends a StartupMessage with its parameters, or a CancelRequest.
 * 3. The server demands a password or not, and then sends its greeting, which ends with ReadyForQuery or with an error.
 */
import type { Duplex } from 'node:stream';
import { PostgresAuthentication } from '../../../../clusters/adapters/index.ts';
import { errorField, fatal, startup, textsIn, VERSION } from '../../../wire/index.ts';
import type { Arrival } from '../server.ts';
import { acceptTls, readMessage, startsWithTls } from '../streams.ts';
import type { Credentials } from './cluster.ts';

export const SSL_REQUEST = 80_877_103;
const CANCEL_REQUEST = 80_877_102;
const GSSENC_REQUEST = 80_877_104;
/** The server's own limit. */
const LONGEST_STARTUP = 10_000;

export interface Startup {
  readonly kind: 'startup';
  /** Decrypted, if the client uses TLS. */
  readonly client: Duplex;
  readonly bytes: Buffer;
  readonly version: number;
  readonly user: string;
  readonly database: string;
  /** The others. */
  readonly parameters: { readonly [name: string]: string };
}

export type Opening =
  | Startup
  | { readonly kind: 'cancel'; readonly client: Duplex; readonly bytes: Buffer }
  | { readonly kind: 'wanted-tls' | 'gone' };

function lengthOfFirst(bytes: Buffer): number | null {
  if (bytes.length < 4) return null;
  const length = bytes.readInt32BE();
  if (length < 8 || length > LONGEST_STARTUP) throw new RangeError(`a first message of PostgreSQL has the length ${length}`);
  return length;
}

function startupOf(client: Duplex, bytes: Buffer): Startup {
  const words = textsIn(bytes.subarray(8));
  const pairs = words.flatMap((word, i) => (i % 2 === 0 && word !== '' ? [[word, words[i + 1] ?? ''] as const] : []));
  const { user = '', database, ...parameters } = Object.fromEntries(pairs);
  return { kind: 'startup', client, bytes, version: bytes.readInt32BE(4), user, database: database || user, parameters };
}

export async function readOpening(plain: Duplex, arrival: Arrival, offersTls: boolean): Promise<Opening> {
  // With `sslnegotiation=direct` a client does not ask.
  let client = (await startsWithTls(plain)) ? acceptTls(plain, arrival, ['postgresql']) : plain;
  let hasRefusedTls = false;
  for (;;) {
    const bytes = await readMessage(client, lengthOfFirst);
    if (bytes === null) return { kind: hasRefusedTls ? 'wanted-tls' : 'gone' };
    const code = bytes.readInt32BE(4);
    if (code === CANCEL_REQUEST) return { kind: 'cancel', client, bytes };
    if (code >> 16 === VERSION >> 16) return startupOf(client, bytes);
    if (code === SSL_REQUEST && offersTls && client === plain) {
      await new Promise((resolve) => plain.write('S', resolve));
      if (plain.destroyed) return { kind: 'gone' };
      client = acceptTls(plain, arrival);
    } else if (code === SSL_REQUEST || code === GSSENC_REQUEST) {
      hasRefusedTls = code === SSL_REQUEST;
      client.write('N');
    } else {
      await new Promise((resolve) => client.write(fatal('0A000', `unsupported frontend protocol ${code >> 16}.${code & 0xffff}`), resolve));
      return { kind: 'gone' };
    }
  }
}

export interface ServerLogin {
  readonly server: Duplex;
  /** What the server has sent, without its requests for a password. */
  readonly greeting: Buffer;
  /** Null: the server is ready for a query. Otherwise the connection is closed. */
  readonly error: { readonly code: string; readonly message: string } | null;
}

/** The length of a message that begins with a letter. */
export function lengthOfMessage(bytes: Buffer): number {
  const length = bytes.readInt32BE(1);
  if (length < 4) throw new RangeError(`a message of PostgreSQL has the length ${length}`);
  return 1 + length;
}

const isChallenge = (bytes: Buffer, at: number): boolean => bytes.toString('latin1', at, at + 1) === 'R' && bytes.readInt32BE(at + 5) !== 0;

/** Where the first message starts after which the server waits or hangs up, or null if it has not arrived in full. */
function findLastMessage(bytes: Buffer): number | null {
  for (let at = 0; at + 5 <= bytes.length; ) {
    const end = at + lengthOfMessage(bytes.subarray(at));
    if (end > bytes.length) break;
    if ('ZE'.includes(bytes.toString('latin1', at, at + 1)) || isChallenge(bytes, at)) return at;
    at = end;
  }
  return null;
}

function lengthOfTurn(bytes: Buffer): number | null {
  const at = findLastMessage(bytes);
  return at === null ? null : at + lengthOfMessage(bytes.subarray(at));
}

/** `database` is the real name. Rejects if the connection breaks, or if the server demands a login that is not possible. */
export async function logIn(
  server: Duplex,
  credentials: Credentials,
  database: string,
  { version, parameters }: Pick<Startup, 'version' | 'parameters'>,
): Promise<ServerLogin> {
  const authentication = new PostgresAuthentication({ ...credentials, database });
  const first = startup(credentials.user, { ...parameters, database });
  first.writeInt32BE(version, 4);
  server.write(first);
  const greeting: Buffer[] = [];
  try {
    for (;;) {
      const turn = await readMessage(server, lengthOfTurn);
      if (turn === null) throw new Error('the server closed the connection');
      const at = findLastMessage(turn) as number;
      if (isChallenge(turn, at)) {
        greeting.push(turn.subarray(0, at));
        server.write(authentication.reply({ kind: turn.readInt32BE(at + 5), data: turn.subarray(at + 9) }));
        continue;
      }
      const body = turn.subarray(at + 5);
      const error = turn.toString('latin1', at, at + 1) === 'E' ? { code: errorField(body, 'C'), message: errorField(body, 'M') } : null;
      if (error === null) authentication.finish();
      else server.destroy();
      return { server, greeting: Buffer.concat([...greeting, turn]), error };
    }
  } catch (error) {
    server.destroy();
    throw error;
  }
}
