/** The step that saves a Redis loser: its commands since the fork, and a full copy. */
import type { Side } from '../situation.ts';
import type { Step, StepContext } from '../step.ts';
import { Tally } from '../tally.ts';
import { adoptCopy, COPY_USE, takeCopy } from './copy.ts';
import { type Saving, saveCommands } from './save-commands.ts';
import { checkFenced, checkUnchanged, isUnreadable, pointOf, type SavedPoint } from './saved-point.ts';
import { type Fields, isDenied, type Server } from './server.ts';

/** Returns whether the commands were saved. Otherwise it notes why not. */
async function trySaveCommands(saving: Saving, side: Side, info: Fields): Promise<boolean> {
  const fork = side.forks[saving.winner.node] ?? null;
  // A restart from a snapshot may keep the history's id without its latest commands.
  if (fork === null || info.run_id !== side.history) {
    saving.gaps.push('the writes since the fork, whose position is not known');
    return false;
  }
  try {
    await saveCommands(saving, fork, info);
    return true;
  } catch (error) {
    if (!isUnreadable(error)) throw error;
    const cause = isDenied(error) ? `this user may not read (${(error as Error).message})` : 'its backlog no longer has';
    saving.gaps.push(`the commands since the fork, which ${cause}`);
    return false;
  }
}

async function save(context: StepContext, loser: Server, side: Side, winner: Server, hasCopy: boolean): Promise<void> {
  // To save a loser again after its resync has begun would save the winner's data.
  if (context.recall(`resync of ${loser.node}`) === true && (await loser.info()).role !== 'master')
    return hasCopy || context.hasRecordedCopy(loser.node) ? undefined : await adoptCopy(context, loser);
  await checkFenced(loser);
  const info = await loser.info();
  const saving: Saving = { context, loser, winner, folder: context.folderToSave(loser.node), tally: new Tally(), files: [], gaps: [] };
  const hasCommands = await trySaveCommands(saving, side, info);
  let point: SavedPoint = pointOf(info);
  // The copy comes last, because the winner's backlog may leave the fork behind meanwhile.
  if (!hasCopy) {
    if (hasCommands) await checkUnchanged(loser, point);
    const [path, copied] = await takeCopy(context, loser, saving.folder);
    saving.files.push({ path, use: COPY_USE });
    point = { ...copied, isCopied: true };
  }
  context.remember(`save of ${loser.node}`, point);
  context.reportSaved({ node: loser.node, ...saving.tally.summary, gaps: saving.gaps, files: saving.files });
}

export const saveStep = (loser: Server, side: Side, winner: Server, hasCopy: boolean): Step => ({
  id: `save ${loser.node}`,
  title: `Save the commands of ${loser.node} since the fork, find their conflicts, and ${hasCopy ? 'rely on your copy' : 'take and verify a full copy'}`,
  undo: 'unneeded',
  run: (context) => save(context, loser, side, winner, hasCopy),
});
