/** InnoDB rolls back the whole transaction of a deadlock victim, and answers its statement with error 1213 (SQLSTATE 40001). */
import type { FailTransaction } from '../../shared/failed-transaction.ts';
import { encodePacket, marks } from './packets.ts';
import { MysqlWire } from './wire.ts';

const DEADLOCK = 1213;
const TEXT = '#40001Deadlock found when trying to get lock; try restarting transaction';

export const failMysqlTransaction: FailTransaction = async (request, _, { login, exchange }) => {
  const wire = new MysqlWire();
  wire.noteSent(login);
  await exchange([wire.encodeQuery('ROLLBACK')], () => true);
  const sequence = (request.at(-1) as Buffer).readUInt8(3) + 1;
  return [encodePacket(sequence, Buffer.of(marks.error, DEADLOCK % 256, DEADLOCK >> 8), Buffer.from(TEXT))];
};
