/** `fs.watch` and `fs.watchFile`. A watcher reports the changes of all processes of its node. */
import { EventEmitter, on } from 'node:events';
import fs from 'node:fs';
import { basename, dirname, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Life, perLife, type Scheduled } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';

/** `rename`: a name appeared or disappeared. */
type Change = 'rename' | 'change';
type Listener = (...args: unknown[]) => void;

const DELAY_US = 100;
/** The default of `fs.watchFile`. */
const POLL_MS = 5007;

const watchersOfNode = perLife(() => new Set<Watcher>());
const watchersOf = (life: Life): Set<Watcher> => watchersOfNode(life.root);
const pollersOf = perLife(() => new Map<string, Poller>());

const absolute = (path: unknown): string => resolve(path instanceof URL ? fileURLToPath(path) : String(path));

class Watcher extends EventEmitter {
  readonly #life: Life;
  readonly #path: string;
  readonly #recursive: boolean;
  /** Never due. It keeps the process alive. */
  readonly #waiting: Scheduled;

  constructor(life: Life, path: string, { recursive = false, persistent = true, signal }: fs.WatchOptions) {
    super();
    this.#life = life;
    this.#path = path;
    this.#recursive = recursive;
    this.#waiting = life.schedule(Number.POSITIVE_INFINITY, () => undefined);
    this.#waiting.isBackground = !persistent;
    watchersOf(life).add(this);
    life.atEnd(() => watchersOf(life).delete(this));
    signal?.addEventListener('abort', () => this.close());
  }

  notify(change: Change, path: string): void {
    const isInside = this.#recursive ? path.startsWith(`${this.#path}/`) : dirname(path) === this.#path;
    if (!isInside && path !== this.#path) return;
    const name = isInside ? relative(this.#path, path) : basename(path);
    this.#life.schedule(DELAY_US, () => watchersOf(this.#life).has(this) && this.emit('change', change, name));
  }

  close(): void {
    this.#waiting.run = null;
    if (watchersOf(this.#life).delete(this)) process.nextTick(() => this.emit('close'));
  }

  ref(): this {
    this.#waiting.isBackground = false;
    return this;
  }

  unref(): this {
    this.#waiting.isBackground = true;
    return this;
  }
}

/** Compares the times and the size of a file at an interval, as libuv does. */
class Poller extends EventEmitter {
  readonly #timer: NodeJS.Timeout;

  constructor(path: string, { interval = POLL_MS, persistent = true }: fs.WatchFileOptions) {
    super();
    const absent = Reflect.construct(fs.Stats, new Array(14).fill(0)) as fs.Stats;
    const stat = (): fs.Stats => fs.statSync(path, { throwIfNoEntry: false }) ?? absent;
    let previous = stat();
    if (previous === absent) setImmediate(() => this.emit('change', absent, absent));
    this.#timer = setInterval(() => {
      const [before, now] = [previous, stat()];
      previous = now;
      if (now.mtimeMs !== before.mtimeMs || now.size !== before.size || now.ino !== before.ino) this.emit('change', now, before);
    }, interval);
    if (!persistent) this.unref();
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  ref(): this {
    this.#timer.ref();
    return this;
  }

  unref(): this {
    this.#timer.unref();
    return this;
  }
}

/** The process has changed the file at this absolute path. */
export function notifyWatchers(life: Life, change: Change, path: string): void {
  for (const watcher of watchersOf(life)) watcher.notify(change, path);
}

const optionsIn = (args: readonly unknown[]): object => (typeof args[1] === 'object' ? (args[1] ?? {}) : {});

function watch(life: Life, args: readonly unknown[]): Watcher {
  const path = absolute(args[0]);
  fs.accessSync(path);
  const watcher = new Watcher(life, path, optionsIn(args));
  const listener = args.at(-1);
  return typeof listener === 'function' ? watcher.on('change', listener as Listener) : watcher;
}

export function simulateFileWatchers(): void {
  whileSimulated(fs, 'watch', watch);
  whileSimulated(fs.promises, 'watch', async function* (life, args) {
    const watcher = watch(life, args);
    try {
      for await (const [eventType, filename] of on(watcher, 'change', optionsIn(args))) yield { eventType, filename };
    } finally {
      watcher.close();
    }
  });
  whileSimulated(fs, 'watchFile', (life, args) => {
    const path = absolute(args[0]);
    const poller = pollersOf(life).get(path) ?? new Poller(path, optionsIn(args));
    pollersOf(life).set(path, poller);
    return poller.on('change', args.at(-1) as Listener);
  });
  whileSimulated(fs, 'unwatchFile', (life, [given, listener]) => {
    const path = absolute(given);
    const poller = pollersOf(life).get(path);
    if (typeof listener === 'function') poller?.off('change', listener as Listener);
    else poller?.removeAllListeners('change');
    if (poller?.listenerCount('change') !== 0) return;
    poller.stop();
    pollersOf(life).delete(path);
  });
}
