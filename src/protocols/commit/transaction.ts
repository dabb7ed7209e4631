/** Transactions, and the schemas of their messages and records. */
import { type Schema, schema, type Value } from '../../base/core/index.ts';

/** A participant in transactions: a node, or a group of nodes with one replicated log. Groups have numbers of their own. */
export type Site = number;

/** The id of a transaction. It is never used again, because the numbers of a coordinator increase even across its crashes. */
export interface TransactionId {
  readonly coordinator: Site;
  readonly number: number;
}

/** One write of a transaction at one participant. */
export interface Write {
  readonly key: string;
  readonly value: Value;
  /** The participant refuses unless the key has one of these values. Empty: any value is allowed. */
  readonly expected: readonly Value[];
}

/** The work of one participant. Without writes it is a read-only participant: it votes, and needs no decision. */
export interface Part {
  readonly site: Site;
  readonly writes: readonly Write[];
}

/**
 * The client's operation: `{ f: 'transaction', parts: [{ site, writes: [{ key, value, expected? }] }] }`. The answer is
 * `commit` or `abort`.
 */
export interface TransactionOp {
  readonly f: 'transaction';
  readonly parts: readonly Part[];
}

/** `read-only`: the participant votes yes and does not need the decision (Mohan, Lindsay, Obermarck 1986, 3.1). */
export type Vote = 'yes' | 'no' | 'read-only';

export type CommitMessage =
  /** Coordinator to participants: can you commit? `sites` are the sites that write, so that they can ask each other later. */
  | { readonly type: 'prepare'; readonly tx: TransactionId; readonly sites: readonly Site[]; readonly writes: readonly Write[] }
  | { readonly type: 'vote'; readonly tx: TransactionId; readonly vote: Vote }
  /** The decision, from the coordinator or from a participant that knows it. */
  | { readonly type: 'decision'; readonly tx: TransactionId; readonly commit: boolean }
  /** Participant to coordinator: the decision is on its disk, and it will not ask again. */
  | { readonly type: 'ack'; readonly tx: TransactionId }
  /** A participant in doubt asks the coordinator and the other participants for the decision. */
  | { readonly type: 'inquire'; readonly tx: TransactionId };

export type CommitRecord =
  /** The site has started again. Transaction numbers of earlier starts are not reused. */
  | { readonly type: 'life' }
  /** Coordinator of a group: a client's transaction begins. */
  | { readonly type: 'begin'; readonly session: number; readonly id: number; readonly parts: readonly Part[] }
  /** Coordinator of a group: a client opens a session. */
  | { readonly type: 'session'; readonly id: number }
  /** Coordinator, with presumed commit: the sites that it will ask. Written before it asks them. */
  | {
      readonly type: 'collecting';
      readonly tx: TransactionId;
      readonly sites: readonly Site[];
      readonly session: number;
      readonly id: number;
    }
  /** Coordinator: the decision, and the sites that write, which need it. */
  | {
      readonly type: 'decided';
      readonly tx: TransactionId;
      readonly commit: boolean;
      readonly sites: readonly Site[];
      readonly session: number;
      readonly id: number;
    }
  /** Coordinator: all sites have acknowledged the decision. */
  | { readonly type: 'ended'; readonly tx: TransactionId }
  /** Participant: it can commit, and will if the decision says so. */
  | { readonly type: 'prepared'; readonly tx: TransactionId; readonly sites: readonly Site[]; readonly writes: readonly Write[] }
  /** Participant: the decision, or its own refusal. */
  | { readonly type: 'finished'; readonly tx: TransactionId; readonly commit: boolean }
  /** The content of all earlier records. */
  | { readonly type: 'snapshot'; readonly ledger: Value };

export function keyOf(id: TransactionId): string {
  return `${id.coordinator}.${id.number}`;
}

const { uint, bool, text, value, struct, union } = schema;
export const transactionId: Schema<TransactionId> = { ...struct<TransactionId>({ coordinator: uint, number: uint }), render: keyOf };
const tx = transactionId;
export const siteList: Schema<readonly Site[]> = schema.list(uint);
export const writeList: Schema<readonly Write[]> = schema.list(struct<Write>({ key: text, value, expected: schema.list(value) }));
const sites = siteList;
const writes = writeList;
const parts = schema.list(struct<Part>({ site: uint, writes }));

/** The records that every commit protocol keeps, as variants of a union. */
export const recordVariants = {
  life: struct({}),
  begin: struct({ session: uint, id: uint, parts }),
  session: struct({ id: uint }),
  collecting: struct({ tx, sites, session: uint, id: uint }),
  decided: struct({ tx, commit: bool, sites, session: uint, id: uint }),
  ended: struct({ tx }),
  prepared: struct({ tx, sites, writes }),
  finished: struct({ tx, commit: bool }),
  snapshot: struct({ ledger: value }),
};

export const messageSchema: Schema<CommitMessage> = union<CommitMessage>({
  prepare: struct({ tx, sites, writes }),
  vote: struct({ tx, vote: schema.oneOf('yes', 'no', 'read-only') }),
  decision: struct({ tx, commit: bool }),
  ack: struct({ tx }),
  inquire: struct({ tx }),
});

export const recordSchema: Schema<CommitRecord> = union<CommitRecord>(recordVariants);

/** Returns the operation as a transaction, or null if it is none that can be carried out. */
export function transactionOf(op: Value): TransactionOp | null {
  if (op === null || typeof op !== 'object' || op instanceof Uint8Array || Array.isArray(op)) return null;
  const { f, parts: asked } = op as { readonly f?: Value; readonly parts?: Value };
  if (f !== 'transaction' || !Array.isArray(asked) || asked.length === 0) return null;
  const seen = new Set<number>();
  for (const part of asked as readonly { readonly site?: unknown; readonly writes?: unknown }[]) {
    const { site, writes: wanted } = part ?? {};
    if (typeof site !== 'number' || !Number.isSafeInteger(site) || site < 1 || seen.has(site) || !Array.isArray(wanted)) return null;
    if (!wanted.every(isWrite)) return null;
    seen.add(site);
  }
  const full = (part: Part): Part => ({ site: part.site, writes: part.writes.map((w) => ({ ...w, expected: w.expected ?? [] })) });
  return { f, parts: (asked as unknown as readonly Part[]).map(full) };
}

const isWrite = (write: Partial<Write> | null): boolean =>
  typeof write?.key === 'string' && write.value !== undefined && (write.expected === undefined || Array.isArray(write.expected));

/** The sites that write. The others need nothing more once they have voted. */
export const writersOf = (parts: readonly Part[]): readonly Site[] =>
  parts.filter(({ writes }) => writes.length > 0).map(({ site }) => site);
