/** After an abort, the server answers the transaction's next command with the label TransientTransactionError, as after a write conflict. */
import type { FailTransaction } from '../../shared/failed-transaction.ts';
import { encodeCommand, MongodbMessages } from './messages.ts';

export const failMongodbTransaction: FailTransaction = async (request, _, { exchange }) => {
  const { lsid, txnNumber, apiVersion, apiStrict, apiDeprecationErrors } = new MongodbMessages().add(Buffer.concat(request))[0]?.body ?? {};
  const abort = { abortTransaction: 1, lsid, txnNumber: BigInt(String(txnNumber)), autocommit: false, $db: 'admin' };
  // The server refuses a command whose API parameters differ from those of its transaction.
  await exchange([encodeCommand({ ...abort, apiVersion, apiStrict, apiDeprecationErrors })], () => true);
  return exchange(request, () => true);
};
