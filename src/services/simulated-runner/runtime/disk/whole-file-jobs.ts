/**
 * Node.js 26 reads or writes a whole file in one native job, which would reach the real disk. A simulated process opens, uses and closes
 * the file in separate calls instead, as earlier versions do, so that a fault can come between them.
 */
import fs from 'node:fs';
import { refuse } from '../process/life.ts';
import { binding } from '../process/node-internals.ts';
import { whileSimulated } from '../process/replace.ts';

type Done = (error: unknown, result?: unknown) => void;
type Natives = { readonly [name: string]: { readonly prototype: { readonly run?: unknown } } };

interface FileToOpen {
  readonly path: fs.PathLike;
  readonly flags: fs.OpenMode;
  readonly mode: fs.Mode;
}

interface Job {
  /** Set by Node.js. */
  ondone?(error: unknown, contents: unknown, openDescriptor: number): void;
  run(): void;
}

const DEFAULT_MODE = 0o666;
/** Tells Node.js that nothing is left to read. */
const NO_DESCRIPTOR = -1;
// A program may replace these.
const { open, close, readFile, writeFile } = fs;

function withDescriptor({ path, flags, mode }: FileToOpen, use: (fd: number, done: Done) => void, done: Done): void {
  open(path, flags, mode, (openError, fd) => {
    if (openError !== null) return done(openError);
    use(fd, (error, result) => {
      close(fd, (closeError) => (result === undefined || closeError !== null ? done(error ?? closeError) : done(error, result)));
    });
  });
}

function createJob(file: FileToOpen, use: (fd: number, done: Done) => void): Job {
  const job: Job = { run: () => withDescriptor(file, use, (error, contents) => job.ondone?.(error, contents, NO_DESCRIPTOR)) };
  return job;
}

/** `node:fs/promises` looks the classes up at each call. */
function simulatePromises(natives: Natives): void {
  if ('ReadFileJob' in natives)
    whileSimulated(natives, 'ReadFileJob', (_, [path, flags]) =>
      createJob({ path, flags, mode: DEFAULT_MODE } as FileToOpen, (fd, done) => readFile(fd, done)),
    );
  if ('WriteFileJob' in natives)
    whileSimulated(natives, 'WriteFileJob', (_, [path, flags, mode, data]) =>
      createJob({ path, flags, mode } as FileToOpen, (fd, done) => writeFile(fd, data as Uint8Array, done)),
    );
}

/** `node:fs` has its own references to the classes, but uses no job for a descriptor. `optionsAt` is the index of the options. */
function simulateCallback(name: 'readFile' | 'writeFile', optionsAt: number, defaultFlag: string): void {
  const aborted = AbortSignal.abort();
  whileSimulated(fs, name, (_life, args, _self, original) => {
    const [path, ...data] = args.slice(0, optionsAt);
    const given = args[optionsAt];
    const done = args[optionsAt + 1] ?? given;
    const options = (typeof given === 'string' ? { encoding: given } : { ...(given as object) }) as Extract<fs.WriteFileOptions, object>;
    if (typeof path === 'number' || typeof done !== 'function' || options.signal?.aborted === true) return original(...args);
    // Throws for invalid arguments before the file is truncated, and otherwise does nothing.
    original(path, ...data, { ...options, signal: aborted }, () => undefined);
    const file = { path: path as fs.PathLike, flags: options.flag || defaultFlag, mode: options.mode ?? DEFAULT_MODE };
    return withDescriptor(file, (fd, used) => original(fd, ...data, options, used), done as Done);
  });
}

export function simulateWholeFileJobs(): void {
  const natives = binding<Natives>('fs');
  // Whatever other way leads to a native job is refused.
  for (const name of Object.keys(natives).filter((key) => key.endsWith('Job')))
    whileSimulated(natives[name]?.prototype ?? {}, 'run', (life) => {
      throw refuse(life.name, `files (${name})`, 'use the synchronous functions of node:fs');
    });
  simulatePromises(natives);
  if ('ReadFileJob' in natives) simulateCallback('readFile', 1, 'r');
  if ('WriteFileJob' in natives) simulateCallback('writeFile', 2, 'w');
}
