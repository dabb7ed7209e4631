/** Finds the binary of a database server that Lightcone starts itself, and the user as whom it runs. */
import { type SpawnSyncOptions, spawnSync } from 'node:child_process';
import { chownSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { findBinary } from '../binaries.ts';
import type { Requirement } from '../system.ts';

export interface ServerProgram {
  readonly title: string;
  /** The programs that can serve. The first that is installed is taken. */
  readonly requirements: readonly [Requirement, ...Requirement[]];
  /** How to get it, if Debian has no package. */
  readonly source?: string;
  /** The environment variable that names another binary. */
  readonly variable: string;
  /** Finds the `version` in the output of `--version`, and the `name` if it may differ from the title. */
  readonly version: RegExp;
  readonly oldestMajor: number;
}

export interface InstalledServer {
  readonly binary: string;
  /** Its name and version. */
  readonly label: string;
}

/** PostgreSQL refuses to run as root, and no server should. */
export const NOBODY = 65_534;
export const isRoot = (): boolean => process.getuid?.() === 0;
export const serverUser = (): { readonly uid?: number; readonly gid?: number } => (isRoot() ? { uid: NOBODY, gid: NOBODY } : {});

/** Under root, makes the server's user the owner of a file or folder. */
export function giveToServer(path: string): void {
  if (isRoot()) chownSync(path, NOBODY, NOBODY);
}

/** Returns the output of a program. Throws an Error of one line if it fails. */
export function runTool(path: string, args: readonly string[], options: SpawnSyncOptions = {}): string {
  const { error, status, signal, stdout, stderr } = spawnSync(path, args, { ...options, encoding: 'utf8' });
  if (status === 0) return stdout;
  const lines = (stderr ?? '').trim().split('\n');
  const reason = error?.message ?? lines.find((line) => /error|fatal/i.test(line)) ?? lines[0];
  throw new Error(`${basename(path)} failed: ${reason || (signal ?? `exit code ${status}`)}`);
}

function askVersion(binary: string): string {
  try {
    return runTool(binary, ['--version'], { ...serverUser(), cwd: '/', env: {} });
  } catch (error) {
    if (!isRoot() || !String(error).endsWith('EACCES')) throw error;
    throw new Error(`under root it runs as the user nobody, who may not run ${binary}; install it in a folder that all users can enter`);
  }
}

/** Throws an Error that says what is missing. */
export function findServer({ title, requirements, source, variable, version: pattern, oldestMajor }: ServerProgram): InstalledServer {
  const [requirement] = requirements;
  const path = process.env[variable] || requirements.map((one) => findBinary(one)).find((found) => found !== null);
  if (path === undefined)
    throw new Error(`${requirement.binary} is not installed (${source ?? `Debian: apt-get install ${requirement.package}`})`);
  if (!statSync(path, { throwIfNoEntry: false })?.isFile()) throw new Error(`${variable} names ${path}, which is not a file`);
  // Only the folder is resolved: redis-server is a link to a program that looks at the name by which it was called.
  const binary = join(realpathSync(dirname(path)), basename(path));
  const output = askVersion(binary);
  const { name = title, version } = pattern.exec(output)?.groups ?? {};
  if (version === undefined) throw new Error(`${binary} is not ${title}`);
  if (Number.parseInt(version, 10) < oldestMajor) throw new Error(`${name} ${version} is older than ${oldestMajor}`);
  return { binary, label: `${name} ${version}` };
}
