/**
 * The fence of etcd: a CORRUPT alarm in the name of a member that does not exist. It stops every write in the member's Raft group, and
 * survives a restart. Reads and snapshots go on. A single member cannot be fenced alone, except by removing it, which ends its process.
 */
import { FENCE_MEMBER } from '../../watch/index.ts';
import { ServerError, type Step, type StepContext } from '../step.ts';
import { base64, listOf, type Member } from './member.ts';

const setAlarm = (member: Member, action: 'ACTIVATE' | 'DEACTIVATE', memberID: string): Promise<unknown> =>
  member.call('maintenance/alarm', { action, memberID, alarm: 'CORRUPT' });

/** The write deletes a key that nobody has, so it does no harm if it is accepted. */
export async function refusesWrites(member: Member): Promise<true | string> {
  try {
    await member.call('kv/deleterange', { key: base64('lightcone/fence-probe') });
    return 'it accepts writes';
  } catch (error) {
    if (error instanceof ServerError && error.reason.includes('corrupt cluster')) return true;
    throw error;
  }
}

/** Also ends the alarms that etcd itself has raised for the members `removed`. */
export function unfence(context: StepContext, member: Member, removed: readonly string[]): Promise<void> {
  return context.until(`the alarm at ${member.node} is disarmed`, async () => {
    const alarms = listOf<{ readonly memberID?: string; readonly alarm: string }>(
      (await member.call('maintenance/alarm', { action: 'GET' })).alarms,
    );
    // Older versions name no member.
    const ended = [FENCE_MEMBER, ...removed, ...(removed.length > 0 ? ['0'] : [])];
    for (const { memberID = '0', alarm } of alarms)
      if (alarm === 'CORRUPT' && ended.includes(memberID)) await setAlarm(member, 'DEACTIVATE', memberID);
    return true;
  });
}

export const fenceStep = (member: Member, stopsWinner: boolean): Step => ({
  id: `fence ${member.node}`,
  title: `Fence ${member.node} with an alarm, and prove it by a refused write${stopsWinner ? '; the whole cluster takes no writes until the member is removed' : ''}`,
  undo: { title: `disarm the alarm at ${member.node}`, run: (context) => unfence(context, member, []) },
  async run(context) {
    await context.until(`${member.node} refuses writes`, async () => {
      await setAlarm(member, 'ACTIVATE', FENCE_MEMBER);
      return await refusesWrites(member);
    });
    context.say(`Fenced: ${member.node} refuses writes ("corrupt cluster").`);
  },
});
