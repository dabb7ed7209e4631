/** A client process that runs one call at a time. Its requests wait at a gate, so that a schedule can order them, whatever the HTTP client. */

import { getOrCreate, Random } from '../../../../base/core/index.ts';
import type { Json } from '../../../database-changes/index.ts';
import type { CheckedOperations, Queries } from '../../../definition/index.ts';
import {
  type Answer,
  Choices,
  type GatedClient,
  type OpenRequest,
  type OperationCall,
  plainValue,
  type Turn,
} from '../../../experiments/index.ts';
import { asUtf8, bodyInWords, type Http2Call, HttpMessage, HttpReader, requestLineOf, statusOfCode } from '../../../wire/index.ts';
import { databaseAtPort } from '../../databases/databases.ts';
import { createQueries } from '../../databases/queries.ts';
import { Middlebox, type Passage, type Route, type Wiring } from '../../faults/middlebox.ts';
import { parseBody } from '../../runtime/network/stubbed-host.ts';
import type { Life, Scheduled } from '../../runtime/process/life.ts';
import { attemptOperation, type Ending } from '../operations/attempt.ts';
import { giveAnswerOfFirstHandled } from '../redelivery/first-answer.ts';
import { Repeater } from '../redelivery/repeater.ts';
import { type SentRequest, SentRequests } from '../redelivery/sent-requests.ts';
import type { RunOfProgram } from '../run-of-program.ts';
import type { ClientView } from './instances.ts';

export interface CallerParts {
  readonly program: CheckedOperations;
  readonly run: RunOfProgram;
  /** Makes the node of this process step. */
  wake(): void;
  /** Something has happened that a schedule may wait for. */
  changed(): void;
}

export interface CallOptions {
  streamName(use: string): string;
  readonly state: unknown;
  /** Is added to the client's timeout. */
  readonly delayMs: number;
}

/** Of the requests of one call, only so much is kept. */
const LONGEST_REQUEST = 4000;
const LONGEST_RESPONSE = 1_000_000;
/** These name the instance, or depend on the time. */
const VARYING_HEADER = /^(:.*|grpc-timeout|connect-timeout-ms)$/;

/** In the form of HTTP/1, which the comparison reads. */
function textOfCall(call: Http2Call): string {
  const headers = [...call.request.headers].flatMap(([name, value]) => (VARYING_HEADER.test(name) ? [] : `${name}: ${value}\r\n`));
  return `${requestLineOf(call)} HTTP/2\r\n${headers.join('')}\r\n${bodyInWords(call.request)}`;
}

export class Caller implements ClientView, GatedClient {
  readonly middlebox: Middlebox;
  streamName: ClientView['streamName'] = null;
  call: string | undefined;
  answer: Answer | null = null;
  sent = 0;
  #sentRequests = new SentRequests(() => false);
  readonly #repeater: Repeater;
  readonly #parts: CallerParts;
  readonly #life: Life;
  readonly #queries: Queries;
  #isRunning = false;
  #worker = 0;
  #allowed = 0;
  #loses: Turn['loses'];
  #waiting: Route[] = [];
  readonly #open = new Set<Route>();
  /** The calls of HTTP/2 that pass the gate together are one request. */
  #requests: (string | Http2Call[])[] = [];
  readonly #readers = new Map<Route, HttpReader>();
  /** The response of HTTP/1 that began last, or the latest call of HTTP/2. Null if something else was sent after that. */
  #latest: HttpMessage | Http2Call | null = null;
  /** The unanswered request of `prepare` or of a replay, which pass no gate. */
  #ungated: Passage['request'] | null = null;
  #restartTimeout = (): void => undefined;

  constructor(parts: CallerParts, wiring: Wiring) {
    this.#parts = parts;
    this.#life = wiring.life;
    this.#queries = createQueries(parts.program);
    this.#repeater = new Repeater(wiring.life, parts.run, parts.program.timeoutMs);
    this.middlebox = new Middlebox(wiring, {
      passes: (passage) => this.#passes(passage),
      carries: (route, direction, data) => {
        if (!this.#isRunning || this.#repeater.owns(route)) return;
        this.#sentRequests.add(route, direction, data);
        if (!route.isMultiplexed) this.#noteBytes(route, direction, data);
      },
      failed: () => undefined,
    });
  }

  get hasOpenRequest(): boolean {
    return this.#open.size > 0 || this.#repeater.hasOpenRequest;
  }

  get openRequest(): OpenRequest | null {
    const [requests, sent, ungated] = [this.#requests, this.sent, this.#ungated];
    if (ungated !== null && !this.#isRunning) return { hasEnded: () => this.#ungated !== ungated };
    return this.hasOpenRequest ? { hasEnded: () => !this.hasOpenRequest || this.#requests !== requests || this.sent !== sent } : null;
  }

  get recordedRequests(): readonly SentRequest[] {
    return this.#sentRequests.all;
  }

  get isAtRest(): boolean {
    return this.answer !== null || (this.#waiting.length > 0 && this.sent >= this.#allowed && this.#open.size === 0);
  }

  workerFor(port: number): number {
    return this.#worker + this.#repeater.workerOffsetOf(port);
  }

  /** A connection stays with its worker. */
  #moveToWorker(worker: number): void {
    if (worker !== this.#worker) this.#closeConnections();
    this.#worker = worker;
  }

  /** Starts the operation. Its first request waits for `allow`. */
  begin(call: OperationCall, options: CallOptions): void {
    this.streamName = options.streamName;
    this.call = String(call.id);
    this.answer = null;
    this.#isRunning = true;
    this.#moveToWorker(Math.floor(call.instance / this.#parts.run.frontUrls.length));
    this.sent = 0;
    this.#allowed = 0;
    this.#loses = undefined;
    this.#requests = [];
    this.#readers.clear();
    this.#latest = null;
    const { program, run, changed } = this.#parts;
    const isRecorded = program.atLeastOnce.includes(call.operation);
    this.#sentRequests = new SentRequests((node) => isRecorded && run.isInstance(node), { completed: changed });
    this.#within(() => void this.#perform(call, options));
  }

  allow(requests = Number.POSITIVE_INFINITY, loses?: Turn['loses']): void {
    this.#allowed = this.sent + requests;
    this.#loses = loses;
    this.#within(() => {
      this.#restartTimeout();
      for (const route of this.#waiting.splice(0)) this.#atGate(route);
    });
  }

  repeat(index: number, options: { instance: number; releasesOriginal: boolean }, onEnd: (status: number | null) => void): void {
    const request = this.recordedRequests[index] as SentRequest;
    const { instance, releasesOriginal } = options;
    this.#within(() => {
      const delivery = this.#repeater.repeat(request, { instance, ...(releasesOriginal && { onConnected: () => this.allow(1) }) });
      if (request.response.status === null) giveAnswerOfFirstHandled(this.#life, request, delivery, this.#parts.program.timeoutMs / 2);
      void delivery.then((ended) => {
        onEnd(ended.response.status);
        this.#parts.changed();
      });
    });
  }

  /** Ends the connections, because a server closes one that is idle even while a request waits at the gate. */
  hangUp(): void {
    this.streamName = null;
    this.#closeConnections();
  }

  #closeConnections(): void {
    this.#within(() => {
      for (const route of this.middlebox.routes) if (databaseAtPort(route.target) === undefined) route.close();
    });
  }

  #within(work: () => void): void {
    this.#life.schedule(0, work);
    this.#parts.wake();
  }

  /** What the operation has returned. Where that says nothing, as with the response of another HTTP client, the body that arrived last. */
  #bodyOf(value: unknown): Json {
    const { headers, data, body } = Object(value) as { readonly headers?: unknown; readonly data?: unknown; readonly body?: unknown };
    const own = plainValue(headers === undefined ? value : (data ?? (typeof body === 'string' ? parseBody(body) : null)));
    if (own !== null || this.#latest === null) return own;
    return plainValue(parseBody(this.#latest instanceof HttpMessage ? asUtf8(this.#latest.body) : bodyInWords(this.#latest.response)));
  }

  /** Bytes that are not HTTP, such as a query of a database, count as a part of the request before them. */
  #noteBytes(route: Route, direction: 'sent' | 'received', data: Buffer): void {
    const reader = getOrCreate(this.#readers, route, () => new HttpReader(LONGEST_RESPONSE));
    const begun = reader[direction](data).findLast(({ isFirst }) => isFirst);
    if (direction === 'received') {
      this.#latest = begun?.response ?? this.#latest;
      return;
    }
    this.#latest = null;
    const text = data.toString('latin1', 0, LONGEST_REQUEST);
    if (begun !== undefined || typeof this.#requests.at(-1) !== 'string') this.#requests.push(text.replace(/^host: .*\r\n/im, ''));
    else this.#requests.push(`${this.#requests.pop()}${text}`.slice(0, LONGEST_REQUEST));
  }

  /** Returns true if the call passes with an earlier one. Holding it would also hold the answer to that one. */
  #noteCall(route: Route, call: Http2Call): boolean {
    const earlier = this.#open.has(route) ? this.#requests.findLast((request) => typeof request !== 'string') : undefined;
    if (earlier === undefined) this.#requests.push([call]);
    else earlier.push(call);
    this.#latest = call;
    return earlier !== undefined;
  }

  #passes({ route, moment, request, call }: Passage): void {
    if (!this.#isRunning) this.#ungated = moment === 'before' ? request : null;
    if (request.kind === 'connect' || request.kind === 'login' || !this.#isRunning || this.#repeater.owns(route)) return;
    if (call !== undefined && (moment === 'before' ? this.#noteCall(route, call) : call.end === null)) return;
    if (moment === 'before') {
      route.hold();
      this.#atGate(route);
    } else if (moment === 'answered') {
      if (call === undefined || !route.isAwaited) this.#open.delete(route);
    } else if (this.#loses === 'answer' && this.sent >= this.#allowed) {
      route.hold();
      this.#break(route);
    }
    if (this.isAtRest) this.#parts.changed();
  }

  /** `route` is held. */
  #atGate(route: Route): void {
    const lastToPass = this.#loses === 'request' ? this.#allowed - 1 : this.#allowed;
    if (this.sent < lastToPass) {
      this.sent++;
      this.#open.add(route);
      route.release();
    } else if (this.#loses === undefined) this.#waiting.push(route);
    else this.#break(route);
  }

  #break(route: Route): void {
    this.#open.delete(route);
    this.#life.schedule(0, () => {
      route.reset();
      route.release();
    });
  }

  async #perform(
    { operation: name, id, variant, variation, instance }: OperationCall,
    { streamName, state, delayMs }: CallOptions,
  ): Promise<void> {
    const { program, run } = this.#parts;
    const life = this.#life;
    const { frontUrls, urls } = run;
    const random = new Choices(variant, variation);
    // A retry draws the same idempotency key.
    const stream = new Random(0, 'client', streamName('client'));
    life.requestRandom = () => stream;
    const context = {
      ...this.#queries,
      url: frontUrls[instance % frontUrls.length] as string,
      urls,
      state,
      mail: run.mail.mailbox,
      round: 1,
      id,
      random,
    };
    const [seen, abort] = [[] as number[], new AbortController()];
    let startUs = life.nowUs;
    let timeout: Scheduled | null = null;
    const { value, error: code } = await new Promise<Ending>((resolve) => {
      this.#restartTimeout = () => {
        if (this.sent === 0) startUs = life.nowUs;
        if (timeout !== null) timeout.run = null;
        timeout = life.schedule((program.timeoutMs + delayMs) * 1000, () => {
          if (this.answer !== null) return;
          if (this.isAtRest) return this.#restartTimeout();
          resolve({ value: undefined, error: 'LC_TIMEOUT' });
          abort.abort();
        });
      };
      this.#restartTimeout();
      void attemptOperation(name, { seen, started: [], signal: abort.signal }, () => program.operations[name]?.(context)).then(resolve);
    });
    this.#isRunning = false;
    this.#open.clear();
    for (const route of this.#waiting.splice(0)) this.#break(route);
    // Other clients than `fetch` throw an error of their own for a status.
    const status = this.#latest instanceof HttpMessage ? (this.#latest.status ?? 0) : 0;
    const error = code !== null && code !== 'LC_TIMEOUT' && status >= 400 && status < 600 ? `HTTP_${status}` : code;
    this.answer = {
      id,
      ok: error === null,
      status: error === null ? (seen.at(-1) ?? (program.recording !== undefined && status > 0 ? status : 200)) : statusOfCode(error),
      body: this.#bodyOf(value),
      error,
      requests: this.#requests.map((each) => (typeof each === 'string' ? each : each.map(textOfCall).join().slice(0, LONGEST_REQUEST))),
      hasChoices: random.draws > 0,
      ...(random.listLengths.length > 0 && { listLengths: random.listLengths }),
      durationMs: (life.nowUs - startUs) / 1000,
    };
    this.#parts.changed();
  }
}
