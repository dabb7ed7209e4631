/** What a machine with a suspended folder decides and tells. */
import { expect, it } from 'vitest';
import { bareProfile, findSuspension, noAnswer, type StoreProfile } from '../member/index.ts';
import type { Answers } from './answers.ts';
import { StoppedFolder } from './stopped-folder.ts';

const [peerUrl, otherUrl] = ['http://a:2380', 'http://b:2380'];
const own = { ...bareProfile('1', [peerUrl]), restores: [] };
const restoredFrom = (from: string) => ({ ...bareProfile('2', [otherUrl]), isServing: true, restores: [{ from, revision: 100 }] });
const silence: Answers = [[otherUrl, noAnswer('does not answer')]];

function answersOf(store: StoreProfile): Answers {
  const folder = { peerUrl: otherUrl, store, stoppedFor: null };
  return [
    [
      otherUrl,
      { type: 'member', peerUrl: otherUrl, clusterId: store.id, id: 1, members: [], hasQuorum: store.isServing, founding: null, folder },
    ],
  ];
}

it('a folder does not give way to a successor that its own unchanged command may have restored by accident', () => {
  const by = restoredFrom('1');
  const decide = (hasStandingRestore: boolean) =>
    new StoppedFolder(own, { peerUrl, hasStandingRestore }).decideOnReplacement(answersOf(by), { reason: 'successor', by });
  expect(decide(false)).toMatchObject({ action: 'replace' });
  expect(decide(true)).toContain('--abandon 2 to go on with store 1');
});

it('a member that has stopped in doubt stops its peers while it sees the rival, and resumes only when the rival is shown to be gone', () => {
  const suspension = { reason: 'later-restore', by: restoredFrom('') } as const;
  const folder = new StoppedFolder(own, { peerUrl });
  expect(folder.decideOnReplacement(answersOf(suspension.by), suspension)).toContain('does not serve');
  expect(findSuspension(own, folder.answer('waits', suspension))).toEqual(suspension);
  expect(folder.decideOnReplacement(silence, suspension)).toContain('does not serve');
  expect(findSuspension(own, folder.answer('waits', suspension))).toBeUndefined();
  expect(folder.decideOnReplacement(answersOf(own), suspension)).toEqual({ action: 'resume' });
});

it('a restored store resumes when the addresses of its rival hold its ancestor', () => {
  const folder = new StoppedFolder({ ...restoredFrom('1'), memberUrls: [peerUrl] }, { peerUrl });
  const suspension = { reason: 'outnumbered', by: bareProfile('3', [peerUrl, otherUrl]) } as const;
  expect(folder.decideOnReplacement(answersOf({ ...own, id: '4' }), suspension)).toContain('does not serve');
  expect(folder.decideOnReplacement(answersOf(own), suspension)).toEqual({ action: 'resume' });
});

it('a machine that was down resumes when its store tells that the successor was abandoned', () => {
  const answers = answersOf({ ...own, abandoned: ['2'] });
  expect(new StoppedFolder(own, { peerUrl }).decideOnReplacement(answers, { reason: 'successor', by: restoredFrom('1') })).toEqual({
    action: 'resume',
  });
});
