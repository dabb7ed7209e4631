/** A developer's own server, and a recorder that copies it. */
import { spawn } from 'node:child_process';
import { onTestFinished, vi } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';

export async function takePort(): Promise<number> {
  const ports = loopbackPorts();
  onTestFinished(() => ports.close());
  return ports.take();
}

export const textAt = async (url: string, init?: RequestInit): Promise<string> => (await fetch(url, init)).text();

/** Starts the line in a process group of its own, as a terminal does. */
export async function startDevelopmentServer(folder: string, line: string, variables = {}) {
  const port = await takePort();
  const child = spawn('sh', ['-c', line], {
    cwd: folder,
    env: { ...process.env, ...variables, PORT: String(port) },
    detached: true,
    stdio: 'ignore',
  });
  onTestFinished(() => void process.kill(-Number(child.pid), 'SIGKILL'));
  const url = `http://localhost:${port}`;
  await vi.waitFor(() => textAt(url), { timeout: 60_000 });
  return { port, url };
}

/** Rejects with the output if the recorder ends before it is ready. */
export async function openCopy(folder: string, options: string) {
  const { child, out, ended } = commandIn(folder).started(`record ${options}`);
  onTestFinished(() => void child.kill());
  await vi.waitUntil(() => out().includes('Ctrl-C saves') || child.exitCode !== null, { timeout: 240_000 });
  const url = /Open (\S+)/.exec(out())?.[1];
  if (url === undefined) throw new Error((await ended).err + out());
  const save = () => {
    child.kill('SIGINT');
    return ended;
  };
  return { url, save };
}

/** The first page of a new copy. */
export async function pageOfCopy(folder: string, options: string): Promise<string> {
  const { url, save } = await openCopy(folder, options);
  return textAt(url).finally(save);
}
