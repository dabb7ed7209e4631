/** The settings that the winner has for the time of a recovery. */

import type { Step, StepContext } from '../step.ts';
import { profileOf } from './configuration/profile.ts';
import { targetOverrides } from './configuration/standby-settings.ts';
import { IS_SUPERUSER, type Server } from './server.ts';
import { changing, restoring } from './settings.ts';

/** A promoted standby still names the slot that it had at its old primary. A server that inherits that name never streams. */
export const SLOT = 'primary_slot_name';
/** The winner keeps this much WAL more than it has written since the fork. More could fill its disk while a person is away. */
const SPARE_WAL_MB = 2048;

const IDLE_SLOTS = "SELECT slot_type, string_agg(slot_name, ', ') FROM pg_replication_slots WHERE NOT active GROUP BY 1 ORDER BY 1 DESC";

async function restore(context: StepContext, winner: Server): Promise<void> {
  const statements = restoring(context, winner.node);
  if (statements.length > 0) await winner.run([...statements, 'SELECT pg_reload_conf()']);
}

/**
 * A winner from a point-in-time recovery still has its target. A loser that is started with the winner's files would promote itself
 * there, so the files lack the target until the recovery ends.
 */
export async function clearRecoveryTarget(context: StepContext, winner: Server): Promise<void> {
  if (!(await winner.holds(IS_SUPERUSER))) return;
  await winner.run(await changing(context, winner, targetOverrides(await profileOf(winner))));
}

/** `movedBy`: the bytes that the winner has written since the fork. */
export const prepareWinnerStep = (winner: Server, movedBy: number): Step => ({
  id: `prepare ${winner.node}`,
  title: `Raise wal_keep_size of ${winner.node}, so that its WAL since the fork stays, and clear its ${SLOT} and any recovery target`,
  undo: { title: `restore the settings of ${winner.node}`, run: (context) => restore(context, winner) },
  async run(context) {
    await clearRecoveryTarget(context, winner);
    const megabytes = Math.ceil(movedBy / 2 ** 20) + SPARE_WAL_MB;
    const keepsLess = await winner.holds(`setting::bigint < ${megabytes} FROM pg_settings WHERE name = 'wal_keep_size'`);
    const hasSlot = await winner.holds(`current_setting('${SLOT}') <> ''`);
    if (!keepsLess && !hasSlot) return;
    if (!(await winner.holds(IS_SUPERUSER))) return context.say('Only a superuser can do that. The recovery goes on without it.');
    const values = { ...(keepsLess ? { wal_keep_size: `${megabytes}MB` } : {}), ...(hasSlot ? { [SLOT]: '' } : {}) };
    await winner.run([...(await changing(context, winner, values)), 'SELECT pg_reload_conf()']);
  },
});

export const restoreWinnerStep = (winner: Server): Step => ({
  id: `restore ${winner.node}`,
  title: `Restore the settings of ${winner.node}`,
  undo: 'unneeded',
  async run(context) {
    await restore(context, winner);
    for (const [type, names] of await winner.use((session) => session.rows(IDLE_SLOTS))) {
      const advice =
        type === 'physical'
          ? `Set ${SLOT} on their standbys, or drop them`
          : 'Point their consumers at this server. To drop one loses the changes that its consumer has not read';
      context.say(`Nobody uses these ${type} slots of ${winner.node}, which keep its WAL: ${names}. ${advice}.`);
    }
  },
});
