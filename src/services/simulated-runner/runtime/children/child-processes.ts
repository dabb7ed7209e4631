/**
 * A simulated process can start further Node.js processes. `node:child_process` runs in a copy of Node's own code, on simulated handles.
 * The container has no other program, like a distroless image: starting one fails with ENOENT, or is refused.
 */
import childProcess, { ChildProcess } from 'node:child_process';
import diagnostics from 'node:diagnostics_channel';
import { basename } from 'node:path';
import { Readable, Writable } from 'node:stream';
import { promisify } from 'node:util';
import { deny } from '../container/denials.ts';
import { current, type Life, refuse } from '../process/life.ts';
import { instantiateBuiltIn } from '../process/node-builtins.ts';
import { binding, type Uv } from '../process/node-internals.ts';
import { whileSimulated } from '../process/replace.ts';
import { simulateCluster } from './cluster.ts';
import { isNode, parseNodeCommand, programOf, type SpawnOptions } from './node-command.ts';
import { openParentChannel, type SetupChannel } from './parent-channel.ts';
import { PipeHandle } from './pipe-handle.ts';
import { ProcessHandle, type Spawning } from './process-handle.ts';
import { simulateSignals } from './signals.ts';

interface Internals {
  readonly ChildProcess: (() => void) & { readonly prototype: { spawn(options: object): number } };
  readonly setupChannel: SetupChannel;
}

type Starter = ((...args: readonly unknown[]) => unknown) & { [promisify.custom]?: Starter };

const SWITCH_OFF = 'switch it off by a variable in the `env` of the program';

let internals: Internals | undefined;

function internalsOnSimulatedHandles(): Internals {
  // The constructor of Node.js has announced the child already.
  const channels = { channel: () => ({ hasSubscribers: false }), tracingChannel: diagnostics.tracingChannel };
  internals ??= instantiateBuiltIn<Internals>('internal/child_process', {
    modules: (id) => (id === 'diagnostics_channel' ? channels : undefined),
    bindings: { process_wrap: { Process: ProcessHandle }, pipe_wrap: { Pipe: PipeHandle } },
  });
  return internals;
}

function spawnNode(life: Life, child: ChildProcess, options: SpawnOptions): number {
  const command = parseNodeCommand(life, options);
  const { ChildProcess: construct, setupChannel } = internalsOnSimulatedHandles();
  const openChannel = (pipe: PipeHandle | null): void => openParentChannel(pipe, setupChannel);
  Reflect.apply(construct, child, []);
  (Reflect.get(child, '_handle') as ProcessHandle).request = { command, options: options as SpawnOptions & Spawning, openChannel };
  return construct.prototype.spawn.call(child, options);
}

/** Returns the error number. Only the program is named, because its arguments may hold secrets. */
function denyProgram(life: Life, options: SpawnOptions): number {
  deny(life, { what: `a child process (${basename(programOf(options))})`, instead: SWITCH_OFF, errorText: `${options.file} ENOENT` });
  return binding<Uv>('uv').UV_ENOENT;
}

function failToSpawn(life: Life, child: ChildProcess, options: SpawnOptions): number {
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

function spawn(life: Life, child: ChildProcess, options: SpawnOptions): number {
  // The native handle is never used, and would keep the child in memory.
  const handle = Reflect.get(child, '_handle') as object;
  for (const key of Reflect.ownKeys(handle)) Reflect.deleteProperty(handle, key);
  return (isNode(programOf(options)) ? spawnNode : failToSpawn)(life, child, options);
}

/** No other process can run while this one waits. */
function spawnSync(life: Life, options: SpawnOptions): object {
  if (isNode(programOf(options)))
    throw refuse(life.name, 'a child process that it blocks on (spawnSync, execSync, execFileSync)', 'use the asynchronous function');
  return { error: denyProgram(life, options), status: null, signal: null, output: null, pid: 0 };
}

/** Node.js has taken the real timers for the option `timeout`. A copy that is made later takes the simulated ones. */
function simulateTimeouts(): void {
  let copy: { readonly [name: string]: Starter } | undefined;
  for (const name of ['spawn', 'fork', 'exec', 'execFile']) {
    const real = Reflect.get(childProcess, name) as Starter;
    const choose = (): Starter => {
      if (current() === null) return real;
      copy ??= instantiateBuiltIn('child_process');
      return copy?.[name] as Starter;
    };
    const start: Starter = (...args) => choose()(...args);
    if (promisify.custom in real) start[promisify.custom] = (...args) => choose()[promisify.custom]?.(...args);
    Reflect.set(childProcess, name, Object.defineProperty(start, 'name', { value: name }));
  }
}

export function simulateChildProcesses(): void {
  // All functions of node:child_process end in one of these two.
  whileSimulated(ChildProcess.prototype, 'spawn', (life, [options], child) => spawn(life, child as ChildProcess, options as SpawnOptions));
  whileSimulated(binding<object>('spawn_sync'), 'spawn', (life, [options]) => spawnSync(life, options as SpawnOptions));
  simulateTimeouts();
  simulateSignals();
  simulateCluster();
}
