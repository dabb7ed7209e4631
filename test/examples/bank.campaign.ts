/** examples/bank: tellers that are killed in the middle of transfers. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { about, type BankEvent, bank } from '../../examples/bank/bank.ts';
import { openEventStore } from '../../src/libraries/event-store/index.ts';
import { root } from '../../tools/modules.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-bank-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const accounts = ['ann', 'ben', 'cem', 'dora'];

/** Runs three tellers until each has made some transfers, kills them, and returns what they were told had happened. */
async function killedTellers(file: string): Promise<number[]> {
  const acknowledged: number[] = [];
  const tellers = [1, 2, 3].map(() => {
    const teller = spawn(process.execPath, [join(root, 'test', 'examples', 'bank-teller.ts'), file, ...accounts], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    let text = '';
    const busy = new Promise<void>((resolve, reject) => {
      teller.stdout.on('data', (piece: Buffer) => {
        text += piece;
        if (text.split('\n').length > 30) resolve();
      });
      teller.on('exit', () => reject(new Error('a teller ended by itself')));
    });
    const closed = once(teller, 'close').then(() => acknowledged.push(...text.split('\n').slice(0, -1).map(Number)));
    return { teller, busy, closed };
  });
  await Promise.all(tellers.map(({ busy }) => busy));
  for (const { teller } of tellers) teller.kill('SIGKILL');
  await Promise.all(tellers.map(({ closed }) => closed));
  return acknowledged;
}

it('no money is made or lost, and no transfer forgotten, when tellers are killed in the middle of them', { timeout: 180_000 }, async () => {
  const file = join(folder, 'killed.db');
  const store = openEventStore<BankEvent>(file);
  for (const account of accounts) {
    await store.handle(bank, { do: 'open', account }, 'bank', { reads: about([account]) });
    await store.handle(bank, { do: 'deposit', account, amount: 10_000 }, 'bank', { reads: about([account]) });
  }
  for (let round = 0; round < 3; round++) {
    const acknowledged = await killedTellers(file);
    const kept = new Set<number>();
    const balances = bank.initial();
    for await (const event of store.read()) {
      kept.add(event.position);
      bank.evolve(balances, event);
      expect(Math.min(...Object.values(balances))).toBeGreaterThanOrEqual(0);
    }
    expect(Object.values(balances).reduce((sum, balance) => sum + balance, 0)).toBe(40_000);
    expect(acknowledged.filter((position) => !kept.has(position))).toEqual([]);
  }
  await store.close();
});
