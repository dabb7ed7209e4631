import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { findOptionalPackage } from './optional-package.ts';

const driver = { name: 'some-driver', alias: 'lightcone-some-driver', accepts: (major: number) => major >= 6 };

function projectWith(versions: { readonly [folder: string]: string }): string {
  const project = mkdtempSync(join(tmpdir(), 'lightcone-optional-'));
  onTestFinished(() => rmSync(project, { recursive: true }));
  for (const [name, version] of Object.entries(versions)) {
    const folder = join(project, 'node_modules', name);
    mkdirSync(join(folder, 'lib'), { recursive: true });
    writeFileSync(join(folder, 'package.json'), JSON.stringify({ name: driver.name, version, exports: './lib/index.js' }));
    writeFileSync(join(folder, 'lib', 'index.js'), '');
  }
  return project;
}

it.each([
  ['nothing without the package', {}, null],
  ['a copy that only the project can see', { 'some-driver': '6.1.0' }, { version: '6.1.0', isUsable: true }],
  ['an old copy as unusable', { 'some-driver': '5.9.2' }, { version: '5.9.2', isUsable: false }],
  ['the alias beside an old copy', { 'some-driver': '5.9.2', 'lightcone-some-driver': '7.0.0' }, { version: '7.0.0', isUsable: true }],
])('findOptionalPackage returns %s', (_, versions, expected) => {
  expect(findOptionalPackage(driver, projectWith(versions))).toEqual(expected && expect.objectContaining(expected));
});
