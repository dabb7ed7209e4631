/** Saves the commands of a Redis loser since the fork: all of them as a list, and the groups without a conflict for `reapply`. */
import { isUtf8 } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import type { Fork } from '../../watch/index.ts';
import type { FileWriter } from '../saved-files.ts';
import type { SavedWrites, StepContext } from '../step.ts';
import type { Tally } from '../tally.ts';
import { selectedAfter, type Transaction, transactionsIn } from './commands.ts';
import { findConflicts, holdWritten } from './conflicts.ts';
import { linkDependencies } from './dependencies.ts';
import { actionOf, GROUP_FILE, type SavedKey, type SaveHeader, writeGroup, writeHeader, writeValue } from './group-file.ts';
import { orderGroups } from './group-order.ts';
import { writeReapplyFile } from './group-script.ts';
import { type Group, type GroupKey, Groups, type KeyedWrite, reasonOf } from './groups.ts';
import { heldGroup } from './held-groups.ts';
import { KeyFinder } from './keys.ts';
import { readLargeValue } from './large-values.ts';
import { Link } from './link.ts';
import { UNACKNOWLEDGED } from './reasons.ts';
import { backlog } from './replication-link.ts';
import { isUnreadable, offsetOf } from './saved-point.ts';
import { databasesIn, type Fields, type Server } from './server.ts';
import { ValueReader } from './value-reader.ts';
import { WinnerWrites } from './winner-writes.ts';
import { readWriteCounts } from './write-counts.ts';

/** How far before the fork the last SELECT is looked for. */
const LOOK_BACK_BYTES = 16 << 20;
const EVICTED = 'the loser has evicted keys, and its backlog shows an eviction as a deletion';
const WAITED = `${UNACKNOWLEDGED}: a client blocked in WAIT or WAITAOF after it, and may have repeated it at the winner`;

type KeyedWrites = (progress: () => Promise<void>) => AsyncIterable<KeyedWrite>;

export interface Saving {
  readonly context: StepContext;
  readonly loser: Server;
  readonly winner: Server;
  readonly folder: string;
  readonly tally: Tally;
  readonly files: SavedWrites['files'][number][];
  readonly gaps: string[];
}

/** The stream names a database only when that changes, so the one at the fork is found before it. Null: it is unknown. */
async function databaseAt(server: Server, { history, position }: Fork, info: Fields): Promise<number | null> {
  const from = Math.min(position, Math.max(Number(info.repl_backlog_first_byte_offset) - 1, position - LOOK_BACK_BYTES));
  const pieces: Buffer[] = [];
  try {
    for await (const piece of backlog(server, history ?? '', from, position)) pieces.push(piece);
  } catch (error) {
    if (isUnreadable(error)) return null;
    throw error;
  }
  return selectedAfter(Buffer.concat(pieces));
}

const shown = (word: Buffer): string | { readonly base64: string } =>
  isUtf8(word) ? word.toString() : { base64: word.toString('base64') };

async function writeCommands(
  own: AsyncIterable<Transaction>,
  byTransaction: readonly Group[],
  file: FileWriter,
  tally: Tally,
): Promise<void> {
  let number = 0;
  for await (const transaction of own) {
    const { number: group, reason: conflict } = byTransaction[number++] as Group;
    for (const { database, command } of transaction) {
      file.write(`${JSON.stringify({ transaction: number, group, database, command: command.map(shown), conflict })}\n`);
      tally.count(`database ${database ?? 'unknown'}`, 'commands', conflict, () => command.slice(0, 2).join(' '));
    }
  }
}

async function writeGroups(link: Link, groups: readonly Group[], file: FileWriter, progress: () => void): Promise<void> {
  for (const { number, transactions, writes, reason, keys: all, needs: sources = [], references = [] } of groups) {
    const keys = reason === null ? (all as readonly SavedKey[]) : [];
    const needs = reason === null ? [...new Set([...sources].map((source) => source.number))] : [];
    const databases = [...new Set(all.map(({ database }) => database))];
    writeGroup(file, { number, databases, transactions, writes, reason, keys, needs, references: reason === null ? [...references] : [] });
    for (const [index, one] of keys.entries()) {
      progress();
      if (actionOf(one) !== 'set') continue;
      if (one.loser.isLarge) {
        await readLargeValue(link, one, one.loser, (pieces) => {
          progress();
          for (const piece of pieces) writeValue(file, [index, piece]);
        });
        continue;
      }
      const [, payload] = await link.callAll([
        ['SELECT', one.database],
        ['DUMP', one.key],
      ]);
      if (Buffer.isBuffer(payload)) writeValue(file, [index, ['RESTORE', 0, payload]]);
    }
  }
}

function countGroups({ loser, winner, tally }: Saving, groups: readonly Group[]): Promise<void> {
  return Link.use(loser, (own) =>
    Link.use(winner, async (other) => {
      for (const group of groups) {
        const { reason, transactions } = group;
        const example = reason !== null && tally.wantsExample ? await heldGroup(group, reason, own, other) : null;
        tally.countTransactions(transactions.length, reason === null ? null : () => example as NonNullable<typeof example>);
      }
    }),
  );
}

async function traceIds(
  { context, loser, winner }: Saving,
  groups: readonly Group[],
  own: KeyedWrites,
  writes: WinnerWrites,
): Promise<void> {
  const progress = (): void => context.progress(`tracing the ids that ${loser.node} gave out`);
  const followWinner = (): Promise<void> => {
    progress();
    return writes.catchUpIfDue(progress);
  };
  await Link.use(loser, (loserLink) =>
    Link.use(winner, (winnerLink) => {
      const readers = { loser: new ValueReader(loserLink), winner: new ValueReader(winnerLink) };
      return linkDependencies(groups, () => own(followWinner), {
        read: (side, database, command) => readers[side].read(database, command),
        async refresh() {
          await writes.catchUp(progress);
          holdWritten(groups, writes);
        },
      });
    }),
  );
  holdWritten(groups, writes);
}

async function saveGroups(saving: Saving, unordered: readonly Group[], own: KeyedWrites, fork: Fork, info: Fields): Promise<void> {
  const { context, loser, winner, folder, files } = saving;
  const progress = (): void => context.progress(`reading the keys that ${loser.node} has written`);
  const writes = new WinnerWrites(winner, {
    id: fork.history ?? '',
    offset: fork.position,
    database: await databaseAt(winner, fork, await winner.info()),
  });
  const counts = await readWriteCounts(winner);
  await findConflicts(unordered, [loser, winner], writes, progress);
  if (unordered.some((group) => reasonOf(group) === null)) await traceIds(saving, unordered, own, writes);
  // An evicted key would look like one that a transaction has deleted.
  const doubt = (await loser.info()).evicted_keys === info.evicted_keys ? null : 'the loser evicted keys while they were read';
  const mayBeEvicted = (one: GroupKey): boolean => info.evicted_keys !== '0' && one.wasDeleted;
  for (const group of unordered) group.reason = reasonOf(group) ?? doubt ?? (group.keys.some(mayBeEvicted) ? EVICTED : null);
  const groups = orderGroups(unordered, (group) => writes.findSharedEntity(group.references ?? []));
  const run = (await winner.info()).run_id ?? '';
  const header: SaveHeader = {
    id: randomBytes(8).toString('hex'),
    run,
    position: writes.position,
    losingHistory: info.master_replid ?? '',
  };
  const [groupFile, pipeFile] = [`${folder}/${GROUP_FILE}`, `${folder}/reapply.resp`];
  await context.files.write(groupFile, (file) => {
    writeHeader(file, header);
    return Link.use(loser, (link) => writeGroups(link, groups, file, progress));
  });
  await countGroups(saving, groups);
  const [included, omitted] = await context.files.write(pipeFile, (file) =>
    writeReapplyFile(context.files.path(groupFile), counts, file, progress),
  );
  files.push({
    path: groupFile,
    use: `\`lightcone recover reapply\` puts back the transactions without a conflict (${included + omitted})`,
  });
  if (included === 0) context.files.remove(pipeFile);
  else
    files.push({
      path: pipeFile,
      use: `the same for \`redis-cli --pipe\`, while the winner takes no writes, and without large keys (${included})`,
    });
}

/** Throws NotInBacklog if the loser's commands are gone, and a denial if this user may not read them. */
export async function saveCommands(saving: Saving, fork: Fork, info: Fields): Promise<void> {
  const { context, loser, winner, folder, tally, files, gaps } = saving;
  const [spool, allFile] = [`${folder}/stream.spool`, `${folder}/commands.jsonl`];
  try {
    await context.files.write(spool, async (file) => {
      for await (const piece of backlog(loser, fork.history ?? '', fork.position, offsetOf(info))) file.write(piece);
    });
    const known = await databaseAt(loser, fork, info);
    const used = [...new Set([...databasesIn(info), ...databasesIn(await winner.info())])];
    // Most applications use one database. If only one has keys on either side, it is assumed.
    const assumed = used.length > 1 ? null : (used[0] ?? 0);
    const own = (database: number | null, onWait?: () => void): AsyncIterable<Transaction> =>
      transactionsIn(createReadStream(context.files.path(spool)), database, undefined, onWait);
    const sorter = new Groups(new KeyFinder(loser), assumed === null ? used : [assumed]);
    let isGuessed = false;
    let [count, unacknowledged] = [0, 0];
    // The stream shows neither who waited nor the result, so the doubt covers every earlier transaction.
    const noteWait = (): void => {
      unacknowledged = count;
    };
    for await (const transaction of own(known, noteWait)) {
      count++;
      context.progress(`reading the commands of ${loser.node}`);
      isGuessed ||= transaction[0]?.database === null;
      await sorter.add(transaction);
    }
    const [groups, byTransaction] = sorter.settle();
    for (const group of byTransaction.slice(0, unacknowledged)) group.reason ??= WAITED;
    await saveGroups(saving, groups, (progress) => sorter.keyedWrites(own(known), byTransaction, progress), fork, info);
    await context.files.write(allFile, (file) => writeCommands(own(known ?? assumed), byTransaction, file, tally));
    files.unshift({ path: allFile, use: 'every command since the fork, with its conflict' });
    if (isGuessed)
      gaps.push(`the database of the first commands, which the backlog does not show${assumed === null ? '' : ` (${assumed} is assumed)`}`);
  } finally {
    context.files.remove(spool);
  }
}
