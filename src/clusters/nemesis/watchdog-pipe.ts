/**
 * Both ends of a watchdog: a detached process whose standard input is a pipe that only Lightcone holds. Lightcone writes
 * to the pipe when it has cleaned up. If the pipe closes without a message, Lightcone has died.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { siblingModule } from './sibling-module.ts';

/** The watchdog does not keep this process alive, and a failure to start it is ignored. */
export function startWatchdog(script: 'watchdog' | 'adopted-watchdog', args: readonly string[]): ChildProcess {
  const watchdog = spawn(process.execPath, [fileURLToPath(siblingModule(script)), ...args], {
    stdio: ['pipe', 'ignore', 'ignore'],
    detached: true,
    env: { PATH: process.env.PATH ?? '' },
  });
  watchdog.on('error', () => {});
  watchdog.stdin?.on('error', () => {});
  watchdog.unref();
  (watchdog.stdin as (NodeJS.WritableStream & { unref?: () => void }) | null)?.unref?.();
  return watchdog;
}

/** Runs in the watchdog. It exits when the pipe closes, and calls `cleanUp` first if no message came. */
export function runWatchdog(hasArguments: boolean, cleanUp: () => void): void {
  if (!hasArguments || process.stdin.isTTY) {
    process.stderr.write('LC_USAGE: the watchdog is started by lightcone itself\n');
    process.exitCode = 2;
    return;
  }
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => {});
  let done = false;
  const end = (): void => {
    if (!done) cleanUp();
    process.exit(0);
  };
  process.stdin
    .on('data', () => {
      done = true;
    })
    .on('end', end)
    .on('error', end);
}
