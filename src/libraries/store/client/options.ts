/** The options of the client, and their checks. No message repeats a password or a key. */
import { createSecureContext, type SecureContext } from 'node:tls';
import { checkFields, LightconeError, type OptionFields } from '../../../base/core/index.ts';

/** How to reach a store: Lightcone's server or etcd 3.4 and later. */
export interface StoreOptions {
  /** `http://HOST:PORT` or `https://HOST:PORT`, as a list or joined by commas. Default: `LIGHTCONE_ENDPOINTS`, else those of `lightcone up`. */
  readonly endpoints?: string | readonly string[] | undefined;
  /** Contents in PEM format, not paths. `cert` and `key` are for mutual TLS. `serverName` is the name in the servers' certificates. */
  readonly tls?:
    | {
        readonly ca?: string | Uint8Array | undefined;
        readonly cert?: string | Uint8Array | undefined;
        readonly key?: string | Uint8Array | undefined;
        readonly passphrase?: string | undefined;
        readonly serverName?: string | undefined;
      }
    | undefined;
  /** etcd's password login. */
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  /** How long a request may take, with all its retries. Default: 10,000. */
  readonly timeoutMs?: number | undefined;
  /** A member that does not answer a probe within this time is given up. Default: 2,000. */
  readonly probeTimeoutMs?: number | undefined;
}

const STORE_FIELDS: OptionFields<StoreOptions> = {
  endpoints: 'refuse',
  tls: { otherNames: ['ssl'] },
  user: { otherNames: ['username'] },
  password: 'refuse',
  timeoutMs: 'refuse',
  probeTimeoutMs: 'refuse',
};

export interface Settings {
  readonly endpoints: readonly string[];
  readonly secureContext: SecureContext | undefined;
  readonly serverName: string | undefined;
  readonly login: { readonly name: string; readonly password: string } | undefined;
  readonly timeoutMs: number;
  readonly probeTimeoutMs: number;
}

export const DEFAULT_ENDPOINTS = '127.0.0.1:2379,127.0.0.1:2381,127.0.0.1:2383';
/** Timers of Node.js overflow beyond it. */
export const MAX_MS = 2 ** 31 - 1;

export const misuse = (message: string): LightconeError => new LightconeError('LC_USAGE', message);

export function checkDuration(name: string, value: number, min = 1): number {
  if (typeof value === 'number' && value >= min && value <= MAX_MS) return value;
  throw misuse(`${name} must be a number of milliseconds from ${min} to ${MAX_MS}, not ${String(value)}`);
}

export function checkInteger(name: string, value: number, min = 0): number {
  if (Number.isSafeInteger(value) && value >= min) return value;
  throw misuse(`${name} must be a whole number of at least ${min}, not ${String(value)}`);
}

/** An unknown field might be a condition or a certificate, so the client refuses every unknown field. */
export const STRICT = { unknown: 'refuse' } as const;

function parseEndpoint(text: string, hasTls: boolean): string {
  const full = text.includes('://') ? text : `${hasTls ? 'https' : 'http'}://${text}`;
  const url = URL.canParse(full) ? new URL(full) : null;
  if (url === null || !/^https?:$/.test(url.protocol) || url.pathname !== '/' || url.search !== '')
    throw misuse(`the endpoint ${JSON.stringify(text.split('?')[0])} is not of the form http://HOST:PORT or https://HOST:PORT`);
  if (hasTls && url.protocol === 'http:') throw misuse(`the endpoint ${url.origin} is not encrypted, but TLS is configured: use https`);
  if (!text.includes('://') && !/:\d+$/.test(text)) url.port = '2379';
  return url.origin;
}

const TLS_FIELDS: OptionFields<StoreOptions['tls']> = {
  ca: 'refuse',
  cert: 'refuse',
  key: 'refuse',
  passphrase: 'refuse',
  serverName: 'refuse',
};

function secureContextOf(tls: NonNullable<StoreOptions['tls']>): SecureContext {
  checkFields('tls', tls, TLS_FIELDS, STRICT);
  const pem = (name: 'ca' | 'cert' | 'key'): Buffer | undefined => {
    const bytes = tls[name] === undefined ? undefined : Buffer.from(tls[name]);
    if (bytes?.includes('-----BEGIN ') === false) throw misuse(`tls.${name} is not in PEM format: give the contents of a PEM file`);
    return bytes;
  };
  const options = { ca: pem('ca'), cert: pem('cert'), key: pem('key'), passphrase: tls.passphrase };
  if ((options.cert === undefined) !== (options.key === undefined)) throw misuse('mutual TLS needs both a certificate and its key');
  try {
    return createSecureContext(options);
  } catch (error) {
    throw misuse(`the TLS key does not fit the certificate, or its passphrase is wrong (${(error as NodeJS.ErrnoException).code})`);
  }
}

export function settingsOf(options: StoreOptions): Settings {
  checkFields('connectStore', options, STORE_FIELDS, STRICT);
  const { endpoints = process.env.LIGHTCONE_ENDPOINTS ?? DEFAULT_ENDPOINTS, tls, user, password } = options;
  const texts = [endpoints].flat().flatMap((text) => String(text).split(','));
  if (texts.some((text) => text.includes('@')))
    throw misuse('an endpoint must not contain a login: give the user and the password separately');
  const origins = texts.filter((text) => text.trim() !== '').map((text) => parseEndpoint(text.trim(), tls !== undefined));
  if (origins.length === 0) throw misuse('the list of endpoints is empty');
  if ((user === undefined) !== (password === undefined)) throw misuse('a login needs both a user and a password');
  if (user !== undefined && (typeof user !== 'string' || typeof password !== 'string')) throw misuse('user and password must be strings');
  return {
    endpoints: [...new Set(origins)],
    secureContext: tls === undefined ? undefined : secureContextOf(tls),
    serverName: tls?.serverName,
    login: user === undefined || password === undefined ? undefined : { name: user, password },
    timeoutMs: checkDuration('timeoutMs', options.timeoutMs ?? 10_000),
    probeTimeoutMs: checkDuration('probeTimeoutMs', options.probeTimeoutMs ?? 2000),
  };
}
