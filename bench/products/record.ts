/** Makes a product's project folder: its definition and settings, and the recording of its clicks. */
import { createHash } from 'node:crypto';
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { runTool } from '../command/run-tool.ts';
import { fillOnce, folderOf, type ProjectFolder } from './cache.ts';
import { CLICK_NAME } from './client.ts';
import type { Product } from './product.ts';

const OPERATION_NAME = /^(\{"_lightcone":\{"name":")\w+/;

/** Labels need names that do not depend on the recorder. Each definition skips the operations `setUp*`. */
function nameOperations(recording: string): void {
  const lines = readFileSync(recording, 'utf8').split('\n');
  const named = lines.map((line, index) => {
    const name = CLICK_NAME.exec(line)?.[1];
    if (name !== undefined && line.includes('"effects":[]')) throw new Error(`The click ${name} changed no data: see ${recording}.`);
    return line.replace(OPERATION_NAME, `$1${name ?? `setUp${index}`}`);
  });
  writeFileSync(recording, named.join('\n'));
}

/** Records again only if the product's packages or files have changed. */
export function record(product: Product, folder: ProjectFolder, command: string): void {
  const sources = join(import.meta.dirname, product.name);
  const project = folderOf(product, folder);
  const files = readdirSync(sources).filter((file) => file !== 'labels.ts');
  const hash = createHash('sha256').update(product.packages.names.join(' '));
  for (const file of files.sort()) hash.update(readFileSync(join(sources, file)));
  fillOnce(project, hash.digest('hex'), () => {
    console.log(`  ${product.name}: recording once, in ${project}`);
    for (const file of files.filter((each) => each !== 'clicks.ts')) cpSync(join(sources, file), join(project, file));
    const clicks = `node ${JSON.stringify(join(sources, 'clicks.ts'))}`;
    const output = runTool(process.execPath, [command, 'record', './program.mjs', '--run', clicks], project);
    writeFileSync(join(project, 'record.log'), output);
    nameOperations(join(project, 'program.recording.har'));
  });
}
