/**
 * The proxy that records. Requests take turns, so that each change of data belongs to one of them.
 *
 * 1. What has changed since the previous turn is late work of the latest write.
 * 2. The request is passed on. If the service leaves it waiting, as it does a long poll, its turn ends, and it gets another later.
 * 3. When the services are at rest, the request is recorded with what has changed.
 *
 * A request or an answer that exceeds a limit is named and left out, and the recording goes on.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { MEGABYTE } from '../../../base/node/input-file.ts';
import { MOST_CHANGES } from '../../database-changes/index.ts';
import {
  describeRequest,
  type Effect,
  type Entry,
  isMail,
  isReading,
  isToProvider,
  limitExceededBy,
  listHeaders,
  MOST_BODY_BYTES,
  MOST_BYTES,
  MOST_ENTRIES,
  messagesOfCall,
  type RecordedMail,
  type RequestMessage,
  type ResponseMessage,
  requestBodyOf,
  responseOf,
  serverActionsIn,
} from '../../recording/index.ts';
import { type HttpRequest, type HttpResponse, writeResponse } from '../network/http-messages.ts';
import { instancesAt } from '../run/addresses.ts';
import type { Instance } from '../run/instance.ts';
import { errorIn, explainLayerError } from '../run/output.ts';
import type { Session } from '../run/session.ts';
import { EffectReader, type Observed } from './effect-reader.ts';
import { declineUpgrade, forward, recordedHeadersOf, refuse, tunnel } from './forward.ts';
import { ProviderLinks } from './provider-links.ts';

export interface RecorderListener {
  /** Called again for an entry whose effects came late. `error` is what the service has printed about a server error. */
  onEntry(entry: Entry, error: string | undefined): void;
  onMail(mail: RecordedMail): void;
  /** Something exceeds a limit, and is not recorded. `text` names it, and says what to do. */
  onLeftOut(text: string): void;
  /** The recording is full, or cannot go on. */
  onEnd(reason: unknown): void;
}

/** Answers with the mail so far, for a script that has to confirm an account. */
const MAIL_PATH = '/__lightcone/mail';
/** Lists the answers of the stubs, for a script that has to send a webhook. The calls themselves may hold API keys. */
const CALLS_PATH = '/__lightcone/calls';
const ASSET = /\.(m?js|css|map|png|jpe?g|gif|svg|ico|webp|avif|woff2?|ttf|otf|eot|mp[34]|webm|wasm|webmanifest)$/i;
const ASSET_DESTINATION = /^(script|style|image|font|audio|video|manifest|\w*worker)$/;
/** The polls that stand in for a WebSocket, and the requests of development servers. */
const SOCKET_PATH = /\/(socket\.io|sockjs[\w-]*|engine\.io)\/|^\/(__webpack|__vite|__nextjs|@vite)/;
/** How long an idle service may leave a request unanswered before the next request gets its turn. */
const TURN_MS = { reading: 300, writing: 5000 };
/** A job counts as ended after this much time without a step. */
const JOB_SILENCE_MS = 250;
/** A reading request that has waited for longer is a long poll, for which no replay should wait. */
const LONG_POLL_MS = 5000;
/** How long the first effect of a write is waited for after its answer, and how long after it an effect still belongs to it. */
const LATE_MS = { usual: 150, accepted: 1500, longest: 7000 };
const TOO_MANY_CHANGES = `wrote more than ${MOST_CHANGES.toLocaleString('en-US')} rows or keys`;
/** The file is larger than its bodies. */
const MOST_KEPT = MOST_BYTES / 2;

type OpenEntry = { -readonly [Field in keyof Entry]: Entry[Field] };

function isAsset({ method, url = '', headers }: IncomingMessage): boolean {
  const destination = String(headers['sec-fetch-dest']);
  return (
    method === 'GET' &&
    (ASSET_DESTINATION.test(destination) || (!/empty|document/.test(destination) && ASSET.test(url.split('?', 1).join())))
  );
}

/** Keeps just enough of a huge body to show that it is too large. Rejects if the client goes away. */
async function readBody(incoming: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of incoming as AsyncIterable<Buffer>) {
    if (size <= MOST_BODY_BYTES.request) chunks.push(chunk);
    size += chunk.length;
  }
  return Buffer.concat(chunks);
}

const sizeOf = ({ request, response }: Entry): number =>
  request.body.length + response.body.length + 2 * String([request.headers, response.headers]).length;

export class Recorder {
  /** It listens nowhere, and is handed its connections. */
  readonly server: Server;
  readonly entries: OpenEntry[] = [];
  readonly reader: EffectReader;
  readonly notTested = new Set<string>();
  readonly #session: Session;
  readonly #front: Instance;
  readonly #listener: RecorderListener;
  readonly #room: { entries: number; bytes: number };
  /** For each request whose turn has ended before its answer: what was observed since its start. */
  readonly #waiting = new Set<{ readonly reads: boolean; readonly effects: Effect[]; hasTooManyChanges: boolean }>();
  /** Where the client has opened the application: at the recorder, or at a front end's own server. */
  readonly #clientOrigins = new Set<string>();
  /** The jobs that did not start within the wait, because they have a delay or no worker. */
  readonly #delayedJobs = new Set<string>();
  #turn = Promise.resolve();
  #isClosed = false;
  #latestWrite: OpenEntry | null = null;

  /** `earlier` are the entries that the file has already. */
  constructor(session: Session, earlier: readonly Entry[], listener: RecorderListener) {
    this.#session = session;
    this.#front = session.deployment.fronts[0] as Instance;
    this.#listener = listener;
    this.#room = { entries: MOST_ENTRIES - earlier.length, bytes: earlier.reduce((left, entry) => left - sizeOf(entry), MOST_KEPT) };
    this.reader = new EffectReader(session);
    session.outside.onProviderCall = (instanceId, request, response) => {
      if (instanceId === session.deployment.client?.id) this.#addProviderRequest('http://localhost', request, response);
    };
    this.server = createServer({ requestTimeout: 0, keepAliveTimeout: 0, maxHeaderSize: 1 << 20 });
    this.server.on('request', (incoming, outgoing) => void this.#serve(incoming, outgoing).catch(() => outgoing.destroy()));
    this.server.on('upgrade', (incoming, socket, head) => {
      if (incoming.headers.upgrade === 'h2c') return declineUpgrade(this.server, incoming, socket, head);
      this.#noteSocket(incoming);
      void tunnel(this.#front, incoming, socket, head);
    });
  }

  #noteSocket({ url = '', headers }: IncomingMessage): void {
    if (!/hmr|vite|webpack|nextjs/.test(`${url} ${headers['sec-websocket-protocol']}`))
      this.notTested.add('messages over WebSockets, which are not recorded');
  }

  #leaveOut(what: string, advice: string): void {
    this.notTested.add(what);
    this.#listener.onLeftOut(`${what}: ${advice}`);
  }

  #leaveOutBulkWrite(request: RequestMessage): void {
    const advice = 'let it change less, or make that change in `setup` if later requests need it';
    this.#leaveOut(`${describeRequest(request)}, which ${TOO_MANY_CHANGES}`, advice);
    this.#latestWrite = null;
  }

  #withoutHugeBody(request: RequestMessage, response: ResponseMessage): ResponseMessage {
    const limit = limitExceededBy(response);
    if (limit === null) return response;
    const advice = 'ask for less data if a later request needs a value from it';
    this.#leaveOut(`the answer to ${describeRequest(request)}, whose body had more than ${limit}`, advice);
    return { ...response, body: '', isBinary: false };
  }

  #inTurn(work: () => Promise<void>): Promise<void> {
    this.#turn = this.#turn.then(() => (this.#isClosed ? undefined : work())).catch(this.#listener.onEnd);
    return this.#turn;
  }

  /** Resolves when the current turn has ended. No other begins. */
  close(): Promise<void> {
    this.#isClosed = true;
    return this.#turn;
  }

  /** Resolves when the requests so far have had their turns. */
  collectLateWork(): Promise<void> {
    return this.#inTurn(() => this.#takeLateWork());
  }

  /** Whether work that comes after `write` may as well be the job of a write before it. The effects of `write` are then unknown. */
  #mayBeOfEarlierWrite(write: Entry): boolean {
    const earlier = this.entries.findLast((each) => each !== write && !isReading(each.request) && each.effects?.length !== 0);
    return write.response.status !== 202 && earlier !== undefined && write.startedMs - earlier.startedMs < LATE_MS.longest;
  }

  async #takeLateWork(): Promise<void> {
    const { effects, mail, hasTooManyChanges } = await this.reader.take();
    for (const seen of this.#waiting) {
      seen.effects.push(...effects);
      seen.hasTooManyChanges ||= hasTooManyChanges && !seen.reads;
    }
    const write = this.#latestWrite;
    const isRecent = write !== null && Date.now() - write.startedMs < LATE_MS.longest;
    if (hasTooManyChanges && [...this.#waiting].every(({ reads }) => reads)) {
      // A timer may have caused these changes, so the recorded request is kept.
      const work = write === null ? 'background work' : `background work after ${describeRequest(write.request)}`;
      this.#leaveOut(`${work}, which ${TOO_MANY_CHANGES}`, 'let it change less, or name the request that starts it in `recording.skip`');
    } else if (isRecent && write.effects?.length === 0 && effects.length > 0 && this.#waiting.size === 0) {
      write.effects = this.#mayBeOfEarlierWrite(write) ? undefined : effects;
      this.#listener.onEntry(write, undefined);
    }
    const sender = write ?? this.entries.at(-1);
    if (sender !== undefined) sender.mail = [...sender.mail, ...mail];
    for (const each of mail) this.#listener.onMail(each);
  }

  /** Only an answer with a code or a token matters to a replay. */
  #addProviderRequest(origin: string, { method, path, headers, body }: HttpRequest, answer: HttpResponse): void {
    if (method === 'GET' && answer.headers.location === undefined && !answer.body.includes('name="code"')) return;
    const kept = listHeaders({ 'content-type': headers['content-type'], authorization: headers.authorization });
    const request = { method, origin, path, headers: kept, ...requestBodyOf(headers, body) };
    const response = responseOf({ statusCode: answer.status, headers: answer.headers }, answer.body);
    void this.#inTurn(async () => this.#add({ startedMs: Date.now(), request, response, effects: [], mail: [] }));
  }

  async #serveProvider(origin: string, request: HttpRequest, outgoing: ServerResponse): Promise<void> {
    const { outside } = this.#session;
    // The service's settings may name production, or the developer's own server.
    outside.provider.returnAddressOf = (url) => (this.#clientOrigins.has(url.origin) ? url : new URL(origin + url.pathname + url.search));
    const response = await outside.answerClient(request);
    this.#addProviderRequest(origin, request, response);
    writeResponse(outgoing, response);
  }

  #isService(address: string): boolean {
    const [host = '', port] = address.split(':');
    return instancesAt(this.#session.deployment.instances, host, Number(port)).length > 0;
  }

  async #serve(incoming: IncomingMessage, outgoing: ServerResponse): Promise<void> {
    const { method = 'GET', url: path = '/', headers } = incoming;
    if (path === MAIL_PATH || path === CALLS_PATH) {
      const { mailbox, calls } = this.#session.test.mail;
      const mail = [...mailbox, ...calls.flatMap(messagesOfCall).filter(isMail)];
      const answers = calls.map(({ headers: { host }, answer }) => ({ host, answer }));
      return void outgoing.setHeader('content-type', 'application/json').end(JSON.stringify(path === MAIL_PATH ? mail : answers));
    }
    const body = await readBody(incoming);
    const request = {
      method,
      path,
      origin: `http://${headers.host ?? 'localhost'}`,
      headers: listHeaders(recordedHeadersOf(incoming)),
      ...requestBodyOf(headers, body),
    };
    const limit = limitExceededBy(request);
    if (limit !== null) {
      this.#leaveOut(`${describeRequest(request)}, whose body had more than ${limit}`, 'send less data');
      return refuse(outgoing, 413, `a recorded request may have ${limit}: send less data`);
    }
    if (URL.canParse(headers.referer ?? '')) this.#clientOrigins.add(new URL(headers.referer as string).origin);
    if (isToProvider(request)) return this.#serveProvider(request.origin, { method, path, headers, body }, outgoing);
    const links = new ProviderLinks(headers.host ?? 'localhost', (host) => this.#isService(host));
    const pass = (): Promise<ResponseMessage | null> => forward(this.#front, incoming, body, outgoing, links);
    if (SOCKET_PATH.test(path)) this.#noteSocket(incoming);
    else if (method !== 'OPTIONS' && !isAsset(incoming)) return this.#inTurn(() => this.#record(request, pass));
    const response = await pass();
    // An asset may start the session, and a script may have the ids of server actions.
    const isUsed = response?.headers.some(([name]) => name === 'set-cookie') || serverActionsIn(response?.body ?? '').length > 0;
    if (response !== null && isUsed && isAsset(incoming)) this.#add({ startedMs: Date.now(), request, response, effects: [], mail: [] });
  }

  async #record(request: RequestMessage, pass: () => Promise<ResponseMessage | null>): Promise<void> {
    const { waiting, deployment } = this.#session;
    await deployment.start();
    await this.#takeLateWork();
    const [startedMs, reads] = [Date.now(), isReading(request)];
    let isAnswered = false;
    const passing = pass().finally(() => {
      isAnswered = true;
      waiting.changed();
    });
    if (await waiting.until(() => isAnswered, TURN_MS[reads ? 'reading' : 'writing']))
      return this.#finish(startedMs, request, await passing);
    const own = await this.reader.take();
    const seen = { ...own, reads, effects: [...own.effects] };
    this.#waiting.add(seen);
    for (const mail of own.mail) this.#listener.onMail(mail);
    void passing.then((response) => {
      const isLongPoll = reads && Date.now() - startedMs > LONG_POLL_MS;
      if (isLongPoll && own.effects.length > 0) this.notTested.add(`${describeRequest(request)}, which was taken for a long poll`);
      return this.#inTurn(async () => {
        this.#waiting.delete(seen);
        if (!isLongPoll) await this.#finish(startedMs, request, response, seen);
      });
    });
  }

  /** The next request must find the results of this request's jobs, as it does in a replay. */
  async #awaitJobs(): Promise<void> {
    const { waiting, deployment } = this.#session;
    const { jobs, routine } = deployment.tap;
    const haveRun = (): boolean => !deployment.tap.hasDuePolls && jobs.waitingJobs.every((name) => this.#delayedJobs.has(name));
    if (!haveRun()) await waiting.sleep(routine.longestPauseMs, haveRun);
    for (const name of jobs.waitingJobs) this.#delayedJobs.add(name);
    if (jobs.runs.length === 0) return;
    // No statement marks a job's end, and a job that waits for the network looks idle. So wait for a quiet period with no open calls.
    const endMs = performance.now() + routine.longestPauseMs;
    for (let activity = -1; (activity < routine.activity || deployment.tap.incompleteCallCount > 0) && performance.now() < endMs; ) {
      activity = routine.activity;
      await waiting.sleep(JOB_SILENCE_MS);
    }
  }

  async #finish(startedMs: number, request: RequestMessage, response: ResponseMessage | null, earlier?: Observed): Promise<void> {
    const { waiting, program } = this.#session;
    const writes = !isReading(request);
    if (response === null)
      return void (writes && this.notTested.add(`${describeRequest(request)}, which got no answer when it was recorded`));
    await waiting.rest();
    await this.#awaitJobs();
    let seen = await this.reader.take(earlier);
    const { lookedUpValues } = seen;
    const mayWriteLate = writes && seen.effects.length === 0 && !seen.hasTooManyChanges && response.status < 400;
    const isDryRun = mayWriteLate && seen.hasUndoneWrites === true;
    if (mayWriteLate) {
      await waiting.sleep(LATE_MS[response.status === 202 ? 'accepted' : 'usual']);
      seen = await this.reader.take();
    }
    // What a service without a database keeps in its memory or in files cannot be seen.
    const hasDatabase = program.databases.length > 0 || this.#session.deployment.sqlite.isCompared;
    const entry: OpenEntry = {
      startedMs,
      request,
      response,
      effects: seen.effects,
      mail: seen.mail,
      ...(lookedUpValues && { lookedUpValues }),
      ...((!hasDatabase || isDryRun) && seen.effects.length === 0 && { effects: undefined }),
    };
    if (mayWriteLate && seen.effects.length > 0 && this.#mayBeOfEarlierWrite(entry)) entry.effects = undefined;
    if (writes) this.#latestWrite = entry;
    if (seen.hasTooManyChanges) this.#leaveOutBulkWrite(request);
    else this.#add(entry);
    for (const mail of seen.mail.slice(earlier?.mail.length)) this.#listener.onMail(mail);
  }

  #add(entry: OpenEntry): void {
    entry.response = this.#withoutHugeBody(entry.request, entry.response);
    this.#room.entries--;
    this.#room.bytes -= sizeOf(entry);
    if (this.#room.entries < 0 || this.#room.bytes < 0) {
      this.#listener.onEnd(new Error(`the recording has reached its limit of ${MOST_ENTRIES} requests or ${MOST_KEPT / MEGABYTE} MB`));
      return;
    }
    this.entries.push(entry);
    const printed = this.#front.output.take();
    this.#listener.onEntry(
      entry,
      entry.response.status >= 500
        ? (explainLayerError(printed) ?? errorIn(printed) ?? printed.findLast((line) => /error|exception/i.test(line)))
        : undefined,
    );
  }
}
