/** Where the processes of one instance run: in namespaces of their own, or without the fence on the user's system. */

import { once } from 'node:events';
import { readlinkSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { LightconeError } from '../../../base/core/index.ts';
import type { Command, Endpoint, Variables } from '../program.ts';
import { AgentChannel } from './agent-channel.ts';
import { enterNewNamespaces, toolPath } from './namespaces.ts';
import type { FenceLayout, Order, Reply, SocketRoute } from './orders.ts';
import { ProcessView } from './process-view.ts';
import type { Refusal } from './refusals.ts';

export const LOOPBACK = '127.0.0.1';
export const AGENT = new URL(`./agent${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url);

type Answered = Reply & { readonly handle?: unknown };

export class Machine {
  /** Null without the fence. */
  readonly view: ProcessView | null;
  readonly #agent: AgentChannel<Order, Reply>;
  readonly #servers: Server[] = [];
  /** Lets the latest `run` resolve with this ending. Its processes go on until `kill`. */
  giveUp = (_ending: string): void => undefined;

  /** `entrance` are the words that lead into the session's layer of files. Null without the fence. */
  constructor(entrance: readonly string[] | null) {
    this.#agent = new AgentChannel(entrance === null ? [] : [...entrance, ...enterNewNamespaces()], AGENT);
    this.view = entrance === null ? null : new ProcessView(this.#agent.pid);
  }

  /** Rejects with LC_ENVIRONMENT. */
  async #askOfFence(order: Order): Promise<Answered> {
    return this.#agent.ask(order).catch((error: Error) => {
      throw new LightconeError('LC_ENVIRONMENT', `the fence cannot be built (${error.message}): mend that, or run with --no-fence`);
    });
  }

  async buildFence(layout: Omit<FenceLayout, 'outerNamespace' | 'tools'>): Promise<void> {
    const tools = { ip: toolPath('ip'), mount: toolPath('mount'), nft: toolPath('nft') };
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
    if (this.view !== null) return (await this.#agent.ask({ do: 'connect', endpoint })).handle as Socket;
    const socket = connect(endpoint);
    await once(socket, 'connect');
    return socket;
  }

  /** Resolves when the command has ended: with its exit code, the name of a signal, or why it could not be started. */
  run(command: Command, env: Variables, logFile: string): Promise<number | string> {
    return new Promise((resolve) => {
      this.giveUp = resolve;
      this.#agent.ask({ do: 'run', command, env, logFile }).then(
        ({ ending = 0 }) => resolve(ending),
        (error: Error) => resolve(error.message),
      );
    });
  }

  async listRefusals(): Promise<readonly Refusal[]> {
    if (!this.view?.countOfTcp('AttemptFails')) return [];
    return (await this.#agent.ask({ do: 'list-refusals' }).catch(() => null))?.refusals ?? [];
  }

  /** Ends all commands, and whatever they have started. */
  async kill(): Promise<void> {
    await this.#agent.ask({ do: 'kill' });
  }

  async close(): Promise<void> {
    for (const server of this.#servers) server.close();
    this.view?.close();
    await this.#agent.close();
  }
}
