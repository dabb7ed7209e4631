import { describe, expect, test } from 'vitest';
import { explore, exploreProtocol } from '../../../../simulator/index.ts';
import { NULL_DIGEST, Pbft } from '../../index.ts';
import { pbftMutantNamed } from '../mutants/pbft-mutants.ts';
import { pbftViews, pbftWorld } from '../pbft-world.ts';

describe('PBFT, four replicas', () => {
  test.each([
    ['commit-quorum-weak', 1, 'agreement'],
    ['prepares-count-twice', 2, 'prepares one a view'],
    ['commits-count-twice', 1, 'agreement'],
    ['new-view-ignores-prepared', 1, 'agreement'],
    ['null-too-early', 1, 'agreement'],
    ['forgets-prepared', 1, 'agreement'],
    ['digest-unchecked', 1, 'agreement'],
    ['new-view-unchecked', 2, 'agreement'],
    ['new-view-unsigned', 2, 'agreement'],
    ['view-change-unsigned', 1, 'agreement'],
    ['new-view-takes-oldest', 1, 'agreement'],
    ['new-view-unsupported', 1, 'agreement'],
    ['new-view-quorum-weak', 1, 'agreement'],
    ['accepted-forgotten', 1, 'says once'],
    ['view-change-not-persisted', 1, 'leaves for good'],
  ])('%s breaks its views where n%i lies: %s', (id, liar, property) => {
    const { violations } = explore(pbftViews({ liar, views: 2, claims: false }, pbftMutantNamed(id)?.pbft), {
      bounds: { states: 150_000 },
    });
    expect(violations[0]?.property).toBe(property);
    expect(violations[0]?.path.length).toBeLessThanOrEqual(16);
  });

  test('a view change that keeps quiet about a prepared null request breaks it', () => {
    class KeepsNullQuiet extends Pbft {
      protected override reportsPrepared() {
        return super.reportsPrepared().filter(({ digest }) => digest !== NULL_DIGEST);
      }
    }
    expect(explore(pbftViews({ liar: 1, views: 2, claims: false }, KeepsNullQuiet)).violations[0]?.property).toBe('agreement');
  });

  test('replicas that never commit are a violation without a story, not something unknown', () => {
    class NeverCommits extends Pbft {
      protected override isCommitted(): boolean {
        return false;
      }
    }
    const { verdict, violation, missed } = exploreProtocol({ ...pbftWorld(4, NeverCommits), seed: 1 });
    expect([verdict, violation, missed]).toEqual(['violation', null, ['all execute']]);
  });
});
