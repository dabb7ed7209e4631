/** The fence of a Redis primary: it demands more replicas than there are. That stops scripts and transactions too, but not a restart. */
import { FENCE_REPLICAS } from '../../watch/index.ts';
import { refusal } from '../situation.ts';
import { ServerError, type Step, type StepContext } from '../step.ts';
import type { Server } from './server.ts';

/** The old names, which every version knows. A lag of 0 would turn the fence off. */
const [REPLICAS, LAG] = ['min-slaves-to-write', 'min-slaves-max-lag'];
const DEFAULTS = { [REPLICAS]: '0', [LAG]: '10' };

const keyOf = ({ node }: Server): string => `settings of ${node}`;

export const isFenced = async (server: Server): Promise<boolean> => (await server.setting(REPLICAS)) === String(FENCE_REPLICAS);

/** Undefined: this recovery has not fenced the server. */
export const settingsBeforeFence = (context: StepContext, server: Server): typeof DEFAULTS | undefined => context.recall(keyOf(server));

/** The write deletes a key that nobody has, so it does no harm if it is accepted. */
export async function refusesWrites(server: Server): Promise<true | string> {
  try {
    await server.call('DEL', 'lightcone:fence-probe');
    return 'it accepts writes';
  } catch (error) {
    if (!(error instanceof ServerError)) throw error;
    // A failed save is reported before the missing replicas.
    const isHidden = error.reason === 'MISCONF' && (await isFenced(server));
    return error.reason === 'NOREPLICAS' || isHidden || `a write fails with ${error.reason}, and not by the fence`;
  }
}

/** INFO has this field only while writes need replicas. Without it, the defaults have the same effect as the real settings. */
export const cannotReadMinReplicas = async (server: Server): Promise<boolean> =>
  (await server.setting(REPLICAS)) === undefined && (await server.info()).min_slaves_good_slaves !== undefined;

export async function unfence(server: Server, context: StepContext): Promise<void> {
  const earlier = settingsBeforeFence(context, server);
  if (earlier === undefined) return;
  const commands = Object.entries(earlier).map(([name, value]) => ['CONFIG', 'SET', name, value]);
  await server.asAdministrator(context, commands, async () => {
    const mayBeFenced = (await isFenced(server)) || (await cannotReadMinReplicas(server));
    return !mayBeFenced || 'it is still fenced';
  });
}

export const fenceStep = (server: Server): Step => ({
  id: `fence ${server.node}`,
  title: `Fence ${server.node} with min-replicas-to-write, and prove it by a refused write`,
  undo: { title: `restore min-replicas-to-write of ${server.node}`, run: (context) => unfence(server, context) },
  async run(context) {
    if (context.recall(keyOf(server)) === undefined) {
      const [replicas = DEFAULTS[REPLICAS], lag = DEFAULTS[LAG]] = [await server.setting(REPLICAS), await server.setting(LAG)];
      if (await cannotReadMinReplicas(server))
        throw refusal(`this user cannot read min-replicas-to-write of ${server.node}, to restore it later: allow it CONFIG GET`);
      context.remember(keyOf(server), { [REPLICAS]: replicas === String(FENCE_REPLICAS) ? '0' : replicas, [LAG]: lag });
    }
    context.remember(`fences of ${server.node}`, (context.recall<number>(`fences of ${server.node}`) ?? 0) + 1);
    const commands = [
      ['CONFIG', 'SET', LAG, '10'],
      ['CONFIG', 'SET', REPLICAS, String(FENCE_REPLICAS)],
    ];
    await server.asAdministrator(context, commands, () => refusesWrites(server));
    context.say(`Fenced: ${server.node} refuses writes (NOREPLICAS).`);
  },
});

/** How many replicas a write needed before the fence. */
export const replicasNeeded = (recall: StepContext['recall'], node: string): number =>
  Number(recall<typeof DEFAULTS>(`settings of ${node}`)?.[REPLICAS] ?? 0);
