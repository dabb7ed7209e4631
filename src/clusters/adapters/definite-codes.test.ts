/** What each client makes of an answer that is an error: `fail` for the codes that are proved definite, `info` for all others. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Completion, Operation } from '../../verdicts/workloads/index.ts';
import type { Address } from '../nemesis/index.ts';
import { definiteCodes } from './definite-codes.ts';
import { METHOD, MethodWriter } from './rabbitmq/amqp-frames.ts';
import { http, natsMessage, type Piece, postgresAnswer, postgresError, protocols, ScriptedServer } from './testing-servers.ts';
import { JuteWriter } from './zookeeper/jute.ts';

type System = keyof typeof definiteCodes;

const server = new ScriptedServer();
let address: Address;
beforeAll(async () => {
  address = await server.listen();
});
afterAll(() => server.close());

async function asked(system: System, workload: string, operation: Operation, answers: readonly Piece[]): Promise<Completion> {
  const { client, greeting } = protocols[system];
  server.script = [...greeting, ...answers];
  const opened = client(address, { workload, node: 'n1', name: 'client-1', timeoutMs: 2000 });
  try {
    return await opened.invoke(operation);
  } finally {
    await opened.close();
  }
}
const add: Operation = { f: 'add', value: 1 };

const zookeeperErrors: { readonly [code: string]: number } = {
  NO_NODE: -101,
  NO_AUTH: -102,
  BAD_VERSION: -103,
  NODE_EXISTS: -110,
  QUOTA_EXCEEDED: -125,
  ZOOKEEPER_5: -5,
  CONNECTION_LOSS: -4,
  SESSION_EXPIRED: -112,
  ZOOKEEPER_999: -999,
};
const confirmed = new MethodWriter(METHOD.ack).long(0).long(1).frame(1);

/** An update of which the server says `code`. */
const refusedWith: { readonly [system in System]: (code: string) => Promise<Completion> } = {
  etcd: (code) => {
    const message = `etcdserver: ${code.toLowerCase().replaceAll('_', ' ')}`;
    return asked('etcd', 'set', add, [http(JSON.stringify({ error: message, code: 8, message }), 503)]);
  },
  'redis-sentinel': (code) => asked('redis-sentinel', 'set', add, [Buffer.from(`-${code} why\r\n`)]),
  postgres: (code) => {
    if (code !== 'ROLLED_BACK') return asked('postgres', 'set', add, [postgresError('ERROR', code.slice('SQL_'.length))]);
    const transaction = [postgresAnswer('BEGIN'), postgresAnswer('INSERT 0 1'), postgresAnswer('ROLLBACK')];
    return asked('postgres', 'list-append', { f: 'txn', value: [['append', 'k', 1]] }, transaction);
  },
  zookeeper: (code) => {
    const reply = new JuteWriter()
      .int(1)
      .long(4n)
      .int(zookeeperErrors[code] as number);
    return asked('zookeeper', 'set', add, [reply.packet()]);
  },
  nats: (code) => {
    if (code === 'NO_RESPONDERS') return asked('nats', 'set', add, [natsMessage('', 'NATS/1.0 503\r\n\r\n')]);
    const error = { code: 400, err_code: Number(code.slice('JETSTREAM_'.length)), description: 'wrong last sequence: 7' };
    return asked('nats', 'set', add, [natsMessage(JSON.stringify({ error }))]);
  },
  rabbitmq: (code) => {
    const closed = new MethodWriter(METHOD.channelClose).short(Number(code.slice('AMQP_'.length)) || 0);
    const answers: { readonly [code: string]: Buffer } = {
      UNROUTABLE: Buffer.concat([new MethodWriter(METHOD.returned).short(312).text('NO_ROUTE').frame(1), confirmed]),
      NACK: new MethodWriter(METHOD.nack).long(0).long(1).frame(1),
    };
    return asked('rabbitmq', 'queue', { f: 'enqueue', value: 1 }, [answers[code] ?? closed.text('why').short(60).short(40).frame(1)]);
  },
};

/** What sounds final and is said, too, of what has happened; and one that nobody knows. */
const open: { readonly [system in System]: readonly string[] } = {
  etcd: ['MVCC_DATABASE_SPACE_EXCEEDED', 'SERVER_STOPPED', 'REQUEST_TIMED_OUT', 'LEADER_CHANGED', 'NEVER_HEARD_OF_IT'],
  // A script that failed half-way has written.
  'redis-sentinel': ['ERR', 'WRONGTYPE', 'NOPERM', 'NEVERHEARD'],
  postgres: ['SQL_53100', 'SQL_57014', 'SQL_XX000', 'SQL_99999'],
  // The error of who could not write down the answer to what was done is -5.
  zookeeper: ['ZOOKEEPER_5', 'CONNECTION_LOSS', 'SESSION_EXPIRED', 'ZOOKEEPER_999'],
  nats: ['JETSTREAM_10023', 'JETSTREAM_10077', 'JETSTREAM_99999'],
  rabbitmq: ['NACK', 'AMQP_404', 'AMQP_406', 'AMQP_541', 'AMQP_999'],
};

describe.each(Object.keys(definiteCodes) as System[])('an update of which %s says', (system) => {
  it.each(Object.keys(definiteCodes[system]))('%s has failed', async (code) => {
    expect(await refusedWith[system](code)).toEqual({ outcome: 'fail', code });
  });

  it.each(open[system])('%s may have happened', async (code) => {
    expect(await refusedWith[system](code)).toEqual({ outcome: 'info', code });
  });
});

describe('a commit', () => {
  it.each(['FATAL', 'PANIC'])('may have happened where PostgreSQL says %s, whatever the code', async (severity) => {
    for (const code of ['53100', '57P01', '40001', '25006'])
      expect(await asked('postgres', 'set', add, [postgresError(severity, code)])).toEqual({ outcome: 'info', code: `SQL_${code}` });
  });
});

it('a JetStream leader that found no message at all may not have been able to look: the others may have stored ours', async () => {
  const error = { code: 400, err_code: 10_071, description: 'wrong last sequence: 0' };
  expect(await asked('nats', 'set', add, [natsMessage(JSON.stringify({ error }))])).toEqual({ outcome: 'info', code: 'JETSTREAM_10071' });
});
