/** What a cached result was computed from, and whether the files are still the same. */
import { createHash } from 'node:crypto';
import fs from 'node:fs';

/** Of a path: only whether it exists and of which type; all that `stat` and reading show; or the entries of a folder. Or, without a path, the environment. */
export type Aspect = 'presence' | 'content' | 'entries' | 'variables';

export interface Input {
  readonly path: string;
  readonly aspect: Aspect;
  readonly state: string;
  /** The hash of a file whose state may not show a change. */
  readonly hash?: string;
}

/** A service may replace the functions of `fs` while it runs. */
const { readdirSync, readFileSync, readlinkSync, lstatSync, statSync } = fs;

/** Some file systems count time in steps of two seconds, so a second change within that time leaves the same times. */
const COARSEST_TIME_MS = 3000;
const LARGEST_HASHED_BYTES = 2 ** 24;
/** Programs write these files, and replace them whole. */
const INSTALLED = /[\\/](node_modules|lockstep)[\\/]/;

/** A search makes this folder for its findings. */
const OWN_OUTPUT = '.lightcone';

const typeOf = (entry: fs.Stats | fs.Dirent): string =>
  entry.isFile() ? 'file' : entry.isDirectory() ? 'folder' : entry.isSymbolicLink() ? 'link' : 'device';

export const sha256 = (data: string | Uint8Array): string => createHash('sha256').update(data).digest('hex');

/** Shells set the first three anew for each command. The time zone is that of the simulated process that ran last. */
const CHANGING_VARIABLE = /^(_|OLDPWD|SHLVL|TZ)$/;

const stateOfVariables = (): string =>
  sha256(
    JSON.stringify(
      Object.entries(process.env)
        .filter(([name]) => !CHANGING_VARIABLE.test(name))
        .sort(),
    ),
  );

function stateOf(path: string, aspect: Aspect): { readonly state: string; readonly stats?: fs.Stats } {
  if (aspect === 'variables') return { state: stateOfVariables() };
  try {
    if (aspect === 'entries') {
      const entries = readdirSync(path, { withFileTypes: true }).filter(({ name }) => name !== OWN_OUTPUT);
      const names = entries.map((entry) => `${entry.name}/${typeOf(entry)}`);
      return { state: sha256(names.sort().join('\0')) };
    }
    const own = lstatSync(path, { throwIfNoEntry: false });
    const link = own?.isSymbolicLink() === true ? `link to ${readlinkSync(path)}: ` : '';
    const stats = link === '' ? own : statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return { state: `${link}missing` };
    if (aspect === 'presence' || !stats.isFile()) return { state: link + typeOf(stats) };
    // No program can set `ctime`, so it also shows a change that has kept the size and `mtime`.
    return { state: `${link}file\0${[stats.size, stats.mtimeMs, stats.ctimeMs, stats.ino, stats.mode].join(' ')}`, stats };
  } catch (error) {
    return { state: String((error as NodeJS.ErrnoException).code) };
  }
}

function hashOfFile(path: string): string {
  try {
    return sha256(readFileSync(path));
  } catch (error) {
    return String((error as NodeJS.ErrnoException).code);
  }
}

/** Call it before the file is read. A change in between then leaves an input that is never current. */
export function observe(path: string, aspect: Aspect, mayHash = true): Input {
  const { state, stats } = stateOf(path, aspect);
  if (stats === undefined || !mayHash) return { path, aspect, state };
  const isRecent = Date.now() - stats.ctimeMs < COARSEST_TIME_MS;
  const needsHash = isRecent || (!INSTALLED.test(path) && stats.size <= LARGEST_HASHED_BYTES);
  return needsHash ? { path, aspect, state, hash: hashOfFile(path) } : { path, aspect, state };
}

export const presenceOf = ({ path, state }: Input): Input => ({ path, aspect: 'presence', state: state.split('\0')[0] as string });

export const isCurrent = ({ path, aspect, state, hash }: Input): boolean =>
  stateOf(path, aspect).state === state && (hash === undefined || hashOfFile(path) === hash);
