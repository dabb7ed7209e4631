/**
 * Notes each path that this thread gives to the operating system, also one that turns out to be missing. It wraps every function of
 * Node's own binding, so it sees the module loader, `node:fs` and the disks of simulated nodes alike.
 */
import { dirname, join, resolve, sep } from 'node:path';
import { binding } from '../process/node-internals.ts';
import { type Aspect, type Input, observe, presenceOf } from './inputs.ts';

/** These describe this process and this moment. Simulated nodes have their own. */
const NOT_FILES = /^\/(proc|sys|dev)(\/|$)/;
/** Classes of open files and requests, and two functions that are called within a simulated process. The loader reads the file that they find. */
const NOT_WRAPPED = /^(FileHandle|FSReqCallback|legacyMainResolve|getFormatOfExtensionlessFile)$/;
/** `realpath` calls `lstat`. The disk of a node notes the content too, because a service may look at the size and the times. */
const ASPECTS: { readonly [call: string]: Aspect } = { readdir: 'entries', lstat: 'presence' };
const READS_TREE = /recursive|^cp|glob/i;

export class ReadLog {
  /** False after a call that has read more than the path that it was given. */
  isComplete = true;
  readonly #inputs = new Map<string, Input>();
  /** The keys of `#inputs` that were read since `beginRuns`. */
  #ofRuns: Set<string> | null = null;
  /** The beginnings of paths in temporary folders that this thread has made. */
  readonly #ownPrefixes: string[] = [];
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

  ignore(prefix: string): void {
    if (!this.#ownPrefixes.includes(prefix)) this.#ownPrefixes.push(prefix);
  }

  #isIgnored(path: string): boolean {
    return this.#isPaused || NOT_FILES.test(path) || this.#ownPrefixes.some((prefix) => path.startsWith(prefix));
  }

  note(given: string, aspect: Aspect): void {
    if (this.#isIgnored(given)) return;
    const path = resolve(given);
    const input = this.#add(path, aspect);
    // Node.js reads package.json in native code: that of a folder which it resolves, and the nearest above a module.
    for (let folder = input.state.endsWith('folder') ? path : dirname(path); !this.#folders.has(folder); folder = dirname(folder)) {
      this.#folders.add(folder);
      this.#add(join(folder, 'package.json'), 'content');
    }
  }

  /** A call has read unknown files below this path. */
  noteUnknown(path: string): void {
    if (!this.#isIgnored(path)) this.isComplete = false;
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
      // The file has changed while this thread ran.
      if ((this.#inputs.get(key) ?? input).state !== input.state) this.isComplete = false;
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
  if (name === 'mkdtemp') log.ignore(path);
  else if (READS_TREE.test(name)) log.noteUnknown(path);
  else log.note(path, ASPECTS[name] ?? 'content');
}

/** From now on. Call it before the simulator wraps the same functions, which then calls these only for the files of the host. */
export function logReads(log: ReadLog): void {
  const natives = binding<{ [name: string]: unknown }>('fs');
  for (const [name, original] of Object.entries(natives)) {
    if (typeof original !== 'function' || NOT_WRAPPED.test(name)) continue;
    natives[name] = new Proxy(original, {
      apply(target, self, args) {
        noteCall(log, name, args[0]);
        return Reflect.apply(target, self, args);
      },
      construct(target, args) {
        noteCall(log, name, args[0]);
        return Reflect.construct(target, args);
      },
    });
  }
}
