/** `record` and `check` on SQLite in five languages. LIGHTCONE_REPETITIONS sets how often each bug and each fix is searched. */
import { execSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, expect, it } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { startDevelopmentServer } from './development-server.ts';
import { writeProject } from './projects.ts';
import { DJANGO, GO, NODE, PHP, RAILS, type Shop } from './sqlite-shops.ts';

const REPETITIONS = Number(process.env.LIGHTCONE_REPETITIONS ?? 1);
const DEFINITION = './lightcone/program.mjs';
const CLIENT = "#!/usr/bin/env node\nfetch(process.env.BASE_URL + '/buy', { method: 'POST' });\n";
const LOST_UPDATE = { code: 1, causes: [expect.stringMatching(/lost.update.*stock/is)] };
const PASS = { code: 0, causes: [] };

function createShop({ generator = 'true', build = 'true', options = '', files }: Shop, isFixed = false) {
  const folder = writeProject({});
  const { lightcone } = commandIn(folder);
  const shell = (line: string): string => String(execSync(line, { cwd: folder, stdio: 'pipe' }));
  shell(generator);
  for (const [path, text] of Object.entries({ ...files(isFixed), client: CLIENT })) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text, { mode: 0o755 });
  }
  shell(build);
  return {
    folder,
    shell,
    lightcone,
    edit: (path: string, from: string | RegExp, to: string) =>
      writeFileSync(join(folder, path), readFileSync(join(folder, path), 'utf8').replace(from, to)),
    async record(more = options): Promise<string> {
      const { code, out, err } = await lightcone(`record --run ./client ${more}`.trim());
      expect(code, out + err).toBe(0);
      return out.replace(/\s+/g, ' ');
    },
    async check(expected: object, more = ''): Promise<string> {
      const { code, out, err } = await lightcone(`check ${DEFINITION} --parallel 1 --no-remedies --json ${more}`.trim());
      const { findings = [] }: { findings?: { cause: unknown }[] } = JSON.parse(out);
      expect({ code, causes: findings.map(({ cause }) => JSON.stringify(cause)) }, out + err).toEqual(expected);
      return out;
    },
  };
}

const itWith = ({ needs }: Shop) => it.skipIf(!needs.every((path) => existsSync(path)));

describe.skipIf(whyNoFence() !== null)(
  "a shop on SQLite (needs the fence and Debian's packages)",
  { timeout: 300_000 * REPETITIONS },
  () => {
    for (const [name, shop] of Object.entries({ Django: DJANGO, Rails: RAILS, PHP, 'Node.js': NODE, Go: GO }))
      for (const isFixed of [false, true])
        itWith(shop)(`in ${name} ${isFixed ? 'passes with its fix' : 'loses an update'}`, async () => {
          const { record, check } = createShop(shop, isFixed);
          expect(await record()).toContain('SQLite, so it gets one instance');
          for (let i = 0; i < REPETITIONS; i++) {
            const report = await check(isFixed ? PASS : LOST_UPDATE);
            expect(report.includes('does not carry over')).toBe(shop === RAILS);
          }
        });

    for (const isRunning of [false, true])
      itWith(DJANGO)(`keeps the developer's file unchanged, and the recording out of git${isRunning ? ', with --from' : ''}`, async () => {
        const { folder, shell, record, check, lightcone } = createShop(DJANGO);
        shell('git init -q && .venv/bin/python manage.py migrate --run-syncdb && .venv/bin/python manage.py seed');
        const before = shell('cksum db.sqlite3');
        const own = isRunning && (await startDevelopmentServer(folder, '.venv/bin/python manage.py runserver 127.0.0.1:$PORT'));
        expect(await lightcone('record --from db.sqlite3')).toMatchObject({ code: 2, err: expect.stringContaining('needs no --from') });
        expect(await record(own ? `--from ${own.port}` : '')).toMatch(/private copy of db.sqlite3.*does not replay in CI/);
        await check(LOST_UPDATE);
        expect(shell('cksum db.sqlite3')).toBe(before);
        expect(shell('git status --short --untracked-files')).not.toContain('.har');
      });

    it('gets one instance if its definition has no `nodes`, and races with two', async () => {
      const { record, check, edit } = createShop(NODE, true);
      await record();
      edit(DEFINITION, /nodes: 1,?/, '');
      await check(PASS);
      await check(LOST_UPDATE, '--nodes 2');
    });

    it('gives UNKNOWN if the racing code runs only for small ids', async () => {
      const { record, check, edit } = createShop(NODE);
      edit('schema.sql', /$/, '; CREATE TABLE buyers (id INTEGER PRIMARY KEY, name);');
      edit('server.cjs', "!== 'POST'", `$& || db.prepare("INSERT INTO buyers (name) VALUES ('a')").run().lastInsertRowid > 1000`);
      await record();
      expect(await check({ code: 3, causes: [] }, '--quick')).toContain('with the large ids that new rows get');
    });

    it('is not said to use a database that it never opens', async () => {
      const { folder, record } = createShop(NODE);
      await record();
      const backup = new DatabaseSync(join(folder, 'backup.db'));
      backup.exec('CREATE TABLE users (name)');
      backup.close();
      expect(await record('--fresh')).not.toContain('backup.db');
    });

    it('is not said to have stopped replaying when its copy of SQLite is out of reach', async () => {
      const { record, check, edit } = createShop({
        ...NODE,
        files: () => ({ ...NODE.files(false), start: '#!/bin/sh\nexec node server.cjs' }),
      });
      await record('--command ./start');
      edit('start', 'exec', 'exec env -u LD_PRELOAD');
      const report = await check({ code: 3, causes: [] }, '--quick');
      expect(report).toContain('cannot be reached');
      expect(report).not.toContain('no longer replays');
    });

    itWith(RAILS)("is searched on production's engine by following the advice", async () => {
      const { record, check, edit } = createShop(RAILS);
      expect(await record()).toContain(
        "does not carry over. To search there, give the definition `databases: ['postgres']` and `nodes: 2`",
      );
      edit(DEFINITION, /(services:.*)nodes: 1/s, "databases: ['postgres'], $1nodes: 2");
      await record('--fresh');
      expect(await check(LOST_UPDATE)).not.toMatch(/sqlite/i);
    });

    it('is refused without the fence', async () => {
      const { folder, lightcone } = createShop(NODE);
      const ended = await lightcone('record --run ./client --no-fence');
      expect(ended).toMatchObject({ code: 2, err: expect.stringContaining('cannot compare without the fence') });
      expect(existsSync(join(folder, 'shop.db'))).toBe(false);
    });
  },
);
