import { expect, test } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { Random } from '../../base/core/index.ts';
import type { FaultAction } from '../../verdicts/scenario/index.ts';
import { parseReplay, replayOf } from '../plans/replay-file.ts';
import { type RunControls, simulate } from '../run/simulate.ts';
import { calmLinks, toyPlan, toySubject } from '../testing.ts';
import type { Observer } from '../world/observer.ts';

const actions: readonly FaultAction[] = [
  { fault: 'kill', node: 'n2' },
  { fault: 'pause', node: 'follower' },
  { fault: 'restart', node: 'n3' },
  { fault: 'partition', shape: 'isolate', node: 'n3' },
  { fault: 'loss', rate: 0.2 },
];
const nothing = (): void => undefined;
const quiet = { dropped: nothing, delivered: nothing, believed: nothing, indicated: nothing, fault: nothing, note: nothing };

test('a saved replay repeats faults that were begun and ended in the middle of steps', () => {
  for (let seed = 1; seed <= byLevel({ test: 10, all: 200 }); seed++) {
    // Events that are microseconds apart often have the time of a fault.
    const links = { ...calmLinks, minUs: 1, maxUs: 4 };
    const plan = toyPlan({ seed, durationMs: 300, links, clientLinks: links });
    const random = new Random(seed, 'controls');
    const ends: (() => void)[] = [];
    let controls: RunControls | undefined;
    const sent = (): void => {
      if (random.below(20) === 0 && controls !== undefined) ends.push(controls.begin(random.pick(actions)));
      if (random.below(5) === 0) ends.pop()?.();
    };
    const control = (given: RunControls): void => {
      controls = given;
    };
    const first = simulate(toySubject(), plan, { observer: { ...quiet, sent } as Observer, control });
    expect(
      first.resolved.some(({ forMs }) => forMs !== undefined),
      `seed ${seed}`,
    ).toBe(true);
    const saved = parseReplay(JSON.parse(JSON.stringify(replayOf('toy', plan, first))));
    const again = simulate(toySubject(), saved.plan);
    expect([again.steps, again.hash], `seed ${seed}`).toEqual([first.steps, first.hash]);
  }
});
