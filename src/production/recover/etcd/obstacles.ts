/** What would make etcd refuse to remove, add or promote a member, found before the first step (etcdserver/server.go, `mayAddMember`). */
import { FENCE_MEMBER, listed } from '../../watch/index.ts';
import { movedBy, refusal, type Side } from '../situation.ts';
import { type Assessment, ServerError } from '../step.ts';
import { MAX_RAISE } from './clients.ts';
import { type ForceSetting, forceWarnings, mayBeForcedInvisibly, readForceSetting } from './forced.ts';
import { type Listed, listOf, type Member } from './member.ts';
import { sharesLog } from './sides.ts';

export interface MemberStatus {
  readonly node: string;
  readonly id: string;
  readonly version: string;
  readonly databaseBytes: number;
  /** Null if its metrics do not show the quota. */
  readonly quotaBytes: number | null;
  readonly forceSetting: ForceSetting;
}

/** A side as its members report it. */
export interface SideStatus {
  readonly side: Side;
  /** The head first. */
  readonly members: readonly MemberStatus[];
  readonly list: readonly Listed[];
  readonly alarms: readonly { readonly memberID?: string; readonly alarm: string }[];
}

/** Only the role `root` may list the roles, as only it may take a snapshot or change the members. Throws LC_RECOVERY. */
export async function checkRights(member: Member): Promise<void> {
  try {
    await member.call('auth/role/list');
  } catch (error) {
    if (!(error instanceof ServerError) || !/permission denied|user name is empty/.test(error.reason)) throw error;
    throw refusal(`this user lacks the role root at ${member.node}: set ETCDCTL_USER and ETCDCTL_PASSWORD to one who has it`);
  }
}

async function statusOfMember(member: Member): Promise<MemberStatus> {
  const quota = Number(/^etcd_server_quota_backend_bytes (\S+)/m.exec((await member.readPage('/metrics')) ?? '')?.[1]);
  return {
    node: member.node,
    ...(await member.header()),
    quotaBytes: quota > 0 ? quota : null,
    forceSetting: await readForceSetting(member),
  };
}

export async function statusOfSide(side: Side, memberOf: (node: string) => Member): Promise<SideStatus> {
  const [head, members]: [Member, MemberStatus[]] = [memberOf(side.node), []];
  for (const node of [side.node, ...side.followers]) members.push(await statusOfMember(memberOf(node)));
  const { alarms } = await head.call('maintenance/alarm', { action: 'GET' });
  return { side, members, list: await head.members(), alarms: listOf(alarms) };
}

const nameOf = ({ name, peerURLs }: Listed): string => name || peerURLs.join();
/** 304 for 3.4.23. */
const releaseOf = ({ version }: MemberStatus): number => Number(version.split('.')[0]) * 100 + Number(version.split('.')[1]);

/** The members are added one after the other, each as a learner. etcd allows one learner, and does not tell if it was given more. */
function learnerObstacles(staying: readonly Listed[], replaced: readonly Listed[]): readonly string[] {
  const blocking = [...staying, ...replaced.slice(0, -1)].filter(({ isLearner }) => isLearner === true);
  if (blocking.length === 0) return [];
  const names = listed(blocking.map(nameOf));
  return [`a losing member must rejoin as a learner, and etcd allows no second one beside ${names}: promote or remove that learner first`];
}

function alarmObstacles({ side, alarms }: SideStatus, isOneLog: boolean): readonly string[] {
  // etcd's own check raises CORRUPT for an altered member, and the recovery disarms that.
  const others = alarms.filter(({ memberID, alarm }) => memberID !== FENCE_MEMBER && !(isOneLog && alarm === 'CORRUPT'));
  return [
    ...new Set(
      others.map(
        ({ alarm }) => `${side.node} has the alarm ${alarm}, and would take no writes afterwards: remove its cause, and disarm it`,
      ),
    ),
  ];
}

/** etcd supports two neighbouring releases in one cluster. A member over its quota raises an alarm that stops the writes of all. */
function joinObstacles(member: MemberStatus, { side, members }: SideStatus): readonly string[] {
  const { node, version, quotaBytes } = member;
  const oldest = Math.min(...members.map(releaseOf));
  const bytes = Math.max(...members.map(({ databaseBytes }) => databaseBytes));
  const obstacles: string[] = [];
  if (releaseOf(member) < oldest)
    obstacles.push(`${node} runs etcd ${version}, which cannot join the newer cluster of ${side.node}: upgrade it first`);
  if (releaseOf(member) > oldest + 1)
    obstacles.push(`${node} runs etcd ${version}, more than one release ahead of the cluster of ${side.node}: upgrade that cluster first`);
  if (quotaBytes !== null && quotaBytes <= bytes)
    obstacles.push(
      `${node} has a quota of ${quotaBytes} bytes, and the database of ${side.node} has ${bytes}: raise its --quota-backend-bytes first`,
    );
  return obstacles;
}

/** A generous estimate of what one write of the temporary key adds to the database. */
const BYTES_PER_REVISION = 200;

/** Raising the revision must not cause a NOSPACE alarm, which would stop the writes of the kept side. */
function raiseObstacles({ side, members }: SideStatus, losers: readonly SideStatus[]): readonly string[] {
  const lead = Math.max(...losers.map((loser) => loser.side.position)) - side.position;
  if (lead <= 0 || lead > MAX_RAISE) return [];
  return members
    .filter(({ databaseBytes, quotaBytes }) => quotaBytes !== null && databaseBytes + lead * BYTES_PER_REVISION >= quotaBytes)
    .map(
      ({ node }) => `${node} has no room for the ${lead} writes that raise its revision: defragment it, or raise its --quota-backend-bytes`,
    );
}

const isLocalOnly = ({ peerURLs }: Listed): boolean => peerURLs.every((url) => /\/\/(localhost|127\.[\d.]+|\[::1\]|0\.0\.0\.0):/.test(url));

/** A joining member finds its peers in `--initial-cluster`, by their names and peer addresses. */
function addressObstacles(staying: readonly Listed[], replaced: readonly Listed[]): readonly string[] {
  const names = [...staying, ...replaced].map(nameOf);
  const repeated = new Set(names.filter((name, i) => names.indexOf(name) !== i));
  const unreachable = replaced.every(isLocalOnly) ? [] : staying.filter(isLocalOnly);
  return [
    ...[...repeated].map((name) => `several members have the name ${name}: restart them with a different --name each`),
    ...unreachable.map(
      (entry) =>
        `other hosts cannot reach the member ${nameOf(entry)} at ${entry.peerURLs.join()}: correct that with \`etcdctl member update\``,
    ),
  ];
}

export function obstaclesIfKept(kept: SideStatus, losers: readonly SideStatus[]): readonly string[] {
  const obstacles: string[] = [];
  const replaced: Listed[] = [];
  const oldest = Math.min(...kept.members.map(releaseOf));
  for (const { members, list } of losers)
    for (const member of members) {
      const entry = list.find(({ ID }) => ID === member.id);
      if (entry === undefined) obstacles.push(`${member.node} is in no member list: stop it, and leave its address out`);
      else replaced.push(entry);
      obstacles.push(...joinObstacles(member, kept));
    }
  for (const { node, version } of [kept, ...losers].flatMap(({ members }) => members))
    if (!/^3\.\d+\./.test(version))
      obstacles.push(`${node} reports the version ${version}, and \`recover\` knows only etcd 3: replace the members by hand`);
  if (oldest < 304) obstacles.push(`the cluster of ${kept.side.node} is older than etcd 3.4, and cannot add a learner: upgrade it first`);
  const staying = kept.list.filter(({ ID }) => replaced.every((entry) => entry.ID !== ID));
  for (const entry of staying) {
    const url = entry.peerURLs.find((one) => replaced.some(({ peerURLs }) => peerURLs.includes(one)));
    if (url !== undefined)
      obstacles.push(`the member ${nameOf(entry)} of ${kept.side.node} has the peer address ${url} of a losing member: remove it first`);
    else if (entry.isLearner !== true && kept.members.every(({ id }) => id !== entry.ID))
      obstacles.push(
        `etcd adds no member while the voter ${nameOf(entry)} is not connected to ${kept.side.node}: start it and name it, or remove it`,
      );
  }
  const isOneLog = losers.some(({ side }) => sharesLog(side, kept.side));
  const connected = staying.filter(({ ID }) => kept.members.some(({ id }) => id === ID));
  return [
    ...obstacles,
    ...addressObstacles(connected, replaced),
    ...learnerObstacles(staying, replaced),
    ...raiseObstacles(kept, losers),
    ...alarmObstacles(kept, isOneLog),
  ];
}

/** The snapshot, and a share of it for the keys that differ, which are written with both values. Any other side may win, and is copied too. */
function bytesToSave({ side, members }: SideStatus, all: readonly SideStatus[], hasCopy: boolean): number {
  const winnerSizes = hasCopy ? [] : all.filter((other) => other.side !== side).map((other) => other.members[0]?.databaseBytes ?? 0);
  const size = members[0]?.databaseBytes ?? 0;
  return (
    Math.max(0, ...winnerSizes) +
    Math.ceil(size * (Number(!hasCopy) + Math.min(1, (2 * (movedBy(side) ?? side.position)) / Math.max(1, side.position))))
  );
}

function forceNotes(all: readonly SideStatus[]): readonly string[] {
  const heads = all.flatMap(({ members }) => members[0]?.id ?? []);
  return all.flatMap(({ members, list }) => {
    const mayBeHidden = mayBeForcedInvisibly(
      list,
      heads,
      members.map(({ forceSetting }) => forceSetting),
    );
    return members.flatMap(({ node, forceSetting }) => forceWarnings(node, forceSetting, mayBeHidden));
  });
}

function clientNote(all: readonly SideStatus[]): string {
  const revisions = all.map(({ side }) => side.position);
  const note = 'afterwards, restart the clients of the losing side, which may hold discarded values';
  if (Math.max(...revisions) - Math.min(...revisions) <= MAX_RAISE) return note;
  return `${note}; if the loser is more than ${MAX_RAISE} revisions ahead, not even its watchers get an error`;
}

export function findObstacles(
  all: readonly SideStatus[],
  hasCopy: boolean,
): Required<Pick<Assessment, 'obstaclesIfKept' | 'bytesToSave' | 'notes'>> {
  const isHidden = all.some(({ side }) => all.some((other) => !sharesLog(side, other.side) && side.forks[other.side.node] === null));
  const copy = hasCopy ? 'your own copy' : 'the snapshot';
  return {
    obstaclesIfKept: Object.fromEntries(
      all.map((kept) => [
        kept.side.node,
        obstaclesIfKept(
          kept,
          all.filter((one) => one !== kept),
        ),
      ]),
    ),
    bytesToSave: Object.fromEntries(all.map((one) => [one.side.node, bytesToSave(one, all, hasCopy)])),
    notes: [
      ...forceNotes(all),
      clientNote(all),
      ...(isHidden
        ? ['a compaction hides the fork, so every key that differs is saved as undecided, and nothing shows which side wrote it']
        : []),
      `the loser's changes of users, roles and leases, and the earlier values of its keys, are kept only in ${copy}`,
    ],
  };
}
