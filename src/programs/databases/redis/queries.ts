/** The connection behind `redis`. */
import { connect } from 'node:net';
import { REDIS_PORT } from './in-words.ts';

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

export async function askRedis(command: readonly (string | number)[]): Promise<unknown> {
  const socket = connect(REDIS_PORT, 'redis');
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
