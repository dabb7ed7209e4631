/** What a member needs from its owner, and what it reports. */
import type { Files } from '../../real-time-host/index.ts';
import type { Ancestry } from './ancestry.ts';
import type { MemberFolder } from './folder.ts';
import type { Founding } from './inquiry.ts';

/** The replicated state. All members call `apply` with the same commands in the same order. */
export interface MemberMachine<Result> {
  /** Must be deterministic and never throw. `command` is a view that is valid only during the call. */
  apply(command: Uint8Array): Result;
  /**
   * Pins the present state. `next` returns slices (about 256 kB, a few milliseconds each), and null at the end. `apply` goes on
   * between the calls. Several snapshots may be open at once. `close` is always called, also before the end.
   */
  snapshot(): { next(): Uint8Array | null; close(): void };
  /**
   * Builds a new state beside the present one, from the slices as `next` returned them. The machine may keep a slice. `finish`
   * switches to the new state. A restore that fails is dropped without a call.
   */
  restore(): { add(slice: Uint8Array): void; finish(): void };
  /** The approximate size of a snapshot. A snapshot is due when the log has outgrown it. */
  readonly sizeBytes: number;
  /** Where the state comes from. `unapplied`: the further commands of the log, which may have been acknowledged. */
  ancestry?(unapplied: Iterable<Uint8Array>): Ancestry;
}

export interface MemberInfo {
  /** A positive integer below 2^31. Ids are never reused. */
  readonly id: number;
  /** Empty until an added member has started. */
  readonly name: string;
  readonly peerUrl: string;
  readonly clientUrls: readonly string[];
  readonly learner: boolean;
}

export interface MemberBootstrap {
  readonly clusterId: bigint;
  readonly id: number;
  /** The founding members, the same on each of them. With `join`: the present members, including this one. */
  readonly members: readonly MemberInfo[];
  /** This member was added to a running cluster. */
  readonly join: boolean;
}

export interface MemberTls {
  readonly cert: Buffer;
  readonly key: Buffer;
  readonly ca: Buffer;
}

export interface MemberOptions<Result> {
  readonly dir: string;
  /** `dir`, if the caller has taken it already. The member releases it. */
  readonly folder?: MemberFolder | undefined;
  /** If `dir` is empty and the member founds a cluster, the present state of the machine is the cluster's first state. */
  readonly machine: MemberMachine<Result>;
  readonly name: string;
  /** Where this member listens, such as `http://127.0.0.1:2380`. Port 0 is allowed for a single member. */
  readonly peerUrl: string;
  /** Where it listens instead, if peers reach `peerUrl` through a proxy. */
  readonly listenUrl?: string | undefined;
  readonly clientUrls: readonly string[];
  /** Used only when `dir` is empty. */
  readonly bootstrap: MemberBootstrap;
  /** It is told to founders that are late. */
  readonly founding?: Founding | undefined;
  /** Where the other members are expected. Members that have moved, and other stores, are looked for there. */
  readonly neighbourUrls?: readonly string[] | undefined;
  /** The ids of stores that the operator has given up. This member does not stop for them. */
  readonly abandoned?: readonly string[] | undefined;
  /** The roster may have an earlier `peerUrl`, which the member then corrects. */
  readonly hasMoved?: boolean | undefined;
  /** With it, the member corrects any other address that the roster has for it. It first calls this, which throws to forbid the move. */
  readonly checkMove?: ((fromUrl: string) => Promise<void>) | undefined;
  /** Mutual TLS between peers. */
  readonly tls?: MemberTls | undefined;
  /** Default: 1000. */
  readonly electionTimeoutMs?: number | undefined;
  /** Default: 5000 plus two election time-outs, as in etcd. */
  readonly requestTimeoutMs?: number | undefined;
  /** The least growth of the log between two snapshots. Default: 16 MB. */
  readonly snapshotAfterBytes?: number | undefined;
  /** The size of a log segment. Default: 8 MB. */
  readonly segmentBytes?: number | undefined;
  /** Replaces the file system, for tests. The folder is then not locked. */
  readonly files?: Files | undefined;
  /** 0: there is none. Never called before `open` has returned. */
  onLeader(leader: number): void;
  /** This member was removed from the cluster, and has stopped. */
  onRemoved(): void;
  /** The disk failed, or the peers refuse this member's folder. The member has stopped. */
  onFailure(error: Error): void;
  log(line: string): void;
}

/** Figures for health checks and metrics. Counters start at 0 with each `open`. */
export interface MemberStats {
  readonly leaderChanges: number;
  readonly snapshotsWritten: number;
  readonly snapshotsSent: number;
  readonly snapshotsReceived: number;
  readonly snapshotIndex: number;
  readonly fsyncs: number;
  readonly fsyncSecondsTotal: number;
  readonly lastFsyncMs: number;
  /** How long the oldest unfinished write to the log has taken so far. 0: none is under way. */
  readonly pendingFsyncMs: number;
  /** The time since a follower heard from the leader, or the leader from a quorum. Infinity: never. */
  readonly contactAgeMs: number;
  readonly diskFull: boolean;
  readonly pendingProposals: number;
  readonly pendingReads: number;
  /** `matchIndex` is known only on the leader, and is 0 elsewhere. */
  readonly peers: readonly { readonly id: number; readonly connected: boolean; readonly matchIndex: number }[];
}

const reasons = {
  'no-leader': 'the cluster has no leader',
  overloaded: 'too many requests are waiting',
  'too-large': 'the request is too large',
  'disk-full': 'the disk of this member is full',
  stopped: 'this member has stopped',
  timeout: 'the request timed out',
  'leader-changed': 'the leader changed before the request was answered',
  'not-leader': 'this member is not the leader',
  'member-not-found': 'no member has this id',
  'peer-url-exists': 'another member has this peer URL',
  'bad-peer-url': 'the peer URL is invalid',
  'not-learner': 'only a learner can be promoted',
  'learner-behind': 'the learner has not caught up with the leader',
  'too-many-learners': 'the cluster has a learner already',
  'would-lose-quorum': 'too few members would be running after this change',
  'change-pending': 'another membership change is under way',
  'bad-transferee': 'only a voting member can become the leader',
} as const;

export type MemberErrorReason = keyof typeof reasons;

export const isMemberErrorReason = (text: unknown): text is MemberErrorReason => typeof text === 'string' && Object.hasOwn(reasons, text);

export class MemberError extends Error {
  override readonly name = 'MemberError';
  readonly reason: MemberErrorReason;

  constructor(reason: MemberErrorReason) {
    super(reasons[reason]);
    this.reason = reason;
  }

  /** True if the request certainly had no effect. */
  get definite(): boolean {
    return this.reason !== 'timeout' && this.reason !== 'leader-changed';
  }
}
