import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { ServiceStep } from '../../steps/index.ts';
import { describeCall, frameworkOf } from './detection.ts';

type Files = { readonly [path: string]: string };

const QUOTED = 'SELECT "items"."id" FROM "items" WHERE "items"."id" = $1';
const LOWER_CASE = 'select * from "items" where "id" = $1';

/** The first file has sent the query. */
function detect(files: Files, query: string, peer = 'postgres') {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-frameworks-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text);
  }
  const line = { file: join(folder, Object.keys(files)[0] as string), line: 1, code: null };
  return frameworkOf([{ peer, line, sql: JSON.stringify([query, []]) } as ServiceStep]);
}

it.each<[string, Files, string, string | undefined]>([
  ['a manifest in a folder above', { 'shop/views.py': '', 'requirements.txt': 'Django==5.2' }, QUOTED, 'Django'],
  ['SQL that was written by hand', { 'views.py': 'import django' }, 'SELECT id FROM items WHERE id = $1', undefined],
  ['a manifest of another language', { 'app.rb': '', Gemfile: "gem 'rails'", 'package.json': '"prisma"' }, QUOTED, 'Active Record'],
  ['two frameworks with different SQL', { 'api.ts': '', 'package.json': '"knex" "prisma"' }, LOWER_CASE, 'Knex'],
  ['two frameworks with similar SQL', { 'api.ts': '', 'package.json': '"knex" "drizzle-orm"' }, LOWER_CASE, undefined],
  ['an import of one of them', { 'api.ts': "from 'drizzle-orm'", 'package.json': '"knex" "drizzle-orm"' }, LOWER_CASE, 'Drizzle'],
  ['Knex beside a builder without calls', { 'api.ts': '', 'package.json': '"knex" "kysely"' }, LOWER_CASE, undefined],
  ['Mongoose beside a statement of SQL', { 'api.ts': "from 'mongoose'" }, LOWER_CASE, undefined],
])('a framework is named only if detection is unambiguous, given %s', (_, files, query, name) =>
  expect(detect(files, query)?.name).toBe(name),
);

it.each([
  ['postgres', 'In Prisma, use createMany() with skipDuplicates: true.'],
  ['sqlite', undefined],
])('a call is named only if the framework has it for the store (%s)', (peer, sentence) => {
  const framework = detect({ 'api.ts': 'prisma.items' }, QUOTED, peer);
  expect([framework?.name, framework && describeCall(framework, { call: 'upsert' })]).toEqual(['Prisma', sentence]);
});

it("Hibernate's isolation level is spelled as its constant", () => {
  const framework = detect({ 'Shop.java': 'import org.hibernate' }, 'select i1_0.id from items i1_0');
  expect(framework && describeCall(framework, { call: { level: 'read committed' } })).toMatch(/ to READ_COMMITTED\.$/);
});

it.each([
  [true, 'In Django, add .select_for_update() inside transaction.atomic().'],
  [false, 'In Django, add .select_for_update().'],
])('a transaction is named only if the code lacks it (%s)', (opensTransaction, sentence) => {
  const framework = detect({ 'views.py': 'import django' }, QUOTED);
  expect(framework && describeCall(framework, { call: 'lock', opensTransaction })).toBe(sentence);
});
