/** Finds the lines of an instance's code that have sent a statement or an outside call. */

import { copyFileSync, mkdirSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { parseJson } from '../../../base/core/index.ts';
import { attempt } from '../../../base/node/attempt.ts';
import { buildPreload } from '../../../base/node/native-code.ts';
import { CARRIERS, isInPackage, type Position, type SourceFrame, SourcePlaces, selectCallers } from '../../experiments/index.ts';
import type { Exchange } from '../../wire/index.ts';
import type { ProcessView } from '../fence/process-view.ts';
import { withFilesAt } from '../files/redirect.ts';
import type { Variables } from '../program.ts';
import { GoStacks } from './go-stacks.ts';
import { NativeStacks } from './native-stacks.ts';
import { preloadScript } from './preload.ts';
import { pythonPreloadScript } from './python-preload.ts';
import { positionInComments, sourceInComments } from './sql-comments.ts';
import { type TracedWrite, WriteLog } from './write-log.ts';

const MOST_FILES = 2;
const LIBRARY = 'source-lines.so';

/** Where a step comes from. */
export interface StepOrigin {
  /** As in a `ServiceStep`. */
  readonly source?: string | undefined;
  /** Only while the instance is traced. The innermost frame comes first. */
  readonly stack?: readonly SourceFrame[];
  /** Only while the instance is traced: the package that has made a driver or an ORM send the statement. */
  readonly package?: string | undefined;
}

/** Returns undefined if a package handles the request, because the innermost frames then belong to a driver. */
function describeStack(stack: readonly SourceFrame[]): string | undefined {
  const firsts = stack.filter((frame, i) => stack.findIndex(({ file }) => file === frame.file) === i).slice(0, MOST_FILES);
  return firsts.some(({ file }) => isInPackage(file)) ? undefined : firsts.map(({ file, line }) => `${file}:${line}`).join(', from ');
}

const PACKAGE_NAME = /.*(?:node_modules|-packages)[\\/]((?:@[^\\/]+[\\/])?[^\\/.]+)/;
/** Together with `CARRIERS`, matches the drivers, and the parts of frameworks that wrap a driver. */
const DRIVERS =
  /^(psycopg\w*|asyncpg|pymysql|MySQLdb|pymongo|peewee|tortoise|django(_redis)?|valkey|iovalkey|aioredis|asgiref|sentry_sdk|generic-pool)$/;

/** Returns the innermost package other than a driver, unless a frame of the application is closer to the driver. */
function packageIn(frames: readonly SourceFrame[]): string | undefined {
  const nameOf = ({ file }: SourceFrame): string | undefined => PACKAGE_NAME.exec(file)?.[1];
  const caller = frames.find((frame) => !isInPackage(frame.file) || !(CARRIERS.test(frame.file) || DRIVERS.test(nameOf(frame) ?? '')));
  return caller && nameOf(caller);
}

const COMPILED_SOURCE = /\.(go|rs)$/;
const modifiedMsOf = (path: string): number => attempt(() => statSync(path).mtimeMs) ?? 0;

function isNewerThanPrograms(file: string, view: ProcessView): boolean {
  const buildTimes = view.processFolders.map((folder) => modifiedMsOf(`${folder}/exe`));
  return buildTimes.some(Boolean) && modifiedMsOf(file) > Math.max(...buildTimes);
}

export class Sources {
  /** Frames of the scripts in this folder are left out. */
  readonly folder: string;
  readonly #script: string;
  readonly #marker: string;
  readonly #log: string;
  readonly #filesRoot: string;
  readonly #places = new SourcePlaces();
  readonly #view: ProcessView | null;
  readonly #nativeStacks: NativeStacks;
  /** Undefined while nothing is traced, and without the fence. */
  #goStacks: GoStacks | undefined;
  /** Why PHP, Ruby, Java and Rust get no lines. Null while the C library is in use. */
  libraryProblem: string | null = null;
  /** A built file without a source map, in the stack of a step that got no line of the service's own. */
  unmappedFile: string | undefined;
  /** A Go or Rust source file that appears in a step's stack and is newer than the running executable. */
  unbuiltFile: string | undefined;
  /** Null while nothing is traced. */
  #writes: WriteLog | null = null;

  /** `parent` is the folder of the instance. `filesRoot` leads to its files, among them the source maps that `setup` has built. */
  constructor(parent: string, filesRoot = '', view: ProcessView | null = null) {
    this.#view = view;
    this.#filesRoot = filesRoot;
    mkdirSync(join(parent, 'sources', 'switch'), { recursive: true });
    const folder = realpathSync(join(parent, 'sources'));
    this.folder = folder;
    this.#nativeStacks = new NativeStacks(folder, filesRoot);
    this.#script = join(folder, 'preload.cjs');
    this.#marker = join(folder, 'switch', 'on');
    this.#log = join(folder, 'writes.jsonl');
    writeFileSync(this.#script, preloadScript(folder, this.#marker, this.#log));
    writeFileSync(join(folder, 'sitecustomize.py'), pythonPreloadScript(folder, this.#marker, this.#log));
    try {
      if (/[\s:]/.test(folder)) throw new Error('the path in TMPDIR has a space or a colon');
      copyFileSync(buildPreload('source-lines'), join(folder, LIBRARY));
    } catch (error) {
      this.libraryProblem = (error as Error).message;
    }
  }

  get rustProblem(): string | undefined {
    return this.#nativeStacks.rustProblem;
  }

  /** `output` is that of a failed start. Returns true if it blames the C library, as a program for another libc does. */
  dropRejectedLibrary(output: readonly string[]): boolean {
    if (this.libraryProblem !== null || !output.some((line) => line.includes(LIBRARY) || line.includes('LD_PRELOAD'))) return false;
    this.libraryProblem = "the service does not start with Lightcone's library in LD_PRELOAD";
    return true;
  }

  withPreload(env: Variables): Variables {
    const libraries = [env.LD_PRELOAD, join(this.folder, LIBRARY)].filter(Boolean).join(':');
    return this.withScripts(this.libraryProblem === null ? { ...env, LD_PRELOAD: libraries } : env);
  }

  /** Without the C library, for a command that is not started again if it rejects the library. */
  withScripts(env: Variables): Variables {
    return {
      ...env,
      NODE_OPTIONS: `${env.NODE_OPTIONS ?? ''} --require ${JSON.stringify(this.#script)}`.trim(),
      PYTHONPATH: [this.folder, env.PYTHONPATH].filter(Boolean).join(delimiter),
    };
  }

  /** Tracing makes a process of Node.js several times slower. */
  startTracing(): void {
    this.#closeReaders();
    this.#writes = new WriteLog(this.#log);
    if (this.#view !== null) this.#goStacks = new GoStacks(this.#view);
    writeFileSync(this.#marker, '');
  }

  stopTracing(): void {
    this.#closeReaders();
    rmSync(this.#marker, { force: true });
  }

  #closeReaders(): void {
    for (const reader of [this.#writes, this.#goStacks, this.#nativeStacks]) reader?.close();
    this.#writes = null;
    this.#goStacks = undefined;
  }

  #positionsOf(write: TracedWrite | undefined, clientPort: number | undefined): readonly Position[] {
    if (write !== undefined) return 'runtime' in write ? this.#nativeStacks.positionsOf(write) : write.frames;
    return clientPort === undefined ? [] : (this.#goStacks?.positionsOf(clientPort) ?? []);
  }

  /** Call it as soon as the bytes of a request have arrived, so that no later write of the same bytes is taken for them. */
  of(bytes: Buffer, exchange?: Exchange, clientPort?: number): StepOrigin {
    const needsSql = this.#writes !== null || exchange?.whole?.includes('/*') === true;
    const [sql] = needsSql ? [parseJson(exchange?.whole ?? '')].flat() : [];
    // Python logs the SQL text, which the bytes that execute a prepared statement do not contain.
    const write = this.#writes?.find(bytes, clientPort) ?? (typeof sql === 'string' ? this.#writes?.find(Buffer.from(sql)) : undefined);
    const positions = this.#positionsOf(write, clientPort);
    const callers = positions.length === 0 ? null : withFilesAt(this.#filesRoot, () => this.#places.callersOf(positions));
    const stack = selectCallers(callers?.frames ?? []);
    if (stack.every(({ file }) => isInPackage(file))) this.unmappedFile ??= callers?.unmappedFile;
    const view = this.#view;
    this.unbuiltFile ??= stack.find(({ file }) => view !== null && COMPILED_SOURCE.test(file) && isNewerThanPrograms(file, view))?.file;
    if (stack.length > 0) return { source: describeStack(stack), stack, package: packageIn(callers?.frames ?? []) };
    if (typeof sql !== 'string') return {};
    const position = this.#writes === null ? null : positionInComments(sql, process.cwd());
    const inComments = position && withFilesAt(this.#filesRoot, () => this.#places.framesOf([position]));
    return { source: sourceInComments(sql), ...(inComments && { stack: inComments }) };
  }
}
