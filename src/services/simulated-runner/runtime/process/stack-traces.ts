/**
 * Services send stack traces in their answers and write them to files, so these must not depend on who runs the simulation: a
 * trace ends where the simulated world begins, and leaves out what stands in for Node.js. Packages that write traces in their
 * own way do so for their process alone. The scenario of a test is not touched: its test runner reads its traces.
 * Paths are relative to the service's entry, so that a saved run repeats in another folder.
 */
import { realpathSync } from 'node:fs';
import { dirname, isAbsolute, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import util from 'node:util';
import { afterRun } from './after-run.ts';
import { type Life, onSwitch, perLife } from './life.ts';

type Manner = Pick<ErrorConstructor, 'stackTraceLimit' | 'prepareStackTrace'>;

const OWN_FOLDER = fileURLToPath(new URL('../..', import.meta.url));

const PACKAGES = `${sep}node_modules${sep}`;
const READER_FRAMES = 12;

/** Null in runs that earlier releases saved, whose traces keep their absolute paths. */
let baseFolder: string | null = null;
/** In a rollout, a file of the previous release is shown as that of the current one, wherever the release lies. */
let releaseFolders: { readonly previous: string; readonly current: string } | undefined;
/** The real name of each file, by the name that traces have shown in this run. */
const realNames = new Map<string, string>();

/** Until the end of this run, traces show paths relative to the folder of `entry`. */
export function shortenStackPaths(entry: URL, folders?: typeof releaseFolders): void {
  releaseFolders = folders;
  baseFolder = dirname(realpathSync(entry));
  afterRun(() => {
    baseFolder = null;
    realNames.clear();
  });
}

/** A trace of this run, as it would be with absolute paths. */
export const withRealPaths = (stack: string): string =>
  stack.replace(/(?<=\(|at |async )\.\.?\/[^\n]*?(?=:\d+:\d+\)?$)/gm, (name) => realNames.get(name) ?? name);

function withRelativePath(site: NodeJS.CallSite, folder: string): string {
  // Evaluated code has the place of its `eval`.
  const name = site.getFileName() ?? /\(([^()]+):\d+:\d+\)/.exec(site.getEvalOrigin() ?? '')?.[1] ?? '';
  const real = name.startsWith('file:///') ? fileURLToPath(name) : name;
  if (!isAbsolute(real)) return String(site);
  const { previous = '', current = '' } = releaseFolders ?? {};
  const path = real.startsWith(previous + sep) ? current + real.slice(previous.length) : real;
  const inside = relative(folder, path);
  // Packages above that folder, such as those of a shared store, may not move with it.
  const stable = inside.startsWith('..') && path.includes(PACKAGES) ? path.slice(path.indexOf(PACKAGES) + 1) : inside;
  const shown = `${stable.startsWith('..') ? '' : './'}${stable.replaceAll(sep, '/')}`;
  realNames.set(shown, name);
  return String(site).replace(name, () => shown);
}

/**
 * A package that wants to find its caller's file makes an error without a message, and reads the trace at once: on the same line, or
 * before the function that made it returns. A trace that is kept to be added to a later error is read after that.
 */
function isReadToFindFiles(error: Error, [maker, caller]: readonly NodeJS.CallSite[]): boolean {
  if (error.message || maker?.getFileName()?.includes(PACKAGES) !== true) return false;
  return util
    .getCallSites(READER_FRAMES, { sourceMap: false })
    .some(({ scriptName, lineNumber }) =>
      [maker, caller].some((site) => site?.getFileName() === scriptName && site.getLineNumber() === lineNumber),
    );
}

function tell(error: Error, sites: readonly NodeJS.CallSite[]): string {
  const end = sites.findIndex((site) => String(site).startsWith('Life.run'));
  const inside = (end < 0 ? sites : sites.slice(0, end)).filter((site) => !String(site).includes(OWN_FOLDER));
  const folder = baseFolder === null || isReadToFindFiles(error, sites) ? null : baseFolder;
  const lines = inside.map((site) => (folder === null ? String(site) : withRelativePath(site, folder)));
  return [Error.prototype.toString.call(error), ...lines].join('\n    at ');
}

const mannerNow = (): Manner => ({ stackTraceLimit: Error.stackTraceLimit, prepareStackTrace: Error.prepareStackTrace });

export function simulateStackTraces(): void {
  const mannerOf = perLife((): Manner => ({ stackTraceLimit: 10, prepareStackTrace: tell }));
  let real: Manner = mannerNow();
  let placed: Life | null = null;
  onSwitch((life) => {
    if (placed === null) real = mannerNow();
    else Object.assign(mannerOf(placed), mannerNow());
    placed = life?.listener === null ? life : null;
    Object.assign(Error, placed === null ? real : mannerOf(placed));
  });
}
