/** Turns the stacks of origins and errors into lines of the user's source files. */
import { isAbsolute } from 'node:path';
import { fileURLToPath } from 'node:url';
import { CARRIERS, type Position, type SourceFrame, SourcePlaces } from '../../experiments/index.ts';
import { sourceMapOf } from '../runtime/modules/typescript-project.ts';
import type { Origin } from './origins.ts';

interface Frame extends Position {
  readonly name: string;
  /** The same for all frames of one function. */
  readonly functionId: string;
  /** It awaits the code above it, and is not on the stack itself. */
  readonly isAsync: boolean;
}

const OWN_FOLDER = fileURLToPath(new URL('../../..', import.meta.url));
const MOST_CALLERS = 8;

/** Names of functions that say nothing about what a script does. */
const WRAPPERS = /^$|^_?(exec|run|eval|send|call)|[.<]/i;
const PACKAGE = /.*[\\/]node_modules[\\/]((?:@[^\\/]+[\\/])?[^\\/]+)/;

export interface PackageFunction {
  /** Of the package. */
  readonly name: string;
  /** Empty if it is anonymous. */
  readonly functionName: string;
}

const isUsers = ({ path }: Frame): boolean => !/[\\/](node_modules|generated)[\\/]/.test(path);

function pathOf(file: string): string | null {
  const path = file.startsWith('file:') ? fileURLToPath(file) : file;
  return isAbsolute(path) && !path.startsWith(OWN_FOLDER) ? path : null;
}

/** The frames of a simulated process. Those below them belong to the simulator and the test runner. */
function framesOf(sites: readonly NodeJS.CallSite[]): readonly Frame[] {
  const end = sites.findIndex((site) => site.getFunctionName() === 'runToEnd');
  return sites.flatMap((site, i) => {
    const path = end >= 0 && i >= end ? null : pathOf(site.getFileName() ?? '');
    if (path === null) return [];
    const [line, column] = [site.getLineNumber() ?? 1, site.getColumnNumber() ?? 1];
    const functionId = `${path}:${site.getEnclosingLineNumber()}:${site.getEnclosingColumnNumber()}`;
    return [{ path, line, column, functionId, name: site.getFunctionName() ?? '', isAsync: site.isAsync() }];
  });
}

export class CallSites {
  readonly #frames = new WeakMap<object, readonly Frame[]>();
  readonly #places = new SourcePlaces(sourceMapOf);

  #framesOf({ trace }: Origin<unknown>): readonly Frame[] {
    if (!this.#frames.has(trace)) {
      const { prepareStackTrace } = Error;
      Error.prepareStackTrace = (_, sites) => framesOf(sites);
      const { stack } = trace;
      Error.prepareStackTrace = prepareStackTrace;
      this.#frames.set(trace, Array.isArray(stack) ? stack : []);
    }
    return this.#frames.get(trace) as readonly Frame[];
  }

  /** The frames of the nearest origin that has a wanted one on its stack, or else of the first that awaits one. */
  #nearest(origin: Origin<unknown>, isWanted: (frame: Frame) => boolean): readonly Frame[] {
    let awaiting: readonly Frame[] = [];
    for (let at: Origin<unknown> | null = origin; at !== null; at = at.parent) {
      const frames = this.#framesOf(at).filter(isWanted);
      if (frames[0]?.isAsync === false) return frames;
      if (awaiting.length === 0) awaiting = frames;
    }
    return awaiting;
  }

  /** The line that made a call in which the user's code has no part, if it is known. */
  linesInPackage(origin: Origin<unknown>): readonly string[] {
    const [frame] = this.#nearest(origin, ({ path }) => !CARRIERS.test(path));
    return frame === undefined ? [] : [this.#places.describe(frame)];
  }

  /** The user's frames that led to the call, the innermost first. */
  callersOf(origin: Origin<unknown>): readonly SourceFrame[] {
    const isOwn = (frame: Frame): boolean => isUsers(frame) && this.#places.framesOf([frame]).length > 0;
    const nearest = this.#nearest(origin, isOwn);
    const stack = nearest.filter(({ isAsync }) => !isAsync);
    let awaiting = nearest.slice(stack.length);
    let at: Origin<unknown> | null = origin;
    while (at !== null && !this.#framesOf(at).includes(stack[0] as Frame)) at = at.parent;
    // After an `await`, a function's callers are no longer on the stack. They were when it made the promise of its first `await`.
    for (at = at?.parent ?? null; at !== null && stack.length < MOST_CALLERS; at = at.parent) {
      const [resumed, ...callers] = this.#framesOf(at).filter(isOwn);
      if (resumed?.isAsync !== false || resumed.functionId !== stack.at(-1)?.functionId) break;
      stack.push(...callers.filter(({ isAsync }) => !isAsync));
      awaiting = callers.filter(({ isAsync }) => isAsync);
    }
    return this.#places.framesOf([...stack, ...awaiting]);
  }

  /** The user's code is on its stack, and does not only await it. */
  isInUserCode(origin: Origin<unknown>): boolean {
    return this.#framesOf(origin).some((frame) => isUsers(frame) && !frame.isAsync);
  }

  /** The same text for origins that the user's code made itself with the same stack. Null for those that a package made. */
  userStackOf(origin: Origin<unknown>): string | null {
    const frames = this.#framesOf(origin).filter(({ isAsync }) => !isAsync);
    return frames[0] !== undefined && isUsers(frames[0])
      ? frames.map(({ path, line, column }) => `${path}:${line}:${column}`).join()
      : null;
  }

  /** The package that made the call, apart from those that only carry statements. Null if the user's code made it. */
  packageOf(origin: Origin<unknown>): PackageFunction | null {
    const frames = this.#nearest(origin, (frame) => isUsers(frame) || !CARRIERS.test(frame.path));
    const name = PACKAGE.exec(frames[0]?.path ?? '')?.[1];
    if (name === undefined) return null;
    const named = frames.find((frame) => PACKAGE.exec(frame.path)?.[1] === name && !WRAPPERS.test(frame.name));
    return { name, functionName: named?.name ?? '' };
  }

  /** A pool that takes a connection back gives it to the next in line, whose statement is then written on the wrong stack. */
  isHandOver(origin: Origin<unknown>): boolean {
    return this.#framesOf(origin).some(({ name, isAsync }) => !isAsync && /release|^_remove$/i.test(name));
  }

  /** The frames of an error's stack, without those of Node.js. */
  stackOf(stack: string): readonly string[] {
    return stack.split('\n').flatMap((text) => {
      const [, name, file = '', line, column] = /^\s+at (?:(.*?) \(|async )?(.*):(\d+):(\d+)\)?$/.exec(text) ?? [];
      const path = pathOf(file);
      if (path === null) return [];
      const place = this.#places.describe({ path, line: Number(line), column: Number(column) });
      return [name === undefined ? place : `${name} (${place})`];
    });
  }
}
