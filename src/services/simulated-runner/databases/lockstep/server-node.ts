/** A real server as a process of the simulated world: passes it the bytes of simulated connections, and wakes it in simulated time. */
import { connect, createServer, type Server, type Socket } from 'node:net';
import { LightconeError, runningSeed } from '../../../../base/core/index.ts';
import { peerPortOf } from '../../runtime/network/segment.ts';
import { type Life, outside, refuse, type Scheduled, stopRun } from '../../runtime/process/life.ts';
import type { Dial, Order, Outcome } from './conductor.ts';
import { type RealServer, stuckSeconds } from './real-server.ts';

const SHOWN_CHARACTERS = 200;

/** Sees one connection of a client or a peer. */
export interface ClientWatcher {
  request(data: Buffer): void;
  reply(data: Buffer): void;
}

/** What a server has in addition if it is a member of a cluster. Its peers are the other members. */
export interface Membership {
  /** Where a connection that the server opens leads. `refused`: it fails. `outside`: its address is not one of the cluster. */
  route(dial: Dial): { readonly host: string; readonly port: number } | 'refused' | 'outside';
  acceptedPeer(socket: Socket): ClientWatcher | undefined;
  acceptedClient(socket: Socket): ClientWatcher | undefined;
  /** Data of a client is about to reach the server. */
  beforeRequest(): void;
  /** The server waits again, after it has heard from a client or written to one, or else after it has heard from a peer. */
  rested(after: 'client' | 'peer'): void;
}

interface Client {
  /** `local`: a connection on the server's own machine, which has no socket. */
  readonly kind: 'client' | 'peer' | 'dialed' | 'local';
  readonly socket?: Socket;
  /** Takes what the server writes, and null when it closes the connection. */
  deliver(data: Buffer | null): void;
  /** The latest last. A statement and its parameters may come separately. */
  requests: readonly Buffer[];
}

/** An idle server that polls is woken less often, so its timeouts are late by up to this share, and by at most a second. */
const IDLE_SLACK = 1 / 40;
const LONGEST_SLACK_US = 1_000_000;
/** A member of a cluster that sleeps for less is at work, as when it flushes what a peer has sent. */
const SHORTEST_POLL_US = 10_000;
/** The same for a server with threads, which flushes or spins for at most this long. */
const LONGEST_STEP_US = 2500;

const nodes = new WeakMap<Life, ServerNode>();

/** The real server that runs as this process, if one does. */
export const serverNodeOf = (life: Life): ServerNode | undefined => nodes.get(life);

export class ServerNode {
  /** While this is true, new connections get the error of a server that is still recovering. */
  isRecovering = false;
  /** How late it may be woken while it is idle. */
  longestSlackUs = 0;
  readonly #server: RealServer;
  readonly #life: Life;
  readonly #membership: Membership | undefined;
  readonly #clients = new Map<number, Client>();
  #opened = 0;
  #lastSender = 0;
  #lastOrderUs = 0;
  #wake: Scheduled | null = null;
  readonly #listeners: Server[] = [];
  #isStartingWithSettings = false;
  #hasWrittenToClient = false;
  #isShuttingDown = false;
  #hasEnded = false;

  constructor(server: RealServer, life: Life, membership?: Membership) {
    this.#server = server;
    server.clock = life.clock;
    this.#membership = membership;
    this.#life = life;
    this.#lastOrderUs = life.nowUs;
    life.hasUserCode = false;
    nodes.set(life, this);
  }

  /** Not in runs that earlier releases saved. */
  skipIdleWakeUps(): void {
    if (this.#server.kind.polls === true) this.longestSlackUs = LONGEST_SLACK_US;
  }

  /** For runs that wait hours for periodic work. The server's timeouts are then late by a share of its idle time, however long that is. */
  skipLongIdleTimes(): void {
    if (this.#membership === undefined) this.longestSlackUs = Number.POSITIVE_INFINITY;
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  get isShuttingDown(): boolean {
    return this.#isShuttingDown;
  }

  get isListening(): boolean {
    return this.#listeners.length > 0 && !this.#hasEnded;
  }

  /** `prepareFiles` runs first, in the real world. `settings` are further arguments, which the user chose. */
  start(prepareFiles: () => void, args: readonly string[], settings: readonly string[], isFirst = false): void {
    const seed = this.#life.random.u32();
    this.#isStartingWithSettings = settings.length > 0;
    this.#step(() => {
      prepareFiles();
      const options = { args: [...args, ...settings], mayDial: this.#membership !== undefined };
      return this.#server[isFirst ? 'startAhead' : 'start'](seed, this.#life.nowUs, options);
    });
    this.#isStartingWithSettings = false;
  }

  #listen(): void {
    const { port, keepAliveMs } = this.#server.kind;
    const options = { noDelay: true, allowHalfOpen: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs };
    this.#listeners.push(createServer(options, (socket) => this.#accept(socket, 'client')).listen(port));
    if (this.#membership !== undefined)
      this.#listeners.push(createServer(options, (socket) => this.#accept(socket, 'peer')).listen(peerPortOf(port)));
  }

  /** Begins an orderly shutdown. The node then refuses connections until it is restarted. */
  shutDown(): void {
    if (this.#isShuttingDown) return;
    this.#isShuttingDown = true;
    this.#order({ kind: 'signal', id: this.#server.kind.shutdownSignal });
  }

  /** Ends the connections from that address, or only the one from `port`, as an administrator or a timeout of the server does. */
  terminate(address: string, port?: number): void {
    for (const [id, { socket }] of [...this.#clients]) {
      if (socket?.remoteAddress !== address || (port !== undefined && socket.remotePort !== port)) continue;
      this.#order({ kind: this.#server.kind.hasBackends === true ? 'terminate' : 'close', id });
    }
  }

  owns(socket: Socket): boolean {
    return [...this.#clients.values()].some((client) => client.socket === socket);
  }

  /** Breaks the connections that the server has opened itself. */
  hangUp(): void {
    for (const { kind, socket } of [...this.#clients.values()]) if (kind === 'dialed') socket?.destroy();
  }

  /** Opens a connection on the server's own machine, and returns the function that writes to it. It takes no simulated time. */
  connectLocally(deliver: Client['deliver']): (data: Buffer) => void {
    const id = ++this.#opened;
    this.#clients.set(id, { kind: 'local', deliver, requests: [] });
    this.#order({ kind: 'open', id }, 'local');
    return (data) => this.#order({ kind: 'send', id, data, isInternal: true }, 'local');
  }

  #accept(socket: Socket, kind: 'client' | 'peer'): void {
    const { refusalWhileStarting } = this.#server.kind;
    if (this.isRecovering && refusalWhileStarting !== undefined) {
      socket.on('error', () => socket.destroy()).on('end', () => socket.end());
      socket.on('data', (data: Buffer) => {
        const { reply, closes } = refusalWhileStarting(data);
        if (!socket.writableEnded) socket[closes ? 'end' : 'write'](reply);
      });
      return;
    }
    const id = ++this.#opened;
    this.#attach(id, socket, kind);
    this.#order({ kind: 'open', id }, kind);
  }

  #dial(dial: Dial): void {
    const { id } = dial;
    const route = this.#membership?.route(dial) ?? 'outside';
    if (route === 'outside') throw this.#errorOf({ kind: 'connects-out', connection: 0 });
    if (route === 'refused') this.#life.schedule(0, () => this.#order({ kind: 'close', id }, 'dialed'));
    else this.#attach(id, connect({ host: route.host, port: peerPortOf(route.port), noDelay: true, allowHalfOpen: true }), 'dialed');
  }

  #attach(id: number, socket: Socket, kind: 'client' | 'peer' | 'dialed'): void {
    const filter = kind === 'dialed' ? undefined : this.#server.kind.createFilter?.(this.#membership !== undefined);
    const watcher = kind === 'dialed' ? undefined : this.#membership?.[kind === 'client' ? 'acceptedClient' : 'acceptedPeer'](socket);
    const deliver = (data: Buffer | null): void => {
      if (data === null) return socket.destroySoon();
      watcher?.reply(data);
      socket.write(filter?.reply(data) ?? data);
    };
    const client: Client = { kind, socket, deliver, requests: [] };
    this.#clients.set(id, client);
    socket.on('data', (data: Buffer) => {
      if (kind === 'client') this.#membership?.beforeRequest();
      filter?.request(data);
      watcher?.request(data);
      client.requests = [...client.requests.slice(-1), data];
      if (kind === 'client') this.#lastSender = id;
      this.#order({ kind: 'send', id, data, isInternal: kind !== 'client' }, kind);
    });
    socket.on('end', () => this.#clients.has(id) && this.#order({ kind: 'end', id }, kind));
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.#clients.delete(id) && this.#order({ kind: 'close', id }, kind));
  }

  /** `from` is the kind of connection that causes the order, if one does. */
  #order(order: Order, from?: Client['kind']): void {
    const isRoutine = order.kind === 'tick' || (order.kind === 'send' && from !== 'client');
    if (!isRoutine) this.#lastOrderUs = this.#life.nowUs;
    this.#step(() => this.#server.carryOut(order, this.#life.nowUs));
    if (from === 'local' || this.#hasEnded) return;
    const concernsClient = from === 'client' || this.#hasWrittenToClient;
    this.#hasWrittenToClient = false;
    if (concernsClient || from !== undefined) this.#membership?.rested(concernsClient ? 'client' : 'peer');
  }

  /** The whole simulation stands still until the server does. */
  #step(work: () => Outcome): void {
    if (this.#hasEnded) return;
    try {
      const outcome = outside(work);
      if (this.#isShuttingDown && outcome.failure?.kind === 'ended') return this.#closeAll(outcome);
      if (outcome.failure !== null) throw this.#errorOf(outcome.failure);
      this.#deliver(outcome);
      this.#wakeIn(outcome.wakeInUs);
      if (outcome.listens && this.#listeners.length === 0) this.#listen();
    } catch (error) {
      this.#hasEnded = true;
      // A fault of the real machine, such as a full disk, must not count as a violation of the program.
      stopRun(error instanceof LightconeError ? error : this.#server.cannotRun(String(error)));
    }
  }

  #deliver({ output, closed, dialed }: Outcome): void {
    for (const dial of dialed) this.#dial(dial);
    for (const [id, pieces] of output) {
      const client = this.#clients.get(id);
      this.#hasWrittenToClient ||= client?.kind === 'client';
      const data = Buffer.concat(pieces);
      if (client?.kind === 'client') this.#server.refuseFullDisk(data);
      client?.deliver(data);
    }
    for (const id of closed) {
      this.#clients.get(id)?.deliver(null);
      this.#clients.delete(id);
    }
  }

  #closeAll(last: Outcome): void {
    this.#hasEnded = true;
    this.#deliver({ ...last, closed: [...this.#clients.keys()] });
    for (const listener of this.#listeners) listener.close();
  }

  #wakeIn(askedUs: number | null): void {
    const workUs = this.#server.kind.hasThreads === true ? LONGEST_STEP_US : this.#membership === undefined ? 0 : SHORTEST_POLL_US;
    const isAtWork = (askedUs ?? 0) < workUs;
    const slackUs = isAtWork ? 0 : Math.min(this.longestSlackUs, Math.floor(IDLE_SLACK * (this.#life.nowUs - this.#lastOrderUs)));
    const delayUs = askedUs === null ? null : Math.max(askedUs, slackUs);
    if (delayUs !== null && this.#wake?.run && this.#wake.atUs === this.#life.nowUs + delayUs) return;
    if (this.#wake !== null) this.#wake.run = null;
    this.#wake = delayUs === null ? null : this.#life.schedule(delayUs, () => this.#order({ kind: 'tick' }));
  }

  #errorOf({ kind, connection }: NonNullable<Outcome['failure']>): LightconeError {
    const { label } = this.#server;
    if (kind === 'ended') {
      const reason = outside(() => this.#server.lastLogLine());
      if (!this.#isStartingWithSettings) return this.#server.cannotRun(`it has ended: ${reason}`);
      return new LightconeError('LC_USAGE', `${label} does not start (${reason}): correct its \`settings\` in \`servers\``, {
        engine: label,
      });
    }
    const request = this.#describeRequest(connection || this.#lastSender);
    const instead = `do without it, or switch it off by a variable in the \`env\` of the program${request}`;
    if (kind === 'connects-out') return refuse(label, 'a connection to another server', instead);
    if (kind === 'starts-program') return refuse(label, 'another program', instead);
    const seed = runningSeed();
    const what = `${label} does not finish a request within ${outside(stuckSeconds)} s of CPU time and 256 MB of output in seed ${seed}`;
    const advice = 'look for an endless loop, which no timeout ends while simulated time stands still, or raise LIGHTCONE_STUCK_SECONDS';
    return new LightconeError('LC_STUCK', `${what}, so the verdict is unknown: ${advice}${request}`, { seed, engine: label });
  }

  #describeRequest(connection: number): string {
    const described = this.#clients.get(connection)?.requests.map((data) => this.#server.kind.describeRequest(data));
    const text = described?.findLast((words) => words !== '')?.replace(/\s+/g, ' ');
    return text === undefined ? '' : ` (the last request: ${text.slice(0, SHOWN_CHARACTERS)})`;
  }
}
