/** One question to one server that answers in JSON over HTTP, for observers. */
import { Broken, HttpExchange } from '../systems/index.ts';
import type { ServerAddress } from './server-address.ts';

export type Json = { readonly [field: string]: unknown };

export const object = (value: unknown): Json => (value !== null && typeof value === 'object' ? (value as Json) : {});

const basic = ({ user, password }: ServerAddress): string | null =>
  password === undefined ? null : `Basic ${Buffer.from(`${user ?? ''}:${password}`).toString('base64')}`;

/** The answer, or the code of the error: `LC_TIMEOUT`, `ECONNREFUSED`, `NOT_JSON`, `HTTP_401` ... A status such as 503 may have one too. */
export async function askJson(server: ServerAddress, path: string, timeoutMs: number): Promise<Json | string> {
  const http = new HttpExchange(server, () => timeoutMs, basic(server));
  try {
    const { status, body } = await http.send('GET', path);
    if (status === 401 || status === 403 || status === 404) return `HTTP_${status}`;
    const value: unknown = JSON.parse(body);
    return value !== null && typeof value === 'object' ? (value as Json) : 'NOT_JSON';
  } catch (error) {
    if (error instanceof SyntaxError) return 'NOT_JSON';
    if (error instanceof Broken) return error.code;
    throw error;
  } finally {
    http.close();
  }
}
