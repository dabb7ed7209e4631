/** What lock-step needs to know of a real server. */
import type { ServerProgram } from '../../../../clusters/adapters/index.ts';
import type { Conductor } from './conductor.ts';
import type { FileTree } from './folders.ts';
import type { NativeCode } from './native.ts';
import type { RealServer } from './real-server.ts';

/** Sees the requests of one connection, and may change its replies. */
export interface ConnectionFilter {
  request(data: Buffer): void;
  reply(data: Buffer): Buffer;
}

export interface ServerKind extends ServerProgram {
  readonly port: number;
  /** In the data folder. */
  readonly socket: string;
  readonly args: readonly string[];
  /** What a killed server leaves in its folder, and would take for a sign that it still runs. */
  readonly lockFiles: readonly string[];
  /** Parts of the errors that a full disk can cause, and that do not name it. */
  readonly storageErrors?: readonly string[];
  /** When the server probes an idle connection. */
  readonly keepAliveMs: number;
  readonly shutdownSignal: number;
  /** It wakes many times a second even if nothing is due. */
  readonly polls?: boolean;
  /** It is one process with many threads, and its start takes simulated time. */
  readonly hasThreads?: boolean;
  /** From its log: it has finished starting. Absent: it has when it listens. */
  isReady?(log: string): boolean;
  /** Each connection has a process, which sends an error on SIGTERM. Otherwise the server ends a connection by closing it. */
  readonly hasBackends?: boolean;
  /** What the server answers to the first bytes of a connection while it recovers, and whether it then closes it. */
  refusalWhileStarting?(request: Buffer): { readonly reply: Buffer; readonly closes: boolean };
  /** Returns the files of an empty database. */
  createEmpty(binary: string, conductor: Conductor, native: NativeCode, server: RealServer): FileTree;
  describeRequest(data: Buffer): string;
  /** From the log of a server that has started: why its runs would not repeat, or null. */
  objectionTo?(log: string): string | null;
  createFilter?(isInCluster: boolean): ConnectionFilter;
}
