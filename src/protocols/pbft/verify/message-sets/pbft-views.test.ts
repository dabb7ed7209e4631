import { describe, expect, test } from 'vitest';
import { byLevel } from '../../../../../test/support/level.ts';
import { explore } from '../../../../simulator/index.ts';
import { pbftMutantNamed } from '../mutants/pbft-mutants.ts';
import { pbftViews } from '../pbft-world.ts';

type Case = readonly [mutant: string, liar: number, property: string];

/** All states of the unbroken protocol are looked at in pbft-completeness.test.ts. */
describe('the views of PBFT, four replicas, one of them Byzantine, two views', () => {
  test.each<Case>([
    ['prepare-quorum-short', 1, 'prepares one a view'],
    ['second-proposal-accepted', 1, 'says once'],
    ['votes-unchecked', 1, 'prepares one a view'],
    ['one-claim-believed', 1, 'agreement'],
    ['accepted-not-persisted', 1, 'says once'],
    ['view-forgotten', 1, 'leaves for good'],
    ...byLevel<readonly Case[]>({
      test: [],
      all: [
        ['any-primary', 2, 'prepares one a view'],
        ['requests-unchecked', 1, 'executes what clients ask'],
        ['new-view-forgotten', 1, 'says once'],
        ['any-proof', 1, 'prepares one a view'],
      ],
    }),
  ])('%s breaks it where n%i lies: %s', (id, liar, property) => {
    const { violations } = explore(pbftViews({ liar, views: 2, claims: false }, pbftMutantNamed(id)?.pbft), {
      bounds: { states: 150_000 },
    });
    expect(violations[0]?.property).toBe(property);
    expect(violations[0]?.path.length).toBeLessThanOrEqual(16);
  });
});
