/** A program with many operations has its comparison before the first run without faults. */
import assert from 'node:assert/strict';
import { afterAll, expect, it } from 'vitest';
import type { OperationContext } from '../../definition/index.ts';
import { serving, writeService } from '../testing/scripts.ts';
import { createFolder, folder } from '../testing.ts';
import { type ProgramSearch, searchProgram } from './search.ts';
import { searchedProgram } from './searched-program.ts';

afterAll(createFolder());

const read = ({ url }: OperationContext) => fetch(url);
const READERS = Object.fromEntries(Array.from({ length: 8 }, (_, index) => [`read${index}`, read]));
const CRASH = "setImmediate(() => { throw new Error('broken'); }); await new Promise(() => {});";

function search(handler: string, last: (context: OperationContext) => unknown, more: object = {}, asked: Partial<ProgramSearch> = {}) {
  const definition = {
    services: { api: { entry: writeService(serving(handler)) } },
    operations: { ...READERS, last },
    faults: [],
    ...more,
  };
  return searchProgram(searchedProgram(definition, 'test', folder), { firstSeed: 1, seeds: 1, ...asked });
}

it('no run calls `prepare` before that of the first experiment', async () => {
  let calls = 0;
  const { verdict } = await search('', read, { prepare: () => void calls++ }, { onProgress: () => false });
  expect([calls, verdict]).toEqual([1, 'unknown']);
});

it('a service that fails every request gets the diagnosis of the first run', async () => {
  const judged = await search('response.statusCode = 500;', read);
  expect(judged).toMatchObject({ verdict: 'unknown', result: { runs: 1 }, reason: expect.stringContaining('ended with HTTP_500') });
});

it.each([true, false])('a crash of one operation is a finding (keepGoing: %s)', async (keepGoing) => {
  const handler = `if (request.url === '/1') { await new Promise((resolve) => setTimeout(resolve, 500)); ${CRASH} }`;
  const { findings } = await search(handler, ({ url, id }) => fetch(`${url}/${id}`), {}, { keepGoing });
  expect(findings.map(({ kind }) => kind)).toEqual(['crash']);
});

it('a failed assertion in a seed is confirmed after the comparison', async () => {
  const judged = await search('', async (context) => assert.ok((await read(context)).ok && context.round === 1));
  expect([judged.findings.map(({ origin }) => origin), judged.unconfirmed]).toEqual([['seed'], []]);
});

it('a variable of the definition that only the first experiments saw unchanged still makes a finding unconfirmed', async () => {
  let firstState: unknown;
  const judged = await search(
    '',
    async (context) => {
      await read(context);
      firstState ??= context.state;
      assert.ok(firstState === context.state);
    },
    { state: () => ({}) },
  );
  expect(judged).toMatchObject({ verdict: 'unknown', reason: expect.stringContaining('move it into `state`') });
});
