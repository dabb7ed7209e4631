/**
 * A recovery of Redis that release 0343bf1b left interrupted after its save. The test puts live servers into the recorded state, and
 * replaces the recorded ports, ids and positions with theirs. The saved files keep their bytes, so that their checksums hold.
 */
import { appendFileSync, cpSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { FENCE_REPLICAS } from '../../src/monitor/index.ts';
import { savedRecoveryIn } from '../../src/recovery/index.ts';
import { redisProgram } from '../../tools/drills/table/redis-servers.ts';
import { nodeOf, redisPair } from '../support/split-redis.ts';

async function interruptedPair() {
  const pair = await redisPair();
  const { loser, winner, folder, own, other } = pair;
  await pair.fork();
  await Promise.all([own.set('lost', 1), other.set('kept', 1)]);
  await loser.call(`CONFIG SET min-replicas-to-write ${FENCE_REPLICAS}`);
  const [ofLoser, ofWinner] = [await loser.info(), await winner.info()];
  cpSync(new URL('../released/recovery-1/redis-after-save', import.meta.url), folder, { recursive: true });
  const path = join(folder, 'journal.jsonl');
  const journal = readFileSync(path, 'utf8');
  const [first, second] = JSON.parse(journal.split('\n')[0] as string).plan.sides;
  const fork = first.forks[second.node];
  const live = new Map([
    [first.node.split(':')[1], loser.port],
    [second.node.split(':')[1], winner.port],
    [first.history, ofLoser.run_id],
    [second.history, ofWinner.run_id],
    [fork.history, ofLoser.master_replid],
    [String(first.position), ofLoser.master_repl_offset],
    [String(second.position), ofWinner.master_repl_offset],
    [String(fork.position), Number(ofWinner.second_repl_offset) - 1],
  ] as [string, unknown][]);
  writeFileSync(
    path,
    journal.replace(/(?<=[:+"])\w+(?=[,}"/ ])/g, (word) => String(live.get(word) ?? word)),
  );
  renameSync(join(folder, `saved/${first.node.replace(':', '+')}`), join(folder, `saved/127.0.0.1+${loser.port}`));
  return { ...pair, journal: path, copies: () => savedRecoveryIn(folder).journal.copies.map(({ copy }) => copy.path) };
}

describe.skipIf(redisProgram === null)('a Redis recovery of release 0343bf1b (needs redis-server)', { timeout: 120_000 }, () => {
  it('is saved again with a verified copy while the loser has its data, and can then be reapplied', async () => {
    const { loser, other, recover, reapply, copies } = await interruptedPair();
    const { code, out, err } = await recover('--apply');
    expect(code, out + err).toBe(0);
    expect(copies()).toEqual([`saved/127.0.0.1+${loser.port}-2/dump.rdb`]);
    expect((await reapply('--apply')).out).toContain('1 transaction put back');
    expect(await other.mget('lost', 'kept')).toEqual(['1', '1']);
  });

  it('has its old copy verified and recorded if the resync has happened', async () => {
    const { loser, winner, journal, recover, copies } = await interruptedPair();
    const step = `resync ${nodeOf(loser)}`;
    for (const record of [
      { type: 'begin', step, title: step, undo: 'irreversible' },
      { type: 'fact', key: `resync of ${nodeOf(loser)}`, value: true },
    ])
      appendFileSync(journal, `${JSON.stringify({ at: new Date().toISOString(), ...record })}\n`);
    await loser.call(`REPLICAOF 127.0.0.1 ${winner.port}`);
    const { code, out, err } = await recover('--apply');
    expect(code, out + err).toBe(0);
    expect(copies()).toEqual([`saved/127.0.0.1+${loser.port}/dump.rdb`]);
  });
});
