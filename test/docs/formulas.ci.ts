/** The pages of `docs/formulas` and the page on quorums: their code returns what they show. */
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';

const folder = join(root, 'docs/formulas');
const formulas = readdirSync(folder).filter((file) => file !== 'README.md');
const pages = [...formulas.map((file) => join(folder, file)), join(root, 'docs/reference/quorums.md')];

/** One block of code; each line with a comment behind it is compared with the comment. */
function checked(page: string): string {
  const blocks = [...readFileSync(page, 'utf8').matchAll(/```ts\n(.*?)```/gs)].map(([, block = '']) => block).join('');
  const code = blocks
    .replaceAll(/^import (\{.*\}) from ('lightcone.*');$/gm, 'const $1 = await import($2);')
    .replaceAll(/^(.+); \/\/ (.+)$/gm, 'deepEqual($1, $2); shown++;');
  return `{ let shown = 0;\n${code}\nconsole.log(shown); }`;
}

it('each page shows what its code returns', () => {
  const program = `
    import { deepEqual } from 'node:assert/strict';
    ${pages.map(checked).join('\n')}`;
  const printed = execFileSync(process.execPath, ['--input-type=module', '--eval', program], { cwd: root, encoding: 'utf8' });
  expect(printed.trim().split('\n').map(Number)).toEqual(pages.map(() => expect.toSatisfy((shown) => shown > 0)));
});

it('the index names every page', () => {
  const links = [...readFileSync(join(folder, 'README.md'), 'utf8').matchAll(/\]\(([\w-]+\.md)\)/g)].map(([, link]) => link);
  expect(links.sort()).toEqual(formulas.sort());
});
