/**
 * The processes of a run, each with an owner. Each leads its own process group, has a pid file and carries the run's
 * mark in its environment. Signals go to all its descendants. A watchdog ends all processes if Lightcone dies, so no
 * exit handler is needed.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { closeSync, mkdirSync, openSync, readFileSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { checkFields, LightconeError, type OptionFields } from '../../base/core/index.ts';
import { within } from '../../base/node/timeout.ts';
import { type ManagedProcess, type Processes, SPAWN_FIELDS, type SpawnOptions } from './contract.ts';
import { OWNER_VARIABLE, pidFolder, RUN_VARIABLE, removePidFile, writeHostFile, writePidFile } from './pid-files.ts';
import {
  allProcesses,
  bootId,
  environmentOf,
  family,
  isAlive,
  isStillThere,
  type ProcessIdentity,
  processEntry,
  processTableAvailable,
  send,
} from './process-table.ts';
import { startWatchdog } from './watchdog-pipe.ts';

export interface ProcessesOptions {
  /** The run's own directory, which will contain the pid files. */
  readonly directory: string;
  /** Must be unique among all runs, including earlier ones. */
  readonly runId?: string;
}

const PROCESSES_FIELDS: OptionFields<ProcessesOptions> = { directory: 'refuse', runId: 'warn' };

export interface RunProcesses extends Processes {
  readonly runId: string;
  /** The owners of the running processes, by pid. */
  owners(): ReadonlyMap<number, string>;
  /** Registers a function to call after each change of `owners`. */
  onChange(listener: () => void): void;
}

/** The node of an owner: `n1` for `n1/sentinel`. */
export const nodeOfOwner = (owner: string): string => owner.split('/', 1)[0] ?? owner;

/** The ids from /etc/passwd. null if Lightcone does not run as root, or if no other user is needed. */
export function userIds(user: string | undefined): { uid: number; gid: number } | null {
  if (user === undefined || process.getuid?.() !== 0) return null;
  const line = readFileSync('/etc/passwd', 'utf8')
    .split('\n')
    .find((entry) => entry.startsWith(`${user}:`));
  const [, , uid, gid] = line?.split(':') ?? [];
  if (uid === undefined || gid === undefined)
    throw new LightconeError('LC_ENVIRONMENT', `there is no user ${JSON.stringify(user)}`, { user });
  return { uid: Number(uid), gid: Number(gid) };
}

class OwnedProcess implements ManagedProcess {
  readonly owner: string;
  readonly pid: number;
  readonly startTime: string;
  readonly exited: Promise<{ readonly code: number | null; readonly signal: string | null }>;
  running = true;

  constructor(owner: string, pid: number, child: ChildProcess) {
    this.owner = owner;
    this.pid = pid;
    this.startTime = processEntry(pid)?.startTime ?? '';
    this.exited = new Promise((resolve) => {
      child.once('exit', (code, signal) => {
        this.running = false;
        resolve({ code, signal });
      });
    });
  }

  signal(name: Parameters<ManagedProcess['signal']>[0]): void {
    // The pid of a child that has not been waited for is not given to anybody else, so this meets nobody but ours.
    if (this.running) send(-this.pid, name);
  }
}

const delay = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

class RunProcessTable implements RunProcesses {
  readonly runId: string;
  readonly #folder: string;
  /** The start time of the Lightcone process. All processes of the run are younger. */
  readonly #since: number;
  readonly #processes = new Set<OwnedProcess>();
  readonly #listeners: (() => void)[] = [];
  #watchdog: ChildProcess | null = null;

  constructor({ directory, runId }: ProcessesOptions) {
    if (!processTableAvailable())
      throw new LightconeError('LC_ENVIRONMENT', `processes are watched through /proc, which ${process.platform} does not have`);
    this.#since = Number(processEntry(process.pid)?.startTime);
    this.runId = runId ?? `${process.pid}-${Date.now().toString(36)}-${randomBytes(6).toString('hex')}`;
    this.#folder = pidFolder(directory);
    writeHostFile(this.#folder, this.runId);
  }

  owners(): ReadonlyMap<number, string> {
    return new Map([...this.#processes].filter(({ running }) => running).map(({ pid, owner }) => [pid, owner]));
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  async spawn(options: SpawnOptions): Promise<ManagedProcess> {
    checkFields('spawn', options, SPAWN_FIELDS);
    const { owner, command, args, cwd, env = {}, user, logFile } = options;
    const ids = userIds(user);
    this.#watch();
    mkdirSync(dirname(logFile), { recursive: true });
    const log = openSync(logFile, 'a');
    let child: ChildProcess;
    try {
      child = spawn(command, args, {
        cwd,
        env: { ...process.env, ...env, [RUN_VARIABLE]: this.runId, [OWNER_VARIABLE]: owner },
        stdio: ['ignore', log, log],
        detached: true,
        ...(ids ?? {}),
      });
    } catch (error) {
      throw cannotStart(options, error);
    } finally {
      closeSync(log);
    }
    const { pid } = child;
    if (pid === undefined) {
      const error = await new Promise<unknown>((resolve) => child.once('error', resolve));
      throw cannotStart(options, error);
    }
    const started = new OwnedProcess(owner, pid, child);
    writePidFile(this.#folder, { pid, startTime: started.startTime, run: this.runId, boot: bootId(), owner, command });
    this.#processes.add(started);
    this.#changed();
    void started.exited.then(() => this.#gone(started));
    return started;
  }

  of(owner: string): readonly ManagedProcess[] {
    return this.#of(owner);
  }

  async kill(owner: string): Promise<void> {
    await this.#killAll(this.#of(owner), owner, []);
  }

  pause(owner: string): void {
    // A process that is forked while the others are stopped is met by a further look.
    const stopped = new Set<number>();
    for (let size = -1; size !== stopped.size; ) {
      size = stopped.size;
      for (const { pid } of this.#family(this.#of(owner))) {
        if (!stopped.has(pid)) send(pid, 'SIGSTOP');
        stopped.add(pid);
      }
    }
  }

  resume(owner: string): void {
    for (const { pid } of this.#family(this.#of(owner))) send(pid, 'SIGCONT');
  }

  async stop(owner: string, graceMs: number, signal: 'SIGTERM' | 'SIGINT' = 'SIGTERM'): Promise<void> {
    await this.#stop(this.#of(owner), owner, graceMs, signal);
  }

  async stopAll(graceMs: number): Promise<void> {
    await this.#stop([...this.#processes], null, graceMs, 'SIGTERM');
    // Told that all is well it goes without a look: it must not meet what is started after this.
    this.#watchdog?.stdin?.end('done');
    this.#watchdog = null;
    if (this.#processes.size === 0) rmSync(this.#folder, { recursive: true, force: true });
  }

  #of(owner: string): OwnedProcess[] {
    return [...this.#processes].filter((one) => one.running && (one.owner === owner || one.owner.startsWith(`${owner}/`)));
  }

  #family(processes: readonly OwnedProcess[]): ProcessIdentity[] {
    return family(processes.filter(({ running }) => running).map(({ pid }) => pid));
  }

  /**
   * The families of these processes, and all others with the run's mark, whose parents may have ended. `owner` null
   * selects all owners. The process table is read only once, because that is slow.
   */
  #members(processes: readonly OwnedProcess[], owner: string | null): ProcessIdentity[] {
    const table = allProcesses();
    const roots = processes.filter(({ running }) => running).map(({ pid }) => pid);
    const members = new Map(family(roots, table).map((entry) => [entry.pid, entry]));
    for (const entry of table) {
      if (members.has(entry.pid) || Number(entry.startTime) < this.#since || !isAlive(entry)) continue;
      if (environmentOf(entry.pid, RUN_VARIABLE) !== this.runId) continue;
      const whose = environmentOf(entry.pid, OWNER_VARIABLE) ?? '';
      if (owner === null || whose === owner || whose.startsWith(`${owner}/`)) members.set(entry.pid, entry);
    }
    return [...members.values()];
  }

  async #stop(processes: readonly OwnedProcess[], owner: string | null, graceMs: number, signal: 'SIGTERM' | 'SIGINT'): Promise<void> {
    for (const one of processes) {
      one.signal(signal);
      one.signal('SIGCONT');
    }
    const known = this.#members(processes, owner);
    const gone = Promise.all(processes.map(({ exited }) => exited));
    await within(gone, graceMs, () => []);
    await this.#killAll(processes, owner, known);
  }

  /** `known` also holds family members whose parent has already ended. */
  async #killAll(processes: readonly OwnedProcess[], owner: string | null, known: readonly ProcessIdentity[]): Promise<void> {
    for (let left = known; ; ) {
      left = [...left.filter(isStillThere), ...this.#members(processes, owner)];
      if (left.length === 0) break;
      for (const { pid } of left) send(pid, 'SIGKILL');
      // They are not our children, or not only: nobody tells us when they are gone.
      while (left.some(isStillThere)) await delay(2);
    }
    await Promise.all(processes.map(({ exited }) => exited));
  }

  #gone(process: OwnedProcess): void {
    this.#processes.delete(process);
    // Its group may have outlived it: then the file is what the reaper knows it by.
    if (family([process.pid]).length === 0) removePidFile(this.#folder, process.pid);
    this.#changed();
  }

  #changed(): void {
    for (const listener of this.#listeners) listener();
  }

  #watch(): void {
    if (this.#watchdog !== null) return;
    writeHostFile(this.#folder, this.runId);
    // A watchdog that cannot start is no reason to stop: the reaper of the next run does its work.
    this.#watchdog = startWatchdog('watchdog', [this.#folder, this.runId]);
  }
}

function cannotStart({ command, owner, cwd }: SpawnOptions, error: unknown): LightconeError {
  const { code, message } = error as NodeJS.ErrnoException;
  const why = code === 'ENOENT' ? 'there is no such program or directory' : code === 'EACCES' ? 'not allowed' : message;
  return new LightconeError('LC_ENVIRONMENT', `${command} of ${owner} cannot be started in ${cwd}: ${why}`, { command, owner, cwd }, error);
}

/** The processes of one run. Requires /proc. */
export const managedProcesses = (options: ProcessesOptions): RunProcesses => {
  checkFields('managedProcesses', options, PROCESSES_FIELDS);
  return new RunProcessTable(options);
};
