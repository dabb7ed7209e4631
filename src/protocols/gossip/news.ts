/**
 * News that a node passes on: the newest about each member, the least often told first. After a few tellings everybody
 * knows them with high probability (SWIM 4.1), and they are dropped.
 */
import type { NodeId } from '../../base/core/index.ts';
import type { Member } from './member.ts';

export interface News {
  readonly member: Member;
  /** The node that suspects the member. 0: nobody. */
  readonly by: NodeId;
}

/** News with the number of times that they were told. */
export interface Told extends News {
  readonly times: number;
}

/** More would not fit into a datagram with short tags. */
const MOST_AT_ONCE = 16;
const TIMES = 4;

/** About the decimal logarithm, at least 1: a line between powers of ten, which is the same on every machine. */
export function magnitude(n: number): number {
  const whole = String(n).length - 1;
  return Math.max(1, whole + (n / Number(`1${'0'.repeat(whole)}`) - 1) / 9);
}

export const withNews = (queue: readonly Told[], news: News): Told[] => [
  { ...news, times: 0 },
  ...queue.filter(({ member }) => member.id !== news.member.id),
];

/** Takes what is told next, in a group of `size` members. */
export function tell(queue: readonly Told[], size: number): { readonly told: readonly News[]; readonly left: Told[] } {
  const ordered = [...queue].sort((a, b) => a.times - b.times);
  const now = ordered.slice(0, MOST_AT_ONCE);
  const again = now
    .map((news) => ({ ...news, times: news.times + 1 }))
    .filter(({ times }) => times < TIMES * Math.ceil(magnitude(size + 1)));
  return { told: now.map(({ member, by }) => ({ member, by })), left: [...again, ...ordered.slice(MOST_AT_ONCE)] };
}
