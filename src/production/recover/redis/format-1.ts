/** Adds what a save in format 1 did not record: the ids that link its groups, and whether a client of the loser waited for replicas. */
import { dirname, join } from 'node:path';
import { redisServersAt } from '../../watch/index.ts';
import type { ReapplyRequest } from '../saved-recovery.ts';
import { ServerError } from '../step.ts';
import type { Transaction } from './commands.ts';
import { findAllocations, linkDependencies } from './dependencies.ts';
import { COMMANDS_FILE, readTransactions } from './evidence.ts';
import { GroupReader, type SavedGroup } from './group-file.ts';
import { type Group, Groups, type KeyedWrite } from './groups.ts';
import { KeyFinder } from './keys.ts';
import { UNACKNOWLEDGED } from './reasons.ts';
import type { Point } from './saved-point.ts';
import { Server } from './server.ts';

const WAITS_UNKNOWN = `${UNACKNOWLEDGED}: an earlier release saved it, and the statistics of the loser do not rule out WAIT or WAITAOF; if your clients use neither, add --acknowledged`;

async function mayHaveWaited({ folder: { journal }, options }: ReapplyRequest, node: string): Promise<boolean> {
  const address = journal.recall<{ readonly [node: string]: string }>('addresses')?.[node];
  if (address === undefined) return true;
  const [parsed] = redisServersAt([address], { ...options, password: options.environment.REDISCLI_AUTH });
  const loser = new Server(parsed as Server['address'], options.timeoutMs);
  try {
    if ((await loser.info()).run_id !== journal.recall<Point>(`save of ${node}`)?.run) return true;
    return /^cmdstat_(wait|waitaof|config\|resetstat):/m.test(String(await loser.call('INFO', 'commandstats')));
  } catch (error) {
    if (error instanceof ServerError) return true;
    throw error;
  } finally {
    loser.close();
  }
}

/**
 * Returns a function that completes the groups of the file, in their order. A group may be preceded by groups without writes that it
 * needs. The values of the counters are gone, so an increment may have given out any number.
 */
async function prepareUpgrade(
  request: ReapplyRequest,
  winner: Server,
  node: string,
  path: string,
): Promise<(group: SavedGroup) => readonly SavedGroup[]> {
  const holdAll = (reason: string) => (group: SavedGroup) => [{ ...group, reason: group.reason ?? reason }];
  if (request.options.isAcknowledged !== true && (await mayHaveWaited(request, node))) return holdAll(WAITS_UNKNOWN);
  const progress = (): void => request.progress(`reading the commands of ${node}`);
  const saved: SavedGroup[] = [];
  await GroupReader.read(path, async (_, reader) => {
    for await (const group of reader.groups()) saved.push(group);
  });
  const transactions = (): AsyncIterable<Transaction> => readTransactions(join(dirname(path), COMMANDS_FILE));
  const sorter = new Groups(new KeyFinder(winner), saved[0]?.databases ?? []);
  for await (const transaction of transactions()) {
    progress();
    await sorter.add(transaction);
  }
  const [groups, byTransaction] = sorter.settle();
  if (sorter.doubt !== null) return holdAll(sorter.doubt);
  if (saved.some((group, i) => group.transactions.join() !== groups[i]?.transactions.join()))
    return holdAll('an earlier release saved it, and the ids in its commands cannot be traced');
  for (const one of saved.flatMap(({ keys }) => keys)) {
    const key = sorter.keyAt(one);
    if (key !== undefined) key.atFork = one.winner.type === 'none' ? 'absent' : 'present';
  }
  const writes = (): AsyncIterable<KeyedWrite> => sorter.keyedWrites(transactions(), byTransaction, progress);
  const allocations = await findAllocations(writes(), { read: async () => undefined, refresh: async () => undefined });
  const junctions = await linkDependencies(groups, writes(), allocations);
  const needsOf = (group: Group | undefined): number[] => [...(group?.needs ?? [])].map(({ number }) => number);
  let emitted = 0;
  return (group) => {
    const needs = needsOf(groups[group.number - 1]);
    const due = junctions.slice(
      emitted,
      needs.reduce((end, number) => Math.max(end, number - groups.length), emitted),
    );
    emitted += due.length;
    const added = due.map((junction) => ({ ...junction, databases: [], keys: [], references: [], bits: [], needs: needsOf(junction) }));
    return [...added, { ...group, needs, references: [...(groups[group.number - 1]?.references ?? [])] }];
  };
}

export async function* upgradeGroups(
  request: ReapplyRequest,
  winner: Server,
  node: string,
  path: string,
  groups: AsyncIterable<SavedGroup>,
): AsyncGenerator<SavedGroup> {
  const upgrade = await prepareUpgrade(request, winner, node, path);
  for await (const group of groups) yield* upgrade(group);
}
