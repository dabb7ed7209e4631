/** Warns of a mistake in the calling program. This is the only output of pure modules, and no result depends on it. */
interface Platform {
  readonly process?: { emitWarning?(message: string, options: { readonly type: string; readonly code: string }): void };
  readonly console?: { warn(message: string): void };
}

/** Emits a process warning in Node.js, and writes to the console in a browser. */
export function warn(message: string): void {
  const { process: node, console: output } = globalThis as Platform;
  if (node?.emitWarning === undefined) output?.warn(`LC_USAGE: ${message}`);
  else node.emitWarning(message, { type: 'LightconeWarning', code: 'LC_USAGE' });
}
