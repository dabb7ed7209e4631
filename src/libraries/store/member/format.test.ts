/** A folder and a backup in format 1. They must open in every later release: never write them anew. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { readBackup } from './index.ts';
import { ListMachine, TestCluster, write } from './testing.ts';

const saved = join(import.meta.dirname, '../../../../test/released/store-member-1');
const items = Array.from({ length: 24 }, (_, i) => `item ${i}`);

test('a folder of format 1 opens with its snapshot, its later entries and its members', async () => {
  const cluster = await TestCluster.plan(1);
  onTestFinished(() => cluster.close());
  cpSync(join(saved, 'member'), cluster.dir(1), { recursive: true });
  const { member } = await cluster.start(1);
  expect(await cluster.read(1)).toEqual(items);
  expect(member.clusterId).toBe(0xc1n);
  expect(member.members).toMatchObject([
    { id: 1, name: 'm1', learner: false },
    { id: 3, name: '', peerUrl: 'http://127.0.0.1:1', learner: true },
  ]);
  expect(await write(member, 'next')).toBe(25);
});

test('a backup of format 1 opens', async () => {
  const machine = new ListMachine();
  await readBackup(join(saved, 'backup'), machine);
  expect(machine.items).toEqual(items);
});
