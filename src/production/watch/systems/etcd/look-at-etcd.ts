/** Asks the members of an etcd cluster for their status and member list, all at the same time. It only reads. */
import { askEtcd, type EtcdAddress, EtcdMember } from '../../../../clusters/adapters/index.ts';
import type { Answer, Silence, View } from '../../polling/view.ts';
import { Renewal } from '../renewal.ts';
import { isOutage, silenceOf } from '../silence.ts';
import { type Comparison, EtcdDigests } from './digests.ts';
import { EtcdPeers } from './peers.ts';
import { LeaderProgress } from './progress.ts';
import { type Member, membersOf, type Status, statusOf } from './status.ts';
import { etcdViews, isStatus } from './views.ts';

/** The leader's member list is read again after one to two such intervals, and every member's after an election. */
const LIST_MS = 15_000;
/** A log entry that is no write may have changed the members. The leader's list is then read again at this interval. */
const CHANGED_LIST_MS = 5000;
const RENEW_MS = 10_000;

interface MemberList {
  readonly key: string;
  readonly readMs: number;
  readonly untilMs: number;
  /** The number of applied entries that made no revision. */
  readonly otherEntries: number;
  readonly members: readonly Member[];
  /** The error with which the member refused the list. */
  readonly refusal: string | null;
}

type Ask = (member: EtcdAddress, timeoutMs: number) => ReturnType<typeof askEtcd>;

function toldBy({ node, user = 'root' }: EtcdAddress, json: Awaited<ReturnType<Ask>>): Status | Silence {
  if (json === 'PERMISSION_DENIED') return { ...silenceOf(node, json), grant: `etcdctl user grant-role ${user} root` };
  return typeof json === 'string' ? silenceOf(node, json) : (statusOf(node, json) ?? silenceOf(node, 'NOT_ETCD'));
}

/**
 * Returns the view of each member from its status alone, in the order of the addresses. A member that does not answer within
 * `timeoutMs` is silent. `ask` may reuse open connections.
 */
export async function lookAtEtcd(members: readonly EtcdAddress[], timeoutMs: number, ask: Ask = askEtcd): Promise<readonly View[]> {
  return etcdViews(await Promise.all(members.map(async (member) => toldBy(member, await ask(member, timeoutMs)))));
}

function withComparison(answer: Answer, comparison: Comparison): Answer {
  const notCompared = [...(answer.notCompared ?? []), ...(comparison.notCompared ?? [])];
  return { ...answer, ...comparison, ...(notCompared.length === 0 ? {} : { notCompared }) };
}

/** Returns a function that looks at the cluster over open connections, with member lists, peers and, if asked for, digests. */
export function etcdCollector(members: readonly EtcdAddress[], compareEveryMs?: number): (timeoutMs: number) => Promise<readonly View[]> {
  const connections = new Map(members.map((member) => [member.node, new EtcdMember(member)]));
  const connectionTo = ({ node }: { readonly node: string }): EtcdMember => connections.get(node) as EtcdMember;
  const renewals = members.map((member) => ({ member, renewal: new Renewal(RENEW_MS) }));
  const progress = members.map(() => new LeaderProgress());
  const lists = new Map<string, MemberList>();
  const peers = new EtcdPeers(members);
  const digests = compareEveryMs === undefined ? null : new EtcdDigests(connections, compareEveryMs);
  let leaderNode = '';

  /** `isOneSilent`: a silent member may have been removed, and then no longer counts towards the majority. */
  async function withMembers(status: Status, isOneSilent: boolean, timeoutMs: number): Promise<Status> {
    if (status.leader === status.id) leaderNode = status.node;
    const key = `${status.cluster} ${status.leader} ${status.term}`;
    let list = lists.get(status.node);
    const isCovered = status.leader !== status.id && lists.get(leaderNode)?.key === key;
    const otherEntries = status.applied - status.revision;
    const isOld = (known: MemberList): boolean =>
      performance.now() > known.untilMs ||
      (known.otherEntries !== otherEntries && (isOneSilent || performance.now() > known.readMs + CHANGED_LIST_MS));
    if (!status.isLearner && (list?.key !== key || (!isCovered && isOld(list)))) {
      const json = await connectionTo(status).members(timeoutMs);
      const untilMs = performance.now() + (json === 'LC_TIMEOUT' ? 0 : LIST_MS * (1 + Math.random()));
      list = {
        key,
        readMs: performance.now(),
        untilMs,
        otherEntries,
        members: typeof json === 'string' ? (list?.key === key ? list.members : []) : membersOf(json),
        refusal: typeof json === 'string' && !isOutage(json) ? json : null,
      };
      lists.set(status.node, list);
    }
    return { ...status, members: list?.members ?? [], ...(list?.refusal == null ? {} : { listRefusal: list.refusal }) };
  }

  async function statuses(timeoutMs: number): Promise<readonly (Status | Silence)[]> {
    for (const { member, renewal } of renewals) if (renewal.takeTurn()) connectionTo(member).close();
    const answers = await Promise.all(members.map((member) => connectionTo(member).ask(timeoutMs)));
    const lender = members.find((_, i) => typeof answers[i] !== 'string');
    const isOneSilent = answers.some((answer) => typeof answer === 'string');
    const complete = async (member: EtcdAddress, i: number): Promise<Status | Silence> => {
      const borrows = answers[i] === 'RPC_NOT_SUPPORTED_FOR_LEARNER' && lender !== undefined;
      if (borrows) connectionTo(member).borrowToken(connectionTo(lender));
      const told = toldBy(member, borrows ? await connectionTo(member).ask(timeoutMs) : (answers[i] ?? 'ERROR'));
      if (!isStatus(told)) return told;
      const status = await withMembers(told, isOneSilent, timeoutMs);
      return { ...status, stall: await (progress[i] as LeaderProgress).observe(status, connectionTo(member), timeoutMs) };
    };
    return await Promise.all(members.map(complete));
  }

  return async (timeoutMs) => {
    const told = await statuses(timeoutMs);
    const [views] = await Promise.all([peers.addTo(etcdViews(told), timeoutMs), digests?.refresh(told.filter(isStatus), timeoutMs)]);
    if (digests === null) return views;
    return told.map((one, i) => (isStatus(one) ? withComparison(views[i] as Answer, digests.of(one)) : (views[i] as View)));
  };
}
