/** Turns the statuses of etcd's members into views. */
import { FENCED, leftover } from '../../graph/fences.ts';
import type { Answer, NamedMember, ReportedFault, Silence, View } from '../../polling/view.ts';
import { withStall } from '../stall.ts';
import type { Member, Status } from './status.ts';

const EMPTY_REVISION = 1;

const alarmReasons: { readonly [alarm: string]: string } = {
  FENCE: FENCED,
  NOSPACE: 'has a NOSPACE alarm (compact, defragment, then `etcdctl alarm disarm`)',
  CORRUPT: 'has a CORRUPT alarm (`etcdctl alarm list` names the member)',
};

export const isStatus = (one: Status | Silence): one is Status => 'id' in one;
const leads = ({ id, leader }: Status): boolean => id === leader;
const votersOf = ({ members }: Status): readonly Member[] => members.filter(({ isLearner }) => !isLearner);
/** As etcdctl prints it. */
const hexOf = (id: string): string => BigInt(id).toString(16);

/**
 * A newer term deposes a leader only if every majority of one shares a member with every majority of the other (Raft, 5.4). After
 * `--force-new-cluster` they share none, and both commit. An unknown member list counts as shared.
 */
function deposes(newer: Status, older: Status): boolean {
  if (!leads(newer) || newer.cluster !== older.cluster || newer.term <= older.term) return false;
  const [ours, theirs] = [votersOf(older), votersOf(newer)];
  if (ours.length === 0 || theirs.length === 0) return true;
  const majority = ({ length }: readonly Member[]): number => Math.floor(length / 2) + 1;
  return majority(ours) + majority(theirs) > new Set([...ours, ...theirs].map(({ id }) => id)).size;
}

function leading(status: Status, all: readonly Status[]): Pick<Answer, 'heldBack' | 'commit'> {
  if (all.some((other) => deposes(other, status))) return { heldBack: 'deposed' };
  // An alarm of any member stops the writes of all.
  const alarm = status.alarms.find((each) => Object.hasOwn(alarmReasons, each));
  return alarm === undefined ? { heldBack: null } : { heldBack: 'read-only', commit: { can: 'no', reason: alarmReasons[alarm] as string } };
}

/** Its advertised address, unless others have the same one (`localhost:2379`). */
function nameOf(id: string, members: readonly Member[]): string {
  const address = members.find((member) => member.id === id)?.address;
  return address !== undefined && members.every((other) => other.id === id || other.address !== address) ? address : hexOf(id);
}

function answerOf(status: Status, all: readonly Status[]): Answer {
  const { node, cluster, id, leader, revision } = status;
  // A leader's list is the newest, and a learner has none.
  const { members } = all.find((other) => other.id === leader && other.cluster === cluster) ?? status;
  const link = leader === null ? { server: null, state: 'down' as const, reason: 'knows no leader' } : null;
  const name = (member: string): string => nameOf(member, members);
  const unstarted = votersOf(status).filter((one) => one.isUnstarted === true && all.every((other) => other.id !== one.id));
  const named = (one: Member): NamedMember => ({
    name: hexOf(one.id),
    address: name(one.id),
    membership: one.isLearner ? 'learner' : 'voter',
    ...(unstarted.includes(one) ? { live: false } : {}),
  });
  // One list is enough for the graph: the leader's, if it answers.
  const hasList = members === status.members && members.length > 0;
  const faults = (hasList ? unstarted : []).map(
    ({ address }): ReportedFault => ({
      state: 'degraded',
      reason: `lists a voter that has never started (${address}): start or remove it`,
    }),
  );
  if (leads(status) && status.alarms.includes('FENCE')) faults.push(leftover(FENCED, `run \`etcdctl --endpoints ${node} alarm disarm\``));
  return {
    node,
    cluster,
    instance: `${cluster} ${id}`,
    aliases: [...new Set([hexOf(id), name(id)])],
    role: leads(status) ? 'primary' : 'standby',
    membership: status.isLearner ? 'learner' : 'voter',
    epoch: status.term,
    position: status.applied,
    committed: revision,
    isEmpty: revision === EMPTY_REVISION,
    history: { kind: 'consensus', isCommitted: true },
    receives: leader !== null,
    ...(leads(status) ? leading(status, all) : { heldBack: null, follows: link ?? { server: name(leader as string), state: 'live' } }),
    ...(status.listRefusal === undefined
      ? {}
      : { notCompared: [{ what: 'members', reason: `MemberList is refused (${status.listRefusal})` }] }),
    ...(hasList ? { members: members.map(named) } : {}),
    ...(faults.length > 0 ? { faults } : {}),
  };
}

/** A silent server has no vote if the leader lists it as a learner, or if all the leader's voters are other servers. */
function silenceAmong(silence: Silence, all: readonly Status[], nodes: readonly string[]): Silence {
  const leader = all.find((status) => leads(status) && status.members.length > 0);
  if (leader === undefined) return silence;
  const listed = leader.members.find(({ address }) => address === silence.node);
  const isOther = ({ id, address }: Member): boolean => all.some((status) => status.id === id) || nodes.includes(address);
  if (listed === undefined && silence.cause !== 'watcher' && leader.members.every(isOther))
    return { ...silence, silence: `${silence.silence}, and is not in the member list (take it out of \`servers\`)`, membership: 'learner' };
  const hasNoVote = listed?.isLearner ?? votersOf(leader).every(isOther);
  return listed === undefined && !hasNoVote ? silence : { ...silence, membership: hasNoVote ? 'learner' : 'voter' };
}

export function etcdViews(told: readonly (Status | Silence)[]): readonly View[] {
  const all = told.filter(isStatus);
  const nodes = told.map(({ node }) => node);
  return told.map((one) =>
    isStatus(one)
      ? withStall(answerOf(one, all), one.stall ?? 'none', 'linearizable reads hang too: check the disks')
      : silenceAmong(one, all, nodes),
  );
}
