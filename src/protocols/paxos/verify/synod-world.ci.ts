import { describe, expect, test } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { explore, WorldModel } from '../../../simulator/index.ts';
import { Synod } from '../index.ts';
import { synodWorld } from './synod-world.ts';

class Forgetful extends Synod {
  protected override mayPromise(): boolean {
    return true;
  }
  override ignores(): boolean {
    return false;
  }
}
class AcceptsBelow extends Synod {
  protected override mayAccept(): boolean {
    return true;
  }
  override ignores(): boolean {
    return false;
  }
}
class OwnValue extends Synod {
  protected override selectValue(_promises: unknown, own: string): string {
    return own;
  }
}
class LowestBallot extends Synod {
  protected override selectValue(promises: readonly { readonly ballot: number; readonly value: string }[], own: string): string {
    const told = promises.filter(({ ballot }) => ballot > 0).sort((a, b) => a.ballot - b.ballot);
    return told[0]?.value ?? own;
  }
}
class SmallQuorum extends Synod {
  protected override quorum(): number {
    return super.quorum() - 1;
  }
}

/** With two ballots for each: the campaign. */
describe('single-decree Paxos, every state of it', () => {
  test('two proposers of one ballot each: the same verdict with and without what receivers ignore, in fewer states', () => {
    const world = synodWorld(2, 1, 3);
    const reduced = explore(new WorldModel(world));
    const { ignores: _, ...plain } = world;
    const full = explore(new WorldModel(plain));
    expect([reduced.verdict, full.verdict]).toEqual(['pass', 'pass']);
    expect([reduced.truncated, reduced.unique]).toEqual([null, 3_870]);
    expect(full.unique).toBeGreaterThan(5 * reduced.unique);
  });

  test.each<readonly [string, typeof Synod, number]>([
    ['a promise that is forgotten', Forgetful, 1],
    ['acceptance below a promise', AcceptsBelow, 1],
    ['a proposer that keeps its own value', OwnValue, 1],
    ...byLevel({ test: [], all: [['the value of the lowest ballot', LowestBallot, 2] as const] }),
    ['quorums that do not meet', SmallQuorum, 1],
  ])('%s breaks it', (_what, node, ballots) => {
    const { violations } = explore(new WorldModel(synodWorld(2, ballots, 3, node)), { bounds: { states: 400_000 } });
    expect(violations[0]?.property).toMatch(/agreement|chosen-once/);
  });
});
