/** A real server as a process of the simulated world: passes it the bytes of simulated connections, and wakes it in simulated time. */
import { createServer, type Server, type Socket } from 'node:net';
import { LightconeError, runningSeed } from '../../../core/index.ts';
import { type Life, outside, refuse, type Scheduled, stopRun } from '../../process/life.ts';
import type { Order, Outcome } from './conductor.ts';
import { type RealServer, stuckSeconds } from './real-server.ts';
import type { ConnectionFilter } from './servers.ts';

const SHOWN_CHARACTERS = 200;

interface Client {
  readonly socket: Socket;
  readonly filter: ConnectionFilter | undefined;
  /** The latest last. A statement and its parameters may come separately. */
  requests: readonly Buffer[];
}

/** An idle server that polls is woken less often, so its timeouts are late by up to this share, and by at most a second. */
const IDLE_SLACK = 1 / 40;
const LONGEST_SLACK_US = 1_000_000;

const nodes = new WeakMap<Life, ServerNode>();

/** The real server that runs as this process, if one does. */
export const serverNodeOf = (life: Life): ServerNode | undefined => nodes.get(life);

export class ServerNode {
  /** While this is true, new connections get the error of a server that is still recovering. */
  isRecovering = false;
  /** False in runs that earlier releases saved. */
  skipsIdleWakeUps = false;
  readonly #server: RealServer;
  readonly #life: Life;
  readonly #clients = new Map<number, Client>();
  #opened = 0;
  #lastSender = 0;
  #lastOrderUs = 0;
  #wake: Scheduled | null = null;
  #listener: Server | null = null;
  #isShuttingDown = false;
  #hasEnded = false;

  constructor(server: RealServer, life: Life) {
    this.#server = server;
    this.#life = life;
    this.#lastOrderUs = life.nowUs;
    nodes.set(life, this);
  }

  /** `prepareFiles` runs first, in the real world. */
  start(prepareFiles: () => void): void {
    const seed = this.#life.random.u32();
    this.#step(() => {
      prepareFiles();
      return this.#server.start(seed, this.#life.nowUs);
    });
    const { port, keepAliveMs } = this.#server.kind;
    const options = { noDelay: true, allowHalfOpen: true, keepAlive: true, keepAliveInitialDelay: keepAliveMs };
    this.#listener = createServer(options, (socket) => this.#accept(socket)).listen(port);
  }

  /** Begins an orderly shutdown. The node then refuses connections until it is restarted. */
  shutDown(): void {
    this.#isShuttingDown = true;
    this.#order({ kind: 'signal', id: this.#server.kind.shutdownSignal });
  }

  /** Ends the connections from that address, or only the one from `port`, as an administrator or a timeout of the server does. */
  terminate(address: string, port?: number): void {
    for (const [id, { socket }] of [...this.#clients]) {
      if (socket.remoteAddress !== address || (port !== undefined && socket.remotePort !== port)) continue;
      this.#order({ kind: this.#server.kind.hasBackends === true ? 'terminate' : 'close', id });
    }
  }

  #accept(socket: Socket): void {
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
    const client: Client = { socket, filter: this.#server.kind.createFilter?.(), requests: [] };
    this.#clients.set(id, client);
    socket.on('data', (data: Buffer) => {
      client.filter?.request(data);
      client.requests = [...client.requests.slice(-1), data];
      this.#lastSender = id;
      this.#order({ kind: 'send', id, data });
    });
    socket.on('end', () => this.#clients.has(id) && this.#order({ kind: 'end', id }));
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.#clients.delete(id) && this.#order({ kind: 'close', id }));
    this.#order({ kind: 'open', id });
  }

  #order(order: Order): void {
    if (order.kind !== 'tick') this.#lastOrderUs = this.#life.nowUs;
    this.#step(() => this.#server.carryOut(order, this.#life.nowUs));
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
    } catch (error) {
      this.#hasEnded = true;
      // A fault of the real machine, such as a full disk, must not count as a violation of the program.
      stopRun(error instanceof LightconeError ? error : this.#server.cannotRun(String(error)));
    }
  }

  #deliver({ output, closed }: Outcome): void {
    for (const [id, pieces] of output) {
      const client = this.#clients.get(id);
      const data = Buffer.concat(pieces);
      client?.socket.write(client.filter?.reply(data) ?? data);
    }
    for (const id of closed) {
      this.#clients.get(id)?.socket.destroySoon();
      this.#clients.delete(id);
    }
  }

  #closeAll(last: Outcome): void {
    this.#hasEnded = true;
    this.#deliver({ ...last, closed: [...this.#clients.keys()] });
    this.#listener?.close();
  }

  #wakeIn(askedUs: number | null): void {
    const skips = this.skipsIdleWakeUps && this.#server.kind.polls === true;
    const slackUs = skips ? Math.min(LONGEST_SLACK_US, Math.floor(IDLE_SLACK * (this.#life.nowUs - this.#lastOrderUs))) : 0;
    const delayUs = askedUs === null ? null : Math.max(askedUs, slackUs);
    if (delayUs !== null && this.#wake?.run && this.#wake.atUs === this.#life.nowUs + delayUs) return;
    if (this.#wake !== null) this.#wake.run = null;
    this.#wake = delayUs === null ? null : this.#life.schedule(delayUs, () => this.#order({ kind: 'tick' }));
  }

  #errorOf({ kind, connection }: NonNullable<Outcome['failure']>): LightconeError {
    const { label } = this.#server;
    if (kind === 'ended') return this.#server.cannotRun(`it has ended: ${outside(() => this.#server.lastLogLine())}`);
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
