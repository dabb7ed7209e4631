/** A standby's role at its primary: its slot, its name, and whether commits wait for it. */
import { following } from '../../on-host.ts';
import type { StepContext } from '../../step.ts';
import type { Resync } from '../resync.ts';
import type { Server } from '../server.ts';
import { literal } from '../sql-text.ts';
import { listsStandby } from './conninfo.ts';
import { currentSetting, type KeptConfiguration } from './keep.ts';

/** A slot that has lost its WAL is made anew. */
export async function provideSlot(context: StepContext, winner: Server, slot: string): Promise<void> {
  const named = `FROM pg_replication_slots WHERE slot_name = ${literal(slot)}`;
  const exists = async (): Promise<true | string> =>
    (await winner.holds(`EXISTS (SELECT ${named} AND wal_status IS DISTINCT FROM 'lost')`)) || `it has no slot ${slot}`;
  if (slot === '' || (await exists()) === true) return;
  const statements = [
    `SELECT pg_drop_replication_slot(slot_name) ${named} AND slot_type = 'physical' AND wal_status = 'lost'`,
    // It reserves no WAL until the standby connects, so an abandoned recovery cannot fill the winner's disk.
    `SELECT pg_create_physical_replication_slot(${literal(slot)})`,
  ];
  await winner.asSuperuser(context, `create-slot-${slot}`, statements, exists);
  context.say(`Created the slot ${slot} at ${winner.node}.`);
}

export async function followsInRole({ server, winner, look }: Resync, { standbyName }: KeptConfiguration): Promise<true | string> {
  const follows = following(await look(), server.node, winner.node);
  if (follows !== true) return follows;
  if (!listsStandby(await currentSetting(winner, 'synchronous_standby_names'), standbyName)) return true;
  const isSynchronous = `EXISTS (SELECT FROM pg_stat_replication WHERE lower(application_name) = lower(${literal(standbyName)}) AND sync_state <> 'async')`;
  return (
    (await winner.holds(isSynchronous)) ||
    `${winner.node} has no synchronous standby ${standbyName}: set that application_name in primary_conninfo`
  );
}
