/**
 * The last step before anything is discarded: each loser must have a save with whole transactions, and a copy. A recovery that an earlier
 * release has begun has neither, and one that was begun with `--have-copy` may be resumed without it.
 */
import { isAnswering, lineageOf } from '../../watch/index.ts';
import { INTACT } from '../journal.ts';
import { following, hasStopped } from '../on-host.ts';
import { Redo, type Step, type StepContext } from '../step.ts';
import { hasCurrentCopy } from './copy/copy-step.ts';
import { startAgain } from './installation.ts';
import type { Resync } from './resync.ts';
import { cameBackKey, saveResultOf } from './save.ts';
import { IS_FENCED } from './server.ts';

export const CHECK_STEP = 'check the saves';

/** Its value is the snapshot of the save after which a command or a person was told to replace the server's files. */
export const resyncKey = (node: string): string => `resync of ${node}`;
const tooLateKey = (node: string): string => `discarded without a copy ${node}`;

/** A `pg_rewind` that has failed may leave unusable files, so a command counts from its start. */
export const hasStartedDiscard = (context: StepContext, node: string): boolean =>
  context.hasStartedHostCommand(node, 'rewind') || context.hasStartedHostCommand(node, 'replace');

export function mayDiscard(context: StepContext, { side: { node }, hasCopy }: Resync): boolean {
  const { hasTransactions, folder } = saveResultOf(context, node);
  return context.recall(tooLateKey(node)) === folder || (hasTransactions === true && (hasCopy || hasCurrentCopy(context, node)));
}

/** Starts a stopped loser, unless a command has begun to replace its files. Only the running server shows what a person has done. */
async function stillHasData(context: StepContext, { server, side, winner, look }: Resync): Promise<boolean> {
  const { node } = server;
  const wasTold = context.recall(resyncKey(node)) === saveResultOf(context, node).snapshot;
  if (wasTold && hasStartedDiscard(context, node)) return false;
  if ((await hasStopped(look, node)) === true) {
    context.say(`${node} is started again, to save what it still has.`);
    if (wasTold) context.say('Run no more of the commands that were printed earlier. If one of them has failed, repeat it first.');
  }
  await startAgain(context, server);
  if (!wasTold) return true;
  const servers = (await look()).servers.filter(isAnswering);
  const [own, kept] = [node, winner.node].map((name) => servers.find((one) => one.node === name)?.view);
  if (await server.holds('pg_is_in_recovery()')) {
    if (side.leads || (own !== undefined && kept !== undefined && lineageOf(own, kept).relation === 'same')) return false;
  } else if (!(await server.holds(IS_FENCED))) {
    context.remember(cameBackKey(node), true);
    return true;
  }
  context.remember(INTACT, node);
  return true;
}

async function check(context: StepContext, losers: readonly Resync[]): Promise<void> {
  const unsaved: Resync[] = [];
  for (const loser of losers.filter((one) => !mayDiscard(context, one))) {
    const { node } = loser.side;
    if (await stillHasData(context, loser)) unsaved.push(loser);
    else {
      context.remember(tooLateKey(node), saveResultOf(context, node).folder);
      context.say(`The resync of ${node} has already begun, so what was saved before it stays as it is.`);
    }
  }
  const [first] = unsaved;
  if (first === undefined) return;
  const standby = unsaved.find(({ side }) => !side.leads);
  const from = standby === undefined ? `save ${first.side.node}` : `replay ${standby.side.node}`;
  throw new Redo(from, `${first.side.node} lacks a verified copy, or a save with whole transactions`);
}

export const checkSavesStep = (losers: readonly Resync[]): Step => ({
  id: CHECK_STEP,
  title: 'Check that each losing side is saved and copied',
  undo: 'unneeded',
  run: (context) => check(context, losers),
});

/** When one loser is saved again, the steps of the others are repeated too. One whose data are gone has nothing left for them. */
export const unlessResynced = ({ server: { node }, side, winner, look }: Resync, step: Step): Step => ({
  ...step,
  async run(context) {
    if (context.recall(resyncKey(node)) !== undefined) {
      const { hasTransactions } = saveResultOf(context, side.node);
      if (hasTransactions !== true && hasStartedDiscard(context, node) && (await hasStopped(look, node)) === true) return;
      if (following(await look(), node, winner.node) === true) return;
    }
    await step.run(context);
  },
});
