/**
 * PostgreSQL commits an implicit transaction at Sync ("Extended Query" in the manual), so only that message has to wait. A simple query is
 * translated to the extended protocol. BEGIN would not do: it refuses procedures that commit, and changes the status after an error.
 */
import type { CommitDelay } from '../../shared/commit-delay.ts';
import { statementsOfSql } from '../../sql/control.ts';
import { errorField, HEAD_BYTES, message as postgresMessage, typeOf } from './messages.ts';

const OWN_NAME = 'lightcone_constraints';

/** One character for each byte keeps any encoding intact. */
const encode = (type: string, body = ''): Buffer => postgresMessage(type, Buffer.from(body, 'latin1'));
const isError = (message: Buffer): boolean => typeOf(message) === 'E';

/** Parse, Bind, Describe and Execute, without parameters and with all rows as text. */
export const encodeStatement = (sql: string, name = ''): readonly Buffer[] => [
  encode('P', `${name}\0${sql}\0\0\0`),
  encode('B', `${name}\0${name}\0\0\0\0\0\0\0`),
  encode('D', `P${name}\0`),
  encode('E', `${name}\0\0\0\0\0`),
];

const CLOSE = encode('C', `S${OWN_NAME}\0`);
/** A commit begins with the deferred triggers, which may check too. The answers to three Close messages mark where the client's answer ends. */
const RUN_DEFERRED = [CLOSE, CLOSE, CLOSE, ...encodeStatement('SET CONSTRAINTS ALL IMMEDIATE', OWN_NAME), encode('H')];
const ANSWER_TO_DEFERRED = /333N*1N*2N*n[NS]*[CE]$/;
const DEFERRED_DONE = encode('C', 'SET CONSTRAINTS\0');
/** ParseComplete, BindComplete and NoData. */
const ONLY_EXTENDED = '12n';

export const delayPostgresCommit: CommitDelay = async (request, { latest, exchange, decode }) => {
  const [types, last] = [request.map(typeOf).join(''), request.at(-1) as Buffer];
  const isSimple = types === 'Q';
  // After an error, the server answers nothing before Sync.
  if (!(isSimple || types.endsWith('S')) || isError(latest)) return null;
  const statements = isSimple
    ? statementsOfSql(last.toString('latin1', HEAD_BYTES, last.length - 1)).flatMap((sql) => encodeStatement(sql))
    : request.slice(0, -1);
  let seen = '';
  const received = await exchange([...statements, ...RUN_DEFERRED], (message) => {
    seen += typeOf(message);
    return isError(message) || (message.equals(DEFERRED_DONE) && ANSWER_TO_DEFERRED.test(seen));
  });
  const deferredAt = ANSWER_TO_DEFERRED.exec(seen)?.index ?? received.length;
  const results = received.slice(0, deferredAt).filter((message) => !(isSimple && ONLY_EXTENDED.includes(typeOf(message))));
  const deferredErrors = received.slice(deferredAt).filter(isError);
  for (const message of [...results, ...deferredErrors, encode('Z', 'I')]) decode(message);
  return async () => {
    const committed = await exchange([CLOSE, encode('S')], (message) => typeOf(message) === 'Z');
    const ending = [...deferredErrors, ...committed.filter((message) => typeOf(message) !== '3')];
    const error = ending.find(isError);
    // A simple query commits before its last CommandComplete.
    return {
      answer: [...(isSimple && error ? results.slice(0, -1) : results), ...ending],
      errorCode: error && errorField(error.subarray(HEAD_BYTES), 'C'),
    };
  };
};
