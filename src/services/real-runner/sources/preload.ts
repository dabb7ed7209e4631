/**
 * The script that every Node.js process of a service loads first. While a marker file exists, it notes for each write to a socket
 * and each statement of SQLite which calls have led to it. Otherwise it does nothing.
 * Each asynchronous resource keeps the stack that has created it, and a link to the resource that was running then. The callers of a
 * write are the frames along those links. Only a function's newest frame counts: its older frames belong to earlier statements.
 */
import type { Position } from '../../experiments/index.ts';
import { TRACED_BYTES } from './write-log.ts';

function attempt(action: () => unknown): void {
  try {
    action();
  } catch {
    // Tracing can fail (old Node.js, frozen `Error`, file watcher limit). The service then keeps running, without source lines.
  }
}

/** Wraps the methods of `node:sqlite`, better-sqlite3 and sqlite3. `node:sqlite` is wrapped only when the returned function is called. */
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
    attempt(() => wrap(load('node:sqlite').DatabaseSync, load('node:sqlite').StatementSync));
    process.emitWarning = emitWarning;
  };
}

/** Returns a function that gives the position of a frame, or null if its line would be wrong. */
function createLocator(load: NodeJS.Require, folder: string): (site: NodeJS.CallSite) => Position | null {
  const fs = load('fs') as typeof import('node:fs');
  const parsed = new Map<string, import('node:inspector').Debugger.ScriptParsedEventDataType>();
  const files = new Map<string, Pick<Position, 'path' | 'mapLink'> | null>();
  const pathOf = (name: string): string => (name.startsWith('file:') ? load('url').fileURLToPath(name) : load('path').resolve(name));
  /** Lists the parsed scripts. Returns the text of the script with that id, if an id is given. */
  const inspect = (scriptId?: string): string => {
    let text = '';
    const session = new (load('inspector') as typeof import('node:inspector')).Session();
    session.connect();
    session.on('Debugger.scriptParsed', ({ params }) => parsed.set(params.hash, params).set(params.url.replace('file://', ''), params));
    session.post('Debugger.enable');
    if (scriptId) session.post('Debugger.getScriptSource', { scriptId }, (error, result) => (text = error ? '' : result.scriptSource));
    session.disconnect();
    return text;
  };
  // Jest 29 puts a file into a function that begins on the file's first line, which keeps the line numbers.
  const isWrapped = (path: string, scriptId?: string): boolean => {
    const [before = '\n', after] = fs.existsSync(path) ? inspect(scriptId).split(fs.readFileSync(path, 'utf8')) : [];
    return after !== undefined && !before.includes('\n');
  };
  const hashOf = (text: string): string => load('crypto').createHash('sha256').update(text).digest('hex');
  // Node.js drops the byte order mark of an ES module.
  const hashesOf = (text: string): readonly string[] => [hashOf(text), hashOf(text.replace(/^\ufeff/, ''))];
  const isAsOnDisk = (path: string, hash: string): boolean =>
    hash === '' ? /\.[cm]?js$/.test(path) : hashesOf(fs.readFileSync(path, 'utf8')).includes(hash);
  const findFile = (path: string, hash: string, isEval: boolean): Pick<Position, 'path' | 'mapLink'> | null => {
    if (!isEval && (path.includes('node_modules') || (fs.existsSync(path) && isAsOnDisk(path, hash)))) return { path };
    // A loader or a development server has compiled the script in memory, so only V8 has its source map.
    if (!parsed.has(hash || path)) inspect();
    const { sourceMapURL = '', hasSourceURL = false, scriptId } = parsed.get(hash || path) || {};
    // Node.js adds a source URL when it strips types, which keeps the positions.
    if (!sourceMapURL.startsWith('data:')) return !isEval && (hasSourceURL || isWrapped(path, scriptId)) ? { path } : null;
    const mapLink = `${folder}/${hash || `${process.pid}-${files.size}`}.link`;
    fs.writeFileSync(mapLink, `//# sourceMappingURL=${sourceMapURL}`);
    return { path, mapLink };
  };
  return (site) => {
    const name = site.getScriptNameOrSourceURL() || '';
    if (!name.includes('/') || /^(node:|internal\/)/.test(name) || name.startsWith(folder)) return null;
    const hash = site.getScriptHash ? site.getScriptHash() : '';
    if (!files.has(hash + name)) files.set(hash + name, findFile(pathOf(name), hash, site.isEval()));
    const file = files.get(hash + name);
    const raw = { line: Number(site.getLineNumber()), column: Number(site.getColumnNumber()) };
    if (file) return { ...file, ...raw };
    // Vitest applies its source maps only in `Error.prepareStackTrace`, so format the frame. An unchanged position counts as unmapped.
    const formatted = Error.prepareStackTrace ? String(Error.prepareStackTrace(new Error(), [site])) : '';
    const [, line = raw.line, column = raw.column] = /:(\d+):(\d+)\)?$/.exec(formatted) || [];
    const isMapped = (Number(line) !== raw.line || Number(column) !== raw.column) && formatted.includes(`${pathOf(name)}:`);
    return isMapped ? { path: pathOf(name), line: Number(line), column: Number(column) } : null;
  };
}

interface Origin {
  readonly sites: readonly NodeJS.CallSite[];
  readonly parent?: Origin | undefined;
  readonly depth: number;
}

/** The innermost frame comes first. */
function listCallers(origin: Origin): readonly NodeJS.CallSite[] {
  const [mostOrigins, mostFrames] = [500, 300];
  const newest = new Map<string, NodeJS.CallSite>();
  for (let at: Origin | undefined = origin, count = 0; at && count < mostOrigins; at = at.parent, count++)
    for (const site of at.sites) {
      // Stop at an async frame: it shows where a caller awaits, which need not be the call that started this code.
      if (site.isAsync() && at.parent) break;
      const id = `${site.getScriptNameOrSourceURL()}:${site.getEnclosingLineNumber()}:${site.getEnclosingColumnNumber()}`;
      if (!newest.has(id)) newest.set(id, site);
    }
  // A method `then` only runs the query that its caller has built.
  return [...newest.values()].filter((site) => !/(^|\.)then$/.test(site.getFunctionName() || '')).slice(0, mostFrames);
}

/** This function and those above are stringified into the preload script, so they must avoid imports and syntax that old Node.js lacks. */
function preload(load: NodeJS.Require, folder: string, marker: string, log: string, tracedBytes: number): void {
  const fs = load('fs') as typeof import('node:fs');
  const hooks = load('async_hooks') as typeof import('node:async_hooks');
  const { prototype } = (load('net') as typeof import('node:net')).Socket;
  const locate = createLocator(load, folder);
  let [origins, isTracing] = [new WeakMap<object, Origin>(), false];
  const currentOrigin = (): Origin => {
    const { stackTraceLimit, prepareStackTrace } = Error;
    const parent = origins.get(hooks.executionAsyncResource());
    // Drop the parent, so that an endless loop uses bounded memory. Drop the frames too: their `this` objects keep old origins alive.
    if (parent && parent.depth >= 2000) return { sites: [], depth: 0 };
    try {
      Object.assign(Error, { stackTraceLimit: 60, prepareStackTrace: (_error: Error, sites: unknown) => sites });
      const sites: unknown = new Error().stack;
      return { sites: Array.isArray(sites) ? sites : [], parent, depth: parent ? parent.depth + 1 : 0 };
    } finally {
      Object.assign(Error, { stackTraceLimit, prepareStackTrace });
    }
  };
  const hook = hooks.createHook({ init: (_id, _type, _trigger, resource) => attempt(() => origins.set(resource, currentOrigin())) });
  const note = (data: unknown, handle?: object): void => {
    if (!isTracing || !(typeof data === 'string' || data instanceof Uint8Array)) return;
    attempt(() => {
      const origin = currentOrigin();
      // What a driver sends when the answer arrives belongs to the same call.
      if (handle) origins.set(handle, origin);
      const text = Buffer.from(data.slice(0, tracedBytes)).toString('latin1', 0, tracedBytes);
      const frames = listCallers(origin).flatMap((site) => locate(site) || []);
      fs.appendFileSync(log, `${JSON.stringify({ text, frames })}\n`);
    });
  };
  const wrapBuiltInSqlite = wrapSqlite(load, note);
  const write = prototype.write as (...args: unknown[]) => boolean;
  prototype.write = function (this: { readonly _handle?: object }, ...args: unknown[]): boolean {
    note(args[0], this._handle);
    return write.apply(this, args);
  };
  const update = (): void => {
    isTracing = fs.existsSync(marker);
    if (isTracing) wrapBuiltInSqlite();
    else origins = new WeakMap();
    hook[isTracing ? 'enable' : 'disable']();
  };
  attempt(() => {
    fs.watch(marker.replace(/\/[^/]*$/, ''), { persistent: false }, update).on('error', () => undefined);
    update();
  });
}

/** `marker` has a folder of its own below `folder`. */
export function preloadScript(folder: string, marker: string, log: string): string {
  const helpers = [attempt, wrapSqlite, createLocator, listCallers].join('\n');
  return `${helpers}\n(${preload})(require, ...${JSON.stringify([folder, marker, log, TRACED_BYTES])});\n`;
}
