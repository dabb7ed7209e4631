/**
 * Addresses of PostgreSQL servers as libpq writes them. No error message repeats the address, because a part of it that
 * looks harmless may belong to a password with a `/` or `#` in it.
 */
import { LightconeError } from '../core/index.ts';
import type { Destination } from '../systems/index.ts';
import { postgresTls, sslParameters } from './postgres-tls.ts';
import type { Encryption } from './tls-settings.ts';

export interface PostgresAddress extends Destination {
  /** `HOST:PORT`, which may be shown. */
  readonly node: string;
  readonly login: { readonly user: string; readonly database: string; readonly password?: string };
}

const PORT = 5432;
const FORM = 'postgres://USER@HOST:PORT/DATABASE';

const decoded = (text: string): string | null => {
  try {
    return decodeURIComponent(text);
  } catch {
    return null;
  }
};

/** `place` counts from 1 and names the address in errors. `environment` may have PGUSER, PGPASSWORD and PGSSL*. Throws LC_USAGE, LC_FILE. */
export function parsePostgresAddress(
  text: string,
  place: number,
  environment: { readonly [name: string]: string | undefined } = {},
  encryption: Encryption = {},
): PostgresAddress {
  const refuse = (what: string): never => {
    throw new LightconeError('LC_USAGE', `address ${place} ${what}`, { place });
  };
  if (!/^postgres(ql)?:\/\//.test(text)) return refuse(`is not a PostgreSQL address: write ${FORM}`);
  const url = URL.canParse(text)
    ? new URL(text)
    : refuse(`cannot be read: write ${FORM}, and signs such as / # % in a password as %2F %23 %25`);
  const { pathname, search, hash, hostname } = url;
  if (/@/.test(pathname + search + hash)) return refuse('has an @ behind the host: in a password, write / as %2F, ? as %3F and # as %23');
  if (hostname === '' || hostname.includes('%')) return refuse(`names no host: write ${FORM}`);
  // For libpq a + is no blank.
  const parameters = Object.fromEntries(new URLSearchParams(search.replaceAll('+', '%2B')));
  if (Object.keys(parameters).some((name) => !sslParameters.includes(name)) || hash !== '')
    return refuse(`has parameters that are not supported: there are ${sslParameters.join(', ')}`);
  const [user, password, database] = [url.username, url.password, pathname.slice(1)].map(decoded);
  if (user == null || password == null || database == null) return refuse('has a % that is not followed by two digits: write % as %25');
  const secret = password || environment.PGPASSWORD;
  const port = Number(url.port || PORT);
  const tls = postgresTls(parameters, environment, encryption, refuse);
  return {
    node: `${hostname}:${port}`,
    host: hostname.replace(/^\[|\]$/g, ''),
    port,
    ...(tls === undefined ? {} : { tls }),
    login: {
      user: user || environment.PGUSER || 'postgres',
      database: database || 'postgres',
      ...(secret === undefined || secret === '' ? {} : { password: secret }),
    },
  };
}
