/** `record --from` with each kind of server. A page that shows all data must be the same on the original and on the copy. */
import { execFileSync } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Decimal128, Double, Long, MongoClient } from 'mongodb';
import { createConnection } from 'mysql2/promise';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { commandIn } from '../../src/cli/testing.ts';
import { findBinary, mongodbProgram } from '../../src/clusters/adapters/index.ts';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { startKeeper } from '../../src/services/real-runner/testing.ts';
import { createServerFolder, requireServer, startServer } from '../../src/services/stores/testing.ts';
import { startUsersServer } from '../support/proxied-mysql.ts';
import { startUsersPostgres } from '../support/users-postgres.ts';
import { openCopy, pageOfCopy, startDevelopmentServer, takePort, textAt } from './development-server.ts';
import { LOST_UPDATE, requireOf, STOCK, service, writeProject } from './projects.ts';

vi.setConfig({ testTimeout: 900_000 });

const findProgram = (binary: string) => findBinary({ binary, package: binary }, `${process.env.PATH}:/usr/sbin`);
const withUrl = (handler: string) => service(handler).replace('.Pool)()', '.Pool)({ connectionString: process.env.DATABASE_URL })');
const ORDERS = "response.write(JSON.stringify(await sql('SELECT * FROM orders')));";

async function openKeeper() {
  const keeper = await startKeeper();
  onTestFinished(() => keeper.close());
  return keeper;
}

async function openPostgres() {
  const postgres = await startUsersPostgres();
  onTestFinished(() => postgres.close());
  return postgres;
}

describe.skipIf(whyNoFence() !== null)('a copy of PostgreSQL', () => {
  it('keeps row security, for which it needs the login of the owner, and shows a race', async () => {
    const postgres = await openPostgres();
    await postgres.ask(
      'shop',
      `${STOCK} GRANT ALL ON stock TO PUBLIC; INSERT INTO orders VALUES ('hidden'); ALTER ROLE plain SET app.item = 'precious';
      ALTER ROLE careful SET search_path = nothing; CREATE ROLE staff ROLE plain; ALTER ROLE plain SET role = staff;
      ALTER TABLE orders ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON orders USING (current_user = 'staff' AND item = current_setting('app.item'))`,
    );
    const folder = writeProject({ 'app.cjs': withUrl(`if (request.method === 'POST') { ${LOST_UPDATE} } ${ORDERS}`) });
    const { port } = await startDevelopmentServer(folder, 'node app.cjs', { DATABASE_URL: postgres.urlOf('plain') });
    await expect(openCopy(folder, `--from ${port}`)).rejects.toThrow(/row-level security.*--from URL/s);
    const copy = await openCopy(folder, `--from ${port} --from ${postgres.urlOf('careful')}`);
    expect(await textAt(`${copy.url}/buy`, { method: 'POST' })).toBe('[{"item":"precious"}]');
    await copy.save();
    const { out } = await commandIn(folder).lightcone('check ./lightcone/program.mjs --quick --no-remedies');
    expect(out).toContain('race:buy+buy:stock');
  });

  it("starts after the original service's lease has expired in the copied database", async () => {
    const postgres = await openPostgres();
    await postgres.ask('shop', "CREATE TABLE lease AS SELECT now() - interval '1 s' AS expires; GRANT ALL ON lease TO PUBLIC");
    const start = `const renewal = "UPDATE lease SET expires = now() + interval '40 s'";
      sql(renewal + ' WHERE expires < now() RETURNING 1').then((rows) => {
        if (rows.length === 0) throw new Error('another instance holds the lease');
        setInterval(() => sql(renewal), 1000);
        require('node:http')`;
    const folder = writeProject({ 'app.cjs': `${withUrl(ORDERS).replace("require('node:http')", start)} });` });
    const { port } = await startDevelopmentServer(folder, 'node app.cjs', { DATABASE_URL: postgres.urlOf('plain') });
    expect(await pageOfCopy(folder, `--from ${port}`)).toBe('[{"item":"precious"}]');
  });

  it('comes from a URL or a dump alone, and a failed renewal keeps it', async () => {
    const postgres = await openPostgres();
    const folder = writeProject({
      'app.cjs': withUrl(ORDERS),
      'package.json': '{"scripts":{"start":"node app.cjs"},"dependencies":{"pg":"*"}}',
    });
    expect(await pageOfCopy(folder, `--from ${postgres.urlOf('plain')}`)).toBe('[{"item":"precious"}]');
    await postgres.ask('shop', "UPDATE orders SET item = 'newer'");
    execFileSync('pg_dump', ['-Fc', '-f', join(folder, 'shop.dump'), postgres.urlOf('plain')]);
    expect(await pageOfCopy(folder, '--from shop.dump')).toBe('[{"item":"newer"}]');
    await postgres.ask('shop', "ALTER DATABASE shop SET timezone = 'Asia/Tokyo'");
    writeFileSync(join(folder, 'other.sql'), String(execFileSync('pg_dump', ['-C', postgres.urlOf('plain')])).replaceAll('shop', 'other'));
    expect(await pageOfCopy(folder, '--from other.sql')).toBe('[{"item":"newer"}]');
    execFileSync('pg_dump', ['--clean', '-f', join(folder, 'clean.sql'), postgres.urlOf('plain')]);
    expect(await pageOfCopy(folder, '--from clean.sql')).toBe('[{"item":"newer"}]');
    const sql = String(execFileSync('pg_dump', [postgres.urlOf('plain')]));
    const refusalOf = async (text: string) => {
      writeFileSync(join(folder, 'shop.sql'), text);
      return (await commandIn(folder).lightcone('record --from shop.sql')).err;
    };
    expect(await refusalOf(sql.replace(/version \d+/, 'version 99'))).toContain('install version 99');
    expect(await refusalOf(sql.slice(0, sql.indexOf('COPY')))).toContain('its end is missing');
    expect(await refusalOf(`CREATE EXTENSION IF NOT EXISTS absent;\n${sql}`)).toContain('lacks the extension absent');
    expect(await pageOfCopy(folder, '--fresh')).toBe('[{"item":"newer"}]');
  });

  it('does not write to the original through a foreign table', async () => {
    const postgres = await openPostgres();
    await postgres.ask(
      'shop',
      `CREATE EXTENSION postgres_fdw; DO $$ BEGIN EXECUTE format(
      'CREATE SERVER own FOREIGN DATA WRAPPER postgres_fdw OPTIONS (dbname ''shop'', host %L, port %L)',
      current_setting('unix_socket_directories'), current_setting('port')); END $$; CREATE USER MAPPING FOR PUBLIC SERVER own;
      CREATE FOREIGN TABLE far (item text) SERVER own OPTIONS (table_name 'orders')`,
    );
    const folder = writeProject({ 'app.cjs': withUrl("await sql('DELETE FROM far');") });
    expect(await pageOfCopy(folder, `--from ${postgres.urlOf('postgres')} --command node\tapp.cjs`)).toContain('user mapping not found');
    expect(await postgres.ask('shop', 'SELECT * FROM orders')).toEqual([{ item: 'precious' }]);
  });

  it('follows the variables of a service whose first pages need no database', async () => {
    const postgres = await openPostgres();
    // This column does not load with the empty search path of pg_dump.
    await postgres.ask(
      'shop',
      `CREATE EXTENSION unaccent; CREATE FUNCTION bare(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT unaccent($1)';
      CREATE TABLE words (word text, plain text GENERATED ALWAYS AS (bare(word)) STORED); INSERT INTO words VALUES ('é'); GRANT ALL ON words TO plain;
      CREATE SCHEMA AUTHORIZATION plain; ALTER TABLE orders SET SCHEMA plain`,
    );
    const folder = writeProject({ 'app.cjs': withUrl(`if (request.url === '/mine') ${ORDERS}`) });
    const { port } = await startDevelopmentServer(folder, 'node app.cjs', { DATABASE_URL: postgres.urlOf('plain') });
    const copy = await openCopy(folder, `--from ${port}`);
    expect(await textAt(`${copy.url}/mine`).finally(copy.save)).toBe('[{"item":"precious"}]');
  });

  it('is refused for a server on another machine', async () => {
    const folder = writeProject({ 'app.cjs': withUrl(`if (request.url === '/login') ${ORDERS}`) });
    const { port } = await startDevelopmentServer(folder, 'node app.cjs', { DATABASE_URL: 'postgres://app@db.invalid/shop' });
    await expect(openCopy(folder, `--from ${port}`)).rejects.toThrow('shop of postgres is on another machine, so it was not read');
    expect(existsSync(join(folder, 'lightcone'))).toBe(false);
  });
});

const MYSQL_DATA = String.raw`CREATE DATABASE shop COLLATE utf8mb4_bin; USE shop; CREATE USER clerk IDENTIFIED BY 'own'; GRANT ALL ON shop.* TO clerk;
  SET sql_mode = 'NO_AUTO_VALUE_ON_ZERO';
  CREATE TABLE things (id bigint AUTO_INCREMENT PRIMARY KEY, words text, old varchar(9) CHARSET latin1, bytes blob, flags bit(9), doc json, ratio float,
    at timestamp(3) NULL, day date, choice enum('blob', 'b'), spot point, twice bigint AS (char_length(words) * 2));
  INSERT INTO things VALUES (0, 'a''b\\;\n\0\Z😀 -- ? DEFINER=x@y utf8mb4_0900_ai_ci; USE other;', 'é', X'00ff27', 257, '{"a": "\\""}', 1234567.5, '2020-01-01 01:02:03.456',
    '0000-00-00', 'blob', POINT(1, 2), DEFAULT);
  INSERT INTO things (id, words, bytes) VALUES (9007199254740993, REPEAT('x''', 400000), '');
  CREATE DEFINER = clerk FUNCTION fee() RETURNS int DETERMINISTIC BEGIN DECLARE n int DEFAULT 3; RETURN n; END;
  CREATE VIEW second AS SELECT *, fee() AS fee, COLLATION('x') AS sorting, ratio + 0e0 AS exact FROM things; CREATE VIEW first AS SELECT * FROM second;
  CREATE TABLE gone (n int); CREATE VIEW stale AS SELECT n FROM gone; DROP TABLE gone;
  CREATE TRIGGER marking BEFORE INSERT ON things FOR EACH ROW BEGIN SET NEW.words = 'marked'; END`;

describe.skipIf(whyNoFence() !== null)('a copy of MySQL', () => {
  for (const name of ['mariadbd', 'mysqld']) {
    const binary = findProgram(name);
    const isMariadb = binary !== null && String(execFileSync(binary, ['--version'])).includes('MariaDB');
    it.skipIf(binary === null || isMariadb !== (name === 'mariadbd'))(
      `has each value, view and trigger of ${name}, for a service in PHP`,
      async () => {
        const flags = ['--transaction-isolation=READ-COMMITTED', '--default-time-zone=-03:30'];
        const url = new URL('/', (await startUsersServer(await openKeeper(), String(binary), flags)).url);
        const connection = await createConnection({ uri: url.href, multipleStatements: true });
        await connection.query(MYSQL_DATA).finally(() => connection.end());
        const folder = writeProject({
          'index.php': `<?php $db = new mysqli('127.0.0.1', 'clerk', strrev('nwo'), null, ${url.port}); $db->set_charset('utf8mb4'); $db->select_db('shop');
          foreach (['SELECT * FROM first', 'SELECT trigger_name, @@collation_database FROM information_schema.triggers WHERE trigger_schema = DATABASE()']
            as $sql) foreach ($db->query($sql) as $row) foreach ($row as $value) echo strlen($value ?? '') > 99 ? md5($value) : urlencode($value ?? 'null'), "\\n";
          echo $db->query("SHOW VARIABLES LIKE 't%isolation'")->fetch_row()[1];`,
        });
        const own = await startDevelopmentServer(folder, 'php -S localhost:$PORT');
        const original = await textAt(own.url);
        expect(original).toMatch(/1234567.5.*9007199254740993.*marking\nutf8mb4_bin\nREAD-COMMITTED/s);
        expect(await pageOfCopy(folder, `--from ${own.port}`)).toBe(original);
        expect(await pageOfCopy(folder, `--from ${url}shop`)).toBe(original);
      },
    );
  }
});

describe.skipIf(whyNoFence() !== null)('a copy of MongoDB', () => {
  async function startShop() {
    const [keeper, port] = [await openKeeper(), await takePort()];
    const command = { file: requireServer(mongodbProgram).binary, args: ['--dbpath=.', `--port=${port}`, '--auth', '--nounixsocket'] };
    const first = new MongoClient(`mongodb://127.0.0.1:${port}`);
    await startServer(keeper, 'MongoDB', { ...command, cwd: createServerFolder(keeper, 'users') }, () => first.connect());
    await first.db('admin').command({ createUser: 'clerk', pwd: 'own-password', roles: ['readWriteAnyDatabase'] });
    const url = `mongodb://clerk:own-password@127.0.0.1:${port}/shop?authSource=admin`;
    const client = new MongoClient(url);
    const things = client.db().collection('things');
    await things.insertMany(
      Array.from({ length: 300 }, (_, n) => ({ n, long: Long.ONE, double: new Double(1), price: new Decimal128('1.10') })),
    );
    await things.createIndexes([{ key: { n: -1 }, unique: true }, { key: { words: 'text' } }]);
    await client.db().createCollection('all', { viewOn: 'things', pipeline: [] });
    await (await client.db().createCollection('ticks', { timeseries: { timeField: 'at' } })).insertOne({ at: new Date(0) });
    await Promise.all([first.close(), client.close()]);
    const folder = writeProject({
      'app.cjs': `const { MongoClient, BSON } = ${requireOf('mongodb')};
        const db = new MongoClient(process.env.STORE).db();
        const all = (name) => db.collection(name).find({}, { promoteValues: false }).toArray();
        const indexes = async () => (await db.collection('things').indexes()).map(({ name, unique }) => name + unique).sort();
        require('node:http').createServer(async (_, response) =>
          response.end(BSON.EJSON.stringify([await all('all'), await all('ticks'), await indexes()], { relaxed: false }))).listen(process.env.PORT);`,
    });
    const own = await startDevelopmentServer(folder, 'node app.cjs', { STORE: url });
    const original = await textAt(own.url);
    expect(original).toMatch(/"299".*numberDouble.*"at".*n_-1true/);
    return { folder, url, port: own.port, original };
  }

  it('has each type, index and view', async () => {
    const { folder, url, port, original } = await startShop();
    expect(await pageOfCopy(folder, `--from ${port}`)).toBe(original);
    expect(await pageOfCopy(folder, `--from ${url}`)).toBe(original);
    rmSync(join(folder, '.lightcone'), { recursive: true });
    expect((await commandIn(folder).lightcone('check ./lightcone/program.mjs')).err).toContain('a copy stays out of git');
  });

  it('starts empty if the database has no collection yet', async () => {
    const { folder, url } = await startShop();
    const app = `const db = new (${requireOf('mongodb')}.MongoClient)(process.env.STORE).db();
      require('node:http').createServer(async (_, response) => response.end(String(await db.collection('things').countDocuments()))).listen(process.env.PORT);`;
    writeFileSync(join(folder, 'app.cjs'), app);
    const { port } = await startDevelopmentServer(folder, 'node app.cjs', { STORE: url.replace('/shop?', '/new?') });
    expect(await pageOfCopy(folder, `--from ${port}`)).toBe('0');
  });

  it.skipIf(findProgram('mongodump') === null)('comes from an archive of mongodump', async () => {
    const { folder, url, port, original } = await startShop();
    execFileSync('mongodump', ['--quiet', '--gzip', '--archive=shop.gz', url], { cwd: folder });
    expect(await pageOfCopy(folder, `--from ${port} --from shop.gz`)).toBe(original);
  });
});
