/**
 * The file from which `reapply` works, format 3: arrays of binary strings, as in Redis' protocol. `SAVE json` comes first, and then a
 * `GROUP json` for each group, after the groups that it needs. The file of values has the commands, without their key, that build each
 * key's last value. The loser's own commands would not do: one may take long, or hold a deadline that a later one had extended.
 * In formats 1 and 2, each group is followed by those commands, as `VALUE index name arguments`. Format 1 has no `needs`.
 */
import { createReadStream } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';
import type { PlaceCount } from '../filter.ts';
import type { FileWriter } from '../saved-files.ts';
import { type Command, CommandParser, encoded, NotCommands } from './commands.ts';
import { findEntities } from './entities.ts';
import { findIds, findReferences } from './identifiers.ts';
import { areEqual, type KeyState } from './key-state.ts';
import type { Place } from './keys.ts';
import type { Piece } from './large-values.ts';
import type { StreamPosition } from './winner-writes.ts';

export const [GROUP_FILE, VALUES_FILE] = ['groups.bin', 'values.bin'] as const;
const VERSION = 3;
const READ_BYTES = 1 << 20;

export interface SaveHeader {
  /** Names this save in the keys that `reapply` writes. */
  readonly id: string;
  /** The winner's process, and where its stream was when its keys had been read. */
  readonly run: string;
  readonly position: StreamPosition;
  /** The replication id of the loser. */
  readonly losingHistory: string;
}

export interface SavedKey extends Place {
  readonly winner: KeyState;
  readonly loser: KeyState;
  readonly values?: readonly [from: number, to: number] | undefined;
}

export interface SavedGroup {
  readonly number: number;
  readonly databases: readonly number[];
  readonly transactions: readonly number[];
  readonly writes: number;
  /** Why it is held back. It has no keys then. */
  readonly reason: string | null;
  readonly keys: readonly SavedKey[];
  /** The numbers of the groups that must be put back first. A group without transactions only stands for those that it needs. */
  readonly needs?: readonly number[];
  /** The ids and words in its keys and values. For a save of an earlier release, the reader takes them from the keys. */
  readonly references: readonly string[];
  readonly places?: readonly PlaceCount[];
  /** The transactions that also wrote a key which is left out. */
  readonly cut?: readonly number[] | undefined;
  /** The bits that the group sets in the winner's marker. Before format 3, it sets one bit, at the group's number. */
  readonly bits: readonly number[];
}

export type Value = readonly [index: number, piece: Piece];

/** A key that is kept is only checked. The digests of streams and of the types of modules do not prove that two values are equal. */
export function actionOf({ winner, loser }: SavedKey): 'keep' | 'delete' | 'set' {
  if (/^(none|string|list|set|zset|hash)$/.test(loser.type) && areEqual(winner, loser)) return 'keep';
  return loser.type === 'none' ? 'delete' : 'set';
}

/** Whether equal values are not enough: the winner may have written a related key, or created and deleted a key or an element. */
export const needsBacklog = ({ keys, references }: SavedGroup): boolean =>
  references.some((word) => findIds(word).length > 0) ||
  keys.some((one) => findEntities(one.key.toString('latin1')).length > 0 || (actionOf(one) === 'set' && one.winner.type !== 'string'));

export const writeHeader = (file: FileWriter, header: SaveHeader): void =>
  file.write(encoded(['SAVE', JSON.stringify({ version: VERSION, ...header })]));

export function writeGroup(file: FileWriter, group: SavedGroup): void {
  const keys = group.keys.map(({ database, key, winner, loser, values }) => ({
    database,
    key: key.toString('base64'),
    winner,
    loser,
    values,
  }));
  file.write(encoded(['GROUP', JSON.stringify({ ...group, keys })]));
}

async function* recordsIn(path: string): AsyncGenerator<Command, undefined> {
  const parser = new CommandParser();
  for await (const piece of createReadStream(path)) yield* parser.push(piece as Buffer);
  if (!parser.isAtBoundary) throw new NotCommands('the file ends within a record');
}

export class GroupReader {
  readonly #records: AsyncGenerator<Command, undefined>;
  readonly #valuesPath: string;
  #values: FileHandle | undefined;
  #next: Command | undefined;

  private constructor(path: string) {
    this.#records = recordsIn(path);
    this.#valuesPath = join(dirname(path), VALUES_FILE);
  }

  /** Throws LC_FILE for a file of a later release. */
  static async read<T>(path: string, work: (header: SaveHeader, reader: GroupReader, version: number) => Promise<T>): Promise<T> {
    const reader = new GroupReader(path);
    try {
      await reader.#advance();
      const { version, ...header } = JSON.parse(String((await reader.#advance())?.[1])) as SaveHeader & { readonly version: number };
      if (![1, 2, VERSION].includes(version))
        throw new LightconeError('LC_FILE', `${path} has version ${version}, not ${VERSION}: update lightcone`, { path });
      return await work(header, reader, version);
    } finally {
      await reader.#records.return(undefined);
      await reader.#values?.close();
    }
  }

  async #advance(): Promise<Command | undefined> {
    const record = this.#next;
    this.#next = (await this.#records.next()).value;
    return record;
  }

  /** Values that were not asked for are passed over. */
  async *groups(): AsyncGenerator<SavedGroup> {
    for (let record = await this.#advance(); record !== undefined; record = await this.#advance()) {
      if (String(record[0]) !== 'GROUP') continue;
      const group = JSON.parse(String(record[1])) as SavedGroup;
      const keys = group.keys.map((one) => ({ ...one, key: Buffer.from(String(one.key), 'base64') }));
      const references = group.references ?? keys.flatMap(({ key }) => [...findReferences(key.toString('latin1'))]);
      yield { ...group, keys, references, bits: group.bits ?? [group.number] };
    }
  }

  /** Before format 3, the group must be the one that was read last. */
  async *values({ keys }: SavedGroup): AsyncGenerator<Value> {
    for (const [index, { values: [from, to] = [0, 0] }] of keys.entries())
      for (let [at, parser] = [from, new CommandParser()]; at < to; at += READ_BYTES) {
        this.#values ??= await open(this.#valuesPath);
        const { buffer } = await this.#values.read({ buffer: Buffer.alloc(Math.min(READ_BYTES, to - at)), position: at });
        for (const [name, ...args] of parser.push(buffer)) yield [index, [String(name), ...args]];
      }
    while (String(this.#next?.[0]) === 'VALUE') {
      const [, index, name, ...args] = (await this.#advance()) as Command;
      yield [Number(String(index)), [String(name), ...args]];
    }
  }
}
