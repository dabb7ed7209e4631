/** `atLeastOnce` in a seed and in the comparison. redelivery.campaign.ts has more clients, and the styles of real handlers. */
import { afterAll, expect, it } from 'vitest';
import type { OperationContext } from '../../../definition/index.ts';
import { runWithRedeliveries } from '../../testing/redelivery.ts';
import { serving, writeService } from '../../testing/scripts.ts';
import { createFolder, folder } from '../../testing.ts';
import { compareWithSerialRuns } from '../comparison/compare.ts';
import { searchedProgram } from '../searched-program.ts';

afterAll(createFolder());

it('a seed repeats the bytes of each request at its moment, without running the operation again', async () => {
  let callCount = 0;
  const call = async ({ url }: OperationContext): Promise<Response> => {
    callCount++;
    const form = new FormData();
    form.set('file', new Blob([Uint8Array.of(0, 255, 13, 10)]));
    await fetch(`${url}/first`, { method: 'POST', body: form, headers: { signature: crypto.randomUUID() } });
    return fetch(`${url}/second`, { method: 'PUT', body: 'text' });
  };
  const redeliveries = [
    { request: 0, when: 'at-end', instance: 1 },
    { request: 1, when: 'after-response', instance: 0 },
  ] as const;
  const { received, answers, run } = await runWithRedeliveries(call, redeliveries, {
    handle: 'return String(globalThis.n = (globalThis.n ?? 0) + 1);',
  });
  const [first, second, secondAgain, firstAgain] = received;
  expect(received.map(({ url }) => url)).toEqual(['/first', '/second', '/second', '/first']);
  expect(secondAgain).toEqual(second);
  expect(firstAgain?.whole).toBe(first?.whole);
  expect(firstAgain?.instance).not.toBe(first?.instance);
  expect({ callCount, answers, count: run.coverage.get('call redelivered') }).toEqual({ callCount: 1, answers: [2], count: 2 });
});

it('the comparison finds an old event that overwrites a newer one, also beside a `check`, and lists the log of deliveries for review', async () => {
  const entry = writeService(`
    const db = new (await import('node:sqlite')).DatabaseSync(process.env.DATA_DIR + '/billing.db');
    db.exec('CREATE TABLE IF NOT EXISTS accounts (id INT PRIMARY KEY, plan TEXT); CREATE TABLE IF NOT EXISTS webhook_log (path TEXT)');
    ${serving(`
      db.prepare('INSERT INTO webhook_log VALUES (?)').run(request.url);
      db.prepare('INSERT OR REPLACE INTO accounts VALUES (1, ?)').run(request.url.slice(1));`)}`);
  const upgrade = async ({ url }: OperationContext): Promise<void> => {
    for (const plan of ['free', 'pro']) await fetch(`${url}/${plan}`, { method: 'POST' });
  };
  const definition = { services: { api: { entry } }, operations: { upgrade }, atLeastOnce: ['upgrade'], check: () => true };
  const request = { nodes: 1, faults: [], keepGoing: true };
  const { findings, review, coverage } = await compareWithSerialRuns(searchedProgram(definition, 'test', folder), request);
  expect(findings.map(({ name, summary, details }) => [name, summary, details.at(-3)])).toEqual([
    [
      'redelivery:upgrade:accounts',
      'delivered once: accounts has plan = pro; delivered again: plan = free',
      'Request 1 of the 2 of upgrade comes again on the same instance, after request 2.',
    ],
  ]);
  expect(review).toMatchObject([{ name: 'redelivery:upgrade:webhook_log:delivery-record' }]);
  expect(coverage).toMatchObject({ redeliveries: { done: 1, total: 1 }, pairs: { total: 0 } });
});
