/** What libuv's process handle is to `node:child_process`: it starts a further Node.js process on the node, and reports its end. */
import fs from 'node:fs';
import { resolve } from 'node:path';
import { inspect } from 'node:util';
import { setWorkingDirectory } from '../container/working-directory.ts';
import { inFlow } from '../network/flows.ts';
import { current, type Handle, type Life, perLife } from '../process/life.ts';
import { binding, type Uv } from '../process/node-internals.ts';
import { startChild } from '../process/process-table.ts';
import { becomeWorker, noteWorker } from './cluster.ts';
import { labelOf, type NodeCommand, runNodeCommand } from './node-command.ts';
import { type PipeHandle, SLOWEST_PIPE_US } from './pipe-handle.ts';
import { awaitedOn, leadGroup, nameOfSignal, sendSignal } from './signals.ts';
import { connectStreams, refuseOtherStreams, type StdioEntry } from './standard-streams.ts';

/** What Node.js has made of the options of `spawn`. */
export interface Spawning {
  readonly cwd?: string | undefined;
  readonly envPairs?: readonly string[] | undefined;
  readonly stdio: readonly StdioEntry[];
  readonly detached?: boolean | undefined;
}

/** Within the child, before its own code: gives it `process.send`, or takes that away. */
export type OpenChannel = (channel: PipeHandle | null) => void;

/** Node.js takes about this long to start. */
const FASTEST_START_US = 20_000;
const SLOWEST_START_US = 60_000;
/** A child that fails within this time has failed to start. */
const STABLE_US = 10_000_000;
const UNDELAYED_RETRIES = 3;
const MOST_DOUBLINGS = 6;

/** The latest child of a process that has failed to start: when that was reported, and how many had failed in a row. */
const failedStartOf = perLife(() => ({ command: '', atUs: -1, count: 0 }));

/**
 * Loading takes no simulated time, but much real time. A parent that replaces a failing child at once would load its modules hundreds of
 * times during an outage, so each such replacement takes twice as long as the last, up to a few seconds.
 */
const drawStartUs = ({ random }: Life, failures: number): number =>
  random.between(FASTEST_START_US, SLOWEST_START_US) * 2 ** Math.min(Math.max(0, failures - UNDELAYED_RETRIES), MOST_DOUBLINGS);

/** Within the child, as Node.js does before it exits. */
function printUncaught(child: Life): void {
  if (child.uncaught?.wasFatal !== true) return;
  let { text } = child.uncaught;
  try {
    text = inspect(child.uncaught.error, { customInspect: false });
  } catch {
    // A getter of the error has thrown.
  }
  child.writeAfterEnd(2, `${text}\n`);
}

const pairOf = (pair: string): readonly [string, string] => [pair.slice(0, pair.indexOf('=')), pair.slice(pair.indexOf('=') + 1)];

export class ProcessHandle implements Handle {
  pid: number | undefined;
  onexit: (code: number, signal: string) => void = () => undefined;
  /** Set before `spawn`, whose own arguments differ between versions of Node.js. */
  request: { readonly command: NodeCommand; readonly options: Spawning; readonly openChannel: OpenChannel } | null = null;
  readonly #life = current() as Life;
  #child: Life | null = null;
  #hasRef = true;

  spawn(): number {
    const { command, options, openChannel } = this.request as NonNullable<ProcessHandle['request']>;
    const parent = this.#life;
    const folder = resolve(options.cwd || '.');
    const found = fs.statSync(folder, { throwIfNoEntry: false });
    if (found?.isDirectory() !== true) return this.#fail(options, found === undefined ? 'UV_ENOENT' : 'UV_ENOTDIR');
    refuseOtherStreams(parent, options.stdio);
    const env = { ...Object.fromEntries(options.envPairs?.map(pairOf) ?? []), ...command.variables };
    const isWorker = Object.hasOwn(env, 'NODE_UNIQUE_ID');
    const [key, failed] = [JSON.stringify(command), failedStartOf(parent)];
    const failures = failed.command === key && failed.atUs === parent.nowUs ? failed.count : 0;
    const begin = async (life: Life): Promise<unknown> => {
      openChannel(channel);
      if (isWorker) becomeWorker(life);
      return await runNodeCommand(life, command);
    };
    const label = isWorker ? 'worker' : labelOf(command);
    const child = startChild(parent, {
      label,
      env,
      isThread: false,
      startUs: drawStartUs(parent, failures),
      begin,
      ended: () => this.#ended(key, failures),
    });
    const channel = connectStreams(child, parent, options.stdio);
    setWorkingDirectory(child, fs.realpathSync(folder));
    child.onEnded = () => printUncaught(child);
    awaitedOn(parent.root).add(child);
    if (isWorker) noteWorker(child);
    if (options.detached === true) leadGroup(child);
    [this.#child, this.pid] = [child, child.pid];
    parent.handles.add(this);
    return 0;
  }

  /** The pipes end at once, as those of a process that has exited. */
  #fail({ stdio }: Spawning, error: 'UV_ENOENT' | 'UV_ENOTDIR'): number {
    for (const { type, handle } of stdio) if (type === 'pipe') (handle as PipeHandle).connectTo(this.#life).close();
    return binding<Uv>('uv')[error];
  }

  #ended(command: string, failures: number): void {
    const child = this.#child as Life;
    const { exitCode, signal, nowUs, startUs, random } = child;
    const hasFailed = exitCode !== null && exitCode !== 0 && nowUs - startUs < STABLE_US;
    const report = (): void => {
      if (hasFailed) Object.assign(failedStartOf(this.#life), { command, atUs: this.#life.nowUs, count: failures + 1 });
      // Without a code and a signal, it has aborted.
      this.onexit((exitCode ?? 0) & 255, exitCode === null ? (signal ?? 'SIGABRT') : '');
    };
    // libuv reads the pipes before it looks at SIGCHLD.
    this.#life.post(SLOWEST_PIPE_US + random.between(1, SLOWEST_PIPE_US), () => inFlow(report, {}));
  }

  kill(number: number): number {
    const signal = nameOfSignal(number);
    if (this.#child === null) return binding<Uv>('uv').UV_ESRCH;
    if (signal !== undefined) sendSignal(this.#life, this.#child, signal);
    return 0;
  }

  close(): void {
    this.#life.handles.delete(this);
    this.release();
  }

  /** The child of a process that has ended runs on. */
  release(): void {
    if (this.#child !== null) awaitedOn(this.#life.root).delete(this.#child);
  }

  ref(): void {
    this.#hasRef = true;
  }

  unref(): void {
    this.#hasRef = false;
  }

  hasRef(): boolean {
    return this.#hasRef;
  }
}
