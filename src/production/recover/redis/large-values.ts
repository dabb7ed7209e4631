/** Reads a large value in pages. That gives its digest, and the commands that build it again piece by piece. */
import { createHash, hash } from 'node:crypto';
import { ServerError } from '../step.ts';
import { encoded, type Word } from './commands.ts';
import type { Place } from './keys.ts';
import type { Link } from './link.ts';
import { fieldOf, itemsOf, type Reply } from './replies.ts';

const PAGE_BYTES = 256 << 10;
const PAGE_ELEMENTS = 500;
const LARGEST_ELEMENT = 8 << 20;
/** A string that grows is moved in memory, in one command. */
const LARGEST_BUILT_STRING = 32 << 20;

export interface Shape {
  /** As TYPE names it. `none`: the key does not exist. */
  readonly type: string;
  /** The number of elements, or the bytes of a string. 0 for the type of a module. */
  readonly length: number;
  /** An estimate of its memory. */
  readonly bytes: number;
}

/** A command that adds to a value, without its key, which follows the name. A name may have two words. */
export type Piece = readonly [name: string, ...args: Word[]];

interface Page {
  /** What the digest covers. */
  readonly elements: readonly (readonly Word[])[];
  readonly pieces: readonly Piece[];
}

type Reader = (link: Link, key: Buffer, count: number, length: number) => AsyncGenerator<Page>;

const wordsOf = (reply: Reply | undefined): readonly Buffer[] => itemsOf(reply) as readonly Buffer[];
const pairsOf = (words: readonly Buffer[]): readonly (readonly [Buffer, Buffer])[] =>
  Array.from({ length: words.length / 2 }, (_, i) => [words[2 * i] as Buffer, words[2 * i + 1] as Buffer]);

async function* scanned(link: Link, command: string, key: Buffer, count: number): AsyncGenerator<readonly Buffer[]> {
  let cursor = '0';
  do {
    const [next, page] = itemsOf(await link.call([command, key, cursor, 'COUNT', count]));
    if (wordsOf(page).length > 0) yield wordsOf(page);
    cursor = String(next);
  } while (cursor !== '0');
}

/** Null: the server has no deadlines for fields. */
const fieldDeadlines = (link: Link, key: Buffer, fields: readonly Buffer[]): Promise<readonly Reply[] | null> =>
  link
    .call(['HPEXPIRETIME', key, 'FIELDS', fields.length, ...fields])
    .then(itemsOf, (error: unknown) => (error instanceof ServerError && error.reason === 'UNKNOWN_COMMAND' ? null : Promise.reject(error)));

async function* hashPages(link: Link, key: Buffer, count: number): AsyncGenerator<Page> {
  let deadlines: readonly Reply[] | null = [];
  for await (const words of scanned(link, 'HSCAN', key, count)) {
    const pairs = pairsOf(words);
    const fields = pairs.map(([field]) => field);
    deadlines &&= await fieldDeadlines(link, key, fields);
    const elements = pairs.map(([field, value], i) => [field, value, Number(deadlines?.[i] ?? -1)] as const);
    const expiring = elements.flatMap(([field, , at]): Piece[] => (at > 0 ? [['HPEXPIREAT', at, 'FIELDS', 1, field]] : []));
    yield { elements, pieces: [['HSET', ...words], ...expiring] };
  }
}

async function* groupPages(link: Link, key: Buffer, group: Reply): AsyncGenerator<Page> {
  const [name, last] = [fieldOf(group, 'name') as Buffer, fieldOf(group, 'last-delivered-id') as Buffer];
  const read = fieldOf(group, 'entries-read');
  const consumers = itemsOf(await link.call(['XINFO', 'CONSUMERS', key, name])).map((one) => fieldOf(one, 'name') as Buffer);
  const create: Piece = ['XGROUP CREATE', name, last, ...(typeof read === 'number' ? ['ENTRIESREAD', read] : [])];
  yield {
    elements: [[name, last, ...consumers]],
    pieces: [create, ...consumers.map((one): Piece => ['XGROUP CREATECONSUMER', name, one])],
  };
  for (let from = '-'; ; ) {
    const pending = itemsOf(await link.call(['XPENDING', key, name, from, '+', PAGE_ELEMENTS])) as readonly [
      Buffer,
      Buffer,
      number,
      number,
    ][];
    if (pending.length === 0) return;
    yield {
      elements: pending.map(([id, consumer, , deliveries]) => [id, consumer, deliveries]),
      pieces: pending.map(([id, consumer, idle, deliveries]) => [
        'XCLAIM',
        name,
        consumer,
        0,
        id,
        'IDLE',
        idle,
        'RETRYCOUNT',
        deliveries,
        'FORCE',
        'JUSTID',
      ]),
    };
    from = `(${pending.at(-1)?.[0]}`;
  }
}

async function* streamPages(link: Link, key: Buffer, count: number): AsyncGenerator<Page> {
  for (let from = '-'; ; ) {
    const entries = itemsOf(await link.call(['XRANGE', key, from, '+', 'COUNT', count]));
    const elements = entries.map((entry) => [itemsOf(entry)[0] as Buffer, ...wordsOf(itemsOf(entry)[1])]);
    if (elements.length === 0) break;
    yield { elements, pieces: elements.map((words) => ['XADD', ...words]) };
    from = `(${elements.at(-1)?.[0]}`;
  }
  const info = await link.call(['XINFO', 'STREAM', key]);
  const [last, added] = [fieldOf(info, 'last-generated-id') as Buffer, fieldOf(info, 'entries-added')];
  const counters =
    typeof added === 'number' ? ['ENTRIESADDED', added, 'MAXDELETEDID', fieldOf(info, 'max-deleted-entry-id') as Buffer] : [];
  // No command restores what a stream of Redis 8.6 remembers for idempotent producers, so a stream that differs in it is skipped.
  const idempotence = ['idmp-duration', 'idmp-maxsize', 'iids-tracked'].map((name) => String(fieldOf(info, name) ?? ''));
  yield { elements: [[last, ...idempotence]], pieces: [['XSETID', last, ...counters]] };
  for (const group of itemsOf(await link.call(['XINFO', 'GROUPS', key]))) yield* groupPages(link, key, group);
}

const READERS: { readonly [type: string]: Reader } = {
  async *string(link, key, _count, length) {
    for (let at = 0; at < length; at += PAGE_BYTES) {
      const piece = (await link.call(['GETRANGE', key, at, at + PAGE_BYTES - 1])) as Buffer;
      yield { elements: [[piece]], pieces: [['APPEND', piece]] };
    }
  },
  async *list(link, key, count, length) {
    for (let at = 0; at < length; at += count) {
      const words = wordsOf(await link.call(['LRANGE', key, at, at + count - 1]));
      yield { elements: words.map((word) => [word]), pieces: [['RPUSH', ...words]] };
    }
  },
  async *zset(link, key, count, length) {
    for (let at = 0; at < length; at += count) {
      const pairs = pairsOf(wordsOf(await link.call(['ZRANGE', key, at, at + count - 1, 'WITHSCORES'])));
      // Versions write the same score with different digits.
      const elements = pairs.map(([member, score]) => [member, Number(score.toString().replace('inf', 'Infinity'))]);
      yield { elements, pieces: [['ZADD', ...pairs.flatMap(([member, score]) => [score, member])]] };
    }
  },
  async *set(link, key, count) {
    for await (const words of scanned(link, 'SSCAN', key, count))
      yield { elements: words.map((word) => [word]), pieces: [['SADD', ...words]] };
  },
  hash: hashPages,
  stream: streamPages,
};

export const canBeBuilt = ({ type, length }: Shape): boolean =>
  Object.hasOwn(READERS, type) && (type !== 'string' || length <= LARGEST_BUILT_STRING);

function xorInto(sum: Buffer, digest: Buffer): void {
  for (let at = 0; at < sum.length; at += 4) sum.writeInt32LE(sum.readInt32LE(at) ^ digest.readInt32LE(at), at);
}

/** Null: a scan returned an element twice, as it may while a table shrinks, or the value changed meanwhile. */
async function digestOf(
  pages: AsyncIterable<Page>,
  { type, length }: Shape,
  take: (page: Page) => void | Promise<void>,
): Promise<string | null> {
  const isUnordered = type === 'set' || type === 'hash';
  const [inOrder, inAnyOrder] = [createHash('sha1'), Buffer.alloc(20)];
  let count = 0;
  for await (const page of pages) {
    await take(page);
    count += page.elements.length;
    for (const element of page.elements) {
      if (isUnordered) xorInto(inAnyOrder, hash('sha1', encoded(element), 'buffer'));
      else inOrder.update(encoded(element));
    }
  }
  if (!isUnordered) return inOrder.digest('hex');
  return count === length ? inAnyOrder.toString('hex') : null;
}

/** Returns the digest, or null if the value cannot be read in short commands. `take` gets the pieces of each page, and may throw. */
export async function readLargeValue(
  link: Link,
  { database, key }: Place,
  shape: Shape,
  take: (pieces: readonly Piece[]) => void | Promise<void>,
): Promise<string | null> {
  const { type, length, bytes } = shape;
  const elementBytes = type === 'string' ? 1 : bytes / Math.max(1, length);
  if (!Object.hasOwn(READERS, type) || elementBytes > LARGEST_ELEMENT) return null;
  const count = Math.max(1, Math.min(PAGE_ELEMENTS, Math.floor(PAGE_BYTES / elementBytes)));
  await link.call(['SELECT', database]);
  try {
    return await digestOf((READERS[type] as Reader)(link, key, count, length), shape, ({ pieces }) => take(pieces));
  } catch (error) {
    // A client has deleted or replaced the key meanwhile.
    const isGone = error instanceof ServerError && /^(WRONGTYPE|NOGROUP|ERR)$/.test(error.reason);
    if (isGone && (error.reason !== 'ERR' || String(await link.call(['TYPE', key])) !== type)) return null;
    throw error;
  }
}
