/** Fails a transaction as if it had conflicted with another transaction. The client is expected to retry. */
import type { Channel } from './commit-delay.ts';

/** Ends the transaction at the server instead of sending `request`, and resolves with the answer for the client. */
export type FailTransaction = (
  request: readonly Buffer[],
  isCommit: boolean,
  channel: Pick<Channel, 'login' | 'exchange'>,
) => Promise<readonly Buffer[]>;
