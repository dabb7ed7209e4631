/** The picture of a review: the shared history, and a branch for each side. It is not to scale. */
import { losersOf, type RecoveryPlan, winnerOf } from '../../production/recover/index.ts';
import type { WatchedSystem } from '../../production/watch/index.ts';
import { escapeXml } from '../../verdicts/report/index.ts';

const [WIDTH, FORK_X, END_X, TOP, ROW] = [640, 170, 330, 30, 40];

export function forkPicture(plan: RecoveryPlan, { position }: WatchedSystem): string {
  const sides = [winnerOf(plan), ...losersOf(plan)];
  const text = (x: number, y: number, words: string): string => `<text x="${x}" y="${y}">${escapeXml(words)}</text>`;
  const branches = sides.map((side, i) => {
    const y = TOP + i * ROW;
    const fork = side.forks[plan.keep];
    return [
      `<path class="way${i === 0 ? '' : ' lost'}" d="M${FORK_X} ${TOP}C${FORK_X + 30} ${TOP} ${FORK_X + 20} ${y} ${FORK_X + 50} ${y}H${END_X}"/>`,
      `<circle class="${i === 0 ? 'leader' : 'client'}" cx="${END_X}" cy="${y}" r="5"/>`,
      text(END_X + 12, y - 2, side.node),
      text(END_X + 12, y + 11, `${i === 0 ? 'kept' : 'saved and resynced'}; was at ${position(side.position)}`),
      fork == null ? '' : text(FORK_X + 50, y - 7, `from ${position(fork.position)}`),
    ].join('');
  });
  const shared = `<path class="way" d="M10 ${TOP}H${FORK_X}"/><circle class="node" cx="${FORK_X}" cy="${TOP}" r="4"/>`;
  const parts = [shared, text(10, TOP - 7, 'shared history'), text(FORK_X - 13, TOP - 10, 'fork'), ...branches];
  return `<svg class="map" viewBox="0 0 ${WIDTH} ${sides.length * ROW + 10}" role="img" aria-label="The history forks into ${sides.length} sides">${parts.join('')}</svg>`;
}
