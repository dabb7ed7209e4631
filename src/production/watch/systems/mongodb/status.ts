/** Reads what one member of a MongoDB replica set says about itself and the others. */
import { type MongoDocument, Refused } from '../../../../clusters/adapters/index.ts';

/** The fields of `hello` that are used here. An arbiter has no users, so it answers nothing else once logins are required. */
export interface Hello {
  readonly setName?: string;
  readonly me?: string;
  readonly primary?: string;
  readonly arbiterOnly?: boolean;
  /** Set by a server that runs with `--replSet`, but is not a member. */
  readonly isreplicaset?: boolean;
  /** `isdbgrid` for a router. */
  readonly msg?: string;
  readonly topologyVersion?: { readonly processId: unknown };
}

/** A BSON timestamp has its seconds in the high 32 bits. Its fields differ between releases of the driver, and its JSON does not. */
export interface OpTime {
  readonly ts: { toJSON(): { readonly $timestamp: string } };
}

export interface MemberStatus {
  readonly name: string;
  readonly health: number;
  readonly stateStr: string;
  readonly self?: boolean;
  readonly lastHeartbeatRecv?: Date;
  readonly optime?: OpTime;
}

export interface MemberConfig {
  readonly host: string;
  readonly votes: number;
  readonly priority?: number;
  readonly arbiterOnly: boolean;
  readonly tags?: { readonly [tag: string]: string };
  readonly secondaryDelaySecs?: number;
  /** The name of the former before MongoDB 5.0. */
  readonly slaveDelay?: number;
}

export interface ReplicaSetStatus {
  readonly date: Date;
  readonly term: number;
  readonly syncSourceHost?: string;
  readonly writeMajorityCount?: number;
  readonly optimes: { readonly appliedOpTime?: OpTime; readonly lastCommittedOpTime?: OpTime };
  readonly members: readonly MemberStatus[];
}

/** An entry of `currentOp`: a write that waits, or has run for some seconds. */
export interface SlowWrite {
  readonly opid: number;
  readonly numYields: number;
  readonly writeConflicts?: number;
  readonly waitingForLock?: boolean;
  readonly waitingForFlowControl?: boolean;
}

export interface MongoStatus {
  readonly hello: Hello;
  readonly set: ReplicaSetStatus;
  readonly config: {
    readonly members: readonly MemberConfig[];
    readonly settings?: {
      readonly replicaSetId?: unknown;
      /** Named write concerns: for each tag, over how many of its values a write must spread. */
      readonly getLastErrorModes?: { readonly [name: string]: { readonly [tag: string]: number } };
    };
  };
  /** Of a primary: why it takes no writes at all, if so, and the default write concern. */
  readonly primary: {
    readonly blocked: string | null;
    readonly w: string | number;
    readonly slowWrites?: readonly SlowWrite[];
    /** The commands that it refused, each with its error. The other fields show only what the remaining commands do. */
    readonly refused?: readonly string[];
  } | null;
}

interface ServerStatus {
  readonly connections?: { readonly available: number };
  readonly repl?: { readonly userWriteBlockMode?: number };
  /** It counts only the operations of clients. */
  readonly opLatencies?: { readonly writes: { readonly ops: number } };
}

/** Without its largest sections. */
const SERVER_STATUS = { serverStatus: 1, metrics: 0, wiredTiger: 0, locks: 0, tcmalloc: 0, transactions: 0, queues: 0, network: 0 };
const WRITES_BLOCKED = 2;

/** The number of writes that clients have sent to this process. Throws Broken and Refused. */
export const readClientWrites = async (run: AdminCommand): Promise<number> =>
  ((await run(SERVER_STATUS)) as ServerStatus).opLatencies?.writes.ops ?? 0;

const SLOW_WRITES = {
  currentOp: 1,
  active: true,
  $and: [
    { $or: [{ secs_running: { $gte: 2 } }, { waitingForLock: true }, { waitingForFlowControl: true }, { writeConflicts: { $gt: 0 } }] },
  ],
  client: { $exists: true },
  $or: [
    { op: { $in: ['insert', 'update', 'remove'] } },
    ...['insert', 'update', 'delete', 'findAndModify', 'bulkWrite', 'commitTransaction'].map((name) => ({
      [`command.${name}`]: { $exists: true },
    })),
  ],
};

interface CurrentOperations {
  readonly fsyncLock?: boolean;
  readonly inprog?: readonly SlowWrite[];
}

function whyBlocked({ fsyncLock }: CurrentOperations, { connections, repl }: ServerStatus): string | null {
  if (fsyncLock === true) return 'holds writes back with fsyncLock';
  if (repl?.userWriteBlockMode === WRITES_BLOCKED) return 'blocks the writes of users (setUserWriteBlockMode)';
  return connections !== undefined && connections.available <= 0 ? 'takes no more connections' : null;
}

export type AdminCommand = (command: MongoDocument) => Promise<MongoDocument>;

/** `hello` has this name too, and old servers know only this one. Throws Broken and Refused. */
export const readHello = async (run: AdminCommand): Promise<Hello> => (await run({ isMaster: 1 })) as Hello;

/** Before MongoDB 4.4 the command is unknown (59), and a shard refuses it (51301). */
async function defaultWriteConcern(run: AdminCommand): Promise<string | number> {
  try {
    const { defaultWriteConcern: concern } = (await run({ getDefaultRWConcern: 1 })) as { defaultWriteConcern?: { w?: string | number } };
    return concern?.w ?? 1;
  } catch (error) {
    if (error instanceof Refused && error.code === 'MONGODB_59') return 1;
    if (error instanceof Refused && error.code === 'MONGODB_51301') return 'majority';
    throw error;
  }
}

export const selfOf = ({ members }: ReplicaSetStatus): MemberStatus | undefined => members.find(({ self }) => self === true);

/** A failed login and a shutdown concern more than one command. */
const ENDS_SESSION = /^MONGODB_(18|91|11600)$/;
const NO_DEFAULT = /^MONGODB_(59|51301)$/;

/** Needs the role `clusterMonitor`. Throws Broken and Refused. */
export async function readMongoStatus(hello: Hello, run: AdminCommand): Promise<MongoStatus> {
  const set = (await run({ replSetGetStatus: 1 })) as unknown as ReplicaSetStatus;
  const config = (await run({ replSetGetConfig: 1 })).config as MongoStatus['config'];
  if (selfOf(set)?.stateStr !== 'PRIMARY') return { hello, set, config, primary: null };
  const refused: string[] = [];
  const tolerant: AdminCommand = (command) =>
    run(command).catch((error: unknown) => {
      if (!(error instanceof Refused) || ENDS_SESSION.test(error.code) || (NO_DEFAULT.test(error.code) && 'getDefaultRWConcern' in command))
        throw error;
      refused.push(`${Object.keys(command)[0]} (${error.code})`);
      return {};
    });
  const operations = (await tolerant(SLOW_WRITES)) as CurrentOperations;
  const server = (await tolerant(SERVER_STATUS)) as ServerStatus;
  const primary = {
    blocked: whyBlocked(operations, server),
    w: await defaultWriteConcern(tolerant),
    slowWrites: operations.inprog ?? [],
    refused,
  };
  return { hello, set, config, primary };
}
