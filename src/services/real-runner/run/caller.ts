/** One call of an operation. Its requests wait at a gate, so that a schedule can order them, whatever the HTTP client. */
import { isError, LightconeError, type Random } from '../../../base/core/index.ts';
import type { Json } from '../../database-changes/index.ts';
import {
  type Answer,
  Choices,
  type GatedClient,
  type OperationCall,
  plainValue,
  type RecordedRequest,
  type Turn,
} from '../../experiments/index.ts';
import { statusOfCode } from '../../wire/index.ts';
import { type HttpRequest, type HttpResponse, parseBody, sendTo, textOfRequest } from '../network/http-messages.ts';
import type { Instance } from './instance.ts';

/** Of the requests of one call, only so much is kept. */
const LONGEST_REQUEST = 4000;
const TIMEOUT_TICK_MS = 100;
/** While the services compute, the timeout runs this much slower. */
export const PATIENCE = 10;

export interface CallerParts {
  readonly timeoutMs: number;
  /** Runs the operation. */
  perform(random: Random): unknown;
  /** The instance that comes so many places after this one in its service. */
  instanceAfter(instance: Instance, offset: number): Instance;
  isComputing(): boolean;
  /** Reads the services' date. */
  dateMs(): number;
  /** Something has happened that a schedule may wait for. */
  changed(): void;
  /** Ends the search. */
  fail(error: LightconeError): void;
}

interface Exchange extends RecordedRequest {
  readonly request: HttpRequest;
  readonly instance: Instance;
  readonly response: { status: number | null };
  /** The response to a repetition that was sent together with it. */
  twin?: Promise<HttpResponse | null>;
}

/** A response of `fetch`, or of another HTTP client. */
type AnyResponse = Partial<Response> & { readonly data?: unknown };

const isPage = (type: unknown): boolean => /html/.test(String(type));

/** `fetch` names the cause, such as ECONNREFUSED, one level below. */
function codeOf(error: unknown): string {
  const { cause, code } = Object(error) as { readonly cause?: { readonly code?: unknown }; readonly code?: unknown };
  return [cause?.code, code].find((each) => typeof each === 'string') ?? String(error);
}

export class Caller implements GatedClient {
  answer: Answer | null = null;
  sent = 0;
  readonly recordedRequests: Exchange[] = [];
  /** It has got a page of HTML, whose text is not compared. */
  hasGotPage = false;
  /** The services' date when the latest request was sent. */
  sentAtMs = 0;
  readonly #call: OperationCall;
  readonly #parts: CallerParts;
  readonly #random: Choices;
  readonly #timer: NodeJS.Timeout;
  #allowed = 0;
  #loses: Turn['loses'];
  #waiting: (() => void)[] = [];
  readonly #open = new Set<Promise<unknown>>();
  /** Null after a request that has failed. */
  #latest: HttpResponse | null = null;
  /** Where the latest redirect has led, without the host. */
  #location: string | undefined;
  #startMs: number | null = null;
  #waitedMs = 0;

  /** Starts the operation. Its first request waits for `allow`. */
  constructor(call: OperationCall, parts: CallerParts) {
    this.#call = call;
    this.#parts = parts;
    this.#random = new Choices(call.variant, call.variation);
    this.#timer = setInterval(() => this.#watchTimeout(), TIMEOUT_TICK_MS).unref();
    void this.#perform();
  }

  get isAtRest(): boolean {
    return this.answer !== null || (this.#waiting.length > 0 && this.sent >= this.#allowed && this.#open.size === 0);
  }

  get hasOpenRequest(): boolean {
    return this.#open.size > 0;
  }

  /** Whether the call's latest request got an error status or no answer. */
  get hasFailedRequest(): boolean {
    return (this.#latest?.status ?? 500) >= 400;
  }

  /** Its own code runs, and may be about to send a request. */
  get isBetweenRequests(): boolean {
    return this.answer === null && this.#waiting.length === 0 && this.#open.size === 0;
  }

  allow(requests = Number.POSITIVE_INFINITY, loses?: Turn['loses']): void {
    this.#allowed = this.sent + requests;
    this.#loses = loses;
    this.#waitedMs = 0;
    for (const wake of this.#waiting.splice(0)) wake();
  }

  repeat(index: number, options: { instance: number; releasesOriginal: boolean }, onEnd: (status: number | null) => void): void {
    const original = this.recordedRequests[index] as Exchange;
    const delivery = sendTo(this.#parts.instanceAfter(original.instance, options.instance), original.request, {
      operation: this.#call.operation,
      call: `${this.#call.id} again`,
    });
    if (original.response.status === null) original.twin = delivery;
    if (options.releasesOriginal) this.allow(1);
    void delivery.then((response) => {
      onEnd(response?.status ?? null);
      this.#parts.changed();
    });
  }

  /** Takes a request of the operation. Resolves with null if it fails. */
  async send(request: HttpRequest, instance: Instance): Promise<HttpResponse | null> {
    const message = { line: `${request.method} ${request.path}`, body: request.body.toString('latin1'), isComplete: true };
    const exchange: Exchange = { index: this.recordedRequests.length, message, response: { status: null }, request, instance };
    this.recordedRequests.push(exchange);
    while (this.sent >= this.#allowed && this.#loses === undefined && this.answer === null)
      await new Promise<void>((wake) => {
        this.#waiting.push(wake);
        this.#parts.changed();
      });
    this.#latest = null;
    const isLast = this.#loses !== undefined && this.sent + 1 >= this.#allowed;
    if (this.answer !== null || (isLast && (this.#loses === 'request' || this.sent >= this.#allowed))) return null;
    this.#startMs ??= performance.now();
    this.sent++;
    this.sentAtMs = this.#parts.dateMs();
    const delivery = this.#deliver(exchange, isLast);
    this.#open.add(delivery);
    this.#latest = await delivery;
    this.#open.delete(delivery);
    this.#parts.changed();
    return this.#latest;
  }

  async #deliver(exchange: Exchange, isLost: boolean): Promise<HttpResponse | null> {
    const own = await sendTo(exchange.instance, exchange.request, { operation: this.#call.operation, call: String(this.#call.id) });
    exchange.response.status = own?.status ?? null;
    if (own?.headers.location !== undefined && own.status >= 300) this.#location = own.headers.location.replace(/^\w+:\/\/[^/]*/, '');
    this.hasGotPage ||= isPage(own?.headers['content-type']) && own?.body.length !== 0;
    if (isLost) return null;
    // The sender of a repeated request goes on with the answer of the delivery that was handled.
    const twin = (own?.status ?? 0) >= 400 ? await exchange.twin : null;
    return twin && twin.status < 400 ? twin : own;
  }

  /** Skipped time counts towards the call's duration and timeout. */
  noteSkipped(ms: number): void {
    if (this.#startMs !== null) this.#startMs -= ms;
    this.#watchTimeout(ms);
  }

  #watchTimeout(skippedMs?: number): void {
    if (!this.isAtRest) this.#waitedMs += skippedMs ?? TIMEOUT_TICK_MS / (this.#parts.isComputing() ? PATIENCE : 1);
    if (this.#waitedMs > this.#parts.timeoutMs) this.#end(null, 'LC_TIMEOUT');
  }

  async #perform(): Promise<void> {
    const statusError = (status = this.#latest?.status ?? 0): string | null => (status >= 400 ? `HTTP_${status}` : null);
    try {
      const result = (await this.#parts.perform(this.#random)) as AnyResponse | null | undefined;
      if (isError(result)) throw result;
      if (typeof result?.text === 'function' && result.status !== undefined) {
        const value = result.bodyUsed || isPage(result.headers?.get('content-type')) ? null : parseBody(await result.text());
        return this.#end(value, statusError(result.status));
      }
      const hasFailedRequest = this.recordedRequests.length > 0 && this.#latest === null && this.#open.size === 0;
      await Promise.all(this.#open);
      this.#end(result?.headers === undefined ? result : null, hasFailedRequest ? 'ECONNRESET' : statusError());
    } catch (error) {
      const isOfSql = error instanceof Error && 'severity' in error && codeOf(error).startsWith('42');
      if (error instanceof ReferenceError || isOfSql)
        this.#parts.fail(new LightconeError('LC_USAGE', `the operation ${this.#call.operation} has a mistake: ${String(error)}`));
      // As from `recording.beforeSend`.
      if (error instanceof LightconeError && error.data.request !== undefined) this.#parts.fail(error);
      this.#end(null, statusError() ?? codeOf(error));
    }
  }

  /** What the operation has returned. Where that says nothing, the body that arrived last. A form tells its result by a redirect. */
  #bodyOf(value: unknown): Json {
    const latest = this.#latest;
    const body =
      plainValue(value) ?? (latest === null || isPage(latest.headers['content-type']) ? null : plainValue(parseBody(latest.body)));
    return this.#location === undefined || (typeof body === 'object' && body !== null) ? body : { location: this.#location, body };
  }

  #end(value: unknown, error: string | null): void {
    if (this.answer !== null) return;
    clearInterval(this.#timer);
    const { draws, listLengths } = this.#random;
    const withoutHost = ({
      request: {
        headers: { host: _, ...headers },
        ...rest
      },
    }: Exchange): string => textOfRequest({ ...rest, headers });
    this.answer = {
      id: this.#call.id,
      ok: error === null,
      status: error === null ? (this.#latest?.status ?? 200) : statusOfCode(error),
      body: this.#bodyOf(value),
      error,
      requests: this.recordedRequests.map((exchange) => withoutHost(exchange).slice(0, LONGEST_REQUEST)),
      hasChoices: draws > 0,
      ...(listLengths.length > 0 && { listLengths }),
      durationMs: performance.now() - (this.#startMs ?? performance.now()),
    };
    for (const wake of this.#waiting.splice(0)) wake();
    this.#parts.changed();
  }
}
