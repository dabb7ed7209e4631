/** Servers for the tests of the store's client, and a proxy that loses what passes through it. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { connectStore, type Store, type StoreOptions } from '../../src/api/store.ts';
import { run } from '../../src/cli/index.ts';
import { recordingIo } from '../../src/cli/testing.ts';
import { findBinary } from '../../src/clusters/adapters/index.ts';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';
import { etcdBinary } from '../support/own-etcd.ts';

export const etcdctlBinary = findBinary({ binary: 'etcdctl', package: 'etcd-client' });
export const lacksEtcd = etcdBinary === null || etcdctlBinary === null;

export interface Server {
  readonly endpoints: readonly string[];
  close(): Promise<void>;
}

type Cleanup = () => unknown;

/** Everything that one test starts. `end` stops it in reverse order. */
export class Scope {
  readonly #cleanups: Cleanup[] = [];

  defer(cleanup: Cleanup): void {
    this.#cleanups.push(cleanup);
  }

  folder(): string {
    const folder = mkdtempSync(join(tmpdir(), 'lightcone-store-'));
    this.defer(() => rmSync(folder, { recursive: true, force: true }));
    return folder;
  }

  /** The default time-outs are long, so that a busy machine does not look like a fault. */
  client(endpoints: string | readonly string[], options: StoreOptions = {}): Store {
    const store = connectStore({ endpoints, timeoutMs: 60_000, probeTimeoutMs: 60_000, ...options });
    this.defer(() => store.close());
    return store;
  }

  async proxy(server: Pick<Server, 'endpoints'>): Promise<FaultyProxy> {
    const proxy = new FaultyProxy(server.endpoints[0] as string);
    await proxy.listen();
    this.defer(() => proxy.close());
    return proxy;
  }

  async etcd(options: EtcdOptions = {}): Promise<Server> {
    const server = await startEtcd(options);
    this.defer(() => server.close());
    return server;
  }

  /** A process that runs until the test ends. `output` is what it has printed. */
  spawn(command: string, args: readonly string[], env: NodeJS.ProcessEnv = {}): { child: ChildProcess; output(): string } {
    const child = spawn(command, args, { env: { ...process.env, ...env } });
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk) => {
        output += chunk;
      });
    this.defer(() => kill(child));
    return { child, output: () => output };
  }

  async end(): Promise<void> {
    for (const cleanup of this.#cleanups.splice(0).reverse()) await cleanup();
  }
}

export async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode === null && child.signalCode === null) await Promise.all([once(child, 'exit'), child.kill('SIGKILL')]);
}

export interface EtcdOptions {
  readonly flags?: readonly string[];
  readonly tls?: StoreOptions['tls'];
  /** Servers with the same peer URL have the same cluster id. */
  readonly peerUrl?: string;
  readonly dataDir?: string;
}

export async function startEtcd({ flags = [], tls, peerUrl, dataDir }: EtcdOptions = {}): Promise<Server> {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-etcd-'));
  const ports = loopbackPorts();
  const endpoint = `${tls === undefined ? 'http' : 'https'}://127.0.0.1:${await ports.take()}`;
  const peer = `http://127.0.0.1:${await ports.take()}`;
  const args = [
    `--data-dir=${dataDir ?? join(folder, 'data')}`,
    `--listen-client-urls=${endpoint}`,
    `--advertise-client-urls=${endpoint}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peerUrl ?? peer}`,
    `--initial-cluster=default=${peerUrl ?? peer}`,
    '--heartbeat-interval=10',
    '--election-timeout=100',
  ];
  const child = spawn(etcdBinary ?? 'etcd', [...args, ...flags], { stdio: 'ignore' });
  const close = async (): Promise<void> => {
    await kill(child);
    await ports.close();
    rmSync(folder, { recursive: true, force: true });
  };
  const store = connectStore({ endpoints: endpoint, tls, timeoutMs: 60_000 });
  try {
    await store.get('ready');
  } catch (error) {
    await close();
    throw error;
  } finally {
    await store.close();
  }
  return { endpoints: [endpoint], close };
}

export async function etcdctl(server: Pick<Server, 'endpoints'>, ...args: readonly string[]): Promise<string> {
  const all = [`--endpoints=${server.endpoints.join(',')}`, '--command-timeout=60s', '--dial-timeout=60s', ...args];
  return (await promisify(execFile)(etcdctlBinary ?? 'etcdctl', all)).stdout;
}

/** Runs `lightcone config` in this process, on the given server. */
export async function config(
  server: Pick<Server, 'endpoints'>,
  ...words: readonly string[]
): Promise<{ code: number; out: string; err: string }> {
  const io = recordingIo({ LIGHTCONE_ENDPOINTS: server.endpoints.join(',') });
  const code = await run(['config', ...words], io);
  return { code, out: io.outText(), err: io.errText() };
}

export class FaultyProxy {
  target: string;
  /** `silent` keeps connections open and passes nothing. `refuse` closes each new one. */
  mode: 'pass' | 'silent' | 'refuse' = 'pass';
  /** The next request with this text reaches the server, but its connection is cut when the server answers. */
  loseAnswerTo: string | null = null;
  /** Called before a request is passed on. */
  onRequest: ((bytes: Buffer) => unknown) | null = null;
  connections = 0;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((socket) => this.#accept(socket));

  constructor(target: string) {
    this.target = target;
  }

  get endpoints(): readonly string[] {
    return [`http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`];
  }

  async listen(): Promise<void> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
  }

  /** Closes the open connections. */
  cut(mode: FaultyProxy['mode'] = 'pass'): void {
    this.mode = mode;
    for (const socket of this.#sockets) socket.destroy();
  }

  async close(): Promise<void> {
    this.cut('refuse');
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #accept(client: Socket): void {
    this.connections++;
    if (this.mode === 'refuse') return void client.destroy();
    const server = connect(Number(new URL(this.target).port), '127.0.0.1');
    let losesAnswer = false;
    for (const socket of [client, server]) {
      this.#sockets.add(socket.setNoDelay());
      socket.on('error', () => {});
      socket.on('close', () => {
        this.#sockets.delete(socket);
        for (const each of [client, server]) each.destroy();
      });
    }
    client.on('data', async (bytes: Buffer) => {
      client.pause();
      await this.onRequest?.(bytes);
      if (this.loseAnswerTo !== null && bytes.includes(this.loseAnswerTo)) [losesAnswer, this.loseAnswerTo] = [true, null];
      if (this.mode !== 'silent') server.write(bytes);
      client.resume();
    });
    server.on('data', (bytes: Buffer) => {
      if (losesAnswer && hasDataFrame(bytes)) client.destroy();
      else if (this.mode !== 'silent') client.write(bytes);
    });
  }
}

/** Window updates and pings come before the answer. An HTTP/2 frame has 3 bytes of length, its type (0 for data), and 5 more. */
function hasDataFrame(bytes: Buffer): boolean {
  for (let at = 0; at + 9 <= bytes.length; at += 9 + bytes.readUIntBE(at, 3)) if (bytes[at + 3] === 0) return true;
  return false;
}
