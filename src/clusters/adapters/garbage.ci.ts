/** Every client against a server that answers garbage: noise, and answers that were right before they were spoilt. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { Random } from '../../base/core/index.ts';
import type { Completion } from '../../verdicts/workloads/index.ts';
import type { Address } from '../nemesis/index.ts';
import { http, natsMessage, type Piece, postgresAnswer, protocols, ScriptedServer, said } from './testing-servers.ts';
import { JuteWriter } from './zookeeper/jute.ts';

const ROUNDS = byLevel({ test: 15, all: 40 });
const TIMEOUT_MS = 40;
const PATIENT_MS = 5000;

const server = new ScriptedServer();
let address: Address;
beforeAll(async () => {
  address = await server.listen();
});
afterAll(() => server.close());

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** What a server that works says to a read of a register that holds 7. RabbitMQ has none. */
const answers = {
  etcd: http(`{"header":{"revision":"5"},"kvs":[{"key":"ci9r","value":"${base64('7')}","mod_revision":"4"}]}`),
  'redis-sentinel': Buffer.from('$1\r\n7\r\n'),
  postgres: postgresAnswer('SELECT 1', '7'),
  zookeeper: new JuteWriter().int(1).long(4n).int(0).text('7').long(1n).long(1n).long(1n).long(1n).int(2).packet(),
  nats: natsMessage(JSON.stringify({ message: { data: base64('7'), seq: 3 } })),
} as const;
type Name = keyof typeof answers;

/** Somewhere wrong: bytes changed, left out, doubled, or the end missing. */
function spoilt(bytes: Buffer, random: Random): Buffer {
  const copy = Buffer.from(bytes);
  const at = random.below(copy.length);
  switch (random.below(4)) {
    case 0:
      for (let i = 0; i <= random.below(4); i++) copy[random.below(copy.length)] = random.below(256);
      return copy;
    case 1:
      return copy.subarray(0, at);
    case 2:
      return Buffer.concat([copy.subarray(0, at), copy.subarray(Math.min(copy.length, at + 1 + random.below(8)))]);
    default:
      return Buffer.concat([copy.subarray(0, at), copy.subarray(Math.max(0, at - random.below(8)))]);
  }
}

const noise = (random: Random): Buffer => Buffer.from(Array.from({ length: 1 + random.below(300) }, () => random.below(256)));

/** One question to a server that answers with `pieces`. The client never throws, whatever it is told. */
async function asked(name: Name, pieces: readonly Piece[], f: 'read' | 'write', timeoutMs = TIMEOUT_MS): Promise<Completion> {
  server.script = [...pieces];
  const client = protocols[name].client(address, { workload: 'register', node: 'n1', name: 'client-1', timeoutMs });
  try {
    return await client.invoke(f === 'read' ? { f, key: 'k' } : { f, key: 'k', value: 1 });
  } finally {
    await client.close();
  }
}

describe.each(Object.keys(answers) as Name[])('the client of %s', (name) => {
  const right: readonly Piece[] = [...protocols[name].greeting, answers[name]];

  it('understands the right answers', async () => {
    expect(await asked(name, right, 'read', PATIENT_MS)).toMatchObject({ outcome: 'ok', value: 7 });
  });

  it('takes noise for no answer: a read has failed, of a write it does not know', async () => {
    const random = new Random(11, name);
    for (let round = 0; round < ROUNDS; round++) {
      const pieces = Array.from({ length: 4 }, () => noise(random));
      const read = await asked(name, pieces, 'read');
      expect([read.outcome, read.code]).toEqual(['fail', expect.stringMatching(/^[A-Z][A-Z0-9_]+$/)]);
      expect((await asked(name, pieces, 'write')).outcome).not.toBe('ok');
    }
  });

  it('takes a spoilt answer for none, or for what it says, and never breaks', async () => {
    const random = new Random(12, name);
    for (let round = 0; round < ROUNDS; round++) {
      const at = random.below(right.length);
      const pieces = right.map((piece, i): Piece => (i === at ? (question) => spoilt(said(piece, question), random) : piece));
      const read = await asked(name, pieces, 'read');
      expect(['ok', 'fail']).toContain(read.outcome);
      if (read.outcome === 'fail') expect(read.code).toMatch(/^[A-Z0-9][A-Z0-9_]*$/);
      const write = await asked(name, pieces, 'write');
      // What was asked for is a write: an answer to a read acknowledges nothing, unless the protocol's answers look alike.
      if (write.outcome !== 'ok') expect(write.code).toMatch(/^[A-Z0-9][A-Z0-9_]*$/);
    }
  });
});
