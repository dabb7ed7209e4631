/** etcd's Cluster service, and the transfer of leadership. */
import { MemberError, type MemberInfo } from '../member/index.ts';
import { type ClusterMember, ErrorStatus, etcdErrors, GrpcCode, type MemberListResponse, methods } from '../messages/index.ts';
import { isLoopback } from './addresses.ts';
import { type ReplicatedStore, statusOf } from './replicated-store.ts';
import { type Done, type Route, unary } from './routes.ts';

const describeMember = ({ id, name, peerUrl, clientUrls, learner }: MemberInfo): ClusterMember => ({
  ID: BigInt(id),
  name,
  peerURLs: [peerUrl],
  clientURLs: clientUrls,
  isLearner: learner,
});

/** A member has one peer URL. Like our own, it is on this machine or uses TLS. */
function peerUrlOf(urls: readonly string[] = [], hasTls: boolean): string | null {
  const [text = ''] = urls;
  if (urls.length !== 1 || !URL.canParse(text)) return null;
  const url = new URL(text);
  const fits = hasTls ? url.protocol === 'https:' : url.protocol === 'http:' && isLoopback(url.hostname);
  return fits && url.href === `${url.origin}/` ? url.origin : null;
}

function settle<Response>(work: Promise<Response>, done: Done<Response>): void {
  work.then(done, (error: Error) =>
    done(error instanceof MemberError ? statusOf(error) : new ErrorStatus(GrpcCode.INTERNAL, error.message)),
  );
}

export function clusterRoutes(store: ReplicatedStore, hasTls: boolean): Route[] {
  const { member } = store;
  const list = (): MemberListResponse => ({ members: member.members.map(describeMember) });
  return [
    unary(methods.memberList, ({ linearizable }, done) => (linearizable ? store.read(list, done) : done(list()))),
    unary(methods.memberAdd, ({ peerURLs, isLearner = false }, done) => {
      const peerUrl = peerUrlOf(peerURLs, hasTls);
      if (peerUrl === null) return done(etcdErrors.badMemberUrls);
      const adding = member.addMember({ peerUrl, learner: isLearner });
      settle(
        adding.then((added) => ({ ...list(), member: describeMember(added) })),
        done,
      );
    }),
    unary(methods.memberUpdate, ({ ID = 0n, peerURLs }, done) => {
      const peerUrl = peerUrlOf(peerURLs, hasTls);
      if (peerUrl === null) done(etcdErrors.badMemberUrls);
      else settle(member.updateMember(Number(ID), peerUrl).then(list), done);
    }),
    unary(methods.memberRemove, ({ ID = 0n }, done) => settle(member.removeMember(Number(ID)).then(list), done)),
    unary(methods.memberPromote, ({ ID = 0n }, done) => settle(member.promoteMember(Number(ID)).then(list), done)),
    unary(methods.moveLeader, ({ targetID = 0n }, done) => {
      if (!store.isLeader) done(etcdErrors.notLeader);
      else
        settle(
          member.moveLeader(Number(targetID)).then(() => ({})),
          done,
        );
    }),
  ];
}
