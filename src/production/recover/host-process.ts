/**
 * Runs a host command so that it survives this process. A `pg_rewind` that is killed halfway leaves an unusable server, and two at once
 * are worse. So a detached supervisor runs the command and records its end in a status file, which a resumed recovery reads.
 */
import { spawn } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../base/core/index.ts';
import { isAlive } from '../../base/node/file-lock.ts';
import { makeFolder, OWNER_ONLY, onDisk } from './saved-files.ts';

const POLL_MS = 25;
const HEARTBEAT_MS = 500;
/** A supervisor whose process id exists, but whose heartbeat has stopped for this long, was lost in a restart of the machine. */
const SILENT_MS = 60_000;

/**
 * Creating the status file claims the attempt, so a second supervisor ends at once. The file has its full size from the start, so a
 * full disk cannot lose the result. The command comes through standard input, which keeps it out of the supervisor's arguments.
 */
const SUPERVISOR = `const fs = require('node:fs');
const [program, ...args] = JSON.parse(fs.readFileSync(0, 'utf8'));
const fd = fs.openSync(process.argv[1], 'wx', ${OWNER_ONLY});
const record = (result) => fs.writeSync(fd, JSON.stringify({ pid: process.pid, result }).padEnd(100), 0);
record();
setInterval(record, ${HEARTBEAT_MS});
const end = (result) => { record(result); fs.fsyncSync(fd); process.exit(); };
require('node:child_process').spawn(program, args, { stdio: ['ignore', 1, 2] })
  .on('error', (error) => end(error.code))
  .on('exit', (code, signal) => end(code ?? signal));`;

export const isFailedCommand = (error: unknown): boolean => error instanceof LightconeError && error.data.hostCommand !== undefined;

/** An exit code, a signal, or the code of an error such as ENOENT. */
type Result = number | string;

function statusIn(path: string): { readonly pid?: number; readonly result?: Result } {
  try {
    return JSON.parse(readFileSync(path, 'utf8'));
  } catch {
    return {};
  }
}

function startSupervisor(words: readonly string[], base: string, env: NodeJS.ProcessEnv): Promise<unknown> {
  const log = onDisk(`${base}.log`, () => {
    makeFolder(dirname(base));
    return openSync(`${base}.log`, 'a', OWNER_ONLY);
  });
  const child = spawn(process.execPath, ['--input-type=commonjs', '-e', SUPERVISOR, `${base}.status`], {
    detached: true,
    env,
    stdio: ['pipe', log, log],
  });
  closeSync(log);
  child.stdin?.on('error', () => undefined).end(JSON.stringify(words));
  child.unref();
  return new Promise((resolve) => child.once('exit', resolve).once('error', resolve));
}

/** Runs the attempt with the files `BASE.status` and `BASE.log`, or waits for it if it has begun before. `tick` may throw. */
export async function runDetached(words: readonly string[], base: string, env: NodeJS.ProcessEnv, tick: () => void): Promise<Result> {
  const path = `${base}.status`;
  let hasEnded = false;
  if (!existsSync(path))
    void startSupervisor(words, base, env).then(() => {
      hasEnded = true;
    });
  for (; ; await sleep(POLL_MS)) {
    tick();
    const endedBefore = hasEnded;
    if (!existsSync(path)) {
      if (endedBefore) return 'its status file cannot be written';
      continue;
    }
    const { pid, result } = statusIn(path);
    if (result !== undefined) return result;
    const silentMs = Date.now() - statSync(path).mtimeMs;
    const isLost = pid === undefined ? silentMs > 10 * HEARTBEAT_MS : !isAlive(pid) || silentMs > SILENT_MS;
    if (isLost) return statusIn(path).result ?? 'its supervisor was killed';
  }
}
