/**
 * Parses the addresses of a running cluster as users write them: `http://127.0.0.1:2379`, `10.0.0.1:2379`,
 * `redis://user:secret@host:26379`. Error messages never contain the secret.
 */
import { LightconeError } from '../core/index.ts';
import type { Endpoint } from './system.ts';

const ENCRYPTED = new Set(['https', 'rediss', 'tls', 'ssl']);

const refuse = (what: string): never => {
  throw new LightconeError('LC_USAGE', `--attach: ${what}`, {});
};

/** Hides everything before the last @: a password may hold any sign, also where it should have been encoded. */
const withoutSecret = (address: string): string => address.replace(/^([a-z][a-z0-9+.-]*:\/\/)?.*@/is, '$1***@');

/** Null where a % is followed by no number. */
function decoded(text: string): string | null {
  try {
    return decodeURIComponent(text);
  } catch {
    return null;
  }
}

function parseEndpoint(address: string): Endpoint {
  const shown = JSON.stringify(withoutSecret(address));
  let url: URL;
  try {
    url = new URL(address.includes('://') ? address : `tcp://${address}`);
  } catch {
    return refuse(`${shown} is not an address; write it as http://HOST:PORT or HOST:PORT`);
  }
  const scheme = url.protocol.slice(0, -1);
  if (ENCRYPTED.has(scheme)) return refuse(`${shown} wants an encrypted connection, which is not supported; attach through a local tunnel`);
  if (!/^\/?$/.test(url.pathname) || url.search !== '' || url.hash !== '')
    return refuse(`${shown} has more than a host and a port; leave out what follows the port`);
  // A URL drops the port that is usual for its scheme.
  const port = Number(url.port || (scheme === 'http' ? 80 : 0));
  if (url.hostname === '' || port < 1) return refuse(`${shown} needs a host and a port, such as 127.0.0.1:2379`);
  const host = url.hostname.replace(/^\[|\]$/g, '');
  const [user, password] = [decoded(url.username), decoded(url.password)];
  if (user === null || password === null) return refuse(`${shown} has a % in its user or password that stands for itself: write it as %25`);
  return { host, port, ...(user === '' ? {} : { user }), ...(password === '' ? {} : { password }) };
}

/** Addresses joined by commas, one for each node. Their order gives the names n1, n2 ... Throws LC_USAGE. */
export function parseEndpoints(text: string): readonly Endpoint[] {
  const endpoints = text
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '')
    .map(parseEndpoint);
  if (endpoints.length === 0) return refuse('it names no address');
  const seen = new Set<string>();
  for (const { host, port } of endpoints) {
    const name = `${host}:${port}`;
    if (seen.has(name)) return refuse(`${name} is named twice; every node has an address of its own`);
    seen.add(name);
  }
  return endpoints;
}
