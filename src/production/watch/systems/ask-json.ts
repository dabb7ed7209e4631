/** One question to one server that answers in JSON over HTTP, for observers. */

import { parseJson } from '../../../base/core/index.ts';
import { Broken, HttpExchange, type ServerAddress } from '../../../clusters/adapters/index.ts';

export type Json = { readonly [field: string]: unknown };

export const object = (value: unknown): Json => (value !== null && typeof value === 'object' ? (value as Json) : {});

const basic = ({ user, password }: ServerAddress): string | null =>
  password === undefined ? null : `Basic ${Buffer.from(`${user ?? ''}:${password}`).toString('base64')}`;

/** The answer, or the code of the error: `LC_TIMEOUT`, `ECONNREFUSED`, `NOT_JSON`, `HTTP_401` ... A status such as 503 may have one too. */
export async function askJson(server: ServerAddress, path: string, timeoutMs: number): Promise<Json | string> {
  return (await askJsonWithStatus(server, path, timeoutMs)).json;
}

/** Whether an HTTP status says that the server, or the one behind a proxy, is out of service. */
export const isUnavailable = (status: number): boolean => status >= 502 && status <= 504;

function jsonIn(status: number, body: string): Json | string {
  if (status === 401 || status === 403 || status === 404) return `HTTP_${status}`;
  const otherwise = isUnavailable(status) || status === 500 ? `HTTP_${status}` : 'NOT_JSON';
  const value = parseJson(body);
  return value !== null && typeof value === 'object' ? (value as Json) : otherwise;
}

/** `status` is 0 if there was no answer. */
export async function askJsonWithStatus(
  server: ServerAddress,
  path: string,
  timeoutMs: number,
): Promise<{ readonly status: number; readonly json: Json | string }> {
  const http = new HttpExchange(server, () => timeoutMs, basic(server));
  try {
    const { status, body } = await http.send('GET', path);
    return { status, json: jsonIn(status, body) };
  } catch (error) {
    if (error instanceof Broken) return { status: 0, json: error.code };
    throw error;
  } finally {
    http.close();
  }
}

/** For a resource whose failures have JSON too: any status but a success gives its code. */
export async function askResource(server: ServerAddress, path: string, timeoutMs: number): Promise<Json | string> {
  const { status, json } = await askJsonWithStatus(server, path, timeoutMs);
  return status >= 400 ? `HTTP_${status}` : json;
}
