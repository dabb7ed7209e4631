/** The runs of `lightcone simulate` that take seconds; the others are in verbs.test.ts. */
import { expect, it } from 'vitest';
import { rerunOf as again, runInProcess as lightcone } from '../testing.ts';

it('two-phase commit passes; a mutant of it is found, made small, and its run named', async () => {
  const passed = await lightcone('simulate 2pc --seeds 5 --faults kill,partition --nodes 3');
  expect([passed.code, passed.out]).toEqual([0, expect.stringMatching(/^PASS {4}no violation in 5 seeds/m)]);
  const first = await lightcone('simulate 2pc --mutant commit-on-missing-vote');
  expect([first.code, first.out]).toEqual([1, expect.stringMatching(/^VIOLATION {2}validity at seed \d+, step [\d,]+/m)]);
  expect(first.out).toMatch(/│.* vote tx=/);
  expect((await lightcone(again(first.out))).code).toBe(1);
  const listed = await lightcone('simulate 2pc --mutant list --json');
  expect((JSON.parse(listed.out) as { id: string }[]).map(({ id }) => id)).toContain('decision-not-persisted');
  const explored = await lightcone('simulate 2pc --explore --nodes 2');
  expect([explored.code, explored.out]).toEqual([0, expect.stringMatching(/^PASS +consistent, agreement/m)]);
});

it('exploring a correct Raft says which runs were all seen, and passes within those bounds', async () => {
  const { code, out } = await lightcone('simulate raft --explore --nodes 2 --until 5m');
  expect([code, out]).toEqual([0, expect.stringMatching(/^PASS +election-safety, .* hold in every run\nwithin the bounds marked PASS/m)]);
  expect(out).toMatch(/^ {2}PASS +2 nodes, at most 1 timer that fires, 1 crash, 1 lost message, 1 request;[^:]*:\n +all [\d,]+ states/m);
  const cut = await lightcone('simulate raft --explore --until 500ms');
  expect([cut.code, cut.out]).toEqual([3, expect.stringMatching(/^UNKNOWN /m)]);
});
