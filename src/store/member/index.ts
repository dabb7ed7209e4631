import type { MemberError, MemberInfo, MemberMachine, MemberOptions, MemberStats } from './contract.ts';

export {
  type MemberBootstrap,
  MemberError,
  type MemberErrorReason,
  type MemberInfo,
  type MemberMachine,
  type MemberOptions,
  type MemberStats,
  type MemberTls,
} from './contract.ts';

export declare class Member<Result> {
  static open<Result>(options: MemberOptions<Result>): Promise<Member<Result>>;
  readonly id: number;
  readonly clusterId: bigint;
  /** With the real port. */
  readonly peerUrl: string;
  readonly leader: number;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly members: readonly MemberInfo[];
  readonly diskBytes: number;
  readonly stats: MemberStats;
  /** `command` must not change afterwards. `done` is never called from within `propose`. */
  propose(command: Uint8Array, done: (error: MemberError | null, result?: Result) => void): void;
  barrier(done: (error: MemberError | null) => void): void;
  addMember(member: { readonly peerUrl: string; readonly learner: boolean }): Promise<MemberInfo>;
  promoteMember(id: number): Promise<void>;
  removeMember(id: number): Promise<void>;
  updateMember(id: number, peerUrl: string): Promise<void>;
  moveLeader(id: number): Promise<void>;
  close(): Promise<void>;
}

/** Whether `dir` holds a member, so that `bootstrap` will be ignored. */
export declare function hasMember(dir: string): boolean;
export declare function backupStream(machine: MemberMachine<unknown>): AsyncIterable<Uint8Array>;
export declare function readBackup(file: string, machine: MemberMachine<unknown>): Promise<void>;
