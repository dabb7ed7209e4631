import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { commandIn } from '../testing.ts';

const CONFLICT = '{\n<<<<<<< HEAD\n  nodes: 1,\n=======\n  nodes: 2,\n>>>>>>> other\n};\n';

it.each([
  [{ 'a.mjs': `export default ${CONFLICT}` }, 'a.mjs:2: there is a merge conflict: resolve it, and delete its markers'],
  [{ 'a.cjs': `module.exports = ${CONFLICT}` }, 'a.cjs:2: there is a merge conflict'],
  [{ 'a.ts': `export default ${CONFLICT}` }, 'a.ts:2: Merge conflict'],
  [{ 'a.mjs': "import './b.mjs';", 'b.mjs': '/*\n=======\n*/\nexport default { a: 1\nb: 2 };' }, "b.mjs:5: Unexpected identifier 'b'"],
  [{ 'a.mjs': "export default JSON.parse('');" }, 'Unexpected end of JSON input'],
])('a syntax error in the text of a definition has its file and line: %j', async (files, message) => {
  const folder = mkdtempSync(join(tmpdir(), 'lc-syntax-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const [main] = Object.keys(files);
  const { code, err } = await commandIn(folder).lightcone(`check ${main}`);
  expect([code, err]).toEqual([2, expect.stringContaining(`LC_FILE: ${main} cannot be loaded: ${message}`)]);
});
