import { expect, it } from 'vitest';
import type { Answer } from '../polling/view.ts';
import { server as inRole } from '../testing.ts';
import { Staleness } from './staleness.ts';

const answer = (role: Answer['role'], position: number): Answer => ({
  node: role,
  role,
  position,
  epoch: 1,
  cluster: '7',
  instance: role,
  heldBack: null,
  receives: true,
});

/** The ages after one look a second, at which the primary and its standby had written and replayed so much. */
function ages(...looks: readonly (readonly [written: number, replayed: number])[]): readonly (number | undefined)[] {
  const staleness = new Staleness();
  return looks.map(([written, replayed], i) =>
    staleness.after([answer('primary', written), answer('standby', replayed)], 1000 * i).get('standby'),
  );
}

it('a standby that has everything is fresh, however long nobody writes', () => {
  expect(ages([5, 5], [5, 5], [5, 5])).toEqual([0, 0, 0]);
});

it('a standby that stands still gets older, once the primary has written, and is fresh when it has caught up', () => {
  expect(ages([5, 5], [5, 5], [6, 5], [7, 5], [8, 5], [8, 8])).toEqual([0, 0, 1000, 2000, 3000, 0]);
});

it('a standby that follows a busy primary at a distance is as old as what it has reached', () => {
  expect(ages([10, 10], [20, 18], [30, 28], [40, 38], [50, 48])).toEqual([0, 1000, 1000, 1000, 1000]);
});

it('without one primary, nobody knows', () => {
  const staleness = new Staleness();
  expect([staleness.after([answer('standby', 5)], 0).size, staleness.after([answer('primary', 5), answer('primary', 6)], 0).size]).toEqual([
    0, 0,
  ]);
});

it('the time in which a server was the primary does not count as its age', () => {
  const staleness = new Staleness();
  const look = (primary: string, standby: string, position: number, nowMs: number) =>
    staleness.after(
      [
        { ...inRole(primary, 'primary'), position },
        { ...inRole(standby, 'standby'), position: position - 1 },
      ],
      nowMs,
    );
  look('a', 'b', 10, 0);
  look('b', 'a', 20, 60_000);
  expect(look('a', 'b', 30, 61_000).get('b')).toBe(1000);
});
