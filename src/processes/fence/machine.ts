/** Where the processes of one instance run: in namespaces of their own, or without the fence on the user's system. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readlinkSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { LightconeError } from '../../core/index.ts';
import type { Command, Endpoint, Variables } from '../program.ts';
import { inNamespaces, toolPath } from './namespaces.ts';
import type { FenceLayout, Order, Reply, SocketRoute } from './orders.ts';
import { ProcessView } from './process-view.ts';

export const LOOPBACK = '127.0.0.1';
const AGENT = new URL(`./agent${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url);

type Answered = Reply & { readonly handle: unknown };

export class Machine {
  /** Null without the fence. */
  readonly view: ProcessView | null;
  readonly #agent: ChildProcess;
  readonly #ended: Promise<void>;
  readonly #waiting = new Map<number, (reply: Answered) => void>();
  readonly #servers: Server[] = [];
  #nextId = 0;
  /** Why the agent has ended. */
  #failure: string | null = null;

  constructor(isFenced: boolean) {
    const agent = [process.execPath, '--no-warnings', fileURLToPath(AGENT)];
    const [file = '', ...args] = isFenced ? inNamespaces(agent) : agent;
    // In a session of its own, so that the terminal's Ctrl-C reaches only Lightcone.
    const child = spawn(file, args, {
      cwd: '/',
      env: { PATH: process.env.PATH },
      detached: true,
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    let complaints = '';
    child.stderr?.on('data', (data: Buffer) => {
      complaints += data;
    });
    child.on('message', (reply: Reply, handle) => this.#waiting.get(reply.id)?.({ ...reply, handle }));
    this.#agent = child;
    this.view = isFenced ? new ProcessView(child.pid ?? 0) : null;
    this.#ended = once(child, 'exit')
      .catch((error: Error) => {
        complaints += error.message;
      })
      .then(() => {
        this.#failure = `its agent has ended${complaints === '' ? '' : `: ${complaints.trim().split('\n', 1)[0]}`}`;
        for (const [id, resolve] of this.#waiting) resolve({ id, error: this.#failure, handle: undefined });
      });
  }

  async #ask(order: Order): Promise<Answered> {
    const id = this.#nextId++;
    if (this.#failure !== null) throw new Error(this.#failure);
    const reply = await new Promise<Answered>((resolve) => {
      this.#waiting.set(id, resolve);
      // If the channel is closed, the agent ends, which answers all orders.
      this.#agent.send({ id, order }, () => undefined);
    });
    this.#waiting.delete(id);
    if (reply.error !== undefined) throw new Error(reply.error);
    return reply;
  }

  /** Rejects with LC_ENVIRONMENT. */
  async #askOfFence(order: Order): Promise<Answered> {
    return this.#ask(order).catch((error: Error) => {
      throw new LightconeError('LC_ENVIRONMENT', `the fence cannot be built (${error.message}): mend that, or run with --no-fence`);
    });
  }

  async buildFence(layout: Omit<FenceLayout, 'outerNamespace' | 'tools'>): Promise<void> {
    const tools = { ip: toolPath('ip'), mount: toolPath('mount') };
    await this.#askOfFence({ do: 'fence', layout: { ...layout, tools, outerNamespace: readlinkSync('/proc/self/ns/pid') } });
  }

  async routeSockets(routes: readonly SocketRoute[]): Promise<void> {
    await this.#askOfFence({ do: 'route-sockets', routes });
  }

  /** Takes the connections that the processes open to this port, at any address. Without the fence they get a free port on loopback. */
  async listen(port: number, onConnection: (socket: Socket) => void): Promise<Endpoint> {
    const server =
      this.view === null ? createServer().listen(0, LOOPBACK) : ((await this.#askOfFence({ do: 'listen', port })).handle as Server);
    if (!server.listening) await once(server, 'listening');
    this.#servers.push(server.on('connection', onConnection));
    return { host: LOOPBACK, port: (server.address() as AddressInfo).port };
  }

  /** Takes the connections to a Unix socket in Lightcone's folder. */
  async listenAt(path: string, onConnection: (socket: Socket) => void): Promise<void> {
    const server = createServer(onConnection).listen(path);
    this.#servers.push(server);
    await once(server, 'listening');
  }

  async connect(endpoint: Endpoint): Promise<Socket> {
    if (this.view !== null) return (await this.#ask({ do: 'connect', endpoint })).handle as Socket;
    const socket = connect(endpoint);
    await once(socket, 'connect');
    return socket;
  }

  /** Resolves when the command has ended: with its exit code, the name of a signal, or why it could not be started. */
  run(command: Command, env: Variables, logFile: string): Promise<number | string> {
    return this.#ask({ do: 'run', command, env, logFile }).then(
      ({ ending = 0 }) => ending,
      (error: Error) => error.message,
    );
  }

  /** Ends all commands, and whatever they have started. */
  async kill(): Promise<void> {
    await this.#ask({ do: 'kill' });
  }

  async close(): Promise<void> {
    for (const server of this.#servers) server.close();
    this.view?.close();
    if (this.#agent.connected) this.#agent.disconnect();
    await this.#ended;
  }
}
