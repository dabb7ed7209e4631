/**
 * What stands between the processes of an instance and the nodes that it connects to: a NAT, a proxy, a load balancer. It sees each
 * request and its answer, and can hold, reset, close or forget a single connection.
 */

import type { NodeId } from '../../../base/core/index.ts';
import { beginsWithPreface, type Http2Call, HttpRequests, MAIL, type RequestReader, type ServiceRequest } from '../../wire/index.ts';
import { databaseAtPort } from '../databases/databases.ts';
import type { Host } from '../runtime/network/host.ts';
import { inScopeOfCall } from '../runtime/network/http2/call-scopes.ts';
import { answerTo, answerToStranger } from '../runtime/network/kernel.ts';
import { MAIL_PORT } from '../runtime/network/routes.ts';
import type { Segment } from '../runtime/network/segment.ts';
import { SharedSocket } from '../runtime/network/shared-socket.ts';
import { current, type Life } from '../runtime/process/life.ts';
import type { Moment } from './incident.ts';
import { HeldAnswers, MultiplexedCalls, type PassingRequest } from './multiplexed-calls.ts';

/** If its `call` is still open after the answer, the answer is one of several messages of a stream. */
export interface Passage extends PassingRequest {
  readonly route: Route;
  readonly moment: Moment;
  /** 0 before the request. */
  readonly answerBytes: number;
}

export interface MiddleboxListener {
  /** May call `hold` of the route, which then also holds the segment that is passing. */
  passes(passage: Passage): void;
  /** New bytes of a connection, before `passes` hears of them. `followsGap`: they have overtaken earlier ones, which are left out. */
  carries?(route: Route, direction: 'sent' | 'received', data: Buffer, followsGap?: boolean): void;
  /** A connection was refused or reset, or a request went into a dead end. */
  failed(): void;
}

/** The way of segments without a middlebox. */
export interface Wiring {
  readonly life: Life;
  readonly host: () => Host;
  send(to: NodeId, segment: Segment): void;
  deliver(from: NodeId, segment: Segment): void;
}

const CONNECTING: ServiceRequest = { kind: 'connect', statement: '' };
/** The first segment opens the connection. */
const FIRST_DATA = 2;
/** From the middlebox to the process. */
const NEARBY_US = 100;

const bytesOf = ({ data }: Pick<Segment, 'data'>): Buffer => Buffer.from(data.buffer, data.byteOffset, data.length);

/** One connection that the process has opened. Except for `hold`, its methods run within a step of that process. */
export class Route {
  readonly peer: NodeId;
  readonly port: number;
  /** The port of the peer. */
  readonly target: number;
  /** The process or thread that has opened it. */
  readonly opener = current();
  /** A proxy has accepted the connection, and has no server to pass its data to. */
  isDeadEnd = false;
  readonly #wiring: Wiring;
  readonly #listener: MiddleboxListener;
  readonly #reader: RequestReader;
  /** `silent`: segments are dropped. `forgotten`: they are answered with a reset. */
  #state: 'open' | 'silent' | 'forgotten' = 'open';
  /** The latest segment that the process has sent for the first time. */
  #last: Segment;
  #received = 0;
  readonly #unanswered: ServiceRequest[] = [];
  #lastAnswer: Segment | null = null;
  #missesAnswer = false;
  #subscription: ServiceRequest | null = null;
  /** Null unless it speaks HTTP/2. */
  #calls: MultiplexedCalls | null = null;
  #heldAnswers: HeldAnswers | null = null;
  /** The socket of the process, if it speaks HTTP/2. */
  #socket: object | null = null;
  #holds = 0;
  #held: (() => void)[] = [];

  constructor(peer: NodeId, open: Segment, wiring: Wiring, listener: MiddleboxListener) {
    this.peer = peer;
    this.port = open.port;
    this.target = open.target;
    this.#last = { ...open, number: 0 };
    this.#wiring = wiring;
    this.#listener = listener;
    this.#reader = databaseAtPort(open.target)?.createRequestReader() ?? new HttpRequests();
  }

  /** The name of the server at its other end, if that is not the node `peer` itself. */
  get serverName(): string | undefined {
    return this.target === MAIL_PORT ? MAIL : undefined;
  }

  /** The process still has it. */
  get exists(): boolean {
    return this.#wiring.host().connectionFrom(this.port) !== undefined;
  }

  /** It exists, and no fault has broken it. */
  get isIntact(): boolean {
    return this.#state === 'open' && this.exists;
  }

  /** It speaks HTTP/2, and so carries several calls at a time. */
  get isMultiplexed(): boolean {
    return this.#calls !== null;
  }

  get isLoggingIn(): boolean {
    return this.#unanswered.some(({ kind }) => kind === 'connect' || kind === 'login');
  }

  /** The process waits for an answer on it, and not merely for work. */
  get isBusy(): boolean {
    return this.#calls?.isBusy ?? this.#unanswered.some(({ kind }) => kind !== 'job' && kind !== 'subscribe');
  }

  /** The process waits for an answer or a notification on it. */
  get isAwaited(): boolean {
    return this.#unanswered.length > 0 || this.#missesAnswer || this.#subscription !== null || this.#calls?.hasOpenCalls === true;
  }

  /** Runs `work` in the flow that has opened a stream of HTTP/2. Other requests are written in their own flows. */
  inScopeOf<T>(streamId: number | undefined, work: () => T): T {
    return inScopeOfCall(this.#socket, streamId, work);
  }

  belongsTo({ life }: Segment): boolean {
    return life === this.#last.life;
  }

  send(segment: Segment): void {
    if (segment.kind !== 'ack' && segment.number > this.#last.number) {
      this.#last = segment;
      for (const begun of this.#readRequests(segment)) this.inScopeOf(begun.call?.streamId, () => this.#announce('before', begun, 0));
    }
    this.#whenReleased(() => {
      if (this.isDeadEnd && segment.kind === 'data') this.#listener.failed();
      else if (this.#state === 'open') this.#wiring.send(this.peer, segment);
      const answer = this.#state === 'forgotten' ? answerOfStranger(segment) : null;
      if (answer !== null) this.#wiring.life.schedule(NEARBY_US, () => this.#deliver(answer));
    });
  }

  /** The requests that begin with a new segment of the process. */
  #readRequests(segment: Segment): readonly PassingRequest[] {
    if (segment.kind === 'data') {
      if (segment.number === FIRST_DATA && beginsWithPreface(segment.data)) {
        this.#calls = new MultiplexedCalls(this.#received);
        const end = this.#wiring.host().connectionFrom(this.port)?.end ?? null;
        this.#socket = end instanceof SharedSocket ? end.reader : end;
      }
      this.#listener.carries?.(this, 'sent', bytesOf(segment));
      if (this.#calls !== null) return this.#calls.sent(segment.data);
    }
    const request = segment.kind === 'open' ? CONNECTING : segment.kind === 'data' ? this.#reader.read(bytesOf(segment)) : null;
    if (request === null) return [];
    this.#unanswered.push(request);
    if (request.kind === 'subscribe') this.#subscription = request;
    return [{ request }];
  }

  receive(segment: Segment): void {
    const answered = this.#readAnswers(segment);
    if (answered.length > 0) this.#lastAnswer = segment;
    for (const each of answered) this.#announce('after', each, segment.data.length);
    this.#whenReleased(() => {
      const answer = this.#state === 'forgotten' ? answerOfStranger(segment) : null;
      if (answer !== null) this.#wiring.send(this.peer, answer);
      this.#missesAnswer ||= this.#state !== 'open' && answered.length > 0;
      if (this.#state !== 'open') return;
      this.#deliver(segment);
      for (const each of answered) this.#announce('answered', each, segment.data.length);
    });
  }

  /** The requests that a segment of the server answers. */
  #readAnswers(segment: Segment): readonly PassingRequest[] {
    const calls = this.#calls;
    if ((segment.kind !== 'data' && segment.kind !== 'opened') || this.#state !== 'open') return [];
    if (calls !== null)
      return calls.reassemble(segment).flatMap((data) => {
        this.#listener.carries?.(this, 'received', bytesOf({ data }));
        return calls.received(data);
      });
    if (segment.number <= this.#received) return [];
    const followsGap = segment.number > this.#received + 1;
    this.#received = segment.number;
    if (segment.kind === 'data') this.#listener.carries?.(this, 'received', bytesOf(segment), followsGap);
    const request = this.#answered(segment);
    return request === null ? [] : [{ request }];
  }

  /** The request whose answer ends with this segment. What comes unasked belongs to a subscription. */
  #answered(segment: Segment): ServiceRequest | null {
    if (this.#unanswered.length === 0) return this.#subscription;
    const isLast = segment.kind === 'opened' || this.#reader.endsAnswer?.(bytesOf(segment)) !== false;
    return isLast ? (this.#unanswered.shift() as ServiceRequest) : null;
  }

  #announce(moment: Moment, passing: PassingRequest, answerBytes: number): void {
    if (this.#state === 'open' && this.#holds === 0) this.#listener.passes({ route: this, moment, ...passing, answerBytes });
  }

  #deliver(segment: Segment): void {
    if (segment.kind === 'reset' && this.exists) this.#listener.failed();
    this.#wiring.deliver(this.peer, segment);
  }

  #whenReleased(pass: () => void): void {
    if (this.#holds > 0) this.#held.push(pass);
    else pass();
  }

  /** Keeps the segments of both directions until `release`. */
  hold(): void {
    this.#holds++;
  }

  release(): void {
    if (--this.#holds > 0) return;
    // Each is an event of its own, after which the process may have ended.
    for (const pass of this.#held.splice(0)) this.#wiring.life.schedule(0, () => this.#whenReleased(pass));
  }

  /** Keeps only what the server sends for this call. Returns the function that releases it. */
  holdAnswer({ streamId }: Http2Call): () => void {
    const connection = this.#wiring.host().connectionFrom(this.port);
    if (connection?.end != null) this.#heldAnswers ??= new HeldAnswers(connection, connection.end);
    this.#heldAnswers?.hold(streamId);
    return () => this.#heldAnswers?.release(streamId);
  }

  /** Loses what is held. TCP sends it again. */
  dropHeld(): void {
    this.#held = [];
  }

  /** Both ends get a reset. */
  reset(): void {
    this.#forget();
    this.#wiring.host().connectionFrom(this.port)?.abort();
  }

  /** The process reads the end of the stream, without an error. */
  close(): void {
    this.#forget();
    this.#wiring.host().connectionFrom(this.port)?.closeByProxy();
  }

  /** The answer that is held arrives without its last byte, and then the end of the stream. */
  truncate(): void {
    const answer = this.#lastAnswer;
    this.#forget();
    if (answer !== null && answer.data.length > 1) this.#wiring.deliver(this.peer, { ...answer, data: answer.data.subarray(0, -1) });
    this.#wiring.life.schedule(NEARBY_US, () => this.close());
  }

  /** Nothing gets through any more. With `hasArrived`, all that the process has sent so far was acknowledged first. */
  fallSilent(hasArrived: boolean): void {
    this.#state = 'silent';
    if (hasArrived) this.#wiring.deliver(this.peer, answerTo(this.#last, 'ack', this.#last.number));
  }

  /** The peer gives the connection up. The process is told only when it sends something. */
  endSilence(): void {
    if (this.#state === 'silent') this.#forget();
  }

  #forget(): void {
    this.#state = 'forgotten';
    const reset = this.#wiring.host().connectionFrom(this.port)?.resetSegment ?? { ...this.#last, kind: 'reset', number: 0 };
    this.#wiring.send(this.peer, reset);
  }

  probe(): void {
    this.#wiring.host().connectionFrom(this.port)?.probe();
  }
}

/** The last word of a connection that is over is no error. */
const answerOfStranger = (segment: Segment): Segment | null =>
  segment.kind === 'end' ? answerTo(segment, 'ack', segment.number) : answerToStranger(segment);

export class Middlebox {
  readonly #wiring: Wiring;
  readonly #listener: MiddleboxListener;
  /** By the port of the process. */
  readonly #routes = new Map<number, Route>();

  constructor(wiring: Wiring, listener: MiddleboxListener) {
    this.#wiring = wiring;
    this.#listener = listener;
  }

  /** The connections that the process has opened and still has. */
  get routes(): readonly Route[] {
    return [...this.#routes.values()].filter(({ exists }) => exists);
  }

  send(to: NodeId, segment: Segment): void {
    if (segment.kind === 'open' && !this.#routes.has(segment.port))
      this.#routes.set(segment.port, new Route(to, segment, this.#wiring, this.#listener));
    const route = segment.fromOpener ? this.#routeOf(segment) : undefined;
    if (route === undefined) this.#wiring.send(to, segment);
    else route.send(segment);
  }

  receive(from: NodeId, segment: Segment): void {
    const route = segment.fromOpener ? undefined : this.#routeOf(segment);
    if (route === undefined) this.#wiring.deliver(from, segment);
    else route.receive(segment);
  }

  /** Undefined if the segment belongs to a connection of an earlier process. */
  #routeOf(segment: Segment): Route | undefined {
    const route = this.#routes.get(segment.port);
    return route?.belongsTo(segment) === true ? route : undefined;
  }
}
