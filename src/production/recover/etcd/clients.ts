/**
 * Tells the loser's clients that what they know is discarded. A watcher resumes at the revision after the last that it saw, which means
 * something else at the winner. If that revision is compacted, the watcher gets an error and reads again. This does to a running
 * cluster what `etcdutl snapshot restore --bump-revision --mark-compacted` does to a snapshot.
 */
import { listed } from '../../watch/index.ts';
import { ServerError, type Step, type StepContext } from '../step.ts';
import { copyHistory, savedRevisionOf } from './copy.ts';
import { base64, listOf, type Member } from './member.ts';

/** A running cluster gains one revision for each write, and each write takes space in its database. */
export const MAX_RAISE = 100_000;
const CONCURRENT_WRITES = 16;
const key = base64('lightcone/raise-revision');

export const leasesKeyOf = ({ node }: Member): string => `leases with discarded keys of ${node}`;
const COMPACTED = 'watches are cancelled';

async function raiseRevision(context: StepContext, winner: Member, target: number): Promise<void> {
  await context.until(`${winner.node} has reached revision ${target}`, async () => {
    let remaining = target - (await winner.header()).revision;
    if (remaining <= 0) return true;
    for (let round = 0; round < 32 && remaining > 0; round++, remaining -= CONCURRENT_WRITES)
      await Promise.all(Array.from({ length: Math.min(remaining, CONCURRENT_WRITES) }, () => winner.call('kv/put', { key })));
    return { text: `${Math.max(0, remaining)} revisions are left`, remaining };
  });
  await winner.call('kv/deleterange', { key });
}

const ignoring =
  (reason: RegExp) =>
  (error: unknown): void => {
    if (!(error instanceof ServerError && reason.test(error.reason))) throw error;
  };

async function cancelWatches(context: StepContext, winner: Member, losers: readonly Member[], hasCopy: boolean): Promise<void> {
  const highest = Math.max(...losers.map((loser) => savedRevisionOf(context, loser)));
  // A watch may still start at the compacted revision itself.
  const revision = highest + 2;
  const lead = highest - (await winner.header()).revision;
  context.remember(COMPACTED, lead <= MAX_RAISE);
  if (lead > MAX_RAISE) return context.say(`The loser is ${lead} revisions ahead, which is too far. ${winner.node} is left as it is.`);
  await raiseRevision(context, winner, revision);
  // Clients write during the raise too, so only now does a snapshot hold all that the compaction discards.
  if (!hasCopy) await copyHistory(context, winner, revision);
  await winner.call('kv/compaction', { revision }).catch(ignoring(/has been compacted/));
  context.say(`${winner.node} is compacted up to revision ${revision}.`);
}

/** It precedes the loser's stop where possible: clients then move to the winner at once, and a compaction cancels no watch that has resumed. */
export const cancelWatchesStep = (winner: Member, losers: readonly Member[], hasCopy: boolean): Step => ({
  id: 'cancel watches',
  title: `Raise the revision of ${winner.node} above the loser's, ${hasCopy ? 'take no snapshot of it (--have-copy)' : 'save a verified snapshot of it'}, and compact its history, so that the loser's watchers read again. The compaction cannot be undone`,
  undo: {
    title: 'only delete its temporary key; the compacted history does not come back',
    run: (context) =>
      winner.call('kv/deleterange', { key }).then(
        () => undefined,
        // The loser's fence must be lifted even if the winner is down.
        () => context.say(`${winner.node} may still have the key lightcone/raise-revision: delete it.`),
      ),
  },
  run: (context) => cancelWatches(context, winner, losers, hasCopy),
});

/** A lease from before the fork stays valid at the winner, so its holder would not notice that a lock or registration is gone. */
async function revokeLeases(context: StepContext, winner: Member, loser: Member): Promise<void> {
  for (const ID of context.recall<readonly string[]>(leasesKeyOf(loser)) ?? []) {
    const lease = BigInt(ID).toString(16);
    context.progress(`checking the lease ${lease}`);
    const { TTL = 0, keys } = await winner.call('lease/timetolive', { ID, keys: true });
    if (Number(TTL) < 0) continue;
    if (listOf(keys).length > 0) {
      context.say(
        `Warning: the lease ${lease} has lost keys, but is not revoked, because it also has keys at ${winner.node}. Restart its holder.`,
      );
      continue;
    }
    await winner.call('lease/revoke', { ID }).catch(ignoring(/lease not found/));
    context.say(`Revoked the lease ${lease}, whose keys are discarded.`);
  }
}

export const revokeLeasesStep = (winner: Member, losers: readonly Member[]): Step => ({
  id: 'revoke leases',
  title: `Revoke the leases at ${winner.node} that had keys only on the losing side`,
  undo: 'irreversible',
  async run(context) {
    for (const loser of losers) await revokeLeases(context, winner, loser);
  },
});

/** No change at a server reaches a client that only caches, or whose watch moved to the winner before the compaction. */
export function clientAdvice(losers: readonly string[], recall: StepContext['recall']): string {
  const who = recall(COMPACTED) === true ? 'A client that does not watch, or that changed servers before the compaction,' : 'Any of them';
  return `Restart the clients that have used ${listed(losers)}. ${who} may keep a discarded value without an error.`;
}

export const adviseClientsStep = (losers: readonly string[]): Step => ({
  id: 'advise on clients',
  title: 'Name the clients that may still hold discarded values',
  undo: 'unneeded',
  run: async (context) => context.say(clientAdvice(losers, (name) => context.recall(name))),
});
