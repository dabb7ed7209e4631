/** Each program runs to its own end, on real Node.js and as a child process in the simulator. */
import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, expect, it } from 'vitest';
import { writeService } from '../../testing/scripts.ts';
import { THREADS, threadCases } from '../../testing/thread-cases.ts';
import { answersOf, createFolder } from '../../testing.ts';

afterAll(createFolder());

const IMPORTS = "import { execFile } from 'node:child_process'; import { promisify } from 'node:util';";

it.each(Object.entries(threadCases))('as on Node.js: %s', async (_, source) => {
  const path = fileURLToPath(writeService(THREADS + source));
  const { stdout } = await promisify(execFile)(process.execPath, [path], { env: {} });
  const body = `return (await promisify(execFile)(process.execPath, [${JSON.stringify(path)}])).stdout;`;
  for (const seed of [1, 2, 3]) expect(await answersOf(IMPORTS, body, { seed })).toEqual([stdout]);
});
