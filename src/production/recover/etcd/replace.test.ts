import { expect, it } from 'vitest';
import type { StepContext } from '../step.ts';
import type { Member } from './member.ts';
import { promoteStep } from './replace.ts';

/** A learner and a leader that have applied the same log. The leader's database is at revision 7. */
function promotion(learnerRevision: number, before: object = {}) {
  const listed = { ID: '2', name: 'b', clientURLs: ['http://b:2379'], peerURLs: ['http://b:2380'], isLearner: true };
  const memberAt = (node: string, revision: number) =>
    ({
      node,
      forgetLogin() {},
      members: async () => [listed],
      header: async () => ({ revision }),
      hash: async () => ({ hash: revision, compactRevision: 0 }),
      async call(path: string) {
        if (path === 'cluster/member/promote') listed.isLearner = false;
        return { raftAppliedIndex: '20', header: { revision: String(revision) } };
      },
    }) as unknown as Member;
  const [winner, member] = [memberAt('a:2379', 7), memberAt('b:2379', learnerRevision)];
  const context = {
    recall: () => ({ ...listed, isLearner: false, ...before }),
    say() {},
    async until(_: string, check: () => Promise<true | string>) {
      while ((await check()) !== true);
    },
  } as unknown as StepContext;
  const look = () => Promise.reject(new Error('not needed'));
  const step = promoteStep({ member, winner, leader: async () => winner, look, isHead: true, sharesLog: false, hasCopy: false });
  return { listed, ended: step.run(context) };
}

it('a learner with the revision of the leader is promoted', async () => {
  const { listed, ended } = promotion(7);
  await ended;
  expect(listed.isLearner).toBe(false);
});

it('a learner that got another revision from the same log is refused before it gets a vote', async () => {
  const { listed, ended } = promotion(6);
  await expect(ended).rejects.toThrow('b:2379 gets no vote, because the same log gives it revision 6, and a:2379 7');
  expect(listed.isLearner).toBe(true);
});

it.each([
  ['--name', { name: 'old' }],
  ['--advertise-client-urls', { clientURLs: ['http://old:2379'] }],
])('a member that comes back with another %s gets no vote', async (flag, before) => {
  const { listed, ended } = promotion(7, before);
  await expect(ended).rejects.toThrow(`b:2379 came back with ${flag}`);
  expect(listed.isLearner).toBe(true);
});
