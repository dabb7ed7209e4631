/** The schema of SARIF 2.1.0, and projects in temporary folders. */
import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished } from 'vitest';

const require = createRequire(import.meta.url);
const PACKAGE = fileURLToPath(new URL('../..', import.meta.url));

/** Returns the only run of a log that the schema accepts. */
export function validRunOf(sarif: string) {
  const ajv = new (require('ajv'))({ schemaId: 'auto', format: 'full', allErrors: true });
  ajv.addMetaSchema(require('ajv/lib/refs/json-schema-draft-04.json'));
  const log = JSON.parse(sarif);
  ajv.validate(require('@microsoft/jest-sarif/lib/schemas/sarif-2.1.0-rtm.5.json'), log);
  expect(ajv.errors).toBeNull();
  return log.runs[0];
}

/** A repository with these files, in which Lightcone is installed. It is removed after the test. */
export function createRepository(files: { readonly [path: string]: string }): string {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'lightcone-repository-')));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  chmodSync(root, 0o755);
  for (const folder of ['.git', 'node_modules/.bin', ...Object.keys(files).map(dirname)])
    mkdirSync(join(root, folder), { recursive: true });
  for (const [path, text] of Object.entries(files)) writeFileSync(join(root, path), text);
  symlinkSync(PACKAGE, join(root, 'node_modules/lightcone'));
  symlinkSync('../lightcone/bin/lightcone.js', join(root, 'node_modules/.bin/lightcone'));
  return root;
}

/** Changes the working directory until the test ends. */
export function workIn(folder: string): void {
  const previous = process.cwd();
  process.chdir(folder);
  onTestFinished(() => process.chdir(previous));
}
