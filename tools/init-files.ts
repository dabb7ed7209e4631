/** Writes src/cli/init/init-files.ts, the files of `lightcone init`, from examples: what is tested is what is written. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './modules.ts';

/** Where each file of the example goes in a user's project. */
export const initFiles: { readonly [example: string]: string } = {
  'service.mjs': 'lightcone/service.mjs',
  'my-system.ts': 'lightcone/my-system.ts',
  'my-system.test.ts': 'lightcone/my-system.test.ts',
  'follower-cut-off.yaml': 'lightcone/follower-cut-off.yaml',
  'nightly.yml': '.github/workflows/lightcone.yml',
};

/** The same for `lightcone init program`: modules that are modules in every project. */
export const programFiles: { readonly [example: string]: string } = {
  'settings.mjs': 'lightcone/settings.mjs',
  'program.mjs': 'lightcone/program.mjs',
  'program.test.mjs': 'lightcone/program.test.mjs',
};

/** The same for `lightcone init protocol`. */
export const protocolFiles: { readonly [example: string]: string } = {
  'my-protocol.ts': 'lightcone/my-protocol.ts',
  'my-protocol.test.ts': 'lightcone/my-protocol.test.ts',
};

/** npm makes CommonJS projects: in this folder `import` works all the same. In the checkout it would hide the package from its examples. */
const added = { 'lightcone/package.json': ['{ "private": true, "type": "module" }'] };

/** In a project the files lie in a folder of their own. */
export const placed = (text: string): string =>
  text
    .replace(/(check |module )\.\/my-system\.ts/g, '$1./lightcone/my-system.ts')
    .replace('simulate ./program.mjs', 'simulate ./lightcone/program.mjs')
    .replace('simulate ./my-protocol.ts', 'simulate ./lightcone/my-protocol.ts')
    .replaceAll('--scenario follower-cut-off', '--scenario lightcone/follower-cut-off');

export function initModule(): string {
  const quoted = (line: string): string =>
    line.includes("'") && !line.includes('"')
      ? `"${line.replaceAll('\\', '\\\\')}"`
      : `'${line.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`;
  const copied = (folder: string, files: typeof initFiles): [string, string[]][] =>
    Object.entries(files).map(([example, path]) => [
      path,
      placed(readFileSync(join(root, 'examples', folder, example), 'utf8'))
        .trimEnd()
        .split('\n'),
    ]);
  const constant = (name: string, files: readonly [string, string[]][]): string => {
    const entries = files.map(([path, lines]) => `  '${path}': [\n${lines.map((line) => `    ${quoted(line)},\n`).join('')}  ],\n`);
    return `export const ${name}: { readonly [path: string]: readonly string[] } = {\n${entries.join('')}};\n`;
  };
  return [
    '/** The files of `lightcone init`, line by line. Made from examples/my-* by tools/init-files.ts. */\n',
    '// biome-ignore-all lint/suspicious/noTemplateCurlyInString: lines of a program, not a template\n',
    constant('initFiles', [...Object.entries(added), ...copied('my-service', initFiles)]),
    '\n',
    constant('programFiles', copied('my-program', programFiles)),
    '\n',
    constant('protocolFiles', [...Object.entries(added), ...copied('my-protocol', protocolFiles)]),
  ].join('');
}

if (process.argv[1] === import.meta.filename) writeFileSync(join(root, 'src', 'cli', 'init', 'init-files.ts'), initModule());
