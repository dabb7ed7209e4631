/**
 * Notes each path that this thread gives to the operating system, also one that turns out to be missing. It wraps every function of
 * Node's own binding, so it sees the module loader, `node:fs` and the disks of simulated nodes alike.
 */
import fs from 'node:fs';
import { dirname, join, resolve, sep } from 'node:path';
import { attempt } from '../../../../base/node/attempt.ts';
import { binding } from '../process/node-internals.ts';
import { type Aspect, type Input, observe, presenceOf } from './inputs.ts';

/** These describe this process and this moment. Simulated nodes have their own. */
const NOT_FILES = /^\/(proc|sys|dev(?!\/shm\/))(\/|$)/;
/** Classes of open files and requests, and two functions that are called within a simulated process. What they look at is noted with its folder. */
const NOT_WRAPPED = /^(FileHandle|FSReqCallback|legacyMainResolve|getFormatOfExtensionlessFile)$/;
/** `realpath` calls `lstat`. The disk of a node notes the content too, because a service may look at the size and the times. */
const ASPECTS: { readonly [call: string]: Aspect } = { readdir: 'entries', lstat: 'presence' };
const READS_TREE = /recursive|^cp|glob/i;

const PACKAGE_FOLDER = /node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+$/;
const EXTENSIONS = ['.js', '.json', '.node'];
/** A service may replace the functions of `fs` while it runs. */
const { readFileSync } = fs;

function manifestIn(folder: string): { readonly main?: unknown; readonly exports?: unknown } {
  return attempt(() => Object(JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8').replace(/^\uFEFF/, '')))) ?? {};
}

/** The candidates of Node's `legacyMainResolve`, which it uses for a package without `exports`. */
function mainFilesOf(folder: string): readonly string[] {
  const { main, exports } = manifestIn(folder);
  if (exports !== undefined && exports !== null) return [];
  const stems = [...(typeof main === 'string' ? [main, `${main}/index`] : []), 'index'];
  const names = [...(typeof main === 'string' ? [main] : []), ...stems.flatMap((stem) => EXTENSIONS.map((extension) => stem + extension))];
  return names.map((name) => join(folder, name));
}

export class ReadLog {
  /** Who has read files that the log lacks. Null while it is complete. */
  unknownReader: string | null = null;
  readonly #inputs = new Map<string, Input>();
  /** The keys of `#inputs` that were read since `beginRuns`. */
  #ofRuns: Set<string> | null = null;
  /** The temporary folders that this thread has made, each with a separator at its end. */
  readonly #ownFolders: string[] = [];
  /** Those whose package.json is among the inputs. */
  readonly #folders = new Set<string>();
  #isPaused = false;

  /** What `work` reads is not noted. */
  without<T>(work: () => T): T {
    const wasPaused = this.#isPaused;
    this.#isPaused = true;
    try {
      return work();
    } finally {
      this.#isPaused = wasPaused;
    }
  }

  /** For a folder that was empty when this command made it. */
  ignore(folder: string): void {
    if (!this.#isOwn(folder)) this.#ownFolders.push(resolve(folder) + sep);
  }

  #isOwn(path: string): boolean {
    const inside = path + sep;
    return this.#ownFolders.some((folder) => inside.startsWith(folder));
  }

  isIgnored(path: string): boolean {
    return this.#isPaused || NOT_FILES.test(path) || this.#isOwn(path);
  }

  note(given: string, aspect: Aspect): void {
    if (this.#isPaused) return;
    const path = resolve(given);
    if (this.isIgnored(path)) return;
    const input = this.#add(path, aspect);
    for (let folder = input.state.endsWith('folder') ? path : dirname(path); !this.#folders.has(folder); folder = dirname(folder)) {
      this.#folders.add(folder);
      this.#addNativeReads(folder);
    }
  }

  /** Node.js reads a folder's package.json in native code, and there also looks for the main file of a package that is imported. */
  #addNativeReads(folder: string): void {
    const manifest = this.#add(join(folder, 'package.json'), 'content');
    if (manifest.state.endsWith('missing') && !PACKAGE_FOLDER.test(folder)) return;
    for (const path of this.without(() => mainFilesOf(folder))) this.#add(path, 'presence');
  }

  /** No later result of this thread can be kept. */
  noteUnknownReads(reader: string): void {
    this.unknownReader ??= reader;
  }

  /** For a tool that runs outside the simulation, and so sees the command's environment. */
  noteVariables(): void {
    this.#add('the environment', 'variables');
  }

  #add(path: string, aspect: Aspect): Input {
    const key = `${aspect} ${path}`;
    this.#ofRuns?.add(key);
    const input = this.#inputs.get(key) ?? this.without(() => observe(path, aspect));
    this.#inputs.set(key, input);
    return input;
  }

  /** Whether this thread has seen the file in this state. */
  has({ aspect, path, state, hash }: Input): boolean {
    const own = this.#inputs.get(`${aspect} ${path}`);
    return own?.state === state && own.hash === hash;
  }

  /** The inputs of a result that was taken from the cache, or computed by another process. */
  adopt(inputs: readonly Input[]): void {
    for (const input of inputs) {
      const key = `${input.aspect} ${input.path}`;
      if ((this.#inputs.get(key) ?? input).state !== input.state) this.noteUnknownReads(`a run before the change of ${input.path}`);
      this.#inputs.set(key, input);
      this.#ofRuns?.add(key);
    }
  }

  /** The program's file is loaded, and simulated runs follow. */
  beginRuns(): void {
    this.#ofRuns ??= new Set();
  }

  get inputs(): readonly Input[] {
    return [...this.#inputs.values()];
  }

  /**
   * For a result that uses no code of the program's file. Node.js remembers how it has resolved that file's imports, and does not look
   * again, so it still matters which of those paths exist.
   */
  get inputsOfRuns(): readonly Input[] {
    return [...this.#inputs].flatMap(([key, input]): Input | readonly Input[] => {
      if (this.#ofRuns?.has(key) === true || input.path.endsWith(`${sep}package.json`)) return input;
      return input.aspect === 'entries' ? [] : presenceOf(input);
    });
  }
}

function noteCall(log: ReadLog, name: string, first: unknown): void {
  if (typeof first !== 'string' && !(first instanceof Uint8Array)) return;
  const path = typeof first === 'string' ? first : Buffer.from(first).toString();
  if (name === 'mkdtemp') return;
  if (!READS_TREE.test(name)) log.note(path, ASPECTS[name] ?? 'content');
  else if (!log.isIgnored(path)) log.noteUnknownReads(name);
}

/** From now on. Call it before the simulator wraps the same functions, which then calls these only for the files of the host. */
export function logReads(log: ReadLog): void {
  const natives = binding<{ [name: string]: unknown }>('fs');
  for (const [name, original] of Object.entries(natives)) {
    if (typeof original !== 'function' || NOT_WRAPPED.test(name)) continue;
    natives[name] = new Proxy(original, {
      apply(target, self, args) {
        noteCall(log, name, args[0]);
        const result: unknown = Reflect.apply(target, self, args);
        if (name === 'mkdtemp' && typeof result === 'string') log.ignore(result);
        return result;
      },
      construct(target, args) {
        noteCall(log, name, args[0]);
        return Reflect.construct(target, args);
      },
    });
  }
}
