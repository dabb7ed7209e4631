/** A lost update gets its two lines with each driver. All statements are prepared, and pass through a database class. */
import { chmodSync, existsSync, globSync } from 'node:fs';
import { basename } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { whyNoFence } from '../../src/services/real-runner/index.ts';
import { LOST_UPDATE, programIn, STOCK, search, service, shop, writeProject } from './projects.ts';

interface Project {
  readonly command: string;
  /** The programs that the command needs besides the driver. */
  readonly programs?: readonly string[];
  readonly files: { readonly [name: string]: string };
}

const php = (address: string): Project => ({
  command: 'php -S 127.0.0.1:$PORT till.php',
  files: {
    'db.php': `<?php function run($sql) {
  $statement = (new PDO(${address}, [PDO::ATTR_EMULATE_PREPARES => false]))->prepare($sql);
  $statement->execute();
  return $statement->fetch()[0] ?? null;
}`,
    'till.php': `<?php require 'db.php'; if ($_SERVER['REQUEST_METHOD'] !== 'POST') exit;
$amount = run('SELECT amount FROM stock');
run('UPDATE stock SET amount = ' . ($amount - 1));`,
  },
});

const ruby = (gem: string, run: string): Project => ({
  command: 'bundle exec puma -b tcp://127.0.0.1:$PORT',
  programs: ['/usr/bin/bundle', '/usr/bin/puma'],
  files: {
    Gemfile: `gem 'puma'\ngem '${gem}'`,
    'config.ru': `require '${gem}'; require './till'
def self.answer(env) = (buy if env['REQUEST_METHOD'] == 'POST'; GC.start; [200, {}, []])
run method(:answer)`,
    'db.rb': `def query(sql) = ${run}`,
    'till.rb': `require './db'; def buy
  amount = query('SELECT amount FROM stock').first['amount'].to_i
  query("UPDATE stock SET amount = #{amount - 1}")
end`,
  },
});

const java = (driver: string, url: string): Project => ({
  command: `javac -d $DATA_DIR src/main/java/shop/*.java && java -cp $DATA_DIR:${driver} shop.Till`,
  files: {
    'src/main/java/shop/Db.java': `package shop; class Db { static int run(String sql) {
  try (var connection = java.sql.DriverManager.getConnection("${url}"); var statement = connection.prepareStatement(sql)) {
    var rows = statement.execute() ? statement.getResultSet() : null;
    return rows != null && rows.next() ? rows.getInt(1) : 0;
  } catch (Exception error) { throw new RuntimeException(error); } } }`,
    'src/main/java/shop/Till.java': `package shop; class Till { static void buy() {
  int amount = Db.run("SELECT amount FROM stock");
  Db.run("UPDATE stock SET amount = " + (amount - 1)); }
  public static void main(String[] args) throws Exception {
    var server = com.sun.net.httpserver.HttpServer.create(new java.net.InetSocketAddress(Integer.parseInt(System.getenv("PORT"))), 0);
    server.createContext("/", call -> { if (call.getRequestMethod().equals("POST")) buy(); call.sendResponseHeaders(200, -1); call.close(); });
    server.start(); } }`,
  },
});

/** asyncpg sends the text of a statement only once, before the request that runs it. */
const ASYNCPG: Project = {
  command: '/usr/bin/python3 till.py',
  files: {
    'till.py': `async def buy(db):
    amount = await db.fetchval('SELECT amount FROM stock')
    await db.execute('UPDATE stock SET amount = $1', amount - 1)
import asyncio, asyncpg, http.server, os
loop = asyncio.new_event_loop()
db = loop.run_until_complete(asyncpg.connect())
class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self): self.send_response(200); self.end_headers()
    def do_POST(self): loop.run_until_complete(buy(db)); self.do_GET()
http.server.HTTPServer(('127.0.0.1', int(os.environ['PORT'])), Handler).serve_forever()`,
  },
};

async function searchLines({ command, files }: Project, database = 'postgres') {
  const folder = writeProject({ ...files, 'schema.sql': STOCK });
  const env = database === 'postgres' ? { PGSSLMODE: 'require' } : {};
  const file = new DatabaseSync(`${folder}/shop.db`);
  file.exec(STOCK);
  file.close();
  const server = database === 'sqlite' ? {} : { databases: [database], setup: shop.setup };
  const program = programIn(folder, { command, env, nodes: 2, ...server, operations: shop.operations });
  const databases = program.databases.map((each) => ({ ...each, needsTls: database === 'postgres' }));
  const { findings, notes } = await search({ ...program, databases }, { keepGoing: false });
  const statements = findings[0]?.cause?.statements.filter(({ role }) => role !== 'rival');
  return { lines: statements?.map(({ source }) => source && `${basename(source.file)}:${source.line}`), notes };
}

const [PG_JAR, MARIADB_JAR] = ['/usr/share/java/postgresql.jar', '/usr/share/java/mariadb-java-client.jar'];
const SQLITE_JAR = '/usr/share/java/sqlite-jdbc.jar';
const PHP_ON_POSTGRES = php("'pgsql:', null, null");
const DRIVERS = [
  ['till.py', 'postgres', '/usr/lib/python3/dist-packages/asyncpg', ASYNCPG],
  ['till.php', 'postgres', '/usr/lib/php/*/pdo_pgsql.so', PHP_ON_POSTGRES],
  ['till.php', 'mysql', '/usr/lib/php/*/pdo_mysql.so', php("'mysql:host=localhost;dbname=app', 'app', ''")],
  ['till.rb', 'postgres', '/usr/share/doc/ruby-pg', ruby('pg', "PG.connect.tap { |db| db.prepare('s', sql) }.exec_prepared('s')")],
  [
    'till.rb',
    'mysql',
    '/usr/share/doc/ruby-mysql2',
    ruby('mysql2', "Mysql2::Client.new(host: '127.0.0.1', database: 'app').prepare(sql).execute"),
  ],
  ['Till.java', 'postgres', PG_JAR, java(PG_JAR, 'jdbc:postgresql://127.0.0.1/app?sslmode=require&prepareThreshold=-1')],
  ['Till.java', 'mysql', MARIADB_JAR, java(MARIADB_JAR, 'jdbc:mariadb://127.0.0.1/app?user=app&useServerPrepStmts=true')],
  ['till.php', 'sqlite', '/usr/lib/php/*/pdo_sqlite.so', php("'sqlite:shop.db', null, null")],
  [
    'till.rb',
    'sqlite',
    '/usr/share/doc/ruby-sqlite3',
    ruby('sqlite3', "SQLite3::Database.new('shop.db', results_as_hash: true).execute(sql)"),
  ],
  ['Till.java', 'sqlite', SQLITE_JAR, java(SQLITE_JAR, 'jdbc:sqlite:shop.db')],
] as const;

describe.skipIf(whyNoFence() !== null)('source lines (needs namespaces; PostgreSQL uses TLS)', () => {
  for (const [file, database, driver, project] of DRIVERS) {
    const needed = [driver, ...(project.programs ?? [])];
    const isMissing = needed.some((path) => globSync(path).length === 0);
    it.skipIf(isMissing)(`reports the lines of the queries in ${file} on ${database} (needs ${needed.join(', ')})`, async () => {
      expect(await searchLines(project, database)).toEqual({ lines: [`${file}:2`, `${file}:3`], notes: [] });
    });
  }

  it.skipIf(!existsSync('/usr/bin/php'))(
    'if the build fails, only a service in PHP loses its lines and is told why (needs PHP)',
    async () => {
      const folder = writeProject({ cc: '#!/bin/sh\nexit 1' });
      chmodSync(`${folder}/cc`, 0o755);
      vi.stubEnv('PATH', `${folder}:${process.env.PATH}`).stubEnv('XDG_CACHE_HOME', folder);
      onTestFinished(() => void vi.unstubAllEnvs());
      const notes = [expect.stringMatching(/^Source lines are missing, .* cc failed: exit code 1/)];
      expect(await searchLines(PHP_ON_POSTGRES)).toEqual({ lines: [null, null], notes });
      const node = { command: 'PGSSLMODE=disable node server.cjs', files: { 'server.cjs': service(LOST_UPDATE) } };
      expect(await searchLines(node)).toEqual({ lines: ['server.cjs:4', 'server.cjs:5'], notes: [] });
    },
  );

  it.skipIf(!existsSync('/usr/bin/php'))('a service whose loader rejects the library runs without it (needs PHP)', async () => {
    const command = `case $LD_PRELOAD in *source-lines*) echo "Error relocating $LD_PRELOAD"; exit 127;; esac; ${PHP_ON_POSTGRES.command}`;
    const notes = [expect.stringContaining('does not start with')];
    expect(await searchLines({ ...PHP_ON_POSTGRES, command })).toEqual({ lines: [null, null], notes });
  });
});
