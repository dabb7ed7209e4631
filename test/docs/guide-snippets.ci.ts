/** Every TypeScript snippet of the manual compiles under --strict, alone or as a continuation of its page's earlier snippets. */
import { spawnSync } from 'node:child_process';
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';

/** One program in which each snippet is a block inside the previous one, on the same lines as in the guide. */
function programOf(guide: string): string {
  const imports = new Map<string, string>();
  const hoist = (statement: string, names: string, from: string): string => {
    const [, type = '', list] = /^(type )?\{([^}]*)\}$/.exec(names) ?? [];
    if (list === undefined) imports.set(names, statement);
    for (const name of list?.split(',').map((each) => each.trim()) ?? [])
      if (name !== '') imports.set(name.replace(/^type /, ''), `import ${type}{ ${name} } from ${from};`);
    return statement.replace(/[^\n]/g, '');
  };
  const parts = guide.split(/^ *```ts$([\s\S]*?)^ *```$/m);
  const blocks = parts.map((part, i) =>
    i % 2 === 0
      ? part.replace(/[^\n]/g, '')
      : `{${part
          .replace(/^ *import ([^;]+?) from ('[^']+');/gm, hoist)
          .replace(/^ *declare .*;/gm, (statement) => hoist(statement, statement, ''))
          .replace(/^ *export default /gm, 'void ')
          .replace(/^ *export /gm, '')}`,
  );
  return `${blocks.join('')}${'}'.repeat((parts.length - 1) / 2)}\n${[...imports.values()].join('\n')}\nexport {};\n`;
}

it('the snippets of the guides and the reference compile under --strict', () => {
  // api-reference.ci.ts compiles the examples of the API page.
  const pages = globSync('docs/{guides,reference}/*.md', { cwd: root }).filter((path) => !path.endsWith('/api.md'));
  mkdirSync(join(root, '.lightcone'), { recursive: true });
  const folder = mkdtempSync(join(root, '.lightcone', 'snippets-'));
  try {
    const programs = pages.map((path) => [path.replaceAll('/', '-'), programOf(readFileSync(join(root, path), 'utf8'))] as const);
    for (const [name, program] of programs) writeFileSync(join(folder, `${name}.ts`), program);
    expect(programs.filter(([, program]) => program.includes('lightcone/')).length).toBeGreaterThanOrEqual(10);
    const compilerOptions = {
      strict: true,
      noEmit: true,
      skipLibCheck: true,
      allowImportingTsExtensions: true,
      target: 'ES2023',
      module: 'NodeNext',
      types: ['node'],
    };
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
    const tsc = join(root, 'node_modules', 'typescript', 'bin', 'tsc');
    // The snippets see the declarations that users get. After the test command has built them, this does nothing.
    spawnSync(process.execPath, [tsc, '-b'], { cwd: root });
    const { status, stdout } = spawnSync(process.execPath, [tsc, '-p', '.'], { cwd: folder, encoding: 'utf8' });
    expect([stdout, status]).toEqual(['', 0]);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
