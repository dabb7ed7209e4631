/**
 * A standby acknowledges a commit when it has stored its WAL, but shows its rows only after the replay. So a standby that loses replays
 * all that it has before it is saved.
 */
import { isAnswering, type ReplicationGraph } from '../../watch/index.ts';
import { hasStopped } from '../on-host.ts';
import { refusal } from '../situation.ts';
import type { Pending, Step, StepContext } from '../step.ts';
import { saveResultOf } from './save.ts';
import type { Server } from './server.ts';
import { changing, earlierValues, restoring } from './settings.ts';

export const DELAY = 'recovery_min_apply_delay';
export const IS_DELAYED = `current_setting('${DELAY}') <> '0'`;
export const IS_PAUSED = 'CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() ELSE false END';
/** Replay ends at such a target, and to resume it there promotes the standby. */
export const HAS_TARGET = `EXISTS (SELECT FROM pg_settings WHERE name ~ '^recovery_target(_lsn|_name|_time|_xid)?$' AND setting <> '')`;

type Look = () => Promise<ReplicationGraph>;

const pausedKey = (node: string): string => `replay was paused at ${node}`;

export async function hasReplayedAll(look: Look, node: string): Promise<true | Pending> {
  const server = (await look()).servers.filter(isAnswering).find((one) => one.node === node);
  if (server === undefined) return 'it does not answer';
  const { position, received = position } = server.view;
  if (received === null) return `it is at position ${position}, and has more WAL in its files`;
  return received <= position || { text: `${received - position} bytes are left`, remaining: received - position };
}

/** Journals the delay, and turns it off. */
export async function liftDelay(context: StepContext, server: Server): Promise<void> {
  if (!(await server.holds(IS_DELAYED))) return;
  const statements = [...(await changing(context, server, { [DELAY]: '0' })), 'SELECT pg_reload_conf()'];
  await server.asSuperuser(context, 'lift-delay', statements, async () => !(await server.holds(IS_DELAYED)) || `it still has ${DELAY}`);
}

/** The statement that takes `liftDelay` back, if that has changed anything. */
export function restoringDelay(context: StepContext, node: string): readonly string[] {
  const others = Object.keys(earlierValues(context, node)).filter((name) => name !== DELAY);
  return restoring(context, node, others);
}

async function replay(context: StepContext, server: Server, look: Look): Promise<void> {
  const { node } = server;
  // An earlier release had no such step, and may have stopped the server.
  if (saveResultOf(context, node) !== undefined && (await hasStopped(look, node)) === true) return;
  if (await server.holds(`pg_is_in_recovery() AND ${HAS_TARGET}`))
    throw refusal(`${node} has a recovery target, which ends its replay: remove that, restart it, and run the same command again`);
  await liftDelay(context, server);
  if (await server.holds(IS_PAUSED)) {
    context.remember(pausedKey(node), true);
    const isResumed = async (): Promise<true | string> => !(await server.holds(IS_PAUSED)) || 'its replay is still paused';
    await server.asSuperuser(context, 'resume-replay', ['SELECT pg_wal_replay_resume()'], isResumed);
  }
  await context.until(`${node} has replayed all of its WAL`, () => hasReplayedAll(look, node));
}

async function holdBack(context: StepContext, server: Server): Promise<void> {
  const delay = restoringDelay(context, server.node);
  if (delay.length > 0)
    await server.asSuperuser(
      context,
      'restore-delay',
      [...delay, 'SELECT pg_reload_conf()'],
      async () => (await server.holds(IS_DELAYED)) || `it has no ${DELAY}`,
    );
  if (context.recall(pausedKey(server.node)) === true)
    await server.asSuperuser(
      context,
      'pause-replay',
      ['SELECT pg_wal_replay_pause()'],
      async () => (await server.holds(IS_PAUSED)) || 'its replay is not paused',
    );
}

export const replayStep = (server: Server, look: Look): Step => ({
  id: `replay ${server.node}`,
  title: `Let ${server.node} replay all WAL that it has received: end a pause, and lift ${DELAY}`,
  undo: {
    title: `restore the pause and the delay of ${server.node}; what it has replayed stays`,
    run: (context) => holdBack(context, server),
  },
  run: (context) => replay(context, server, look),
});
