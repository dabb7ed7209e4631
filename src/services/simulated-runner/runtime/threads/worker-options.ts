/** The arguments of `new Worker`, checked as Node.js checks them. */
import { isAbsolute, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type ResourceLimits, SHARE_ENV, type WorkerOptions } from 'node:worker_threads';
import { type NodeOption, parseNodeOptions } from '../../../definition/index.ts';
import { internalBinding, requireInternal } from '../process/node-builtins.ts';
import { nodeError } from './node-errors.ts';

export interface Entry {
  readonly kind: 'file' | 'code' | 'data-url';
  /** The absolute path, the source text or the URL. */
  readonly text: string;
}

export interface ThreadOptions {
  readonly entry: Entry;
  readonly argv: readonly string[];
  /** Null: those of the parent. */
  readonly execArgv: readonly string[] | null;
  readonly env: { readonly [name: string]: string } | 'copied' | 'shared';
  readonly name: string;
  readonly resourceLimits: ResourceLimits;
}

/** They are reported, and not enforced. */
const DEFAULT_LIMITS = { maxYoungGenerationSizeMb: 48, maxOldGenerationSizeMb: 4096, codeRangeSizeMb: 0, stackSizeMb: 4 };
const SMALLEST_OLD_GENERATION_MB = 2;

/** Options of node that hold for a whole process. */
const PER_PROCESS =
  /^--(title|v8-.*|zero-fill-buffers|icu-data-dir|openssl-.*|tls-cipher-list|use-(openssl|bundled)-ca|secure-heap.*|(enable|force)-fips|trace-event-.*|version|help)$/;

function readEntry(filename: unknown, isCode: unknown): Entry {
  if (isCode) {
    if (typeof filename === 'string') return { kind: 'code', text: filename };
    throw nodeError('ERR_INVALID_ARG_VALUE', 'options.eval', isCode, "must be false when 'filename' is not a string");
  }
  if (requireInternal<{ isURL(value: unknown): boolean }>('internal/url').isURL(filename)) {
    const url = filename as URL;
    return url.protocol === 'data:' ? { kind: 'data-url', text: String(url) } : { kind: 'file', text: fileURLToPath(url) };
  }
  if (typeof filename !== 'string') throw nodeError('ERR_INVALID_ARG_TYPE', 'filename', ['string', 'URL'], filename);
  if (!isAbsolute(filename) && !/^\.\.?[\\/]/.test(filename)) throw nodeError('ERR_WORKER_PATH', filename);
  return { kind: 'file', text: resolve(filename) };
}

function readWords(words: unknown, name: string): readonly string[] | null {
  if (!words) return null;
  if (!Array.isArray(words)) throw nodeError('ERR_INVALID_ARG_TYPE', name, 'Array', words);
  return words.map(String);
}

function readEnv(env: unknown): ThreadOptions['env'] {
  if (env === undefined || env === null) return 'copied';
  if (env === SHARE_ENV) return 'shared';
  if (typeof env === 'object') return Object.fromEntries(Object.entries(env).map(([name, value]) => [name, `${value}`]));
  throw nodeError('ERR_INVALID_ARG_TYPE', 'options.env', ['object', 'undefined', 'null', 'worker_threads.SHARE_ENV'], env);
}

function readName(name: unknown): string {
  if (!name) return 'WorkerThread';
  if (typeof name !== 'string') throw nodeError('ERR_INVALID_ARG_TYPE', 'options.name', 'string', name);
  return name.trim();
}

function readLimits(given: ResourceLimits | undefined): ResourceLimits {
  const limits = { ...DEFAULT_LIMITS };
  for (const name of Object.keys(limits) as (keyof typeof limits)[]) if (typeof given?.[name] === 'number') limits[name] = given[name];
  return { ...limits, maxOldGenerationSizeMb: Math.max(limits.maxOldGenerationSizeMb, SMALLEST_OLD_GENERATION_MB) };
}

interface KnownOptions {
  readonly options: ReadonlyMap<string, { readonly type: number }>;
  readonly aliases: ReadonlyMap<string, unknown>;
}

/** A thread takes no option of V8 or of the whole process. */
function isOptionOfThread({ name }: NodeOption): boolean {
  const { options, aliases } = requireInternal<{ getCLIOptionsInfo(): KnownOptions }>('internal/options').getCLIOptionsInfo();
  const { kV8Option } = internalBinding<{ readonly types: { readonly kV8Option: number } }>('options').types;
  const known = options.get(name) ?? options.get(name.replace(/^--no-/, '--'));
  return name === '--' || (!PER_PROCESS.test(name) && (known === undefined ? aliases.has(name) : known.type !== kV8Option));
}

function checkExecArgv(execArgv: readonly string[]): void {
  const invalid = parseNodeOptions(execArgv).options.filter((option) => !isOptionOfThread(option));
  const words = invalid.map(({ name, value }) => (value === null ? name : `${name}=${value}`));
  if (words.length > 0) throw nodeError('ERR_WORKER_INVALID_EXEC_ARGV', words);
}

export function readOptions(filename: unknown, options: WorkerOptions): ThreadOptions {
  const execArgv = readWords(options.execArgv, 'options.execArgv');
  const argv = readWords(options.argv, 'options.argv') ?? [];
  const entry = readEntry(filename, options.eval);
  const env = readEnv(options.env);
  const name = readName(options.name);
  if (execArgv !== null) checkExecArgv(execArgv);
  return { entry, argv, execArgv, env, name, resourceLimits: readLimits(options.resourceLimits) };
}
