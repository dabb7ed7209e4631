/** Stands in one connection between an instance and a database. Each request and each whole answer passes the tap, in their order. */
import { pipeline } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { trafficOfCommands, trafficOfStatement } from '../../queues/index.ts';
import type { Admission, Channel, CommitDelay, DatabaseName, Framing, Sent } from '../../stores/index.ts';
import { hasKeys, rulesOf, STORES, StepReader } from '../../stores/index.ts';
import type { Exchange } from '../../wire/index.ts';
import type { StepOrigin } from '../sources/sources.ts';
import { withoutColumnOrder } from './column-order.ts';
import type { Asked, Link, Tap } from './tap.ts';

/** A request whose answer is not complete. */
interface Pending extends Sent {
  readonly exchange: Exchange | undefined;
  /** All that it runs. A batch of PostgreSQL may have several. */
  readonly statements: readonly Exchange[];
  /** The request's protocol messages. For an EXEC, they include the messages of its transaction. */
  readonly messages: readonly Buffer[];
  asked?: Asked;
  origin?: StepOrigin;
}

/** For connections whose statements are no steps, such as those of `setup`. */
export function passThrough({ client, server, relay }: Admission): void {
  if (relay !== undefined) relay();
  else pipeline(client, server, client, () => undefined);
}

export class DatabaseProxy {
  readonly #tap: Tap;
  readonly #link: Link;
  readonly #streams: Admission;
  readonly #framing: Framing;
  readonly #reader: StepReader;
  /** The incoming request's latest statement. In PostgreSQL, the last message of a prepared statement carries no statement. */
  #latestExchange: Exchange | undefined;
  readonly #pending: Pending[] = [];
  /** Those of the request that is not complete yet. */
  readonly #statements: Exchange[] = [];
  /** The messages since the latest request that is a step. */
  readonly #messages: Buffer[] = [];
  #answer: Buffer[] = [];
  #latest: Buffer = Buffer.of();
  /** The server has yet to answer a message that ends no request, such as one that prepares a statement. */
  #awaitsInterim = false;
  readonly #delayCommit: CommitDelay | undefined;
  /** While a commit is delayed, it gets the server's messages. */
  #intercept: ((message: Buffer) => void) | null = null;
  #upstream = Promise.resolve();
  #downstream = Promise.resolve();

  constructor(tap: Tap, link: Link, kind: DatabaseName, admission: Admission) {
    const { client, server, login } = admission;
    this.#tap = tap;
    this.#link = link;
    this.#streams = admission;
    this.#framing = STORES[kind].createFraming();
    this.#delayCommit = STORES[kind].delayCommit;
    this.#reader = new StepReader(kind, STORES[kind].port);
    this.#reader.add('sent', login);
    link.isAwaiting = false;
    const [sent, received] = [this.#framing.createSplitter(), this.#framing.createSplitter()];
    client.on('data', (data: Buffer) => this.#read(() => this.#fromClient(sent.add(data))));
    server.on('data', (data: Buffer) => this.#read(() => this.#fromServer(received.add(data))));
    client.on('error', () => undefined).once('close', () => void this.#upstream.then(() => this.#close()));
    server.on('error', () => undefined).once('close', () => void this.#downstream.then(() => client.end()));
    for (const event of ['end', 'close']) client.once(event, () => tap.noteClosing(link));
    client.once('end', () => void this.#upstream.then(() => this.#close()));
    for (const stream of [client, server]) stream.resume();
    if (client.destroyed || server.destroyed) this.#close();
  }

  #close(): void {
    this.#tap.links.delete(this.#link);
    this.#streams.server.end(() => this.#streams.server.destroy());
    this.#streams.client.destroy();
  }

  /** Traffic that cannot be read cannot be held either, so the search has to know of it. */
  #read(work: () => void): void {
    try {
      work();
      if (!this.#reader.isReadable) throw new Error('the decoder has failed');
      this.#link.isAwaiting = this.#awaitsInterim || this.#pending[0]?.isAnsweredAtOnce === true;
      const blocking = this.#pending[0]?.isAnsweredAtOnce === false ? this.#pending[0].request : undefined;
      this.#link.blockingPoll = blocking?.kind === 'job' ? blocking.statement : undefined;
    } catch {
      this.#tap.unreadable.add(this.#link.peer);
      this.#close();
    }
  }

  #fromClient(arrived: readonly Buffer[]): void {
    const { database } = this.#streams;
    if (database !== undefined) {
      this.#link.instance.databaseNames.delete(database);
      this.#link.instance.databaseNames.add(database);
    }
    let batch: Buffer[] = [];
    const send = (pending?: Pending): void => {
      const [messages, bytes] = [batch, Buffer.concat(batch)];
      batch = [];
      const written = pending !== undefined && pending.messages.length > 1 ? Buffer.concat(pending.messages) : bytes;
      if (pending?.request) pending.origin = this.#link.instance.sources.of(written, this.#latestExchange, this.#link.clientPort);
      this.#upstream = this.#upstream.then(async () => {
        if (pending?.request) pending.asked = await this.#tap.ask(this.#link, pending.request);
        if (this.#link.awaitReplica !== undefined) await this.#link.awaitReplica(pending?.request?.statement);
        if (pending?.asked?.failure !== undefined) await this.#fail(pending, messages).catch(() => this.#close());
        else if (!pending?.request || !this.#tap.control.delaysCommit(this.#link.instance.service, pending.request))
          this.#streams.server.write(bytes);
        else await this.#sendWithDelayedCommit(pending, messages).catch(() => this.#close());
      });
    };
    for (const message of arrived) {
      const exchange = this.#reader.add('sent', message).at(-1);
      const sent = this.#framing.sent(message, exchange !== undefined);
      batch.push(message);
      if (hasKeys(this.#link.peer)) this.#messages.push(message);
      this.#latestExchange = exchange ?? this.#latestExchange;
      if (exchange !== undefined && this.#delayCommit !== undefined) this.#statements.push(exchange);
      if (!sent.endsRequest) {
        this.#awaitsInterim ||= sent.isAnsweredAtOnce;
        continue;
      }
      const request = sent.request && withoutColumnOrder(sent.request);
      const pending = {
        ...sent,
        request,
        exchange,
        statements: this.#statements.splice(0),
        messages: request ? this.#messages.splice(0) : [],
      };
      this.#pending.push(pending);
      send(pending);
      this.#latestExchange = undefined;
    }
    if (batch.length > 0) send();
  }

  async #until(condition: () => boolean): Promise<void> {
    while (!condition()) {
      if (this.#streams.server.destroyed) throw new Error('the server has closed the connection');
      await sleep(1);
    }
  }

  readonly #exchange: Channel['exchange'] = async (messages, isLast) => {
    const received: Buffer[] = [];
    this.#intercept = (message) => {
      received.push(message);
      if (isLast(message)) this.#intercept = null;
    };
    this.#streams.server.write(Buffer.concat(messages));
    await this.#until(() => this.#intercept === null);
    return received;
  };

  /** Instead of forwarding the request, cuts the connection or fails the transaction with a serialization failure. */
  async #fail(pending: Pending, messages: readonly Buffer[]): Promise<void> {
    const { failTransaction } = STORES[this.#link.peer as DatabaseName];
    await this.#until(() => this.#pending[0] === pending);
    await this.#downstream;
    if (pending.asked?.failure !== 'conflict' || failTransaction === undefined) return this.#close();
    const answer = await failTransaction(messages, pending.request?.kind === 'commit', {
      login: this.#streams.login,
      exchange: this.#exchange,
    });
    this.#read(() => this.#fromServer(answer));
  }

  /** Follows the protocol in `commit-delay.ts`. */
  async #sendWithDelayedCommit(pending: Pending, messages: readonly Buffer[]): Promise<void> {
    const [link, { client, server, login }] = [this.#link, this.#streams];
    const { request, asked, origin, statements } = pending;
    await this.#until(() => this.#pending[0] === pending);
    await this.#downstream;
    const canWait = ({ whole: sql = '[""]' }: Exchange): boolean => rulesOf(link.peer).whyCommitCannotWait?.({ sql }, []) === null;
    const decode = (message: Buffer): boolean => this.#decode(message) === 'end';
    const channel = { login, latest: this.#latest, exchange: this.#exchange, decode };
    const finish = link.transaction === undefined && statements.every(canWait) && (await this.#delayCommit?.(messages, channel));
    if (!finish || !request || !asked) return void server.write(Buffer.concat(messages));
    for (const statement of statements) statement.isInTransaction = false;
    const commit = await this.#tap.askToCommit(link, asked, { ...this.#reader.take(request), ...origin });
    const earlier = this.#answer.splice(0);
    const { answer, errorCode } = await finish();
    if (commit !== null && errorCode !== undefined) Object.assign(commit, { errorCode });
    this.#read(() => this.#pending.shift());
    client.write(Buffer.concat([...earlier, ...answer, ...this.#answer.splice(0)]));
  }

  #decode(message: Buffer): ReturnType<Framing['received']> {
    const [pending] = this.#pending;
    const ended = this.#reader.add('received', message);
    return this.#framing.received(message, pending?.exchange !== undefined && ended.includes(pending.exchange));
  }

  #fromServer(arrived: readonly Buffer[]): void {
    this.#awaitsInterim = false;
    for (const message of arrived) {
      this.#latest = message;
      if (this.#intercept !== null) {
        this.#intercept(message);
        continue;
      }
      const role = this.#decode(message);
      this.#answer.push(message);
      if (role === 'interim') this.#deliver();
      else if (role === 'end') this.#deliver(this.#pending.shift());
    }
    if (this.#pending.length === 0 && this.#answer.length > 0) this.#deliver();
  }

  #deliver(pending?: Pending): void {
    const bytes = Buffer.concat(this.#answer);
    this.#answer = [];
    const content = pending?.request
      ? { ...this.#reader.take(pending.request), ...pending.origin, ...(pending.asked?.failure && { collision: null }) }
      : null;
    const { messages = [], statements = [], exchange = statements.at(-1) } = pending ?? {};
    const traffic = (): string =>
      messages.length > 0 ? trafficOfCommands(Buffer.concat(messages), bytes) : trafficOfStatement(exchange, bytes);
    this.#downstream = this.#downstream.then(async () => {
      if (content === null || pending?.asked === undefined || (await this.#tap.answer(this.#link, pending.asked, content, traffic)))
        this.#streams.client.write(bytes);
      else this.#close();
    });
  }
}
