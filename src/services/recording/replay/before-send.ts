/** The hook `recording.beforeSend`, with which a definition signs a replayed request again or computes a one-time code. */
import { isObject, LightconeError } from '../../../base/core/index.ts';
import { listHeaders, type RequestMessage } from '../entry.ts';

/** A recorded request, with the ids, tokens and cookies of this replay. */
interface OutgoingRequest {
  /** As in the recording. */
  readonly name: string;
  readonly method: string;
  /** With the query. */
  path: string;
  /** Names are in lower case. */
  headers: { [name: string]: string };
  body: string;
}

interface SendContext {
  /** The bodies of the answers that this replay has got so far, by the names of their requests. */
  readonly answers: { readonly [name: string]: string };
  /** The value that the service gets for a variable. */
  env(name: string): string | undefined;
}

/** Changes the request in place. */
export type BeforeSend = (request: OutgoingRequest, context: SendContext) => void | Promise<void>;

/** Rejects with LC_USAGE. */
export type SendHook = (name: string, message: RequestMessage, answers: ReadonlyMap<string, string>) => Promise<RequestMessage>;

/** `lookUp` returns the values of a variable, the likeliest first. */
export const createSendHook =
  (beforeSend: BeforeSend, lookUp: (name: string) => readonly string[]): SendHook =>
  async (name, message, answers) => {
    const request = { name, method: message.method, path: message.path, headers: Object.fromEntries(message.headers), body: message.body };
    try {
      const result: unknown = await beforeSend(request, { answers: Object.fromEntries(answers), env: (variable) => lookUp(variable)[0] });
      if (isObject(result) && result !== request) throw new TypeError('it must change the request in place, and not return another');
      const { path, body } = request;
      if (typeof path !== 'string' || typeof body !== 'string') throw new TypeError('`path` and `body` must stay strings');
      // A header that was set in another case replaces the recorded header.
      return { ...message, path, body, headers: [...new Map(listHeaders(request.headers))] };
    } catch (error) {
      throw new LightconeError('LC_USAGE', `\`recording.beforeSend\` failed for ${name}: ${String(error)}`, { request: name }, error);
    }
  };
