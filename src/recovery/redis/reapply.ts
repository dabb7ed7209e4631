/**
 * The file that gives the winner the loser's keys without a conflict. It holds each key's last value, and not the commands: a deadline
 * in them may have passed by the time of a replay, and would delete a key that a later command had kept alive.
 */
import { createHash } from 'node:crypto';
import type { FileWriter } from '../saved-files.ts';
import type { StepContext } from '../step.ts';
import { encoded, nameOf, type Transaction } from './commands.ts';
import type { Conflicts } from './conflicts.ts';
import { type KeyFinder, targetOf } from './keys.ts';
import { Link } from './link.ts';
import type { Server } from './server.ts';

/** A hash of the key's value, and its deadline or 0. DUMP alone would not do: it follows the order of a hash table, which reads may change. */
const STATE = `local key, kind = KEYS[1], redis.call('TYPE', KEYS[1]).ok
local reads = { hash = { 'HGETALL', key }, set = { 'SMEMBERS', key }, list = { 'LRANGE', key, 0, -1 }, zset = { 'ZRANGE', key, 0, -1, 'WITHSCORES' } }
local parts = reads[kind] and redis.call(unpack(reads[kind])) or { redis.call('DUMP', key) or '' }
local hashes, step = {}, kind == 'hash' and 2 or 1
for i = 1, #parts, step do hashes[#hashes + 1] = redis.sha1hex(parts[i]) .. redis.sha1hex(parts[i + step - 1]) end
if kind == 'hash' or kind == 'set' then table.sort(hashes) end
local hash, left, time = redis.sha1hex(kind .. table.concat(hashes)), redis.call('PTTL', key), redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local deadline = left < 0 and 0 or now + left
`;
const READ = `${STATE}return hash .. string.format('%.0f', deadline)`;
/** Arguments: the winner's hash and deadline at the save, and the loser's deadline and value. */
const SCRIPT = `${STATE}local earlier = tonumber(ARGV[2])
local hasExpired = kind == 'none' and earlier > 0 and earlier <= now + 100
if not hasExpired and (hash ~= ARGV[1] or math.abs(deadline - earlier) > 100) then
  return redis.error_reply('ERR skipped, because it has changed since it was saved: ' .. string.format('%q', key):gsub('%s', ' '))
end
if ARGV[4] == '' then return redis.call('DEL', key) end
return redis.call('RESTORE', key, ARGV[3], ARGV[4], 'REPLACE', 'ABSTTL')`;
const HASH_LENGTH = 40;

const sha1 = (data: Buffer | string): string => createHash('sha1').update(data).digest('hex');

type Place = readonly [database: number, key: Buffer];
const idOf = ([database, key]: Place): string => sha1(Buffer.concat([Buffer.from(`${database} `), key]));

/** Reads the values of keys. */
class Values {
  readonly #link: Link;
  #selected = 0;

  constructor(link: Link) {
    this.#link = link;
  }

  async #select(database: number): Promise<void> {
    if (database !== this.#selected) await this.#link.ask(['SELECT', String(database)]);
    this.#selected = database;
  }

  /** The hash of the value, followed by the deadline. */
  async stateOf([database, key]: Place): Promise<string> {
    await this.#select(database);
    return String(await this.#link.askBytes(['EVAL', READ, '1', key]));
  }

  /** The value as DUMP gives it, and the milliseconds that it has left; these are negative without a deadline. */
  async of([database, key]: Place): Promise<readonly [value: Buffer | '', leftMs: number]> {
    await this.#select(database);
    const leftMs = Number((await this.#link.ask(['PTTL', key])).slice(1));
    return [(await this.#link.askBytes(['DUMP', key])) ?? '', leftMs];
  }
}

async function withValues<T>(server: Server, work: (values: Values) => Promise<T>): Promise<T> {
  const link = await Link.open(server);
  return await work(new Values(link)).finally(() => link.close());
}

export class Reapply {
  readonly #context: StepContext;
  readonly #keys: KeyFinder;
  /** By place, the state of the winner's key. */
  readonly #ofWinner = new Map<string, string>();

  constructor(context: StepContext, keys: KeyFinder) {
    this.#context = context;
    this.#keys = keys;
  }

  async *#placesIn(transaction: Transaction): AsyncGenerator<Place> {
    this.#context.progress(`reading the values of ${this.#ofWinner.size.toLocaleString('en')} keys`);
    for (const { database, command } of transaction) {
      const [keys, target] = [(await this.#keys.keysOf(command)) ?? [], targetOf(command)];
      if (database !== null)
        for (const key of nameOf(command) === 'COPY' ? keys.slice(target === null ? 1 : 2) : keys) yield [database, key];
      if (target !== null) yield [target, keys.at(-1) as Buffer];
    }
  }

  /** This comes before the winner's commands are read, so that a write in between is a conflict or changes the hash. */
  noteWinner(winner: Server, transactions: AsyncIterable<Transaction>): Promise<void> {
    return withValues(winner, async (values) => {
      for await (const transaction of transactions)
        for await (const place of this.#placesIn(transaction)) {
          if (!this.#ofWinner.has(idOf(place))) this.#ofWinner.set(idOf(place), await values.stateOf(place));
        }
    });
  }

  /** Returns the number of keys in the file. */
  write(loser: Server, transactions: AsyncIterable<Transaction>, conflicts: Conflicts, file: FileWriter): Promise<number> {
    return withValues(loser, async (values) => {
      let count = 0;
      file.write(encoded(['SCRIPT', 'LOAD', SCRIPT]));
      for await (const transaction of transactions) {
        if ((await conflicts.of(transaction)) !== null) continue;
        for await (const place of this.#placesIn(transaction)) {
          const seen = this.#ofWinner.get(idOf(place));
          if (seen === undefined) continue;
          this.#ofWinner.delete(idOf(place));
          const [value, leftMs] = await values.of(place);
          const deadline = String(leftMs < 0 ? 0 : Date.now() + leftMs);
          file.write(encoded(['SELECT', String(place[0])]));
          file.write(
            encoded(['EVALSHA', sha1(SCRIPT), '1', place[1], seen.slice(0, HASH_LENGTH), seen.slice(HASH_LENGTH), deadline, value]),
          );
          count++;
        }
      }
      return count;
    });
  }
}
