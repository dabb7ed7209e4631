/** The steps that replace an etcd member: stop and remove it, add it again as a learner with an empty folder, compare, promote. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../../base/core/index.ts';
import { object, type ReplicationGraph } from '../../watch/index.ts';
import { INTACT } from '../journal.ts';
import { hasStopped, onHost } from '../on-host.ts';
import { refusal } from '../situation.ts';
import { type Pending, Redo, ServerError, type Step, type StepContext } from '../step.ts';
import { isCopied } from './copy.ts';
import { refusesWrites } from './fence.ts';
import { readForceSetting, rememberForced } from './forced.ts';
import { areEqualAt } from './hashes.ts';
import type { Listed, Member } from './member.ts';
import { checkUnchanged } from './save.ts';

export interface Replacement {
  readonly member: Member;
  /** Whether its keys were saved. The other members of its side have the same. */
  readonly isHead: boolean;
  /** Whether it is in the winner's Raft group. */
  readonly sharesLog: boolean;
  readonly hasCopy: boolean;
  readonly winner: Member;
  /** Only the leader promotes a learner if logins are on: a follower does not pass the token on. */
  leader(): Promise<Member>;
  look(): Promise<ReplicationGraph>;
}

const keyOf = ({ node }: Member): string => `member ${node}`;
export const entryOf = (context: StepContext, member: Member): Listed => context.recall<Listed>(keyOf(member)) as Listed;

/** It is read while all still run: the members of a side that has lost its majority answer few questions. */
export const identifyStep = (
  replacements: readonly Replacement[],
  heads: readonly Member[],
  sides: Parameters<typeof rememberForced>[1],
): Step => ({
  id: 'note the members',
  title: 'Note the names and addresses of the members that are replaced',
  undo: 'unneeded',
  async run(context) {
    const listed = (await Promise.all(heads.map((head) => head.members()))).flat();
    for (const { member, winner } of replacements) {
      const { id } = await member.header();
      const { ID, name = '', peerURLs = [], clientURLs = [], isLearner = false } = listed.find((one) => one.ID === id) ?? { ID: id };
      if (peerURLs.length === 0) throw refusal(`${member.node} is in no member list: stop it, and leave its address out`);
      if (context.hasHostCommand(member.node, 'replace'))
        for (const one of [{ name, peerURLs }, ...(await winner.members())])
          checkedValues({ name: one.name ?? '', peerUrls: one.peerURLs.join() });
      context.remember(keyOf(member), { ID, name, peerURLs, clientURLs, isLearner });
    }
    await rememberForced(context, sides);
  },
});

function checkCopied(context: StepContext, { member, isHead, hasCopy }: Replacement): void {
  if (!isHead || hasCopy || isCopied(context, member)) return;
  context.remember(INTACT, member.node);
  throw new Redo(`save ${member.node}`, `${member.node} has no verified copy yet`);
}

async function checkSaved(context: StepContext, replacement: Replacement): Promise<void> {
  const { member, isHead } = replacement;
  checkCopied(context, replacement);
  const version = String(context.recall(`save of ${member.node}`));
  if (!isHead) return;
  // A removed member no longer answers. After a resume, that is accepted only if the check has passed for the same save.
  await checkUnchanged(context, member).catch((error: unknown) => {
    if (!(error instanceof ServerError) || context.recall(`removal of ${member.node}`) !== version) throw error;
  });
  context.remember(`removal of ${member.node}`, version);
}

async function stop(context: StepContext, replacement: Replacement): Promise<void> {
  const { member, isHead, look } = replacement;
  await checkSaved(context, replacement);
  // A person may take hours, so the check goes on until the member has stopped.
  await onHost(context, member.node, 'stop', [['systemctl', 'stop', 'etcd']], async () => {
    const state = await hasStopped(look, member.node);
    if (state !== true && isHead) await checkUnchanged(context, member);
    return state;
  });
}

/** The configured command `start` is for a new member, so a person starts the old one. */
async function startAgain(context: StepContext, { member, look }: Replacement): Promise<void> {
  if ((await hasStopped(look, member.node)) !== true) return;
  const request = `Start ${member.node} on its host with its data folder, but never with --force-new-cluster`;
  await context.askOperator(request, [['systemctl', 'start', 'etcd']], () => member.header().then(() => true));
}

/** For a member with another log than the winner's. One of the same log ends itself when it is removed. */
export const stopStep = (replacement: Replacement): Step => ({
  id: `stop ${replacement.member.node}`,
  title: `Stop ${replacement.member.node} (on its host)${replacement.isHead ? ', if it has taken no writes since the save' : ''}`,
  undo: { title: `start ${replacement.member.node}`, run: (context) => startAgain(context, replacement) },
  run: (context) => stop(context, replacement),
});

/** etcd refuses a change of members until its peers have been connected for five seconds, so each is tried until it works. */
async function remove(context: StepContext, replacement: Replacement): Promise<void> {
  const { member, winner, sharesLog, look } = replacement;
  const { ID } = entryOf(context, member);
  const isListed = (await winner.members()).some((listed) => listed.ID === ID);
  // A member of the same log that is no longer listed has ended. Nothing more can be copied, and the cluster waits behind its fence.
  if (isListed || !sharesLog) {
    checkCopied(context, replacement);
    await context.verifySaved();
  } else if (replacement.isHead && !replacement.hasCopy && !isCopied(context, member))
    context.say(`The snapshot of ${member.node} precedes its fence. Its later writes are in keys.jsonl and in its data folder: keep that.`);
  if (!sharesLog && (await hasStopped(look, member.node)) !== true)
    throw new Redo(`stop ${member.node}`, `${member.node} is running again`);
  if (sharesLog && isListed) {
    await checkSaved(context, replacement);
    // The member may be silent, but it shares its fence with the winner.
    if (replacement.isHead && (await refusesWrites(winner)) !== true)
      throw new Redo(`fence ${member.node}`, `${member.node} is no longer fenced`);
  }
  await context.until(`${member.node} is removed`, async () => {
    if ((await winner.members()).every((listed) => listed.ID !== ID)) return true;
    await winner.call('cluster/member/remove', { ID });
    return 'it is still listed';
  });
  if (!sharesLog) return;
  // A removed member ends itself, but a service manager would start it again and again.
  if (context.hasHostCommand(member.node, 'stop')) await context.runHostCommand(member.node, 'stop');
  await context.until(`${member.node} has stopped`, () => hasStopped(look, member.node));
}

export const removeStep = (replacement: Replacement): Step => ({
  id: `remove ${replacement.member.node}`,
  title: replacement.sharesLog
    ? `Remove the member ${replacement.member.node}, which ends its process`
    : `Remove ${replacement.member.node} from the members of ${replacement.winner.node}`,
  undo: 'irreversible',
  discards: true,
  run: (context) => remove(context, replacement),
});

const hasPeersOf =
  (old: Listed) =>
  (listed: Listed): boolean =>
    listed.peerURLs.some((url) => old.peerURLs.includes(url));

/** These come from the server, and may reach a shell on the other host. */
function checkedValues(values: { readonly [name: string]: string }): { readonly [name: string]: string } {
  for (const [name, value] of Object.entries(values))
    if (!/^[\w.:/,=@[\]-]*$/.test(value))
      throw refusal(`etcd's ${name} ${JSON.stringify(value)} is not safe in a command: leave out --hosts`);
  return values;
}

async function rejoin(context: StepContext, { member, winner, look }: Replacement): Promise<void> {
  const old = entryOf(context, member);
  let members: readonly Listed[] = [];
  await context.until(`${member.node} is added as a learner`, async () => {
    members = await winner.members();
    if (members.some(hasPeersOf(old))) return true;
    await winner.call('cluster/member/add', { peerURLs: old.peerURLs, isLearner: true });
    return 'it is not listed yet';
  });
  const hasJoined = async (): Promise<true | string> =>
    ((await winner.members()).find(hasPeersOf(old))?.name ?? '') !== '' ||
    ((await readForceSetting(member)) === 'flag'
      ? 'it has not joined, and is still forced: stop it, remove --force-new-cluster, and start it with an empty folder'
      : 'it has not joined: see its log, and whether it reaches its peers');
  if ((await hasJoined()) === true) return;
  // The data folder outlives the removal, and is given up only now.
  const emptied = `emptied ${member.node}`;
  if (context.recall(emptied) !== old.ID) await context.verifySaved();
  const nameOf = (listed: Listed): string => (hasPeersOf(old)(listed) ? old.name : listed.name) ?? listed.ID;
  const initialCluster = members.flatMap((listed) => listed.peerURLs.map((url) => `${nameOf(listed)}=${url}`)).join();
  const values = { name: old.name ?? '', peerUrls: old.peerURLs.join(), initialCluster };
  const start = ['etcd', '--name', values.name, '--initial-advertise-peer-urls', values.peerUrls, '--initial-cluster', initialCluster];
  const clientUrls = old.clientURLs?.join() ?? '';
  if (clientUrls !== '') start.push('--advertise-client-urls', clientUrls);
  const printed = [[...start, '--initial-cluster-state', 'existing', '--data-dir', 'DATA_FOLDER', 'OTHER_FLAGS']];
  if (!context.hasHostCommand(member.node, 'replace')) {
    const request = `Run this on the host of ${member.node}, with its folder and its other flags, but never --force-new-cluster`;
    return await context.askOperator(request, [['mv', '-T', 'DATA_FOLDER', 'DATA_FOLDER.lost'], ...printed], hasJoined);
  }
  await context.runHostCommand(member.node, 'replace', checkedValues(values));
  context.remember(emptied, old.ID);
  await onHost(context, member.node, 'start', printed, hasJoined, values).catch(async (error: unknown) => {
    // A new member that reaches no peer ends itself, so the next run must start it again.
    if (error instanceof LightconeError && error.code === 'LC_TIMEOUT' && (await hasStopped(look, member.node)) === true)
      context.forgetHostCommand(member.node, 'start');
    throw error;
  });
}

export const rejoinStep = (replacement: Replacement): Step => ({
  id: `rejoin ${replacement.member.node}`,
  title: `Add ${replacement.member.node} as a learner, move its data folder away and start it (on its host)`,
  undo: 'irreversible',
  run: (context) => rejoin(context, replacement),
});

const DIVERGES =
  'The kept database has writes that its log lacks, as after a crash and --force-new-cluster. Restore the whole cluster from a snapshot of the kept member';

/** A learner may show only its status. At equal indexes, the revisions must be equal. */
async function checkRevision(learner: Member, winner: Member): Promise<void> {
  // With logins, newer versions show a status only after one, which a learner does not offer. It is then compared only as a voter.
  const unlessRefused = (error: unknown): null | Promise<never> =>
    error instanceof ServerError && /not supported for learner|user name is empty|auth token/.test(error.reason)
      ? null
      : Promise.reject(error);
  const state = async (): Promise<readonly string[]> => {
    const statuses = await Promise.all([learner.call('maintenance/status').catch(unlessRefused), winner.call('maintenance/status')]);
    return statuses.flatMap((status) => [String(status?.raftAppliedIndex), String(object(status?.header).revision)]);
  };
  const first = await state();
  const [index, revision, otherIndex, otherRevision] = first;
  // The two fields of a status are not read at one instant, so the difference must last.
  if (index !== otherIndex || revision === otherRevision || (await sleep(500).then(state)).join() !== first.join()) return;
  throw refusal(
    `${learner.node} gets no vote, because the same log gives it revision ${revision}, and ${winner.node} ${otherRevision}. ${DIVERGES}`,
  );
}

/** Clients and scripts find a member by its name and addresses. The journal of an earlier release has no client addresses. */
function checkIdentity({ node }: Member, old: Listed, now: Listed): void {
  const flags = [
    ['--name', old.name, now.name],
    ['--advertise-client-urls', old.clientURLs?.toSorted().join(), now.clientURLs?.toSorted().join()],
  ] as const;
  for (const [flag, before = '', after = ''] of flags)
    if (before !== '' && before !== after)
      throw refusal(
        `${node} came back with ${flag} ${JSON.stringify(after)}: restart it with ${JSON.stringify(before)}, and run the same command again`,
      );
}

/** Reports the entries that a learner lacks, so that the wait goes on while the learner catches up. */
async function lagOf(learner: Member, winner: Member, text: string): Promise<Pending> {
  const applied = async (member: Member): Promise<number> => Number((await member.call('maintenance/status')).raftAppliedIndex ?? 0);
  return { text, remaining: (await applied(winner)) - (await applied(learner)) };
}

/** A learner does not answer HashKV, so it is compared as a voter. */
async function promote(context: StepContext, { member, winner, leader }: Replacement): Promise<void> {
  const old = entryOf(context, member);
  member.forgetLogin();
  checkIdentity(member, old, (await winner.members()).find(hasPeersOf(old)) ?? old);
  if (old.isLearner === true) return context.say(`${member.node} was a learner, and stays one. A learner cannot be compared.`);
  await context.until(`${member.node} has caught up and is promoted`, async () => {
    const listed = (await winner.members()).find(hasPeersOf(old));
    if (listed === undefined) throw new ServerError(member.node, 'NOT_LISTED', 'it is no member');
    if (listed.isLearner !== true) return true;
    await checkRevision(member, winner);
    try {
      await (await leader()).call('cluster/member/promote', { ID: listed.ID });
      return 'it is still a learner';
    } catch (error) {
      if (!(error instanceof ServerError)) throw error;
      return await lagOf(member, winner, error.message).catch(() => error.message);
    }
  });
  await context.until(`${member.node} can be compared`, async () => {
    const { revision } = await winner.header();
    await member.call('kv/range', { key: 'AA==' });
    // An idle cluster may be compacted up to its newest revision, which can then be hashed only as "the newest".
    const isIdle = async (): Promise<boolean> => (await winner.header()).revision === revision;
    const newest = async (): Promise<boolean | null> =>
      areEqualAt(member, winner, 0).then(async (result) => ((await isIdle()) ? result : null));
    const isEqual = (await areEqualAt(member, winner, revision)) ?? (await newest());
    if (isEqual === false)
      throw refusal(`${member.node} differs from ${winner.node} again. Check that both run one version of etcd. Otherwise: ${DIVERGES}`);
    if (isEqual === true) context.say(`${member.node} and ${winner.node} have equal hashes at revision ${revision}.`);
    return isEqual ?? 'their compactions differ';
  });
}

export const promoteStep = (replacement: Replacement): Step => ({
  id: `promote ${replacement.member.node}`,
  title: `Give ${replacement.member.node} its vote once it has caught up, and compare its hash with that of ${replacement.winner.node}`,
  undo: 'irreversible',
  run: (context) => promote(context, replacement),
});
