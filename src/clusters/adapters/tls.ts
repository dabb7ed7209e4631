/**
 * Encryption for all clients. A destination says whether and how its connections are encrypted; `Wire` and `HttpExchange`
 * follow that. The many errors of OpenSSL become a few codes, one for each thing that an operator has to correct.
 */
import { isIP } from 'node:net';
import { type ConnectionOptions, checkServerIdentity, type SecureContext } from 'node:tls';
import type { Address } from '../nemesis/index.ts';

export interface Tls {
  /** The trusted authorities and the client's certificate. Default: the authorities of Node.js, and no certificate. */
  readonly context?: SecureContext;
  /** The same in PEM format, for a client library that makes its own context. */
  readonly pem?: { readonly ca?: string; readonly cert?: string; readonly key?: string; readonly passphrase?: string };
  /** `full` (default): a trusted authority signed the certificate, and it names the server. `ca`: only the former. */
  readonly verify?: 'full' | 'ca' | 'none';
  /** The name that the certificate must have. Default: the host. */
  readonly serverName?: string;
  /** PostgreSQL only: an unencrypted connection will do, as the first choice (`allow`) or the second (`prefer`). */
  readonly optional?: 'allow' | 'prefer';
}

export interface Destination extends Address {
  /** Absent: connections are not encrypted. */
  readonly tls?: Tls;
}

export function tlsOptions(host: string, { context, verify = 'full', serverName = host }: Tls): ConnectionOptions {
  return {
    ...(context === undefined ? {} : { secureContext: context }),
    // RFC 6066, 3: the name that a client announces is never an IP address.
    ...(isIP(serverName) === 0 ? { servername: serverName } : {}),
    rejectUnauthorized: verify !== 'none',
    checkServerIdentity: (_host, certificate) => (verify === 'full' ? checkServerIdentity(serverName, certificate) : undefined),
  };
}

const failures: readonly (readonly [pattern: RegExp, code: string])[] = [
  [/^ERR_TLS_CERT_ALTNAME/, 'TLS_WRONG_NAME'],
  [/^CERT_(HAS_EXPIRED|NOT_YET_VALID)/, 'TLS_EXPIRED'],
  [/^(UNABLE_TO_|SELF_SIGNED|DEPTH_ZERO|CERT_SIGNATURE|CERT_UNTRUSTED|INVALID_CA)/, 'TLS_UNTRUSTED'],
  [/^INVALID_PURPOSE/, 'TLS_WRONG_PURPOSE'],
  [/alert (\w+ )?(certificate|unknown ca|decrypt error)/, 'TLS_CLIENT_REFUSED'],
  [/wrong version number|packet length too long/, 'TLS_NOT_OFFERED'],
  [/^ERR_SSL_|^EPROTO |before secure TLS connection/, 'TLS_FAILED'],
];

/** Null for an error that has nothing to do with encryption. An error of a write has its reason only in the message. */
export const tlsFailure = ({ code, message }: NodeJS.ErrnoException): string | null =>
  failures.find(([pattern]) => pattern.test(`${code} ${message}`))?.[1] ?? null;
