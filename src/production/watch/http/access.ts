/**
 * Who may ask the watch over HTTP. On the loopback interface everybody on this machine, but no page of another site that
 * a browser shows (DNS rebinding); elsewhere only who knows the token.
 */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { isIP } from 'node:net';
import { LightconeError } from '../../../base/core/index.ts';

export interface HttpAddress {
  readonly host: string;
  /** 0: any free one. */
  readonly port: number;
}

export const LOOPBACK = '127.0.0.1';
const SHORTEST_TOKEN = 16;

/** `PORT` or `HOST:PORT`. Throws LC_USAGE. */
export function parseHttpAddress(text: string): HttpAddress {
  const [, host = LOOPBACK, port = ''] = /^(?:(\[[\da-f:.]+\]|[\w.-]+):)?(\d{1,5})$/i.exec(text) ?? [];
  if (port !== '' && Number(port) < 65_536) return { host: host.replace(/^\[|\]$/g, ''), port: Number(port) };
  throw new LightconeError('LC_USAGE', `HTTP needs a PORT or HOST:PORT, not ${JSON.stringify(text)}`, { given: text });
}

const isLoopback = (host: string): boolean => host === 'localhost' || host === '::1' || (isIP(host) === 4 && host.startsWith('127.'));

/** Throws LC_USAGE where others could ask without a token, or guess it. */
export function checkAccess({ host }: HttpAddress, token: string | null): void {
  if (token === null && !isLoopback(host))
    throw new LightconeError('LC_USAGE', `${host} can be reached from other machines: set a token in LIGHTCONE_HTTP_TOKEN`, { host });
  if (token !== null && !/^[!-~]+$/.test(token))
    throw new LightconeError('LC_USAGE', 'the token for HTTP may contain only visible characters of ASCII', {});
  if (token !== null && token.length < SHORTEST_TOKEN)
    throw new LightconeError('LC_USAGE', `the token for HTTP needs at least ${SHORTEST_TOKEN} characters`, {});
}

const digest = (text: string): Buffer => createHash('sha256').update(text).digest();

/** As `Bearer TOKEN`, or as the password of any user, which browsers ask for. */
function tokenOf({ authorization = '' }: IncomingMessage['headers']): string {
  const [, scheme = '', given = ''] = /^(\w+) +(\S+)$/.exec(authorization) ?? [];
  if (scheme.toLowerCase() === 'bearer') return given;
  return scheme.toLowerCase() === 'basic'
    ? Buffer.from(given, 'base64')
        .toString()
        .replace(/^[^:]*:/, '')
    : '';
}

/** Whether the request may see what the watch knows. */
export function mayAsk({ headers }: IncomingMessage, token: string | null): boolean {
  if (token !== null) return timingSafeEqual(digest(tokenOf(headers)), digest(token));
  const name = (headers.host ?? '').replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
  return name === 'localhost' || isIP(name) !== 0;
}
