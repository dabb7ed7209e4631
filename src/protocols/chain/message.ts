/** The messages and journal records of chain replication. */
import { type NodeId, type Schema, schema, type Value } from '../../base/core/index.ts';

/** The servers of the chain, head first. Each change has a higher epoch. */
export interface Line {
  readonly epoch: number;
  readonly servers: readonly NodeId[];
}

export type Values = { readonly [key: string]: Value };

/** A client's write, with what its answer needs. */
export interface Write {
  readonly client: NodeId;
  readonly session: number;
  readonly id: number;
  readonly key: string;
  readonly value: Value;
}

export type ChainMessage =
  /** From the master: the chain has changed. */
  | { readonly type: 'line'; readonly line: Line }
  /** From the predecessor: all that it has on disk. */
  | { readonly type: 'state'; readonly line: Line; readonly values: Values }
  /** From the predecessor. */
  | { readonly type: 'write'; readonly epoch: number; readonly write: Write }
  | { readonly type: 'ping'; readonly epoch: number }
  /** `missed`: the server does not know the chain of the ping's epoch, so it has been down. */
  | { readonly type: 'alive'; readonly epoch: number; readonly missed: boolean };

export type ChainRecord =
  | { readonly type: 'line'; readonly line: Line }
  | { readonly type: 'write'; readonly write: Write }
  | { readonly type: 'state'; readonly line: Line; readonly values: Values };

const line = schema.struct<Line>({ epoch: schema.uint, servers: schema.list(schema.uint) });
const values = schema.value as Schema<Values>;
const write = schema.struct<Write>({
  client: schema.uint,
  session: schema.uint,
  id: schema.uint,
  key: schema.text,
  value: schema.value,
});

export const chainMessages: Schema<ChainMessage> = schema.union<ChainMessage>({
  line: schema.struct({ line }),
  state: schema.struct({ line, values }),
  write: schema.struct({ epoch: schema.uint, write }),
  ping: schema.struct({ epoch: schema.uint }),
  alive: schema.struct({ epoch: schema.uint, missed: schema.bool }),
});

export const chainRecords: Schema<ChainRecord> = schema.union<ChainRecord>({
  line: schema.struct({ line }),
  write: schema.struct({ write }),
  state: schema.struct({ line, values }),
});
