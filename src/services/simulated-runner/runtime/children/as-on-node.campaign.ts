import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, expect, it } from 'vitest';
import { CHILDREN, childCases } from '../../testing/child-cases.ts';
import { writeService } from '../../testing/scripts.ts';
import { answersOf, createFolder } from '../../testing.ts';

afterAll(createFolder());

it.each(Object.entries(childCases))('as on Node.js: %s', async (_, body) => {
  const real = writeService(`${CHILDREN} ${body};\nconsole.log(JSON.stringify(logged));`);
  const env = { PATH: `${dirname(process.execPath)}:/bin` };
  const { stdout } = await promisify(execFile)(process.execPath, [fileURLToPath(real)], { env, timeout: 60_000 });
  const expected = JSON.parse(stdout);
  expect(expected).not.toEqual([]);
  for (const seed of [1, 2, 3]) expect(await answersOf(CHILDREN, `${body};\nreturn logged;`, { seed })).toEqual([expected]);
});
