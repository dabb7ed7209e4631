/** What a cluster needs to know of the replication of one kind of database. */
import type { Decoder, Exchange } from '../../wire/index.ts';
import type { ServerNode } from './lockstep/server-node.ts';

export interface MemberSetup {
  readonly name: string;
  /** Its place among the members, from 0. */
  readonly index: number;
  readonly address: string;
  /** The address of the primary that it follows. Null: it is the primary. */
  readonly follows: string | null;
  /** The number of replicas for which a commit waits. */
  readonly synchronous: number;
}

export interface MemberStatus {
  readonly isPrimary: boolean;
  /** It is a replica, and its connection to a primary is up. */
  readonly isStreaming: boolean;
  /** How much of the log a replica has received. The one with the most is promoted. */
  readonly received: number;
}

/**
 * Administers one server process over a local connection, as the agent of a managed service does. Its methods run within a step of
 * that process. They return null if the server does not answer at once. A `Mark` identifies a write.
 */
export interface Agent<Mark = unknown> {
  status(): MemberStatus | null;
  /** A client's request is about to reach the server. */
  beforeRequest?(): void;
  /** What clients have written since the last call, or null if they wrote nothing. */
  takeWrite(): Mark | null;
  /** Present if each answer says which write it acknowledges. `takeWrite` then returns null. */
  markOf?(exchange: Exchange): Mark;
  /** For each write, whether a read on this server sees it. */
  hasApplied(marks: readonly Mark[]): readonly boolean[] | null;
  /** Present if the server can apply a write during a read. Whether the answer shows that the read did not see that write. */
  hasMissed?(read: Exchange, mark: Mark): boolean;
  /** Returns what has to see the bytes that the server sends on one connection that fetches its log. */
  createStreamReader?(): (data: Buffer) => void;
  /** A primary takes no more writes, and sends its replicas what they lack. */
  stopWrites(): void;
  /** Absent: the members elect their primary. */
  promote?(): void;
  /** Makes the server a replica of that address. Absent: replicas find the primary by `upstream`, and a primary rejoins as a copy. */
  follow?(address: string): void;
  /** Absent: a replica applies what it receives at once. */
  pauseReplay?(isPaused: boolean): void;
}

export interface Replication {
  /** The address to which replicas connect, if that is not the primary's own. It always leads to the current primary. */
  readonly upstream?: string;
  /** The address by which the others know a member, if that is not its node's. */
  peerAddress?(index: number): string;
  /** The labels of servers that are too old, and the oldest version that is not. */
  readonly tooOld?: { readonly labels: RegExp; readonly oldest: string };
  /** A primary that crashes stays the primary, although it may have lost commits that it had not flushed. */
  readonly losesUnflushedCommits?: boolean;
  /** How late an idle member may be woken. Members poll even where a single server does not. */
  readonly longestSlackUs: number;
  /** Matches a line of a replica's log in which the primary turns it away. Its first group is the primary's reason. */
  readonly refusal?: RegExp;
  /** Settings that a replica accepts only with files which a server has written under them. */
  readonly storedSettings?: RegExp;
  /** Whether a connection that begins with these bytes fetches the log. Absent: all between members do. */
  isStream?(greeting: Buffer): boolean;
  args(member: MemberSetup): readonly string[];
  /** The files that give a member its role, by name. */
  files(member: MemberSetup): { readonly [name: string]: string };
  /** Returns what creates the agents of one cluster. */
  createAgents(): (server: ServerNode) => Agent;
  createDecoder(): Decoder;
  /** The label of these bytes between two members in a diagram. Empty: they only keep the connection alive. */
  describe(data: Uint8Array, fromOpener: boolean): string;
}
