import { expect, it } from 'vitest';
import { formatHar } from '../../src/services/recording/index.ts';
import { answerOf, entryOf, requestOf } from '../../src/services/recording/testing.ts';
import { programIn, shop, writeProject } from './projects.ts';

function namesWith(line: string): readonly string[] | undefined {
  const har = formatHar({ entries: [entryOf(requestOf(line), answerOf({}), { name: 'buy' })], notTested: [] });
  return programIn(writeProject({ 'server.cjs': '', 'schema.sql': '', 'program.recording.har': har }), shop).recording?.program?.names;
}

it("a request cannot be renamed to an operation of the definition, and a name from the request's route gets a number", () => {
  expect(() => namesWith('POST /orders')).toThrow('has the name "buy", and so has `operations` in program.mjs: rename');
  expect(namesWith('POST /buy')).toEqual(['buy2']);
});
