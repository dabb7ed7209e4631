/**
 * Sends requests to a cluster: chooses the member, logs in, retries and fails over. A write is sent again only if the
 * earlier attempt certainly had no effect, or if the request is built so that it can apply only once.
 */

import { LightconeError } from '../../../base/core/index.ts';
import { clearTimeout, performance, setTimeout } from '../../../base/node/real-time.ts';
import { type ByteString, etcdErrors, type Method, methods, type ResponseHeader } from '../messages/index.ts';
import { Admission } from './admission.ts';
import type { Call } from './call.ts';
import { ClusterCheck } from './cluster-check.ts';
import { Connection } from './connection.ts';
import { AttemptFailed, broken, type Failure } from './failure.ts';
import { MAX_MS, type Settings } from './options.ts';
import { backoffMs, childController, onAbort, pause } from './signals.ts';

export interface RequestOptions {
  /** A `repeatable` write does no harm if it arrives twice. */
  readonly kind: 'read' | 'repeatable' | 'write';
  readonly local?: boolean | undefined;
  /** It does not wait for other requests. */
  readonly isUrgent?: boolean | undefined;
  readonly signal?: AbortSignal | undefined;
  readonly timeoutMs?: number | undefined;
  /** The time after which a read or a repeatable write is tried at the next member. It doubles with each round. */
  readonly attemptMs?: number | undefined;
}

export interface Reply<Response> {
  readonly response: Response;
  readonly clusterId: bigint;
  readonly revision: number;
  readonly term: number;
  /** When the answered attempt was sent, by `performance.now()`. */
  readonly sentAt: number;
  /** An earlier attempt may have been applied. */
  readonly isRepeat: boolean;
}

export interface OpenStream<Request extends object, Response extends object> {
  readonly call: Call<Request, Response>;
  /** Makes the next request avoid the cause: it goes to another member, or logs in again. */
  report(failure: Failure): void;
}

type Answered = { readonly header?: ResponseHeader | undefined };

/** One attempt: opens a call, and reads its answer. */
type Perform<Response> = (open: <In extends object, Out extends object>(method: Method<In, Out>) => Call<In, Out>) => Promise<Response>;

/** After so many new tokens in one request, the server is taken to refuse the user. */
const MAX_LOGINS = 5;
const PROBES_PER_WATCH_CHECK = 3;
const NO_ANSWER = 'no answer in time';
const DONE = Symbol('done');

export const closedError = (): LightconeError => new LightconeError('LC_CLOSED', 'the client of the store is closed');

function untilAborted<T>(promise: Promise<T>, signal: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const remove = onAbort(signal, () => reject(new AttemptFailed(broken(NO_ANSWER, false))));
    promise.then(resolve, reject).finally(remove);
  });
}

export class Transport {
  readonly settings: Settings;
  readonly #closer = childController();
  readonly #clusters: ClusterCheck;
  readonly #admission = new Admission();
  readonly #current = new Map<string, Connection>();
  /** Also those that are replaced and still finish their calls. */
  readonly #connections = new Set<Connection>();
  readonly #logins = new Map<Connection, Promise<void>>();
  /** The open watches, each with a key that the user may read. */
  readonly #watches = new Map<Pick<Call<object, object>, 'cancel'>, { readonly connection: Connection; readonly key: ByteString }>();
  #watchCheck: NodeJS.Timeout | undefined;
  /** Is told of every answer. */
  onReply: (reply: Reply<object>) => void = () => {};
  #index = 0;
  /** Null: a login is due. Undefined: the server needs none. */
  #token: string | null | undefined;
  /**
   * etcd's simple token names a position in the log, and a member that has not reached it does not answer at all. After a restore
   * that lasts, so the token is replaced after a reconnection or a time-out. A login needs a quorum, so local reads do not wait for it.
   */
  #isTokenInDoubt = false;

  constructor(settings: Settings) {
    this.settings = settings;
    this.#clusters = new ClusterCheck(settings);
    this.#token = settings.login === undefined ? undefined : null;
  }

  request<Request extends object, Response extends Answered>(
    method: Method<Request, Response>,
    request: Request,
    options: RequestOptions,
  ): Promise<Reply<Response>> {
    return this.#retry(options, (open) => {
      const call = open(method);
      call.send(request, true);
      return call.single();
    });
  }

  /** Like `request`, for a stream that answers each of several requests. */
  exchange<Request extends object, Response extends Answered>(
    method: Method<Request, Response>,
    requests: readonly Request[],
    options: RequestOptions,
  ): Promise<Reply<Answered & { readonly answers: Response[] }>> {
    return this.#retry(options, async (open) => {
      const answers = await open(method).exchange(requests);
      return { header: answers[0]?.header, answers };
    });
  }

  async #retry<Response extends Answered>(options: RequestOptions, perform: Perform<Response>): Promise<Reply<Response>> {
    const { kind, timeoutMs = this.settings.timeoutMs, attemptMs = this.settings.probeTimeoutMs } = options;
    const { endpoints } = this.settings;
    const deadline = performance.now() + timeoutMs;
    const failures = new Map<string, Failure>();
    let [isRepeat, logins] = [false, 0];
    const fail = (error: unknown): unknown => (isRepeat ? uncertain(error) : error);
    for (let attempt = 1; ; attempt++) {
      if (this.#closer.signal.aborted || options.signal?.aborted) throw fail(options.signal?.reason ?? closedError());
      const round = Math.floor((attempt - 1) / endpoints.length);
      if (attempt > 1 && deadline - performance.now() < 1) throw fail(unavailable(failures, ` within ${timeoutMs} ms`));
      if (!options.isUrgent && !this.#admission.tryEnter() && !(await this.#awaitAdmission(deadline, options.signal))) {
        if (!this.#closer.signal.aborted && !options.signal?.aborted) throw fail(notSent(failures, timeoutMs));
        continue;
      }
      const leftMs = deadline - performance.now();
      const limitMs = kind === 'write' ? leftMs : Math.min(leftMs, attemptMs * 2 ** Math.min(round, 10));
      let connection: Connection;
      let outcome: Omit<Reply<Response>, 'isRepeat'> | Failure;
      try {
        connection = this.#connection();
        outcome = await this.#attempt(connection, perform, options, limitMs);
      } finally {
        if (!options.isUrgent) this.#admission.leave();
      }
      if ('response' in outcome) {
        const reply = { ...outcome, isRepeat };
        this.onReply(reply);
        return reply;
      }
      isRepeat ||= outcome.mayHaveApplied && kind !== 'read';
      if (limitMs < leftMs || !failures.has(connection.endpoint) || outcome.reason !== NO_ANSWER)
        failures.set(connection.endpoint, outcome);
      const data = { endpoint: connection.endpoint, reason: outcome.reason };
      const message = `${connection.endpoint}: ${outcome.reason}`;
      if (isRepeat && kind === 'write') throw uncertain(new LightconeError('LC_UNAVAILABLE', message, data));
      if (outcome.next === 'login') {
        if (this.settings.login === undefined) throw fail(new LightconeError('LC_DENIED', `${message}; give a user and a password`, data));
        if (++logins > MAX_LOGINS) throw fail(new LightconeError('LC_DENIED', message, data));
      } else if (outcome.next !== 'retry' && outcome.next !== 'tls') throw fail(new LightconeError(outcome.next, message, data));
      else if (endpoints.every((endpoint) => failures.get(endpoint)?.next === 'tls')) throw fail(unavailable(failures, ''));
      else if (attempt % endpoints.length === 0) {
        const waiting = childController(this.#closer.signal, options.signal);
        await pause(Math.min(backoffMs(round), deadline - performance.now()), waiting.signal);
        waiting.abort(DONE);
      }
    }
  }

  /** Opens a stream at the member that answered last; a request must precede it. Throws `AttemptFailed`. */
  stream<Request extends object, Response extends object>(
    method: Method<Request, Response>,
    watchedKey?: ByteString,
    local = false,
  ): OpenStream<Request, Response> {
    this.#closer.signal.throwIfAborted();
    const connection = this.#connection();
    const token = this.#token ?? undefined;
    const call = connection.open(method, { token, local, movable: true });
    if (watchedKey !== undefined) {
      this.#watches.set(call, { connection, key: watchedKey });
      call.onClose(() => this.#watches.delete(call));
      this.#scheduleWatchCheck();
    }
    return { call, report: (failure) => this.#report(connection, token, failure) };
  }

  async close(): Promise<void> {
    this.#closer.abort(closedError());
    clearTimeout(this.#watchCheck);
    this.#clusters.close();
    const connections = [...this.#connections];
    for (const connection of connections) connection.destroy(broken('the client was closed'));
    await Promise.all(connections.map(({ closed }) => closed));
  }

  /**
   * A member whose disk hangs answers probes and knows a leader, but applies nothing. Only a linearizable read shows that. So one
   * is made now and then, and watches follow it to the member that answers.
   */
  #scheduleWatchCheck(): void {
    this.#watchCheck ??= setTimeout(
      async () => {
        const [watch] = this.#watches.values();
        if (watch !== undefined) await this.request(methods.range, { key: watch.key, count_only: true }, { kind: 'read' }).catch(() => {});
        const current = this.settings.endpoints[this.#index];
        for (const [call, { connection }] of this.#watches) if (connection.endpoint !== current) call.cancel(broken('the member was left'));
        this.#watchCheck = undefined;
        if (this.#watches.size > 0 && !this.#closer.signal.aborted) this.#scheduleWatchCheck();
      },
      Math.min(MAX_MS, PROBES_PER_WATCH_CHECK * this.settings.probeTimeoutMs),
    ).unref();
  }

  /** False if the deadline has passed or the request was cancelled. */
  async #awaitAdmission(deadline: number, signal: AbortSignal | undefined): Promise<boolean> {
    const waiting = childController(signal);
    const timer = setTimeout(() => waiting.abort(DONE), Math.max(0, deadline - performance.now()));
    // A client that closes ends the requests under way, and their places pass down the queue.
    const hasPlace = await this.#admission.wait(waiting.signal);
    clearTimeout(timer);
    waiting.abort(DONE);
    if (!hasPlace || !(this.#closer.signal.aborted || signal?.aborted || deadline - performance.now() < 1)) return hasPlace;
    this.#admission.leave();
    return false;
  }

  #connection(): Connection {
    const endpoint = this.settings.endpoints[this.#index] as string;
    const known = this.#current.get(endpoint);
    if (known?.isUsable) return known;
    const connection = new Connection(endpoint, this.settings);
    this.#isTokenInDoubt = typeof this.#token === 'string';
    this.#current.set(endpoint, connection);
    this.#connections.add(connection);
    void connection.closed.then(() => this.#connections.delete(connection));
    return connection;
  }

  #report(connection: Connection, token: string | undefined, { next, reason }: Failure): void {
    const { endpoints, login } = this.settings;
    if (next === 'login' && login !== undefined && this.#token === token) this.#token = null;
    if (reason === NO_ANSWER && token !== undefined && this.#token === token) this.#isTokenInDoubt = true;
    if ((next === 'retry' || next === 'tls') && endpoints[this.#index] === connection.endpoint)
      this.#index = (this.#index + 1) % endpoints.length;
  }

  async #attempt<Response extends Answered>(
    connection: Connection,
    perform: Perform<Response>,
    { kind, local, signal }: RequestOptions,
    limitMs: number,
  ): Promise<Omit<Reply<Response>, 'isRepeat'> | Failure> {
    const attempt = childController(this.#closer.signal, signal);
    const timer = setTimeout(() => attempt.abort(DONE), Math.max(0, limitMs));
    let token: string | undefined;
    let sentAt: number | null = null;
    try {
      // A write that is sent to a dead member has an unknown outcome; one that was never sent can go elsewhere.
      if (kind !== 'read' && !connection.isFresh) await untilAborted(connection.probe(), attempt.signal);
      if (this.settings.endpoints.length > 1) await untilAborted(this.#clusters.admit(connection), attempt.signal);
      if (this.#token === null || (this.#isTokenInDoubt && !local)) await untilAborted(this.#login(connection), attempt.signal);
      else if (this.#isTokenInDoubt) this.#login(connection).catch(() => {});
      token = this.#token ?? undefined;
      const response = await perform((method) => {
        const call = connection.open(method, { token, local, movable: kind !== 'write' });
        sentAt = performance.now();
        onAbort(attempt.signal, () => call.cancel(broken(NO_ANSWER)));
        return call;
      });
      if (response.header === undefined) throw new AttemptFailed(broken("the answer is not of etcd's API"));
      const { cluster_id: clusterId = 0n, revision = 0, raft_term: term = 0 } = response.header;
      return { response, clusterId, revision, term, sentAt: sentAt ?? 0 };
    } catch (error) {
      if (!(error instanceof AttemptFailed)) throw error;
      if (!signal?.aborted) this.#report(connection, token, error.failure);
      return sentAt === null ? { ...error.failure, mayHaveApplied: false } : error.failure;
    } finally {
      clearTimeout(timer);
      attempt.abort(DONE);
    }
  }

  /** Concurrent requests share one login, which costs the server a password hash. */
  #login(connection: Connection): Promise<void> {
    const login = this.#logins.get(connection) ?? this.#authenticate(connection).finally(() => this.#logins.delete(connection));
    this.#logins.set(connection, login);
    return login;
  }

  async #authenticate(connection: Connection): Promise<void> {
    const call = connection.open(methods.authenticate, { movable: true });
    const timer = setTimeout(() => call.cancel(broken('no answer to the login')), this.settings.timeoutMs);
    try {
      call.send({ ...this.settings.login }, true);
      this.#token = (await call.single()).token;
    } catch (error) {
      if (!(error instanceof AttemptFailed) || error.failure.reason !== etcdErrors.authNotEnabled.message) throw error;
      this.#token = undefined;
    } finally {
      clearTimeout(timer);
    }
    this.#isTokenInDoubt = false;
  }
}

function unavailable(failures: ReadonlyMap<string, Failure>, when: string): LightconeError {
  const reasons = [...failures].map(([endpoint, { reason }]) => `${endpoint}: ${reason}`);
  return new LightconeError('LC_UNAVAILABLE', `no member of the store served the request${when} (${reasons.join('; ')})`, { reasons });
}

function notSent(failures: ReadonlyMap<string, Failure>, timeoutMs: number): LightconeError {
  const waited: Failure = broken('its earlier requests were still under way; send fewer at once, or raise timeoutMs', false);
  return unavailable(new Map([...failures, ['this client', waited]]), ` within ${timeoutMs} ms`);
}

function uncertain(cause: unknown): LightconeError {
  const [why, data] = cause instanceof LightconeError ? [cause.message, cause.data] : ['it was cancelled', {}];
  return new LightconeError('LC_UNCERTAIN', `the write may or may not have been applied, so read before repeating it: ${why}`, data);
}
