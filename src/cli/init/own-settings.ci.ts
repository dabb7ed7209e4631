import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, expect, it } from 'vitest';
import { whyNoFence } from '../../services/real-runner/index.ts';
import { initIn } from './testing.ts';

const root = mkdtempSync(join(tmpdir(), 'lightcone-own-settings-'));
afterAll(() => rmSync(root, { recursive: true }));

it('--operations repairs the start, and writes the repairs on top of the definition', async () => {
  const folder = join(root, 'operations');
  const files = {
    'package.json': '{}',
    'openapi.json': JSON.stringify({ openapi: '3.0.3', paths: { '/orders': { post: {} } } }),
    'server.js': `if (!process.env.SHOP_REGION || !process.env.OWN) throw new Error('SHOP_REGION is missing');
require('node:http').createServer((_, response) => response.end()).listen(4100);`,
    'lightcone/program.mjs': "export default { services: { api: { entry: '../server.js', nodes: 1 } }, env: () => ({ OWN: '1' }) };",
  };
  expect((await initIn(folder, files, '--operations')).out).toContain('1 of 1 that write succeed');
  const written = readFileSync(join(folder, 'lightcone/operations.mjs'), 'utf8');
  expect(written).toContain("env: (...args) => ({ ...program.env(...args), SHOP_REGION: 'us-east-1' }),");
  expect(written).toContain('services: { ...program.services, api: { ...program.services.api, port: 4100 } },');
});

it.skipIf(whyNoFence() !== null)("a service cannot change the developer's SQLite file (needs the fence)", async () => {
  const folder = join(root, 'sqlite');
  const path = join(folder, 'content/site.data');
  mkdirSync(join(folder, 'content'), { recursive: true });
  const database = new DatabaseSync(path);
  database.exec('PRAGMA journal_mode = WAL; CREATE TABLE posts AS SELECT 1 AS id');
  database.close();
  const before = readFileSync(path);
  const serve = `#!${process.execPath}\nnew (require('node:sqlite').DatabaseSync)('content/site.data').exec('DELETE FROM posts'); console.log('posts are gone');`;
  const { out } = await initIn(folder, { serve }, '--command ./serve');
  expect(readFileSync(path).equals(before)).toBe(true);
  expect(out).toContain('posts are gone');
});
