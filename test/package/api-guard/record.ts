/** Adds a release to the API guard: `record.ts NAME [FOLDER]`. FOLDER holds a built package; by default this one is built. */
import { root } from '../../../tools/modules.ts';
import { build } from './compiler.ts';
import { readDeclarations, releaseNames, saveRelease } from './declarations.ts';

const [name, folder] = process.argv.slice(2);
if (name === undefined || !/^\w[\w.-]*$/.test(name) || releaseNames().includes(name)) {
  console.error(`usage: record.ts NAME [FOLDER], where NAME is a version or commit other than ${releaseNames().join(', ')}`);
  process.exitCode = 2;
} else {
  if (folder === undefined) build();
  console.log(`wrote ${saveRelease(name, readDeclarations(folder ?? root))}`);
}
