/** The process of one member. Its argument is a `ServerConfig` in JSON. With an IPC channel it reports there, and ends with its parent. */
import { exitCodes, LightconeError } from '../../../base/core/index.ts';
import type { ServerConfig } from './config.ts';
import type { MemberReport } from './member-processes.ts';
import { runMember } from './member-service.ts';
import { listenForProbes } from './probe-listener.ts';
import type { StoreServer } from './store-server.ts';

const ABORT_START_MS = 500;

function report(message: MemberReport, then: () => void = () => {}): void {
  if (process.connected) process.send?.(message, undefined, {}, then);
  else process.stderr.write(`${new Date().toISOString()} ${JSON.stringify(message)}\n`, then);
}

function end(error?: unknown): void {
  if (error === undefined) report({ kind: 'removed' }, () => process.exit(exitCodes.pass));
  else {
    const code = error instanceof LightconeError ? error.code : 'LC_ENVIRONMENT';
    report({ kind: 'failed', code, message: (error as Error).message }, () => process.exit(exitCodes.environment));
  }
}

let server: StoreServer | undefined;
const stopping = new AbortController();
const stop = (): void => {
  stopping.abort();
  // A start may be waiting for an answer, or loading a large state.
  if (server === undefined) setTimeout(() => process.exit(exitCodes.pass), ABORT_START_MS);
};
process.on('SIGTERM', stop).on('disconnect', stop);
// Ctrl-C reaches the whole process group. The parent then stops the members.
process.on('SIGINT', process.connected ? () => {} : stop);
process.stderr.on('error', () => {});
// The parent may have gone while the modules were loading.
if (process.send !== undefined && !process.connected) stop();

try {
  const config = JSON.parse(process.argv[2] ?? '') as ServerConfig;
  if (config.metricsAddress) await listenForProbes(config.metricsAddress, () => server?.pages);
  const events = {
    log: (line: string) => report({ kind: 'log', line }),
    serving(running: StoreServer | undefined) {
      server = running;
      if (running) report({ kind: 'listening' });
    },
    ready: () => report({ kind: 'ready' }),
  };
  if ((await runMember({ ...config, keepsDiskReserve: true }, events, stopping.signal)) === 'removed') end();
  else process.exit(exitCodes.pass);
} catch (error) {
  end(error);
}
