/**
 * The file that gives the winner the loser's keys without a conflict. It holds each key's last value, and not the commands: a deadline
 * in them may have passed by the time of a replay, and would delete a key that a later command had kept alive.
 */
import { createHash } from 'node:crypto';
import type { FileWriter } from '../saved-files.ts';
import type { StepContext } from '../step.ts';
import { encoded, nameOf, type Transaction } from './commands.ts';
import { CODE, type Conflicts } from './conflicts.ts';
import { type KeyFinder, targetOf } from './keys.ts';
import { Link } from './link.ts';
import type { Server } from './server.ts';

/** Arguments: the hash of the winner's value at the save, whether that could expire, the deadline, the value. */
const SCRIPT = `local now = redis.call('DUMP', KEYS[1])
if redis.sha1hex(now or '') ~= ARGV[1] and (now or ARGV[2] == '0') then return redis.error_reply('ERR skipped, because it has changed since it was saved: ' .. string.format('%q', KEYS[1]):gsub('%s', ' ')) end
if ARGV[4] == '' then return redis.call('DEL', KEYS[1]) end
return redis.call('RESTORE', KEYS[1], ARGV[3], ARGV[4], 'REPLACE', 'ABSTTL')`;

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

  /** The value as DUMP gives it, and the milliseconds that it has left; these are negative without a deadline. */
  async of([database, key]: Place): Promise<readonly [value: Buffer | '', leftMs: number]> {
    if (database !== this.#selected) await this.#link.ask(['SELECT', String(database)]);
    this.#selected = database;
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
  /** By place, the hash of the winner's value, and a last digit that says whether it has a deadline. */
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
          if (this.#ofWinner.has(idOf(place))) continue;
          const [value, leftMs] = await values.of(place);
          this.#ofWinner.set(idOf(place), `${sha1(value)}${Number(leftMs >= 0)}`);
        }
    });
  }

  /** Returns the number of keys and scripts in the file. */
  write(loser: Server, transactions: AsyncIterable<Transaction>, conflicts: Conflicts, file: FileWriter): Promise<number> {
    return withValues(loser, async (values) => {
      let count = 0;
      file.write(encoded(['SCRIPT', 'LOAD', SCRIPT]));
      for await (const transaction of transactions) {
        if ((await conflicts.of(transaction)) !== null) continue;
        const code = transaction.filter(({ command }) => CODE.test(nameOf(command)));
        for (const { command } of code) file.write(encoded(command));
        count += code.length;
        for await (const place of this.#placesIn(transaction)) {
          const seen = this.#ofWinner.get(idOf(place));
          if (seen === undefined) continue;
          this.#ofWinner.delete(idOf(place));
          const [value, leftMs] = await values.of(place);
          if (sha1(value) === seen.slice(0, -1) && leftMs < 0 && seen.endsWith('0')) continue;
          const deadline = String(leftMs < 0 ? 0 : Date.now() + leftMs);
          file.write(encoded(['SELECT', String(place[0])]));
          file.write(encoded(['EVALSHA', sha1(SCRIPT), '1', place[1], seen.slice(0, -1), seen.slice(-1), deadline, value]));
          count++;
        }
      }
      return count;
    });
  }
}
