/**
 * The script that every Node.js process of a service loads first. While a marker file exists, it notes for each write to a socket
 * which lines of the project have led to it. Otherwise it does nothing.
 */

/** One line of the file that the script writes. */
export interface TracedWrite {
  /** The first bytes, one character for each. */
  readonly text: string;
  /** Each as `path:line:column`, the innermost first. */
  readonly frames: readonly string[];
}

export const TRACED_BYTES = 400;

/** Its text is the script, so it uses nothing of this module, and nothing that an old Node.js lacks. */
function preload(load: NodeJS.Require, folder: string, marker: string, log: string, tracedBytes: number): void {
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
  const write = prototype.write as (...args: unknown[]) => boolean;
  prototype.write = function (this: { readonly _handle?: object }, ...args: unknown[]): boolean {
    const [data] = args;
    if (isTracing && (typeof data === 'string' || data instanceof Uint8Array)) {
      const frames = currentOrigin();
      // What a driver sends when the answer arrives belongs to the same call.
      if (this._handle) origins.set(this._handle, frames);
      const text = Buffer.from(data.slice(0, tracedBytes)).toString('latin1', 0, tracedBytes);
      fs.appendFileSync(log, `${JSON.stringify({ text, frames })}\n`);
    }
    return write.apply(this, args);
  };
  const update = (): void => {
    isTracing = fs.existsSync(marker);
    if (isTracing) hook.enable();
    else hook.disable();
  };
  try {
    fs.watch(marker.replace(/\/[^/]*$/, ''), { persistent: false }, update).on('error', () => undefined);
  } catch {
    // The system allows no further watcher. The service runs all the same.
  }
}

/** `marker` has a folder of its own below `folder`. */
export const preloadScript = (folder: string, marker: string, log: string): string =>
  `(${preload})(require, ...${JSON.stringify([folder, marker, log, TRACED_BYTES])});\n`;
