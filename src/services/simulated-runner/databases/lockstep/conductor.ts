/**
 * The simulator's end of `native/conductor.c`. A step of the simulator is synchronous, so the two talk over named pipes, which
 * Node.js can read without its event loop. The conductor ends when its input closes, also after `kill -9` of this process. It
 * then kills the server, and the shell that started it removes the folder.
 */
import { spawn } from 'node:child_process';
import { chmodSync, closeSync, mkdtempSync, openSync, readFileSync, readSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { beat, getOrCreate } from '../../../../base/core/index.ts';
import { isRoot, NOBODY, runTool } from '../../../../clusters/adapters/index.ts';
import { temporaryRoot } from './folders.ts';
import type { NativeCode } from './native.ts';

const ORDERS = ['start', 'open', 'send', 'end', 'close', 'tick', 'signal', 'stop', 'terminate'] as const;
const REPORTS = ['data', 'closed', 'dialed', 'busy', 'resting', 'failed'] as const;
const FAILURES = [null, 'ended', 'endless', 'connects-out', 'starts-program'] as const;
const ORDER_BYTES = 32;
const REPORT_BYTES = 16;

export interface Order {
  readonly kind: (typeof ORDERS)[number];
  /** A connection; of `start` the seed, of `signal` its number. */
  readonly id?: number;
  readonly data?: Buffer;
  /** It comes from a peer or from the simulator itself, so a server with threads does not stall on it. */
  readonly isInternal?: boolean;
}

export type ServerFailure = NonNullable<(typeof FAILURES)[number]>;

export interface Dial {
  readonly id: number;
  readonly address: string;
  readonly port: number;
}

export interface Outcome {
  /** What the server wrote, by connection. */
  readonly output: Map<number, Buffer[]>;
  readonly closed: number[];
  /** The connections that the server has opened. */
  readonly dialed: Dial[];
  /** Null: the server waits only for its clients. */
  wakeInUs: number | null;
  /** False while a server with threads is starting, which takes simulated time. */
  listens: boolean;
  /** After a failure the server no longer runs. `connection` is the one that it worked for, if that is known. */
  failure: { readonly kind: ServerFailure; readonly connection: number } | null;
}

/** Opens both ends of a named pipe, and removes its name. */
function openPipe(path: string): { readonly read: number; readonly write: number } {
  // While it is open for both, opening one end does not wait for the other.
  const both = openSync(path, 'r+');
  const ends = { read: openSync(path, 'r'), write: openSync(path, 'w') };
  closeSync(both);
  rmSync(path);
  return ends;
}

const SCRIPT = 'trap "" INT TERM HUP; "$@"; rm -rf "$0"';

export class Conductor {
  /** It is removed when the conductor ends. */
  readonly folder = mkdtempSync(join(temporaryRoot(), 'lightcone-server-'));
  /** The conductor's input. A process that inherits it keeps the folder from being removed under it. */
  readonly input: number;
  readonly #output: number;
  /** What the conductor wrote to stderr. It stays open, because the folder is gone by the time that it is read. */
  readonly #log: number;
  readonly #buffer = Buffer.allocUnsafe(65_536);
  #unread = this.#buffer.subarray(0, 0);
  #isClosed = false;
  readonly #onExit = (): void => this.close();

  constructor({ conductor, library }: NativeCode) {
    if (isRoot()) chmodSync(this.folder, 0o711);
    const env = { PATH: `/usr/bin:/bin:${process.env.PATH}` };
    runTool('mkfifo', ['-m', '600', 'orders', 'reports'], { cwd: this.folder, env });
    const [orders, reports] = [openPipe(join(this.folder, 'orders')), openPipe(join(this.folder, 'reports'))];
    const log = join(this.folder, 'conductor.log');
    const stdio = [orders.read, reports.write, openSync(log, 'w')];
    this.#log = openSync(log, 'r');
    const shell = spawn('/bin/sh', ['-c', SCRIPT, this.folder, conductor, library, String(NOBODY)], {
      detached: true,
      cwd: '/',
      env,
      stdio,
    });
    shell.on('error', () => rmSync(this.folder, { recursive: true, force: true })).unref();
    for (const fd of stdio) closeSync(fd);
    this.input = orders.write;
    this.#output = reports.read;
    process.once('exit', this.#onExit);
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /**
   * Blocks until all processes of the server wait. `nowUs` counts from 1970, and the wall clock is `wallOffsetUs` ahead of it.
   * Throws if the conductor has ended.
   */
  carryOut({ kind, id = 0, data, isInternal = false }: Order, nowUs: number, wallOffsetUs = 0): Outcome {
    if (this.#isClosed) throw new Error('its conductor has ended');
    const order = Buffer.alloc(ORDER_BYTES + (data?.length ?? 0));
    order.writeBigInt64LE(BigInt(nowUs));
    order.writeUInt32LE(ORDERS.indexOf(kind), 8);
    order.writeUInt32LE(id, 12);
    order.writeUInt32LE(data?.length ?? 0, 16);
    order.writeUInt32LE(Number(isInternal), 20);
    order.writeBigInt64LE(BigInt(wallOffsetUs), 24);
    data?.copy(order, ORDER_BYTES);
    try {
      for (let at = 0; at < order.length; ) at += retried(() => writeSync(this.input, order, at));
      return this.#readOutcome();
    } catch (error) {
      const [reason] = readFileSync(this.#log, 'utf8').split('\n');
      this.close();
      throw new Error(`its conductor has ended${reason ? `: ${reason}` : ''}`, { cause: error });
    }
  }

  /** Returns when the server has ended and its folder is gone. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    process.off('exit', this.#onExit);
    closeSync(this.input);
    while (retried(() => readSync(this.#output, this.#buffer)) > 0);
    closeSync(this.#output);
    closeSync(this.#log);
  }

  #readOutcome(): Outcome {
    const outcome: Outcome = { output: new Map(), closed: [], dialed: [], wakeInUs: null, listens: false, failure: null };
    for (;;) {
      const report = this.#read(REPORT_BYTES);
      const [kind, id, value] = [REPORTS[report.readInt32LE(0)], report.readInt32LE(4), Number(report.readBigInt64LE(8))];
      if (kind === 'data') {
        getOrCreate(outcome.output, id, () => []).push(this.#read(value));
      } else if (kind === 'closed') outcome.closed.push(id);
      else if (kind === 'dialed')
        outcome.dialed.push({ id, address: report.subarray(10, 14).toReversed().join('.'), port: report.readUInt16LE(8) });
      // The conductor watches the server, so the command's own watchdog need not.
      else if (kind === 'busy') beat();
      else if (kind === 'resting') return { ...outcome, wakeInUs: value < 0 ? null : value, listens: id === 1 };
      else return { ...outcome, failure: { kind: FAILURES[value] ?? 'ended', connection: id } };
    }
  }

  #read(length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length);
    for (let at = 0; at < length; ) {
      if (this.#unread.length === 0) {
        const got = retried(() => readSync(this.#output, this.#buffer));
        if (got === 0) throw new Error('end of file');
        this.#unread = this.#buffer.subarray(0, got);
      }
      const copied = this.#unread.copy(bytes, at);
      this.#unread = this.#unread.subarray(copied);
      at += copied;
    }
    return bytes;
  }
}

/** A signal for this process interrupts a call that blocks. */
function retried(call: () => number): number {
  for (;;) {
    try {
      return call();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EINTR') throw error;
    }
  }
}
