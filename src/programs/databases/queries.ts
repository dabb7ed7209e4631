/** `sql` and `redis`: how the code of a test reads and writes the databases, over the simulated network. */
import { createRequire } from 'node:module';
import { connect } from 'node:net';
import { inspect } from 'node:util';
import type { Client } from 'pg';
import { LightconeError } from '../../core/index.ts';
import { outside, stopRun } from '../process/life.ts';
import { type DatabaseName, databases } from './databases.ts';

type Word = string | number;

/** Direct access to the databases of a program. */
export interface Queries {
  /** Runs a statement on PostgreSQL and returns its rows: `sql('select * from orders where id = $1', [id])`. */
  sql<Row = { readonly [column: string]: unknown }>(text: string, values?: readonly unknown[]): Promise<Row[]>;
  /** Runs a command on Redis and returns its reply: `redis('LRANGE', 'jobs', 0, -1)`. An array is spread. */
  redis<Reply = unknown>(...command: readonly (Word | readonly Word[])[]): Promise<Reply>;
}

async function connectPostgres(onEnd: () => void): Promise<Client> {
  const pg = outside(() => createRequire(import.meta.url)('pg') as typeof import('pg'));
  const client = new pg.Client({ connectionString: databases.postgres.url('postgres', databases.postgres.port), ssl: false });
  await client.on('error', onEnd).on('end', onEnd).connect();
  return client;
}

/** The RESP2 value at `at` and where it ends, or null if it has not arrived completely. */
function parseReply(data: Buffer, at: number): { readonly value: unknown; readonly end: number } | null {
  const lineEnd = data.indexOf('\r\n', at);
  if (lineEnd < 0) return null;
  const [type, line] = [data.toString('latin1', at, at + 1), data.toString('utf8', at + 1, lineEnd)];
  const count = Number(line);
  let end = lineEnd + 2;
  if (type === '+' || type === '-' || type === ':') return { value: type === '+' ? line : type === ':' ? count : new Error(line), end };
  if (count < 0) return { value: null, end };
  if (type === '$') return data.length < end + count + 2 ? null : { value: data.toString('utf8', end, end + count), end: end + count + 2 };
  const items: unknown[] = [];
  while (items.length < count) {
    const item = parseReply(data, end);
    if (item === null) return null;
    items.push(item.value);
    end = item.end;
  }
  return { value: items, end };
}

async function askRedis(command: readonly Word[]): Promise<unknown> {
  const socket = connect(databases.redis.port, 'redis');
  socket.write(`*${command.length}\r\n${command.map((word) => `$${Buffer.byteLength(String(word))}\r\n${word}\r\n`).join('')}`);
  let data = Buffer.alloc(0);
  for await (const piece of socket) {
    data = Buffer.concat([data, piece as Buffer]);
    const reply = parseReply(data, 0);
    if (reply?.value instanceof Error) throw reply.value;
    if (reply !== null) return reply.value;
  }
  throw new Error('Redis closed the connection');
}

/** For one simulated process, whose statements share one session of PostgreSQL. */
export function createQueries(available: readonly DatabaseName[]): Queries {
  let session: Promise<Client> | null = null;
  const misuse = (what: string): Error => stopRun(new LightconeError('LC_USAGE', what));
  return {
    async sql<Row>(text: string, values: readonly unknown[] = []): Promise<Row[]> {
      if (!available.includes('postgres')) throw misuse("`sql` needs `databases: ['postgres']`");
      if (typeof text !== 'string') throw misuse("`sql` is a function and no template tag: write sql('select $1', [value])");
      session ??= connectPostgres(() => {
        session = null;
      });
      const results = [await (await session).query(text, [...values])].flat();
      return (results.at(-1)?.rows ?? []) as Row[];
    },
    async redis<Reply>(...command: readonly (Word | readonly Word[])[]): Promise<Reply> {
      if (!available.includes('redis')) throw misuse("`redis` needs `databases: ['redis']`");
      const words = command.flat();
      for (const word of words)
        if (!['string', 'number', 'bigint'].includes(typeof word))
          throw misuse(`\`redis\` takes strings and numbers, not ${inspect(word)}`);
      return (await askRedis(words)) as Reply;
    },
  };
}
