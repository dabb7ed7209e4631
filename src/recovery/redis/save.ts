/** The step that saves a Redis loser: its commands since the fork, and a full copy. */
import { createReadStream } from 'node:fs';
import type { Fork } from '../../monitor/index.ts';
import type { Side } from '../situation.ts';
import type { SavedWrites, Step, StepContext } from '../step.ts';
import { Tally } from '../tally.ts';
import { selectedAfter, transactionsIn } from './commands.ts';
import { Conflicts, writeCommands } from './conflicts.ts';
import { adoptCopy, COPY_USE, takeCopy } from './copy.ts';
import { KeyFinder } from './keys.ts';
import { Reapply } from './reapply.ts';
import { backlog } from './replication-link.ts';
import { checkFenced, checkUnchanged, isUnreadable, offsetOf, pointOf, type SavedPoint } from './saved-point.ts';
import { type Fields, isDenied, type Server } from './server.ts';

/** How far before the fork the last SELECT is looked for. */
const LOOK_BACK_BYTES = 16 << 20;

interface Saving {
  readonly context: StepContext;
  readonly loser: Server;
  readonly winner: Server;
  readonly folder: string;
  readonly tally: Tally;
  readonly files: SavedWrites['files'][number][];
}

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

async function save(context: StepContext, loser: Server, side: Side, winner: Server, hasCopy: boolean): Promise<void> {
  // To save a loser again after its resync has begun would save the winner's data.
  if (context.recall(`resync of ${loser.node}`) === true && (await loser.info()).role !== 'master')
    return hasCopy || context.hasRecordedCopy(loser.node) ? undefined : await adoptCopy(context, loser);
  await checkFenced(loser);
  const info = await loser.info();
  const saving: Saving = { context, loser, winner, folder: context.folderToSave(loser.node), tally: new Tally(), files: [] };
  const fork = side.forks[winner.node] ?? null;
  let gap: string | null = 'the writes since the fork, whose position is not known';
  // A restart from a snapshot may keep the history's id without its latest commands.
  if (fork !== null && info.run_id === side.history) gap = await saveCommands(saving, fork, info);
  let point: SavedPoint = pointOf(info);
  // The copy comes last, because the winner's backlog may leave the fork behind meanwhile.
  if (!hasCopy) {
    if (gap === null) await checkUnchanged(loser, point);
    const [path, copied] = await takeCopy(context, loser, saving.folder);
    saving.files.push({ path, use: COPY_USE });
    point = { ...copied, isCopied: true };
  }
  context.remember(`save of ${loser.node}`, point);
  context.reportSaved({ node: loser.node, ...saving.tally.summary, gaps: gap === null ? [] : [gap], files: saving.files });
}

export const saveStep = (loser: Server, side: Side, winner: Server, hasCopy: boolean): Step => ({
  id: `save ${loser.node}`,
  title: `Save the commands of ${loser.node} since the fork, find their conflicts, and ${hasCopy ? 'rely on your copy' : 'take and verify a full copy'}`,
  undo: 'unneeded',
  run: (context) => save(context, loser, side, winner, hasCopy),
});
