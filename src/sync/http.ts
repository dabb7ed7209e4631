/** Exchanges over HTTP: a device asks when it wants to, and the server needs nothing but this one address. */
import { LightconeError } from '../core/index.ts';
import type { Connects } from './connects.ts';
import { exchange } from './exchange.ts';

export interface HttpOptions {
  /** Additional HTTP headers, for example for a login. */
  readonly headers?: { readonly [name: string]: string };
  readonly signal?: AbortSignal;
}

/**
 * Exchanges changes with a server that uses `answerHttp`. Throws LC_ENVIRONMENT if the server cannot be reached, and LC_DELTA if
 * it refuses. It is safe to try again.
 */
export async function exchangeOverHttp(url: string, store: Connects, { headers = {}, signal }: HttpOptions = {}): Promise<void> {
  await exchange(store, async (question) => {
    const options = {
      method: 'POST',
      body: question as Uint8Array<ArrayBuffer>,
      headers: { ...headers, 'content-type': 'application/octet-stream' },
    };
    const answer = await fetch(url, signal === undefined ? options : { ...options, signal }).catch((error: unknown) => {
      const { cause, message } = error as Error;
      const why = cause instanceof Error && cause.message !== '' ? cause.message : message;
      throw new LightconeError('LC_ENVIRONMENT', `${shown(url)} cannot be reached: ${why}`, {}, error);
    });
    if (answer.ok) return new Uint8Array(await answer.arrayBuffer());
    const said = (await answer.text()).slice(0, 200);
    throw new LightconeError(answer.status === 422 ? 'LC_DELTA' : 'LC_ENVIRONMENT', `${shown(url)} answers ${answer.status}: ${said}`, {
      status: answer.status,
    });
  });
}

/** Without what may be secret. */
function shown(url: string): string {
  if (!URL.canParse(url)) return 'the address';
  const { origin, pathname } = new URL(url);
  return `${origin}${pathname}`;
}
