/** A process whose lock was taken while it was frozen. Removing the lock file and taking it again is what its successor does. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { type CampaignPlan, CampaignState, lockCampaign } from '../../src/clusters/suites/index.ts';
import { MemberFolder } from '../../src/libraries/store/member/index.ts';
import { lockFolder, recoveriesIn } from '../../src/production/recover/index.ts';
import { ownFolder } from '../support/command-line.ts';

const folder = ownFolder('thawed');
const TAKEN = 'taken over by another process';

it("a member's open segment and unfinished files are out of its reach once another has the folder", async () => {
  const dir = `${folder}/member`;
  const segment = `${dir}/log/0000000001.log`;
  mkdirSync(`${dir}/log`, { recursive: true });
  writeFileSync(segment, 'acknowledged');
  const old = await MemberFolder.take(dir);
  const [open, unfinished] = [await old.files.open(segment, 'update'), await old.files.open(`${segment}.tmp`, 'create')];
  const lock = readFileSync(`${dir}/member.lock`);
  rmSync(`${dir}/member.lock`);
  const next = await MemberFolder.take(dir);
  onTestFinished(async () => void [await open.close(), await unfinished.close(), old.release(), next.release()]);
  expect(readFileSync(`${dir}/member.lock`)).not.toEqual(lock);
  await expect(open.write(Buffer.from('late'), 0)).rejects.toThrow(TAKEN);
  await expect(open.sync()).rejects.toThrow(TAKEN);
  await expect(old.files.rename(`${segment}.tmp`, segment)).rejects.toThrow(TAKEN);
  await expect(old.files.remove(segment)).rejects.toThrow(TAKEN);
  expect([readFileSync(segment, 'utf8'), await next.files.list(`${dir}/log`)]).toEqual(['acknowledged', ['0000000001.log']]);
});

it('a recovery neither records nor saves anything after it has lost its folder', async () => {
  const root = `${folder}/recovery`;
  const lock = await lockFolder(root);
  onTestFinished(() => lock.release());
  const { journal, files } = recoveriesIn(root).current;
  journal.append({ type: 'done', step: 'first' });
  writeFileSync(`${root}/recovery.lock`, 'of the successor');
  expect(() => journal.append({ type: 'done', step: 'second' })).toThrow(TAKEN);
  await expect(files.writeText('saved', 'late')).rejects.toThrow(TAKEN);
  expect(readFileSync(`${root}/1/journal.jsonl`, 'utf8')).not.toContain('second');
});

it('a campaign records nothing after it has lost its folder', () => {
  const state = CampaignState.begin(`${folder}/campaign`, { runs: 1 } as CampaignPlan);
  onTestFinished(lockCampaign(state.folder));
  state.extendTo(2);
  writeFileSync(`${state.folder}/campaign.lock`, 'of the successor');
  expect(() => state.extendTo(3)).toThrow(TAKEN);
});
