/**
 * Results that are kept between commands. A result is found by its key, which holds all data that it was computed from, and is used
 * only if every file that was read for it is unchanged (docs/decisions/033-caches.md).
 */
import { writeSync } from 'node:fs';
import { join } from 'node:path';
import { debuglog } from 'node:util';
import { LightconeError } from '../../../../base/core/index.ts';
import { setUnobserved } from '../../../definition/index.ts';
import { outside } from '../process/life.ts';
import { readEntry, removeEntry, writeEntry } from './entries.ts';
import { type Input, isCurrent, observe, sha256 } from './inputs.ts';
import { ownCodeFiles, ownRoot } from './own-code.ts';
import { logReads, ReadLog } from './read-log.ts';

const VARIABLE = 'LIGHTCONE_CACHE';

/** What a thread writes to `process.stderr` in the middle of a search may never arrive. */
function debug(text: string): void {
  if (debuglog('lightcone-cache').enabled) writeSync(2, `cache: ${text}\n`);
}

export interface Result<Value> {
  readonly value: Value;
  readonly inputs: readonly Input[];
}

/** Throws LC_USAGE. */
export function isCacheOn(): boolean {
  const value = process.env[VARIABLE] || 'on';
  if (value === 'on' || value === 'off') return value === 'on';
  throw new LightconeError('LC_USAGE', `${VARIABLE} must be on or off, not ${JSON.stringify(value)}`, { value });
}

let log: ReadLog | null = null;

/** Null unless this thread has noted its reads since before it loaded the program. */
export const readLog = (): ReadLog | null => log;

/** What `work` reads is no input of any result. */
export const unlogged = <T>(work: () => T): T => (log === null ? work() : log.without(work));

/** Keeps the search for secrets out of the simulated processes and out of the log. */
export const hideSecretReads = (): void => setUnobserved((read) => outside(() => unlogged(read)));

/** Lets this thread keep the result of `setup` and the measured start. Call it before the program's file is loaded. */
export function startReadLog(): void {
  if (log !== null || !isCacheOn()) return;
  log = new ReadLog();
  logReads(log);
  hideSecretReads();
}

let ownCode: string | undefined;

function hashOfOwnCode(): string {
  const stateOf = (path: string): string => observe(join(ownRoot(), path), 'content', false).state;
  ownCode ??= sha256([ownRoot(), ...['package.json', ...ownCodeFiles()].map(stateOf)].join());
  return ownCode;
}

/** JSON would lose these. A function counts for nothing: its file is an input, or the key has what it returns. */
function keepingAll(_: string, value: unknown): unknown {
  if (value instanceof Map || value instanceof Set) return [...value];
  return typeof value === 'bigint' || value instanceof RegExp ? String(value) : typeof value === 'function' ? 'function' : value;
}

/** Native addons that read no files, or only simulated files. Any other addon may read the host's files unnoticed. */
const KNOWN_ADDON = /[\\/](bcrypt|argon2|better-sqlite3|sqlite3|@libsql|bufferutil|utf-8-validate|@?msgpackr-extract|@node-rs)[\\/]/;

/** sharp reads files only when it gets an image. As it loads, it calls these functions, which configure and describe libvips. */
const SHARP = /[\\/]node_modules[\\/](sharp|@img[\\/]sharp-[\w-]+)[\\/](?!.*node_modules)/;
const SHARP_SETTINGS = /^(_isUsingJemalloc|_isUsingX64V2|block|cache|concurrency|format|libvipsVersion|simd)$/;

/** `names` is the path to the called function within the addon's exports. */
export function noteAddonCall(file: string, names: readonly string[]): void {
  if (log !== null && SHARP.test(file) && !SHARP_SETTINGS.test(names.join('.'))) log.noteUnknownReads('sharp');
}

const isUnknownAddon = ({ path, aspect, state }: Input): boolean =>
  path.endsWith('.node') && aspect === 'content' && !state.endsWith('missing') && !KNOWN_ADDON.test(path) && !SHARP.test(path);

const changedIn = (inputs: readonly Input[]): string | undefined => unlogged(() => inputs.find((input) => !isCurrent(input))?.path);

/** One place in the cache. */
export class CachedResult<Value> {
  readonly #kind: string;
  /** Null: nothing is kept. */
  readonly #name: string | null;

  /** Nothing is kept if `key` throws. */
  constructor(kind: string, key: () => unknown) {
    const nameOf = (): string | null => {
      try {
        const all = [hashOfOwnCode(), process.execPath, process.versions, process.execArgv, process.env.NODE_OPTIONS, process.cwd(), key()];
        return `${kind}-${sha256(JSON.stringify(all, keepingAll))}`;
      } catch {
        return null;
      }
    };
    this.#kind = kind;
    this.#name = isCacheOn() ? unlogged(nameOf) : null;
  }

  /** Its inputs become those of all later results of this thread. */
  load(): Result<Value> | undefined {
    const name = this.#name;
    const result = name === null ? undefined : (unlogged(() => readEntry(name)) as Result<Value> | undefined);
    const changed = result && changedIn(result.inputs.filter((input) => log?.has(input) !== true));
    debug(`${this.#kind}: ${result === undefined ? 'not there' : changed === undefined ? 'reused' : `${changed} has changed`}`);
    if (result === undefined || changed !== undefined) return undefined;
    log?.adopt(result.inputs);
    return result;
  }

  remove(): void {
    if (this.#name !== null) removeEntry(this.#name);
  }

  /** For the result of simulated runs. Its inputs are all that the runs of this thread have read so far. */
  storeOfRuns(value: Value): void {
    if (log === null) return;
    const inputs = log.inputsOfRuns;
    const reader = inputs.some(isUnknownAddon) ? 'an addon' : log.unknownReader;
    if (reader === null) this.store({ value, inputs });
    else debug(`${this.#kind}: not kept, because the reads of ${reader} are unknown`);
  }

  /** Nothing is kept if a file has changed meanwhile, because the result may come from both of its states. */
  store(result: Result<Value>): void {
    const name = this.#name;
    if (name === null) return;
    const changed = changedIn(result.inputs);
    if (changed === undefined) unlogged(() => writeEntry(name, result));
    else debug(`${this.#kind}: not kept, because ${changed} has changed meanwhile`);
  }
}
