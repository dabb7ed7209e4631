/** The server raises the error itself, which aborts the transaction. A COMMIT that fails also ends its transaction. */
import type { FailTransaction } from '../../shared/failed-transaction.ts';
import { encodeStatement } from './commit-delay.ts';
import { query, typeOf } from './messages.ts';

const RAISE = "DO $$BEGIN RAISE serialization_failure USING MESSAGE = 'could not serialize access due to concurrent update'; END$$";
const isReady = (message: Buffer): boolean => typeOf(message) === 'Z';

export const failPostgresTransaction: FailTransaction = async (request, isCommit, { exchange }) => {
  // After a Flush, the server sends only the error. ReadyForQuery follows when the client sends its own Sync.
  const last = request.at(-1) as Buffer;
  if (typeOf(last) === 'H') {
    const statements = (isCommit ? ['ROLLBACK', RAISE] : [RAISE]).flatMap((text) => encodeStatement(text));
    return (await exchange([...statements, last], (message) => typeOf(message) === 'E')).slice(-1);
  }
  const answer = await exchange([query(RAISE)], isReady);
  return isCommit ? answer.with(-1, (await exchange([query('ROLLBACK')], isReady)).at(-1) as Buffer) : answer;
};
