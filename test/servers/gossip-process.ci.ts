import { expect, it, onTestFinished } from 'vitest';
import { Membership } from '../../src/libraries/membership/index.ts';
import { begin, ownFolder } from '../support/command-line.ts';

const folder = ownFolder('gossip');
const PATIENCE = { timeout: 120_000 };

it('a member that a service manager stops leaves its group', async () => {
  const heard: string[] = [];
  const first = await Membership.join({ onChange: ({ status }) => heard.push(status) });
  onTestFinished(() => first.close());
  const { child, ended } = begin(folder, ['gossip', 'join', first.address]);
  await expect.poll(() => heard, PATIENCE).toContain('alive');
  child.kill('SIGTERM');
  expect((await ended).code).toBe(0);
  await expect.poll(() => heard, PATIENCE).toContain('left');
});
