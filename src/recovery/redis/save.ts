/** The step that saves a Redis loser: its commands since the fork, and a full copy. And the proof that it has written nothing since. */
import { closeSync, createReadStream, existsSync, fstatSync, openSync, readSync } from 'node:fs';
import type { Fork } from '../../monitor/index.ts';
import { makeFolder, onDisk } from '../saved-files.ts';
import type { Side } from '../situation.ts';
import { Redo, type SavedWrites, type Step, type StepContext } from '../step.ts';
import { Tally } from '../tally.ts';
import { NotCommands, nameOf, selectedAfter, transactionsIn } from './commands.ts';
import { Conflicts, writeCommands } from './conflicts.ts';
import { refusesWrites } from './fence.ts';
import { KeyFinder } from './keys.ts';
import { Reapply } from './reapply.ts';
import { backlog, fullCopy, NotInBacklog } from './replication-link.ts';
import { type Fields, isDenied, type Server } from './server.ts';

/** How far before the fork the last SELECT is looked for. */
const LOOK_BACK_BYTES = 16 << 20;
/** The end of an RDB file: a marker, and a checksum of eight bytes. */
const [RDB_END, RDB_TAIL] = [0xff, 9];
/** A fenced server still expires and evicts keys. */
const EXPIRY = /^(DEL|UNLINK|HDEL)$/;

/** The point up to which a server was saved. `id` is null if this user may not read the stream. */
interface Saved {
  readonly run: string;
  readonly id: string | null;
  readonly offset: number;
}

interface Saving {
  readonly context: StepContext;
  readonly loser: Server;
  readonly winner: Server;
  readonly folder: string;
  readonly tally: Tally;
  readonly files: SavedWrites['files'][number][];
}

const isUnreadable = (error: unknown): boolean => error instanceof NotInBacklog || error instanceof NotCommands || isDenied(error);
const offsetOf = (info: Fields): number => Number(info.master_repl_offset);

/** The stream names a database only when that changes, so the one at the fork is found before it. */
async function databaseAt(server: Server, { history, position }: Fork, info: Fields): Promise<number | null> {
  const from = Math.min(position, Math.max(Number(info.repl_backlog_first_byte_offset) - 1, position - LOOK_BACK_BYTES));
  const pieces: Buffer[] = [];
  for await (const piece of backlog(server, history ?? '', from, position)) pieces.push(piece);
  return selectedAfter(Buffer.concat(pieces));
}

/** Most applications use one database. If only one has keys on either side, it is assumed. */
function onlyDatabase(infos: readonly Fields[]): number | null {
  const used = new Set(infos.flatMap((info) => Object.keys(info).filter((name) => /^db\d+$/.test(name))));
  return used.size > 1 ? null : Number([...used][0]?.slice(2) ?? 0);
}

/** Returns what the commands leave open, if anything. */
async function saveCommands({ context, loser, winner, folder, tally, files }: Saving, fork: Fork, info: Fields): Promise<string | null> {
  const id = fork.history ?? '';
  const [spool, allFile, replayFile] = [`${folder}/stream.spool`, `${folder}/commands.jsonl`, `${folder}/reapply.resp`];
  try {
    await context.files.write(spool, async (file) => {
      for await (const piece of backlog(loser, id, fork.position, offsetOf(info))) file.write(piece);
    });
    const known = await databaseAt(loser, fork, info).catch((error: unknown) => (isUnreadable(error) ? null : Promise.reject(error)));
    const own = (database: number | null) => transactionsIn(createReadStream(context.files.path(spool)), database);
    const keys = new KeyFinder(loser);
    const [conflicts, reapply] = [new Conflicts(keys), new Reapply(context, keys)];
    let isGuessed = false;
    for await (const transaction of own(known)) {
      context.progress(`reading the commands of ${loser.node}`);
      isGuessed ||= transaction[0]?.database === null;
      await conflicts.addOfLoser(transaction);
    }
    const database = known ?? onlyDatabase([info, await winner.info()]);
    await reapply.noteWinner(winner, own(database));
    if (isGuessed && database === null) conflicts.doubtAll('the database of the first commands is not known');
    try {
      for await (const transaction of transactionsIn(backlog(winner, id, fork.position, offsetOf(await winner.info())), null))
        await conflicts.addOfWinner(transaction);
    } catch (error) {
      if (!isUnreadable(error)) throw error;
      conflicts.doubtAll("not checked, because the winner's commands since the fork cannot be read from its backlog");
    }
    await context.files.write(allFile, (file) => writeCommands(own(database), conflicts, file, tally));
    const count = await context.files.write(replayFile, (file) => reapply.write(loser, own(database), conflicts, file));
    files.push({ path: allFile, use: 'every command since the fork, with its conflict' });
    if (count === 0) context.files.remove(replayFile);
    else files.push({ path: replayFile, use: `give it to \`redis-cli --pipe\` to restore the keys without a conflict (${count})` });
    return isGuessed
      ? `the database of the first commands, which the backlog does not show${database === null ? '' : ` (${database} is assumed)`}`
      : null;
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    return `the commands since the fork, which ${isDenied(error) ? 'this user may not read (PSYNC, DUMP, EVAL)' : 'its backlog no longer has'}`;
  } finally {
    context.files.remove(spool);
  }
}

function isWholeSnapshot(path: string): true | string {
  if (!existsSync(path)) return `${path} does not exist yet`;
  const fd = openSync(path, 'r');
  try {
    const [head, tail] = [Buffer.alloc(6), Buffer.alloc(1)];
    readSync(fd, head, 0, head.length, 0);
    readSync(fd, tail, 0, 1, Math.max(0, fstatSync(fd).size - RDB_TAIL));
    return (/^(REDIS|VALKEY)/.test(head.toString('latin1')) && tail[0] === RDB_END) || `${path} is not a whole snapshot`;
  } finally {
    closeSync(fd);
  }
}

/** Null: a person took the copy. */
async function saveCopy({ context, loser, folder, files }: Saving): Promise<readonly [id: string, offset: number] | null> {
  const file = `${folder}/dump.rdb`;
  files.push({ path: file, use: 'all its data; start a redis-server in a copy of this folder to read them' });
  let bytes = 0;
  const progress = (): void => context.progress(`copying ${loser.node}: ${Math.round(bytes / 2 ** 20)} MB`);
  try {
    return await context.files.write(file, (writer) => {
      const take = (piece: Buffer): void => {
        bytes += piece.length;
        writer.write(piece);
        progress();
      };
      return fullCopy(loser, take, progress);
    });
  } catch (error) {
    if (!isDenied(error)) throw error;
    // A resume empties the step's own folder, and must find this copy.
    const path = context.files.path(`copies/${loser.address.port}-${(await loser.info()).run_id?.slice(0, 8)}.rdb`);
    onDisk(path, () => makeFolder(context.files.path('copies')));
    const commands = [loser.typed(['--rdb', `${path}.partial`]), ['mv', `${path}.partial`, path]];
    await context.askOperator('This user may not copy the data. Run this as one who may', commands, async () => isWholeSnapshot(path));
    await context.files.write(file, async (writer) => {
      for await (const piece of createReadStream(path)) writer.write(piece as Buffer);
    });
    return null;
  }
}

async function checkFenced(server: Server, info: Fields): Promise<void> {
  if (info.role === 'master' && (await refusesWrites(server)) !== true)
    throw new Redo(`fence ${server.node}`, `${server.node} is no longer fenced`);
}

async function save(context: StepContext, loser: Server, side: Side, winner: Server, hasCopy: boolean): Promise<void> {
  await checkFenced(loser, await loser.info());
  const info = await loser.info();
  const saving: Saving = { context, loser, winner, folder: context.folderToSave(loser.node), tally: new Tally(), files: [] };
  const fork = side.forks[winner.node] ?? null;
  let gap: string | null = 'the writes since the fork, whose position is not known';
  // A restart from a snapshot may keep the history's id without its latest commands.
  if (fork !== null && info.run_id === side.history) gap = await saveCommands(saving, fork, info);
  // A command such as RENAME does not hold the value, and the stream lacks what was written while the server was a replica.
  const [id, offset] = gap === null && hasCopy ? [info.master_replid, offsetOf(info)] : ((await saveCopy(saving)) ?? [null, 0]);
  context.remember(`save of ${loser.node}`, { run: info.run_id, id, offset });
  context.reportSaved({ node: loser.node, ...saving.tally.summary, gaps: gap === null ? [] : [gap], files: saving.files });
}

/** Throws Redo if the loser has taken a write since it was saved, or could. */
export async function checkUnchanged(context: StepContext, server: Server): Promise<void> {
  const { node } = server;
  const { run, id, offset } = context.recall<Saved>(`save of ${node}`) as Saved;
  const info = await server.info();
  await checkFenced(server, info);
  const outdated = new Redo(`save ${node}`, `${node} may have taken writes since it was saved`);
  if (info.run_id !== run) throw outdated;
  try {
    for await (const transaction of transactionsIn(backlog(server, id ?? '', offset, id === null ? offset : offsetOf(info)), null))
      if (transaction.some(({ command }) => !EXPIRY.test(nameOf(command)))) throw outdated;
  } catch (error) {
    throw isUnreadable(error) ? outdated : error;
  }
}

export const saveStep = (loser: Server, side: Side, winner: Server, hasCopy: boolean): Step => ({
  id: `save ${loser.node}`,
  title: `Save the commands of ${loser.node} since the fork, find their conflicts, and take a full copy`,
  undo: 'unneeded',
  run: (context) => save(context, loser, side, winner, hasCopy),
});
