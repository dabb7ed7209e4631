import { mkdirSync, realpathSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { type CheckedService, checkedSetup } from '../../../definition/index.ts';
import { createFolder, folder } from '../../testing.ts';
import type { PreviousRelease } from '../releases/release.ts';
import { migrationsOfUpgrade } from './migrations.ts';

afterAll(createFolder());

type Files = { readonly [name: string]: string };
let releases = 0;

function releaseOf(files: Files, setup: string) {
  const root = join(realpathSync(fileURLToPath(folder)), String(++releases));
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  }
  return { root, program: { setupSteps: checkedSetup(setup, ['postgres'], 'test', pathToFileURL(`${root}/`)) } as CheckedService };
}

/** The SQL of each step that a rollout runs. */
function chosen(files: Files, changes: Files, setup: string, isNamed = false): readonly string[] {
  const [old, current] = [releaseOf(files, setup), releaseOf({ ...files, ...changes }, setup)];
  const previous = { program: old.program, folders: { previous: old.root, current: current.root } } as PreviousRelease;
  const { steps } = migrationsOfUpgrade(current.program, previous, isNamed ? current.program.setupSteps?.steps : undefined);
  return steps.map((step) => (step.kind === 'sql' ? step.files.map(({ sql }) => sql.trim()).join(' ') : '').trim());
}

it.each([false, true])('of a folder only the new files run, also if `migrate` names it: %s', (isNamed) => {
  expect(chosen({ 'm/1.sql': 'A;' }, { 'm/2.sql': 'B;', 'm/10.sql': 'C;' }, 'm', isNamed)).toEqual(['B;', 'C;']);
});

it('of a single file the new end runs, whatever its line breaks, or else all of it', () => {
  expect(chosen({ 'schema.sql': 'A;\nB;\n' }, { 'schema.sql': 'A;\r\nB;\r\nC;' }, 'schema.sql')).toEqual(['C;']);
  expect(chosen({ 'schema.sql': 'A' }, { 'schema.sql': 'A, B;' }, 'schema.sql')).toEqual(['A, B;']);
  expect(chosen({ 'schema.sql': 'A;' }, {}, 'schema.sql')).toEqual([]);
});

it('a file that a new migration includes runs in its place, although an older one has included it too', () => {
  const files = { 'm/1.sql': '\\ir ../views.sql\n', 'views.sql': 'V;' };
  expect(chosen(files, { 'm/2.sql': 'A;\n\\ir ../views.sql\nB;' }, 'm')).toEqual(['A; V; B;']);
});

it('the callbacks of Flyway run, and a repeatable file only if it has changed', () => {
  const files = { 'm/V1__a.sql': 'A;', 'm/R__x.sql': 'X;', 'm/R__y.sql': 'Y;', 'm/afterMigrate.sql': 'END;' };
  expect(chosen(files, { 'm/V2__b.sql': 'B;', 'm/R__y.sql': 'Y2;' }, 'm')).toEqual(['B;', 'Y2;', 'END;']);
});

it('a rework of Sqitch runs the new change, and not the copy of the old one', () => {
  const plan = '%project=shop\nusers 2030-01-01T00:00:00Z A <a@example.com>\n@v1 2030-01-01T00:00:00Z A <a@example.com>\n';
  const reworked = { 'm/sqitch.plan': `${plan}users [users@v1] 2030-01-02T00:00:00Z A <a@example.com>\n`, 'm/deploy/users@v1.sql': 'A;' };
  expect(chosen({ 'm/sqitch.plan': plan, 'm/deploy/users.sql': 'A;' }, { ...reworked, 'm/deploy/users.sql': 'B;' }, 'm')).toEqual(['B;']);
});
