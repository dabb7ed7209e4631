/** The floor of the benchmark `programs`: the notes service on three real processes, and clients that write and read its notes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Random } from '../src/base/core/index.ts';
import { loopbackPorts } from '../src/clusters/nemesis/index.ts';
import { root } from '../tools/modules.ts';

const SERVERS = 3;
const CLIENTS = 4;
const KEYS = 4;
const START_TIMEOUT_MS = 60_000;

export interface NotesServers {
  /** Half of the requests are writes. */
  send(requests: number): Promise<void>;
  stop(): Promise<void>;
}

async function request(url: string, init: RequestInit = {}): Promise<void> {
  const response = await fetch(url, init);
  await response.text();
  if (!response.ok) throw new Error(`${url} answered ${response.status}`);
}

async function waitUntilServing(url: string): Promise<void> {
  const deadlineMs = performance.now() + START_TIMEOUT_MS;
  for (;;) {
    try {
      return await request(`${url}/notes/0`);
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
      await sleep(200);
    }
  }
}

export async function startNotesServers(): Promise<NotesServers> {
  const ports = loopbackPorts();
  const urls: string[] = [];
  while (urls.length < SERVERS) urls.push(`http://127.0.0.1:${await ports.take()}`);
  const entry = join(root, 'examples', 'notes-service', 'server.ts');
  const children = urls.map((url) =>
    spawn(process.execPath, [entry], { env: { PORT: new URL(url).port, SELF: url, SERVERS: urls.join() }, stdio: 'ignore' }),
  );
  const exits = children.map((child) => once(child, 'exit'));
  const stop = async (): Promise<void> => {
    for (const child of children) child.kill();
    await Promise.all([...exits, ports.close()]);
  };
  try {
    for (const url of urls) await waitUntilServing(url);
  } catch (error) {
    await stop();
    throw error;
  }
  const random = new Random(1);
  const send = async (requests: number): Promise<void> => {
    let left = requests;
    const client = async (): Promise<void> => {
      while (left-- > 0) {
        const url = `${urls[random.below(SERVERS)]}/notes/${random.below(KEYS)}`;
        await request(url, random.below(2) === 0 ? { method: 'PUT', body: String(left) } : {});
      }
    };
    await Promise.all(Array.from({ length: CLIENTS }, client));
  };
  return { send, stop };
}
