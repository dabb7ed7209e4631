/** An etcd cluster of three members without faults, and clients that write to it as fast as it answers. Needs `etcd` on PATH. */
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { type Address, type Links, type Ports, type Processes, programPath } from '../src/clusters/nemesis/index.ts';
import { median } from './measure.ts';

export const nodes = ['n1', 'n2', 'n3'] as const;
export const loopback = (port: number): Address => ({ host: '127.0.0.1', port });
export const url = ({ host, port }: Address): string => `http://${host}:${port}`;

export interface Place {
  readonly directory: string;
  readonly ports: Ports;
  readonly processes: Processes;
}

/** The address of each node's clients; `links` null: nothing in between. */
export async function startEtcd(cluster: string, links: Links | null, { directory, ports, processes }: Place): Promise<Address[]> {
  const real = await Promise.all(
    nodes.map(async (node) => ({ node, peer: loopback(await ports.take()), client: loopback(await ports.take()) })),
  );
  const seen = await Promise.all(
    real.map(async ({ node, peer, client }) =>
      links === null
        ? { peer, client }
        : {
            peer: await links.open({ from: '*', to: node, target: peer, service: 'peer' }),
            client: await links.open({ from: 'client', to: node, target: client, service: 'client' }),
          },
    ),
  );
  const initial = nodes.map((node, i) => `${node}=${url((seen[i] as { peer: Address }).peer)}`).join(',');
  for (const [i, { node, peer, client }] of real.entries()) {
    const advertised = url((seen[i] as { peer: Address }).peer);
    await processes.spawn({
      owner: links === null ? `direct-${node}` : node,
      command: programPath('etcd') as string,
      args: [
        ...['--name', node, '--data-dir', join(directory, cluster, node), '--initial-cluster', initial, '--initial-cluster-token', cluster],
        ...['--listen-peer-urls', url(peer), '--initial-advertise-peer-urls', advertised, '--listen-client-urls', url(client)],
        ...['--advertise-client-urls', url(client), '--heartbeat-interval', '100', '--election-timeout', '1000', '--logger', 'zap'],
      ],
      cwd: directory,
      logFile: join(directory, `${cluster}-${node}.log`),
    });
  }
  return seen.map(({ client }) => client);
}

const body = (key: number): string =>
  JSON.stringify({ key: Buffer.from(`key${key % 100}`).toString('base64'), value: Buffer.from(`v${key}`).toString('base64') });
const request = (key: number): string =>
  `POST /v3/kv/put HTTP/1.1\r\nHost: etcd\r\nContent-Length: ${body(key).length}\r\nContent-Type: application/json\r\n\r\n${body(key)}`;

/** One connection that writes a request and waits for its answer, over and over. */
class PutClient {
  readonly #socket: Socket;
  #text = '';
  #answered: ((status: string) => void) | null = null;

  constructor({ host, port }: Address) {
    this.#socket = connect({ host, port, noDelay: true });
    this.#socket.on('error', () => this.#answered?.('error'));
    this.#socket.on('close', () => this.#answered?.('closed'));
    this.#socket.on('data', (chunk: Buffer) => {
      this.#text += chunk.toString('latin1');
      const head = this.#text.indexOf('\r\n\r\n');
      const length = Number(/content-length: (\d+)/i.exec(this.#text)?.[1] ?? Number.NaN);
      if (head < 0 || !(this.#text.length >= head + 4 + length)) return;
      const status = this.#text.slice(9, 12);
      this.#text = '';
      this.#answered?.(status);
    });
  }

  put(key: number): Promise<string> {
    return new Promise((resolve) => {
      this.#answered = resolve;
      this.#socket.write(request(key));
    });
  }

  close(): void {
    this.#socket.destroy();
  }
}

export async function serving(addresses: readonly Address[]): Promise<void> {
  for (const address of addresses) {
    for (const end = performance.now() + 20_000; ; ) {
      const client = new PutClient(address);
      const status = await client.put(0);
      client.close();
      if (status === '200') break;
      if (performance.now() > end) throw new Error(`etcd at ${address.port} does not serve: ${status}`);
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  }
}

export interface Load {
  readonly perSecond: number;
  readonly p50: number;
}

export async function load(addresses: readonly Address[], clients: number, forMs: number): Promise<Load> {
  const times: number[] = [];
  const start = performance.now();
  const work = async (i: number): Promise<void> => {
    const client = new PutClient(addresses[i % addresses.length] as Address);
    for (let key = i; performance.now() - start < forMs; key += clients) {
      const sent = performance.now();
      if ((await client.put(key)) !== '200') throw new Error('a put failed');
      times.push(performance.now() - sent);
    }
    client.close();
  };
  await Promise.all(Array.from({ length: clients }, (_, i) => work(i)));
  return { perSecond: (times.length * 1000) / (performance.now() - start), p50: median(times) };
}
