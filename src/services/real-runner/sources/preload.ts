/**
 * The script that every Node.js process of a service loads first. While a marker file exists, it notes for each write to a socket
 * and each statement of SQLite which lines of the project have led to it. Otherwise it does nothing.
 */
import { TRACED_BYTES } from './write-log.ts';

/** Wraps the methods of `node:sqlite`, better-sqlite3 and sqlite3. Returns the function that does so for the first. Part of the script. */
function wrapSqlite(load: NodeJS.Require, note: (sql: unknown) => void): () => void {
  type Members = Record<string, unknown>;
  const wrapped = new WeakSet<object>();
  const wrap = (...classes: unknown[]): void => {
    for (const prototype of classes.map((each): Members => Object(Object(each).prototype)))
      for (const name of ['exec', 'run', 'get', 'all', 'each', 'iterate']) {
        const original = prototype[name];
        if (typeof original !== 'function' || wrapped.has(original)) continue;
        const traced = function (this: Members, ...args: unknown[]): unknown {
          note(name === 'exec' ? args[0] : this.sourceSQL || this.source || this.sql);
          return original.apply(this, args);
        };
        wrapped.add(traced);
        Reflect.set(prototype, name, traced);
      }
  };
  const { dlopen } = process;
  process.dlopen = (...args) => {
    dlopen.apply(process, args);
    const addon = Object(Object(args[0]).exports);
    if (/sqlite/i.test(args[1])) wrap(addon.Database, addon.Statement);
  };
  return () => {
    const { emitWarning } = process;
    // Loading it warns that it is experimental.
    process.emitWarning = () => undefined;
    try {
      wrap(load('node:sqlite').DatabaseSync, load('node:sqlite').StatementSync);
    } catch {
      // This Node.js lacks it.
    }
    process.emitWarning = emitWarning;
  };
}

/** Its text is the script, so it uses nothing of this module, and nothing that an old Node.js lacks. */
function preload(load: NodeJS.Require, wrap: typeof wrapSqlite, folder: string, marker: string, log: string, tracedBytes: number): void {
  const fs = load('fs') as typeof import('node:fs');
  const hooks = load('async_hooks') as typeof import('node:async_hooks');
  const { prototype } = (load('net') as typeof import('node:net')).Socket;
  const origins = new WeakMap<object, readonly string[]>();
  let isTracing = false;
  // The name of a function may look like a path, as `POST /orders` does.
  const placeIn = (line: string): string =>
    line.replace(line.endsWith(')') ? /^.*? \(((?:file:\/\/)?\/.*)\)$/ : /^.*? ((?:file:\/\/)?\/.*)$/, '$1');
  const currentOrigin = (): readonly string[] => {
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 60;
    const lines = String(new Error().stack).split('\n');
    Error.stackTraceLimit = stackTraceLimit;
    const own = lines.filter(
      (line) => /[ (](file:\/\/)?\/.*:\d+:\d+\)?$/.test(line) && !line.includes('node_modules') && !line.includes(folder),
    );
    const inherited = origins.get(hooks.executionAsyncResource()) || [];
    // A frame that only awaits the running code does not say which of its calls that code belongs to.
    const isOnStack = own.some((line) => !line.includes('at async '));
    return isOnStack || inherited.length === 0 ? own.map(placeIn) : inherited;
  };
  const hook = hooks.createHook({ init: (_id, _type, _trigger, resource) => void origins.set(resource, currentOrigin()) });
  const note = (data: unknown, handle?: object): void => {
    if (!isTracing || !(typeof data === 'string' || data instanceof Uint8Array)) return;
    const frames = currentOrigin();
    // What a driver sends when the answer arrives belongs to the same call.
    if (handle) origins.set(handle, frames);
    const text = Buffer.from(data.slice(0, tracedBytes)).toString('latin1', 0, tracedBytes);
    try {
      fs.appendFileSync(log, `${JSON.stringify({ text, frames })}\n`);
    } catch {
      // The step then has no line.
    }
  };
  const wrapBuiltInSqlite = wrap(load, note);
  const write = prototype.write as (...args: unknown[]) => boolean;
  prototype.write = function (this: { readonly _handle?: object }, ...args: unknown[]): boolean {
    note(args[0], this._handle);
    return write.apply(this, args);
  };
  const update = (): void => {
    isTracing = fs.existsSync(marker);
    if (isTracing) wrapBuiltInSqlite();
    if (isTracing) hook.enable();
    else hook.disable();
  };
  try {
    fs.watch(marker.replace(/\/[^/]*$/, ''), { persistent: false }, update).on('error', () => undefined);
    update();
  } catch {
    // The system allows no further watcher. The service runs all the same.
  }
}

/** `marker` has a folder of its own below `folder`. */
export const preloadScript = (folder: string, marker: string, log: string): string =>
  `(${preload})(require, ${wrapSqlite}, ...${JSON.stringify([folder, marker, log, TRACED_BYTES])});\n`;
