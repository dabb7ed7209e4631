/** What the other machines have answered in one round of questions. */
import { findSuspension, type MemberAnswer, type PeerAnswer, profileOf } from '../member/index.ts';

export type Answers = readonly (readonly [url: string, answer: PeerAnswer])[];

export function describeAnswer([url, answer]: Answers[number]): string {
  if (answer.type === 'none') return `${url} ${answer.reason}`;
  if (answer.type === 'empty') return `${url} is empty`;
  return `${url} is a member of store ${answer.clusterId}${answer.hasQuorum ? '' : ', without a majority'}`;
}

export const describeAnswers = (answers: Answers): string => answers.map(describeAnswer).join('; ');

/**
 * A member with a quorum. A store that is abandoned, or must stop for another store, does not count. If the machines still belong to
 * several stores, most must belong to that member's store.
 */
export function findWorking(answers: Answers, abandoned: readonly string[] = []): readonly [string, MemberAnswer] | undefined {
  const counts = (member: MemberAnswer): boolean =>
    !abandoned.includes(member.clusterId) && !answers.some(([, other]) => findSuspension(profileOf(member), other));
  const members = answers.filter((pair): pair is [string, MemberAnswer] => pair[1].type === 'member' && counts(pair[1]));
  return members.find(([, { clusterId, hasQuorum }]) => {
    const count = members.filter(([, other]) => other.clusterId === clusterId).length;
    return hasQuorum && (count === members.length || 2 * count > answers.length + 1);
  });
}
