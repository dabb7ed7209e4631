/**
 * `npm run soak -- gossip`: a hundred members on this machine lose one message in twenty, and one of them, a process of its
 * own, stands still for three seconds again and again. No member may be taken for dead, until that one is killed.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { root } from '../modules.ts';
import { allKnowAll, closeGroup, startGroup, until } from './gossip-group.ts';

const MEMBERS = 100;
const LOSS_PERCENT = 5;
const PAUSE_MS = 3000;
const BETWEEN_PAUSES_MS = 20_000;

export async function soakGossip(forMs: number): Promise<number> {
  const heard = { alive: 0, suspect: 0, dead: 0, left: 0 };
  const group = await startGroup(new Array(MEMBERS - 1).fill(0), { lossPercent: LOSS_PERCENT, onChange: ({ status }) => heard[status]++ });
  const program = `(await import(process.argv[1])).Membership.join({ seeds: [process.argv[2]], lossPercent: ${LOSS_PERCENT} })`;
  const slow = spawn(
    process.execPath,
    ['--input-type=module', '-e', program, join(root, 'src/libraries/membership/index.ts'), group[0].address],
    {
      stdio: 'ignore',
    },
  );
  try {
    await allKnowAll(group, MEMBERS);
    let pauses = 0;
    for (const endMs = performance.now() + forMs; performance.now() < endMs; pauses++) {
      slow.kill('SIGSTOP');
      await sleep(PAUSE_MS);
      slow.kill('SIGCONT');
      await sleep(BETWEEN_PAUSES_MS);
    }
    const { suspect, dead } = heard;
    console.log(
      `${MEMBERS} members, ${LOSS_PERCENT} % of the messages lost, ${pauses} pauses of ${PAUSE_MS / 1000} s in ${forMs / 1000} s.`,
    );
    console.log(`Members heard ${suspect} times of a suspicion, and ${dead} times of a false death.`);
    slow.kill('SIGKILL');
    await until('all know of a real death', () => group.every(({ members }) => members.length < MEMBERS));
    console.log('A real death became known to all.');
    return dead === 0 ? 0 : 1;
  } finally {
    slow.kill('SIGKILL');
    await closeGroup(group);
  }
}
