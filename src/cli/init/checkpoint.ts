/**
 * The results of the trial runs that `init program` has finished, for the same command after an interruption. They are one entry of
 * the user's cache. They hold answers and logs of the service, and so perhaps its secrets. The entry is therefore encrypted, with the
 * digest of the project as the key: after any change of the project, it cannot be read at all.
 */
import { hash } from 'node:crypto';
import { resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { deserialize, serialize } from 'node:v8';
import { attempt } from '../../base/node/attempt.ts';
import { seal, unseal } from '../../base/node/seal.ts';
import { definitionUrl } from '../../services/project-reader/index.ts';
import { CachedResult, isCacheOn } from '../../services/simulated-runner/index.ts';
import { digestOfProject, type ProjectInputs, rootsOf } from './project-state.ts';

const LABEL = 'checkpoint';
/** The digest does not show everything, such as the date or a tool chain in the home folder. */
const LIFETIME_MS = 86_400_000;

/** By the hash of what the trial run was given. */
type Results = Map<string, { readonly savedMs: number; readonly bytes: Buffer }>;

/** Null unless the value is plain data, which comes back unchanged. */
function serializeExactly(value: unknown): Buffer | null {
  try {
    const bytes = serialize(value);
    return isDeepStrictEqual(deserialize(bytes), value) ? bytes : null;
  } catch {
    return null;
  }
}

/** The paths in the fields of a definition. */
function pathsIn(value: unknown, field = ''): readonly string[] {
  if (value instanceof URL) return value.protocol === 'file:' ? [resolve(fileURLToPath(value))] : [];
  if (Array.isArray(value)) return value.flatMap((item) => pathsIn(item, field));
  if (typeof value === 'object' && value !== null) return Object.entries(value).flatMap(([name, item]) => pathsIn(item, name));
  const isPath = typeof value === 'string' && ['entry', 'cwd', 'envFile', 'envFiles', 'setup'].includes(field);
  return isPath ? [resolve(fileURLToPath(definitionUrl()), '..', value)] : [];
}

/** The cache adds the working directory, and the builds of Lightcone and Node.js. */
const cacheEntry = (): CachedResult<Buffer> => new CachedResult('init', () => []);

export const removeCheckpoint = (): void => cacheEntry().remove();

export class Checkpoint {
  readonly #entry = cacheEntry();
  readonly #roots: readonly string[];
  /** Null: nothing is kept. */
  readonly #key: Buffer | null;
  readonly #results: Results;

  /** Create it before the first trial run. A file that changes during one then outdates its result. `flags` are those of the command. */
  constructor(inputs: ProjectInputs, flags: unknown) {
    const digest = isCacheOn() ? digestOfProject(inputs) : null;
    this.#key = digest && hash('sha256', JSON.stringify([digest, flags]), 'buffer');
    this.#roots = rootsOf(inputs.folders);
    const sealed = this.#entry.load()?.value;
    // A project that has changed has another key.
    const saved = attempt(() => sealed && this.#key && [...(unseal(this.#key, LABEL, sealed) as Results)]) ?? [];
    this.#results = new Map(saved.filter(([, { savedMs }]) => Math.abs(Date.now() - savedMs) < LIFETIME_MS));
  }

  /** The number of trial runs that are kept. */
  get size(): number {
    return this.#results.size;
  }

  /** `trial` holds all that the run was given. */
  load<Result>(trial: unknown): Result | undefined {
    const saved = this.#results.get(hash('sha256', JSON.stringify(trial)));
    return saved && deserialize(saved.bytes);
  }

  /** Keeps nothing of a run that names files outside the project, because their changes would go unnoticed. */
  save(trial: unknown, result: unknown): void {
    const isWatched = (path: string): boolean => this.#roots.some((root) => (path + sep).startsWith(root + sep));
    const bytes = pathsIn(trial).every(isWatched) ? serializeExactly(result) : null;
    if (this.#key === null || bytes === null) return;
    this.#results.set(hash('sha256', JSON.stringify(trial)), { savedMs: Date.now(), bytes });
    this.#entry.store({ value: seal(this.#key, LABEL, this.#results), inputs: [] });
  }
}
