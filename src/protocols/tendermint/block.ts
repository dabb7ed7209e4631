/**
 * Blocks of commands, and the state of the chain between two blocks. A block names the chain state that it extends by
 * its hash. A certificate for a block therefore vouches for everything before it: the history, the validators, and the
 * application's newest snapshot (the app hash in the header).
 */
import { contentHash, getOrCreate, type NodeId, type Schema, schema, type Value } from '../../base/core/index.ts';
import { type Evidence, evidenceSchema } from './statement.ts';
import { type PowerChange, sameSet, type ValidatorSet, validatorSetSchema } from './validators.ts';

/** A client's command, with the client's signature. */
export interface SignedCommand {
  readonly session: number;
  readonly id: number;
  readonly op: Value;
  /** `admin`: the command is for the chain itself (changes of power), not for the state machine above. */
  readonly admin: boolean;
  /** The client. 0 if clients do not sign. */
  readonly client: NodeId;
  readonly signature: Value;
}

export interface Block {
  readonly height: number;
  /** The hash of the chain state that the block extends. */
  readonly context: string;
  /** The node that made the block. Another node may propose it again. */
  readonly author: NodeId;
  readonly commands: readonly SignedCommand[];
  readonly evidence: readonly Evidence[];
}

/** The newest snapshot of the application on which the validators agree. */
export interface AppState {
  /** The snapshot covers all blocks up to this height. */
  readonly height: number;
  /** The snapshot covers all positions up to this one. */
  readonly position: number;
  /** The hash of the snapshot and of the chain state with it. */
  readonly hash: string;
}

/** Everything that earlier blocks determine about the next ones. */
export interface ChainState {
  /** The height of the next block, from 1. */
  readonly height: number;
  /** The number of commands in all blocks so far. */
  readonly position: number;
  /** The id of the newest block. */
  readonly previous: string;
  /** The validators of `height`, and of the height after it. */
  readonly validators: ValidatorSet;
  readonly next: ValidatorSet;
  /** The punished offences with their heights, oldest first, so that none is punished twice. */
  readonly convicted: readonly { readonly offence: string; readonly height: number }[];
  readonly app: AppState | null;
}

/** The state after all blocks up to a height, as nodes keep and send it. */
export interface Snapshot {
  readonly app: AppState;
  readonly data: Value;
  /** The chain state right after that height, without this snapshot in it. */
  readonly chain: ChainState;
}

export const commandSchema: Schema<SignedCommand> = schema.struct<SignedCommand>({
  session: schema.uint,
  id: schema.uint,
  op: schema.value,
  admin: schema.bool,
  client: schema.uint,
  signature: schema.value,
});

export const commandsSchema: Schema<readonly SignedCommand[]> = schema.list(commandSchema);

export const blockSchema: Schema<Block> = schema.struct<Block>({
  height: schema.uint,
  context: schema.text,
  author: schema.uint,
  commands: commandsSchema,
  evidence: schema.list(evidenceSchema),
});

const appSchema: Schema<AppState> = schema.struct<AppState>({ height: schema.uint, position: schema.uint, hash: schema.text });

export const chainSchema: Schema<ChainState> = schema.struct<ChainState>({
  height: schema.uint,
  position: schema.uint,
  previous: schema.text,
  validators: validatorSetSchema,
  next: validatorSetSchema,
  convicted: schema.list(
    schema.struct<{ readonly offence: string; readonly height: number }>({ offence: schema.text, height: schema.uint }),
  ),
  app: schema.optional(appSchema),
});

export const snapshotSchema: Schema<Snapshot> = schema.struct<Snapshot>({ app: appSchema, data: schema.value, chain: chainSchema });

const ids = new WeakMap<object, string>();

/** Hashes of immutable things are computed once. */
function hashOnce(item: object): string {
  return getOrCreate(ids, item, () => contentHash(item as Value));
}

const successors = new WeakMap<object, ChainState[]>();
const MOST_SUCCESSORS = 8;

/**
 * The one object that stands for `chain`, a state that followed from `origin` (a block or another state): nodes of a simulated
 * group come to equal states one by one, and hash them once.
 */
export function shared(chain: ChainState, origin: object): ChainState {
  const known = successors.get(origin);
  if (known === undefined) {
    successors.set(origin, [chain]);
    return chain;
  }
  for (const other of known) if (sameChain(other, chain)) return other;
  if (known.length < MOST_SUCCESSORS) known.push(chain);
  return chain;
}

function sameChain(a: ChainState, b: ChainState): boolean {
  if (a.height !== b.height || a.position !== b.position || a.previous !== b.previous) return false;
  if (!sameSet(a.validators, b.validators) || !sameSet(a.next, b.next) || a.convicted.length !== b.convicted.length) return false;
  if (a.app?.hash !== b.app?.hash || a.app?.height !== b.app?.height || a.app?.position !== b.app?.position) return false;
  return a.convicted.every(({ offence, height }, i) => b.convicted[i]?.offence === offence && b.convicted[i]?.height === height);
}

/** The id of a block, on which validators vote: 64 hexadecimal digits. */
export const blockId = (block: Block): string => hashOnce(block);
export const contextOf = (chain: ChainState): string => hashOnce(chain);

const snapshots = new WeakMap<object, { readonly chain: ChainState; readonly hash: string }>();

export function snapshotHash(data: Value, chain: ChainState): string {
  if (data === null || typeof data !== 'object') return contentHash([data, chain as unknown as Value]);
  let known = snapshots.get(data);
  if (known?.chain !== chain) {
    known = { chain, hash: contentHash([data, chain as unknown as Value]) };
    snapshots.set(data, known);
  }
  return known.hash;
}

/** The name of a client request. Each request has exactly one. */
export const commandKey = ({ session, id }: SignedCommand): string => `${session}/${id}`;

/** The content that a client signs. */
export const requestContent = (session: number, id: number, op: Value, admin: boolean): Value => ({ admin, id, op, session });

/** Returns the changes that an admin command `{ type: 'change-validators', changes: [{ id, power }] }` asks for, or null. */
export function powerChanges(op: Value): readonly PowerChange[] | null {
  if (op === null || typeof op !== 'object' || Array.isArray(op)) return null;
  const { type, changes } = op as { readonly type?: Value; readonly changes?: Value };
  if (type !== 'change-validators' || !Array.isArray(changes) || changes.length === 0) return null;
  const isChange = (change: Value): boolean => {
    const { id, power } = (change ?? {}) as { readonly id?: Value; readonly power?: Value };
    return Number.isSafeInteger(id) && Number.isSafeInteger(power) && (id as number) > 0 && (power as number) >= 0;
  };
  return changes.every(isChange) ? (changes as unknown as readonly PowerChange[]) : null;
}
