/**
 * How a connection to PostgreSQL becomes encrypted: the client asks first, and the server answers with one byte (manual,
 * "SSL Session Encryption"). If encryption is optional and the first choice is refused, the other is tried, as libpq does.
 */
import { Broken, Refused } from '../completion.ts';
import type { Patience } from '../patience.ts';
import type { Destination } from '../tls.ts';
import { type Parser, Wire } from '../wire.ts';

const SSL_REQUEST = Buffer.from([0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f]);
/** No line of pg_hba.conf admits this kind of connection. */
const NOT_ADMITTED = 'SQL_28000';

/** A postmaster that cannot fork says so in the format of protocol 2, without a code (`report_fork_failure_to_client`). */
export const noProcess = (): Refused => new Refused('SQL_53000', true, 'the server cannot start a process for the connection');

const isOffered: Parser<boolean> = (bytes) => {
  const answer = bytes.toString('latin1', 0, 1);
  if (answer === 'E') throw noProcess();
  if (answer !== 'S' && answer !== 'N') throw new Broken('NOT_POSTGRES', false);
  return { value: answer === 'S', used: 1 };
};

async function negotiated({ host, port, tls }: Destination, patience: Patience): Promise<Wire> {
  const wire = await Wire.connect({ host, port }, patience());
  if (tls === undefined) return wire;
  if (await wire.ask(SSL_REQUEST, isOffered, patience())) return await wire.encrypted(host, tls, patience());
  if (tls.optional !== undefined) return wire;
  wire.close();
  throw new Broken('TLS_NOT_OFFERED', false);
}

const refusesThisKind = (error: unknown): boolean =>
  (error instanceof Refused && error.code === NOT_ADMITTED) || (error instanceof Broken && error.code.startsWith('TLS_'));

/** A connection on which `logIn` has succeeded. Throws Broken and Refused. */
export async function admitted(destination: Destination, patience: Patience, logIn: (wire: Wire) => Promise<void>): Promise<Wire> {
  const attempt = async (choice: Destination): Promise<Wire> => {
    const wire = await negotiated(choice, patience);
    try {
      await logIn(wire);
      return wire;
    } catch (error) {
      wire.close();
      throw error;
    }
  };
  const { host, port, tls } = destination;
  if (tls?.optional === undefined) return await attempt(destination);
  const [first, second] = tls.optional === 'prefer' ? [destination, { host, port }] : [{ host, port }, destination];
  try {
    return await attempt(first);
  } catch (error) {
    if (!refusesThisKind(error)) throw error;
    // A wrong certificate explains more than the refusal of the unencrypted connection after it.
    return await attempt(second).catch((later) => Promise.reject(error instanceof Broken && refusesThisKind(later) ? error : later));
  }
}
