/** The messages between nodes of the chain, and the records on their disks. */
import { type Schema, schema } from '../../base/core/index.ts';
import { type Block, blockSchema, type Transaction, transactionSchema } from './block.ts';

export type ChainMessage =
  /** A block that the sender has added to its tree. */
  | { readonly type: 'block'; readonly block: Block }
  /** A transaction that waits to be mined. */
  | { readonly type: 'transaction'; readonly transaction: Transaction }
  /** The name of the sender's newest block. It is sent regularly, for nodes that missed the block. */
  | { readonly type: 'tip'; readonly id: string }
  /** Asks for the block with this name and some of the blocks before it. */
  | { readonly type: 'fetch'; readonly id: string }
  /** The answer to `fetch`, oldest block first. */
  | { readonly type: 'blocks'; readonly blocks: readonly Block[] };

/** A block in the tree. */
export interface ChainRecord {
  readonly block: Block;
}

/** The maximum number of blocks in one answer. */
export const MOST_BLOCKS = 16;

const { text, struct, list, union } = schema;

export const messageSchema: Schema<ChainMessage> = union<ChainMessage>({
  block: struct({ block: blockSchema }),
  transaction: struct({ transaction: transactionSchema }),
  tip: struct({ id: text }),
  fetch: struct({ id: text }),
  blocks: struct({ blocks: list(blockSchema) }),
});

export const recordSchema: Schema<ChainRecord> = struct<ChainRecord>({ block: blockSchema });
