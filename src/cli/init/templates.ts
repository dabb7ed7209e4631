/** The files that `lightcone init` writes. They are the examples that ship with the package, so what is written is what is tested. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { LightconeError } from '../../base/core/index.ts';

/** The text of each file, by its path in the user's project. */
export type Files = { readonly [path: string]: string };

/** npm creates CommonJS projects. This file lets the folder `lightcone` use `import` all the same. */
const moduleMarker: Files = { 'lightcone/package.json': '{ "private": true, "type": "module" }\n' };

/** Adapts the commands in an example to a project, where its files are in the folder `lightcone`. */
const withProjectPaths = (text: string): string =>
  text
    .replace(/(check |module )\.\/my-system\.ts/g, '$1./lightcone/my-system.ts')
    .replace('simulate ./program.mjs', 'simulate ./lightcone/program.mjs')
    .replace('simulate ./my-protocol.ts', 'simulate ./lightcone/my-protocol.ts')
    .replaceAll('--scenario follower-cut-off', '--scenario lightcone/follower-cut-off');

function readExample(name: string): string {
  const path = fileURLToPath(new URL(`../../../examples/${name}`, import.meta.url));
  try {
    return withProjectPaths(readFileSync(path, 'utf8').replaceAll('\r\n', '\n'));
  } catch (error) {
    const message = `the example ${path} cannot be read: install lightcone again, without removing its folder examples`;
    throw new LightconeError('LC_ENVIRONMENT', message, { path }, error);
  }
}

const readExamples = (folder: string, names: readonly string[]): Files =>
  Object.fromEntries(names.map((name) => [`lightcone/${name}`, readExample(`${folder}/${name}`)]));

export const systemFiles = (): Files => ({
  ...moduleMarker,
  ...readExamples('my-service', ['service.mjs', 'my-system.ts', 'my-system.test.ts', 'follower-cut-off.yaml']),
  '.github/workflows/lightcone.yml': readExample('my-service/nightly.yml'),
});

export const programFiles = (): Files => readExamples('my-program', ['settings.mjs', 'program.mjs', 'program.test.mjs']);

export const protocolFiles = (): Files => ({ ...moduleMarker, ...readExamples('my-protocol', ['my-protocol.ts', 'my-protocol.test.ts']) });

export const exerciseNames: readonly string[] = ['cart', 'election', 'bank'];

export const exerciseFiles = (name: string): Files => ({ ...moduleMarker, ...readExamples('exercises', [`${name}.ts`]) });
