/** The steps that keep a resynced standby closed until it is compared, and admit its roles one by one. */

import { following } from '../on-host.ts';
import type { Step, StepContext } from '../step.ts';
import { closedRoles, withRules } from './access-rules.ts';
import { compareTables } from './compare.ts';
import { dropKeptConfiguration, keptConfiguration } from './configuration/keep.ts';
import { NO_TARGET } from './configuration/standby-settings.ts';
import { unfence } from './fence.ts';
import { liftDelay, restoringDelay } from './replay.ts';
import type { Resync } from './resync.ts';
import { IS_FENCED, IS_SUPERUSER, type Server } from './server.ts';
import { withSession } from './session.ts';
import { restoring } from './settings.ts';
import { SLOT } from './winner-settings.ts';

/** Superusers, monitors and replication need the standby before its readers do. */
const IS_READER = "NOT rolsuper AND NOT rolreplication AND NOT pg_has_role(oid, 'pg_monitor', 'MEMBER')";
/** With more roles, a stage admits several. */
const MOST_STAGES = 10;

/** Closes the standby to the readers from this oid on. */
const admitBelow = (server: Server, oid: string): Promise<void> =>
  server.run(withRules(closedRoles(`${IS_READER} AND oid::bigint >= ${oid}`)));

export const compareStep = ({ server, winner }: Resync): Step => ({
  id: `compare ${server.node}`,
  title: `Keep applications off ${server.node}, and compare each of its tables with ${winner.node}`,
  undo: 'unneeded',
  async run(context) {
    if (await server.holds(IS_SUPERUSER)) {
      await admitBelow(server, '0');
      await context.until(`${server.node} admits this user`, () =>
        withSession(server.open(server.address.login.database), async () => true as const),
      );
      await liftDelay(context, server);
    } else context.say(`Only a superuser could keep readers off ${server.node} meanwhile.`);
    await compareTables(context, server, winner);
  },
});

async function reopen(context: StepContext, { server, winner, look }: Resync): Promise<void> {
  const query = `SELECT oid, rolname FROM pg_roles WHERE rolcanlogin AND ${IS_READER} AND ${IS_SUPERUSER} ORDER BY oid`;
  const roles = await server.use((session) => session.rows(query));
  const size = Math.ceil(roles.length / MOST_STAGES);
  for (let at = 0; at < roles.length; at += size) {
    await context.until(`${server.node} follows ${winner.node}`, async () => following(await look(), server.node, winner.node));
    const stage = roles.slice(at, at + size);
    await admitBelow(server, `${stage.at(-1)?.[0]}::bigint + 1`);
    context.say(`Admitted to ${server.node}: ${stage.map(([, name]) => name).join(', ')}.`);
  }
  // After a stop by an earlier release, the resync may have brought the winner's settings along.
  const hasOwnSettings = keptConfiguration(context, server.node) !== null || (await server.holds(IS_FENCED));
  const restored = restoring(context, hasOwnSettings ? server.node : winner.node, [SLOT, ...Object.keys(NO_TARGET)]);
  await dropKeptConfiguration(context, server);
  await unfence(server, [...restored, ...restoringDelay(context, server.node)], context);
}

export const reopenStep = (resync: Resync): Step => ({
  id: `reopen ${resync.server.node}`,
  title: `Reopen ${resync.server.node} to readers, role by role, and remove what is left of the fence`,
  undo: 'unneeded',
  run: (context) => reopen(context, resync),
});
