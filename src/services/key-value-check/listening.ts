/** Waits for real processes that have to listen on a port of this machine. */
import { connect } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../base/core/index.ts';
import { causeInLog } from '../../clusters/adapters/index.ts';

export const HOST = '127.0.0.1';
const POLL_MS = 50;

export const accepts = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, HOST);
    socket.once('connect', () => resolve(true)).once('error', () => resolve(false));
    socket.once('connect', () => socket.destroy());
  });

interface Patience {
  readonly signal: AbortSignal;
  readonly logFile: string;
  readonly endMs: number;
}

/** Throws LC_ENVIRONMENT with `complaint` and the cause in the log where nobody listens in time. */
export async function listens(port: number, complaint: string, { signal, logFile, endMs }: Patience): Promise<void> {
  while (!(await accepts(port))) {
    if (signal.aborted) throw new LightconeError('LC_INTERRUPTED', 'interrupted while waiting for a program to listen');
    if (performance.now() > endMs) throw new LightconeError('LC_ENVIRONMENT', `${complaint}${await causeInLog(logFile)}`, { log: logFile });
    await sleep(POLL_MS);
  }
}
