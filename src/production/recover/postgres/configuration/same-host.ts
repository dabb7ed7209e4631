/** If `recover` runs on a server's own host, as root or as the server's user, it needs no host command to run the restore script. */
import { execFile } from 'node:child_process';
import { lstatSync, readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { promisify } from 'node:util';
import { LightconeError } from '../../../../base/core/index.ts';
import type { Server } from '../server.ts';

/** Null: the path does not exist here, or this process cannot act as its owner. PostgreSQL never runs as root. */
function ownerOf(path: string): { readonly uid: number; readonly gid: number } | null {
  try {
    const { uid, gid } = lstatSync(path);
    return uid !== 0 && [0, uid].includes(process.getuid?.() ?? -1) ? { uid, gid } : null;
  } catch {
    return null;
  }
}

/** Other hosts have a data folder of the same name, so the running server must be the one that the local postmaster.pid describes. */
export async function isOnThisHost(server: Server, dataFolder: string): Promise<boolean> {
  const path = `${dataFolder}/postmaster.pid`;
  if (ownerOf(path) === null) return false;
  const text = readFileSync(path, 'utf8');
  if (await server.holds("has_function_privilege('pg_read_file(text)', 'EXECUTE')"))
    return text === (await server.use((session) => session.value("SELECT pg_read_file('postmaster.pid')")));
  const started = await server.use((session) => session.value('SELECT extract(epoch FROM pg_postmaster_start_time())'));
  return Math.abs(Number(started) - Number(text.split('\n')[2])) < 5;
}

/** Runs the script as its owner. Returns false if it is on another host, which the random name of its folder shows. */
export async function runIfLocal(script: string): Promise<boolean> {
  const owner = ownerOf(script);
  if (owner === null || ownerOf(dirname(script))?.uid !== owner.uid) return false;
  const options = { ...(process.getuid?.() === 0 ? owner : {}), cwd: '/', env: { PATH: process.env.PATH } };
  await promisify(execFile)('/bin/sh', [script], options).catch(({ stderr, code }: { stderr?: string; code?: unknown }) => {
    const reason = stderr?.trim().split('\n').at(-1) || code;
    throw new LightconeError('LC_ENVIRONMENT', `${script} failed (${reason}): correct that, and run the same command again`);
  });
  return true;
}
