/** Exchanges over HTTP: a device asks when it wants to, and the server needs nothing but this one address. */
import { checkFields, hideSecrets, LightconeError, type OptionFields, percentDecode } from '../../base/core/index.ts';
import { joinBytes } from './chunks.ts';
import type { Connects } from './connects.ts';
import { describeError, redactUrls } from './errors.ts';
import { exchange, withPartialAnswer } from './exchange.ts';
import { CORRECT_CLOCK } from './refusals.ts';

export interface HttpOptions {
  /** Additional HTTP headers, for example for a login. */
  readonly headers?: { readonly [name: string]: string };
  readonly signal?: AbortSignal;
}

const HTTP_FIELDS: OptionFields<HttpOptions> = { headers: { otherNames: ['authorization', 'cookie'] }, signal: 'warn' };

/**
 * Exchanges changes with a server that uses `answerHttp`. Throws LC_ENVIRONMENT if the server cannot be reached, LC_CLOCK if
 * the clocks are too far apart, and LC_DELTA for any other refusal. It is safe to try again.
 * Errors show neither the login and query of the URL nor the values of `headers`.
 */
export async function exchangeOverHttp(url: string, store: Connects, options: HttpOptions = {}): Promise<void> {
  checkFields('exchangeOverHttp', options, HTTP_FIELDS);
  const { headers = {}, signal } = options;
  // In a browser the URL may be relative.
  const base = (globalThis as { readonly location?: { readonly href: string } }).location?.href;
  if (!URL.canParse(url, base)) throw new LightconeError('LC_ENVIRONMENT', 'the address cannot be reached: it is not a valid URL');
  const address = new URL(url, base);
  const shown = /^https?:$/.test(address.protocol) ? `${address.origin}${address.pathname}` : 'the address';
  const login = basicLogin(address);
  const redact = redactor(address, [...Object.values(headers), ...Object.values(login)]);
  let credentials: 'same-origin' | 'include' = 'same-origin';
  const post = (question: Uint8Array): Promise<Response> =>
    fetch('authorization' in login ? withoutLogin(address) : url, {
      method: 'POST',
      body: question as Uint8Array<ArrayBuffer>,
      headers: { ...login, ...headers, 'content-type': 'application/octet-stream' },
      signal: signal ?? null,
      credentials,
    });
  await exchange(store, async (question) => {
    let status = 0;
    const parts: Uint8Array[] = [];
    try {
      let answer = await post(question);
      // Cookies go to another origin only on demand: with them, a browser hides the answers of a server that allows all origins.
      if (answer.type === 'cors' && credentials !== 'include' && [401, 403].includes(answer.status)) {
        credentials = 'include';
        answer = await post(question).catch(() => answer);
      }
      status = answer.status;
      await readBody(answer, parts);
    } catch (error) {
      const { cause } = (error ?? {}) as Error;
      const why = redact(describeError(cause instanceof Error && cause.message !== '' ? cause : error));
      // Other causes may quote the URL or a header.
      const isSafe = signal?.aborted === true || (address.search === '' && redact(String(error)) === String(error));
      const failure = new LightconeError('LC_ENVIRONMENT', `${shown} cannot be reached: ${why}`, {}, isSafe ? error : undefined);
      throw status === 200 ? withPartialAnswer(failure, joinBytes(parts)) : failure;
    }
    const body = joinBytes(parts);
    if (status >= 200 && status < 300) return body;
    const said = redact(new TextDecoder().decode(body.subarray(0, 16_384))).slice(0, 200);
    if (status === 422 && said.startsWith('LC_CLOCK:'))
      throw new LightconeError('LC_CLOCK', `${shown} answers ${status}: ${said}; ${CORRECT_CLOCK}`, { status });
    throw new LightconeError(status === 422 ? 'LC_DELTA' : 'LC_ENVIRONMENT', `${shown} answers ${status}: ${said}`, { status });
  });
}

/** Adds to `parts` as the bytes arrive, so that they are kept if the connection breaks. */
async function readBody(answer: Response, parts: Uint8Array[]): Promise<void> {
  const reader = answer.body?.getReader();
  if (reader === undefined) parts.push(new Uint8Array(await answer.arrayBuffer()));
  else for (let next = await reader.read(); !next.done; next = await reader.read()) parts.push(next.value);
}

/** `fetch` refuses a URL with a login, so the login becomes a header (RFC 7617). */
function basicLogin({ username, password }: URL): { readonly [name: string]: string } {
  if (username === '' && password === '') return {};
  const bytes = new TextEncoder().encode(`${percentDecode(username)}:${percentDecode(password)}`);
  return { authorization: `Basic ${btoa(String.fromCharCode(...bytes))}` };
}

const withoutLogin = (address: URL): string => Object.assign(new URL(address), { username: '', password: '' }).href;

/** Error pages often repeat the request. Parts of fewer than four characters would match ordinary words. */
function redactor({ username, password, search, searchParams }: URL, headerValues: readonly string[]): (text: string) => string {
  const parts = [username, password, search, ...search.slice(1).split(/[&=]/), ...headerValues.flatMap((value) => value.split(/\s+/))];
  const secrets = [...parts, ...parts.map(percentDecode), ...searchParams.values()].filter(({ length }) => length >= 4);
  return (text) => hideSecrets(redactUrls(text), { known: secrets });
}
