/** A clock that is wrong by more than most others, this observer's included. With two clocks nobody knows which one is wrong. */

import type { Observation } from '../polling/observation.ts';
import { type Answer, hasAnswered } from '../polling/view.ts';
import type { Detector } from './detector.ts';
import { latestWhere, SURE_LOOKS } from './evidence.ts';

const MOST_MS = 500;

type Timed = Answer & { readonly clock: NonNullable<Answer['clock']> };

/** Those whose clock differs from the median of all, and by how much at least. */
function wrongClocks({ views }: Observation): readonly { readonly node: string; readonly offMs: number; readonly clocks: number }[] {
  const timed = views.filter(hasAnswered).filter((answer): answer is Timed => answer.clock !== undefined);
  const sorted = [0, ...timed.map(({ clock }) => clock.aheadMs)].sort((a, b) => a - b);
  const median = sorted[Math.floor((sorted.length - 1) / 2)] as number;
  return timed
    .map(({ node, clock }) => ({
      node,
      offMs: clock.aheadMs - (sorted.length > 2 ? median : 0),
      errorMs: clock.errorMs,
      clocks: sorted.length,
    }))
    .filter(({ offMs, errorMs }) => Math.abs(offMs) - errorMs > MOST_MS);
}

export const clockOffset: Detector = (history) =>
  wrongClocks(history.at(-1) as Observation).flatMap(({ node, offMs, clocks }) => {
    const looks = latestWhere(history, (observation) => wrongClocks(observation).some((wrong) => wrong.node === node));
    if (looks.length < SURE_LOOKS) return [];
    const others = clocks > 2 ? 'most other clocks' : "this observer's clock, and nobody knows which one is right";
    return [
      {
        ...({ kind: 'clock-offset', nodes: [node], severity: 'ticket', certainty: clocks > 2 ? 0.9 : 0.5 } as const),
        sinceMs: looks[0]?.atMs as number,
        sentence: `The clock of ${node} differs by more than ${MOST_MS} ms from ${others}.`,
        evidence: [`it is ${Math.abs(Math.round(offMs))} ms ${offMs > 0 ? 'ahead' : 'behind'}, by ${clocks} clocks`],
      },
    ];
  });
