/** Which membership changes a leader refuses. The rules follow etcd's strict reconfiguration check. */
import type { MemberErrorReason } from './contract.ts';
import { findMember, parsePeerUrl, type Roster, type RosterChange, votersOf } from './roster.ts';

export interface LeaderView {
  readonly roster: Roster;
  /** True for the leader itself. */
  isRunning(id: number): boolean;
  isCaughtUp(id: number): boolean;
}

const MAX_LEARNERS = 1;

function refusePeerUrl({ members }: Roster, id: number, url: string): MemberErrorReason | null {
  const address = parsePeerUrl(url);
  if (address === null || address.port === 0) return 'bad-peer-url';
  const isSame = (peerUrl: string): boolean => parsePeerUrl(peerUrl)?.host === address.host && parsePeerUrl(peerUrl)?.port === address.port;
  return members.some((member) => member.id !== id && isSame(member.peerUrl)) ? 'peer-url-exists' : null;
}

const refuseVoters = (voters: readonly number[], view: LeaderView): MemberErrorReason | null =>
  voters.filter((id) => view.isRunning(id)).length * 2 > voters.length ? null : 'would-lose-quorum';

/** Null if the change may be proposed. */
export function refuseChange(change: RosterChange, view: LeaderView): MemberErrorReason | null {
  const { roster } = view;
  const { id } = change;
  const voters = votersOf(roster);
  if (change.type === 'add') {
    const badUrl = refusePeerUrl(roster, id, change.peerUrl);
    if (badUrl !== null) return badUrl;
    if (change.learner) return roster.members.length - voters.length >= MAX_LEARNERS ? 'too-many-learners' : null;
    // A single member could otherwise never grow by a voter.
    return voters.length === 1 ? null : refuseVoters([...voters, id], view);
  }
  const member = findMember(roster, id);
  if (member === undefined) return 'member-not-found';
  switch (change.type) {
    case 'promote':
      if (!member.learner) return 'not-learner';
      return view.isRunning(id) && view.isCaughtUp(id) ? refuseVoters([...voters, id], view) : 'learner-behind';
    case 'remove':
      return member.learner
        ? null
        : refuseVoters(
            voters.filter((voter) => voter !== id),
            view,
          );
    case 'update':
      return refusePeerUrl(roster, id, change.peerUrl);
    case 'publish':
      return null;
  }
}
