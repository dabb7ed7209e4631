/** The container has no shell and no other program, like a distroless image: starting one fails with ENOENT, or is refused. */
import { ChildProcess } from 'node:child_process';
import { basename } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { type Life, refuse } from '../process/life.ts';
import { binding, type Uv } from '../process/node-internals.ts';
import { whileSimulated } from '../process/replace.ts';
import { deny } from './denials.ts';

/** As Node.js hands them to libuv. `args` begins with the name of the program. */
interface SpawnOptions {
  readonly file: string;
  readonly args: readonly string[];
  readonly shell?: unknown;
}

const SWITCH_OFF = 'switch it off by a variable in the `env` of the program';

/** Returns the error number. Only the program is named, because its arguments may hold secrets. */
function denyProgram(life: Life, { file, args, shell }: SpawnOptions): number {
  const words = shell ? String(args.at(-1)).trim().split(/\s+/) : [file];
  const program = words.find((word) => !word.includes('='))?.replace(/["']/g, '') ?? file;
  // Another Node.js process, such as a worker of `cluster`, is a part of the service.
  if (program === process.execPath || basename(program) === 'node') throw refuse(life.name, 'a child process', SWITCH_OFF);
  deny(life, { what: `a child process (${basename(program)})`, instead: SWITCH_OFF, errorText: `${file} ENOENT` });
  return binding<Uv>('uv').UV_ENOENT;
}

function failToSpawn(life: Life, child: ChildProcess, options: SpawnOptions): number {
  // The native handle is never used, and would keep the child in memory.
  const handle = Reflect.get(child, '_handle') as object;
  for (const key of Reflect.ownKeys(handle)) Reflect.deleteProperty(handle, key);
  const errno = denyProgram(life, options);
  const { file, args } = options;
  const stdio = [new Writable({ write: (_data, _encoding, done) => done() }), Readable.from([]), Readable.from([])];
  const [stdin, stdout, stderr] = stdio;
  Object.assign(child, { _handle: null, spawnfile: file, spawnargs: args, stdio, stdin, stdout, stderr });
  const details = { errno, code: 'ENOENT', syscall: `spawn ${file}`, path: file, spawnargs: args.slice(1) };
  const error = Object.assign(new Error(`spawn ${file} ENOENT`), details);
  process.nextTick(() => Object.assign(child, { exitCode: errno }).emit('error', error));
  life.schedule(0, () => child.emit('close', errno, null));
  return errno;
}

/** All functions of node:child_process end in one of these two. */
export function simulateChildProcesses(): void {
  whileSimulated(ChildProcess.prototype, 'spawn', (life, [options], child) =>
    failToSpawn(life, child as ChildProcess, options as SpawnOptions),
  );
  whileSimulated(binding<object>('spawn_sync'), 'spawn', (life, [options]) => ({
    error: denyProgram(life, options as SpawnOptions),
    status: null,
    signal: null,
    output: null,
    pid: 0,
  }));
}
