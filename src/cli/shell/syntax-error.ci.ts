import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';

/** A child process imports the files, because Vitest would compile them itself. */
const LOAD = `const { defaultExportOf } = await import(${JSON.stringify(new URL('user-module.ts', import.meta.url))});
await defaultExportOf(process.argv[1]).catch(({ code, message }) => console.log(code + ': ' + message));`;
const CONFLICT = '{\n<<<<<<< HEAD\n  nodes: 1,\n=======\n  nodes: 2,\n>>>>>>> other\n};\n';

it.each([
  [{ 'a.mjs': `export default ${CONFLICT}` }, 'a.mjs:2: there is a merge conflict: resolve it, and delete its markers'],
  [{ 'a.cjs': `module.exports = ${CONFLICT}` }, 'a.cjs:2: there is a merge conflict'],
  [{ 'a.ts': `export default ${CONFLICT}` }, 'a.ts:2: Merge conflict'],
  [{ 'a.mjs': "import './b.mjs';", 'b.mjs': '/*\n=======\n*/\nexport default { a: 1\nb: 2 };' }, "b.mjs:5: Unexpected identifier 'b'"],
  [{ 'a.mjs': "export default JSON.parse('');" }, 'Unexpected end of JSON input'],
])('a syntax error in the text of a definition has its file and line: %j', (files, message) => {
  const folder = mkdtempSync(join(tmpdir(), 'lc-syntax-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const [main = ''] = Object.keys(files);
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', LOAD, main], { cwd: folder, encoding: 'utf8' });
  expect(stdout, stderr).toContain(`LC_FILE: ${main} cannot be loaded: ${message}`);
});
