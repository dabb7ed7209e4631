/** It changes the working directory, and so it needs its own process. */
import assert from 'node:assert/strict';
import { utimesSync } from 'node:fs';
import { afterEach, expect, it } from 'vitest';
import { readProject } from '../project.ts';
import { enterProject, leaveProject } from '../testing.ts';
import { backendFieldsOf, firstBackendDraft } from '../trial/backend-draft.ts';
import { type GivenCommands, readBackend, readNodeBackend } from './backend.ts';

afterEach(leaveProject);

type Files = { readonly [path: string]: string };

/** What the first draft of a project has. */
function read(files: Files, given: GivenCommands = {}) {
  enterProject(null, Object.entries(files));
  const backend = readBackend(given) ?? assert.fail('no backend');
  const { start, schema, seed, ...draft } = firstBackendDraft(backend);
  const [migrate, seeds] = [schema, seed].map((step) => step && ('path' in step ? step.path : step.command));
  return { ...draft, command: start.command, migrate, seeds, embedded: backend.embedded };
}

const django = (settings: string): Files => ({ 'manage.py': 'import django', 'shop/settings.py': settings });
const DJANGO = django("DATABASES = {'default': {'ENGINE': 'django.db.backends.postgresql'}}");
const SQLITE = "DATABASES = {'default': {'ENGINE': 'django.db.backends.sqlite3'}}\n";
const rails = (database: string): Files => ({
  'config/application.rb': 'class Application < Rails::Application',
  'config/database.yml': database,
  'bin/rails': '',
});
const spring = (dependencies: string): Files => ({ 'pom.xml': `spring-boot ${dependencies}`, 'src/main/App.java': '' });

it('Django runs in its virtual environment, with the database of its settings and a Celery worker', () => {
  const files = { 'requirements.txt': 'mysqlclient\npsycopg\nredis', 'shop/celery.py': "app = Celery('shop')", '.venv/bin/python': '' };
  expect(read({ ...DJANGO, ...files })).toMatchObject({
    command: '.venv/bin/python manage.py runserver --noreload 127.0.0.1:$PORT',
    migrate: '.venv/bin/python manage.py migrate --noinput --run-syncdb',
    workers: ['.venv/bin/python -m celery -A shop.celery worker --concurrency 2'],
    databases: ['postgres', 'redis'],
  });
});

it('a Procfile comes before the layout', () => {
  const Procfile = 'web: gunicorn shop.wsgi\nworker: python manage.py rqworker\nclock: python clock.py\nrelease: python manage.py migrate';
  expect(read({ ...DJANGO, Procfile, 'venv/bin/python': '', 'venv/bin/gunicorn': '' })).toMatchObject({
    command: 'venv/bin/gunicorn shop.wsgi --bind 127.0.0.1:$PORT --threads 4',
    workers: ['venv/bin/python manage.py rqworker'],
    migrate: 'venv/bin/python manage.py migrate',
  });
});

it("a Procfile's script named migrate is the setup", () => {
  const files = { Procfile: 'web: ruby app.rb\nrelease: ruby migrate.rb', 'app.rb': '', 'migrate.rb': '', Gemfile: "gem 'pg'" };
  expect(read(files)).toMatchObject({ migrate: 'ruby migrate.rb' });
});

it('a compose file gives the commands, variables and databases of an unknown stack, without its secrets', () => {
  const compose = `services:
  app: { build: ., environment: { DJANGO_SETTINGS_MODULE: shop.settings.dev, API_TOKEN: k8Jw2mXp91Lq } }
  jobs: { build: ., command: [mix, run, --no-halt] }
  db: { image: 'postgres:16', ports: ['5544:5432'] }`;
  const draft = read({ 'compose.yml': compose, Dockerfile: 'FROM elixir\nCMD mix ecto.migrate && \\\n mix phx.server' });
  expect(draft).toMatchObject({
    command: 'mix phx.server',
    migrate: 'mix ecto.migrate',
    workers: ['mix run --no-halt'],
    databases: ['postgres'],
    servers: { postgres: { addresses: ['localhost:5544'] } },
  });
  expect(draft.env).toEqual({ DJANGO_SETTINGS_MODULE: 'shop.settings.dev', API_TOKEN: expect.stringContaining('made-up') });
});

it('FastAPI in a subfolder gets the scheme of its own URL, and no part of the login', () => {
  const draft = read({
    'backend/requirements.txt': 'sqlalchemy\nasyncpg',
    'backend/app/main.py': 'from fastapi import FastAPI\napi = FastAPI()',
    'backend/alembic.ini': '',
    '.env': 'DATABASE_URL=postgresql+asyncpg://owner:k8Jw2mXp91Lq@db.example/shop',
  });
  expect(draft).toMatchObject({
    folder: 'backend',
    command: 'python3 -m uvicorn app.main:api --host 127.0.0.1 --port $PORT',
    migrate: 'python3 -m alembic upgrade head',
    envChoice: { preloaded: ['.env'] },
  });
  expect(draft.env).toEqual({ DATABASE_URL: 'postgresql+asyncpg://app:password@localhost:5432/shop' });
});

it('Flask starts from its factory, and SQLAlchemy gets the installed driver', () => {
  const files = { 'requirements.txt': 'Flask-SQLAlchemy\nFlask-Migrate\nPyMySQL', 'shop/__init__.py': 'import flask\ndef create_app():' };
  expect(read(files)).toMatchObject({
    migrate: 'python3 -m flask db upgrade',
    env: { FLASK_APP: 'shop:create_app', DATABASE_URL: 'mysql+pymysql://app:password@localhost:3306/app' },
  });
});

it('Rails loads its schema, and uses the adapter of development', () => {
  const database = 'test:\n  adapter: sqlite3\ndevelopment:\n  adapter: trilogy';
  expect(read({ ...rails(database), Gemfile: "gem 'sidekiq'", 'db/schema.rb': '', 'db/seeds.rb': '# Nothing yet.' })).toMatchObject({
    command: expect.stringContaining('bin/rails server --binding 127.0.0.1 --port $PORT'),
    migrate: 'ruby bin/rails db:schema:load',
    seeds: null,
    workers: ['bundle exec sidekiq'],
    databases: ['redis', 'mysql'],
    env: { DATABASE_URL: expect.stringMatching(/^trilogy:/) },
    embedded: undefined,
  });
});

it('a declared command may use a variable of the env file', () => {
  expect(read({ Procfile: 'web: sh serve --partner $PARTNER', '.env': 'PARTNER=x' }).command).toBe('sh serve --partner $PARTNER');
});

it('bin/rails may be a shell script', () => {
  expect(read({ ...rails('development:\n  adapter: mysql2'), 'bin/rails': '#!/bin/sh' })).toMatchObject({
    migrate: 'sh bin/rails db:migrate',
  });
});

it('--migrate may name an SQL file', () => {
  read({ ...DJANGO, 'dev.sql': '' });
  expect(readBackend({ migrate: 'dev.sql' })?.schema).toEqual({ path: 'dev.sql' });
});

it('Laravel takes its databases and its queue from the env file, and gets a key', () => {
  expect(read({ artisan: '', '.env.example': 'APP_KEY=\nDB_CONNECTION=pgsql\nQUEUE_CONNECTION=redis' })).toMatchObject({
    migrate: 'php artisan migrate --force',
    workers: ['php artisan queue:work --sleep 1'],
    databases: ['postgres', 'redis'],
    env: { APP_KEY: expect.stringMatching(/^.{32}$/) },
  });
});

it('Spring Boot runs its built jar, with the profile that has a database server', () => {
  const profile = { 'src/main/resources/application-local.properties': 'spring.datasource.url=jdbc:mysql://localhost/shop' };
  const jars = { 'target/shop-sources.jar': '', 'target/shop.jar': '' };
  expect(read({ ...spring('com.h2database postgresql mysql-connector-j'), ...profile, ...jars })).toMatchObject({
    command: 'SERVER_PORT=$PORT java -jar target/shop.jar',
    migrate: null,
    databases: ['mysql'],
    env: { SPRING_PROFILES_ACTIVE: 'local' },
  });
});

it('Go runs the package of its server, after its SQL files', () => {
  const files = {
    'go.mod': 'require (\n github.com/lib/pq v1\n github.com/go-sql-driver/mysql v1 // indirect\n)',
    'cmd/admin/main.go': 'package main\nfunc main() {}',
    'cmd/api/main.go': 'package main\nfunc main() { http.ListenAndServe(":4000", nil) }',
    'migrations/1_init.up.sql': 'SELECT 1',
  };
  expect(read(files)).toMatchObject({ command: 'go run ./cmd/api', migrate: 'migrations', databases: ['postgres'] });
});

it.each([
  [[], 'npx next build'],
  [['.next/BUILD_ID'], undefined],
])('Next.js with the files %j lacks the build %s', (files, missingBuild) => {
  enterProject({ scripts: { start: 'next start -p 4000' }, dependencies: { next: '16' } }, files);
  expect(readNodeBackend(readProject())).toMatchObject({ starts: [{ command: 'next start --port $PORT' }], missingBuild });
});

it('a Node.js project gets the worker that only its Procfile names', () => {
  const manifest = '{ "scripts": { "start": "node server.js" } }';
  enterProject(null, Object.entries({ 'package.json': manifest, 'server.js': '', 'jobs.js': '', Procfile: 'worker: node jobs.js' }));
  expect(readNodeBackend(readProject())?.workers).toEqual(['node jobs.js']);
});

it('--command and --migrate make a project without any usual file work', () => {
  const given = { command: 'php -S localhost:8000', migrate: 'php migrate.php' };
  expect(read({ 'index.php': "<?php new PDO('mysql:host=db');" }, given)).toMatchObject({ ...given, port: 8000, databases: ['mysql'] });
});

it.each<[string, Files, boolean]>([
  ['Django', { ...django(SQLITE), 'requirements.txt': 'psycopg' }, true],
  ['Django with an unknown switch', django(`${SQLITE}if IS_LIVE: DATABASES['default']['ENGINE'] = 'django.db.backends.mysql'`), false],
  [
    'Django with a server only in production',
    {
      'manage.py': "setdefault('DJANGO_SETTINGS_MODULE', 'settings.dev'); import django",
      'settings/base.py': SQLITE,
      'settings/dev.py': 'from .base import *',
      'settings/live.py': 'DATABASES = dj_database_url.config()',
      'requirements.txt': 'psycopg',
    },
    true,
  ],
  ['an env file', { Procfile: 'web: serve', 'Cargo.toml': 'postgres', '.env': 'STORE_URI=sqlite:shop.db' }, false],
  ['FastAPI', { 'main.py': "from fastapi import FastAPI\napp = FastAPI()\nURL = 'sqlite:///shop.db'" }, true],
  ['Rails', rails('default: &default\n  adapter: sqlite3\ndevelopment:\n  <<: *default'), true],
  ['Laravel', { artisan: '', '.env': 'DB_CONNECTION=sqlite' }, true],
  ['Spring Boot', spring('com.h2database'), true],
  ['Go', { 'go.mod': 'require modernc.org/sqlite v1', 'main.go': 'package main\nfunc main() {}' }, true],
])('the reader sees the embedded database of %s', (_, files, isCertain) => {
  expect(read(files).embedded).toMatchObject({ isCertain });
});

const OWN_FILE = { 'db.sqlite3': 'SQLite format 3\0'.padEnd(8192) };
const RAILS_ON_SQLITE = {
  ...rails('development:\n  adapter: sqlite3'),
  Gemfile: "gem 'pg'",
  'db/schema.rb': '',
  'db/seeds.rb': 'User.create!',
};
const PHP_ON_SQLITE = { 'index.php': "<?php new PDO('sqlite:data/shop.db');", 'schema.sql': 'CREATE TABLE items (id);' };
const READS_URL = {
  ...django("DATABASES = {'default': dj_database_url.config(default='sqlite:///db.sqlite3')}"),
  'requirements.txt': 'psycopg',
};

it.each<[string, Files, object]>([
  ['Django', { ...django(SQLITE), 'requirements.txt': 'psycopg' }, {}],
  ['Django that reads a URL and has a file', { ...READS_URL, ...OWN_FILE }, {}],
  ['Rails without a file', RAILS_ON_SQLITE, { migrate: 'ruby bin/rails db:schema:load', seeds: 'ruby bin/rails db:seed' }],
  ['Rails with a file', { ...RAILS_ON_SQLITE, ...OWN_FILE }, { migrate: 'ruby bin/rails db:migrate', seeds: null }],
  ['PHP without a file', PHP_ON_SQLITE, { migrate: expect.stringContaining('data/shop.db < schema.sql') }],
  ['PHP with a file', { ...PHP_ON_SQLITE, ...OWN_FILE }, { migrate: null }],
  ['Spring Boot', { ...spring('sqlite-jdbc postgresql'), 'src/main/resources/application.properties': 'url=jdbc:sqlite:shop.db' }, {}],
  [
    'a command with workers',
    { ...django(SQLITE), '.venv/bin/python': '', Procfile: 'web: python -m uvicorn shop:app --workers 3' },
    { nodes: 2 },
  ],
])('on SQLite, %s gets no server, and the instances and steps that suit it', (_, files, expected) => {
  const draft = read(files);
  expect(draft).toMatchObject({ databases: [], nodes: 1, ...expected });
  expect(JSON.stringify(draft.env)).not.toContain('postgres');
});

it('Django that reads a URL and has no SQLite file gets the server of its driver', () => {
  expect(read(READS_URL)).toMatchObject({ databases: ['postgres'], nodes: 2 });
});

it('a variable that switches Django from SQLite to a server is set', () => {
  const draft = read(django(`${SQLITE}if os.getenv("DB") == "postgres": use('django.db.backends.postgresql')`));
  expect(draft).toMatchObject({ env: { DB: 'postgres' }, databases: ['postgres'], embedded: undefined });
});

it('a folder without a backend has none', () => {
  enterProject(null, ['README.md', 'tools/script.py']);
  expect(readBackend()).toBeNull();
});

it('a new definition gives a worker two instances, and a worker with a scheduler one', () => {
  const Procfile = 'worker: node jobs.js\nqueue: node jobs.js --with-scheduler';
  enterProject(
    null,
    Object.entries({ 'package.json': '{ "scripts": { "start": "node server.js" } }', 'server.js': '', 'jobs.js': '', Procfile }),
  );
  const backend = readNodeBackend(readProject());
  expect(backend && backendFieldsOf(firstBackendDraft(backend)).services).toMatchObject({ worker: { nodes: 2 }, worker2: { nodes: 1 } });
});

it("Go takes the arguments of the compose file's program", () => {
  const compose = "services: { app: { image: 'acme/letters:4', command: [sh, -c, './letters --install --yes && ./letters serve'] } }";
  const files = { 'go.mod': 'module example.com/letters', 'cmd/main.go': 'package main\nfunc main() {}', 'compose.yml': compose };
  expect(read(files)).toMatchObject({ command: 'go run ./cmd serve', migrate: 'go run ./cmd --install --yes' });
});

it("PHP's own server replaces that of the image, and the whole schema comes before an upgrade", () => {
  const draft = read({
    Dockerfile: 'CMD ["apache2-foreground"]',
    'index.php': 'mysqli_connect();',
    'store/upgrades/2.1/schema.sql': 'CREATE TABLE b (id int)',
    'store/create-schema.sql': 'CREATE TABLE a (id int)',
  });
  expect(draft).toMatchObject({ command: expect.stringContaining('php -S'), migrate: 'store/create-schema.sql' });
});

it('settings in a folder named example are read', () => {
  expect(read({ 'manage.py': 'import django', 'example/settings.py': "DATABASES = 'backends.mysql'" }).databases).toEqual(['mysql']);
});

it('a README gives a command, but its prose does not', () => {
  expect(read({ forge: '', 'README.md': 'find the web page\n\n    ./forge web\n' }).command).toBe('./forge web');
});

it("a front end comes after the Dockerfile's server, and the seed of a load test is none", () => {
  const scripts = { start: 'vite', seed: 'node load-test/seed.js' };
  enterProject({ scripts }, ['src/index.js', 'http.js', ['Dockerfile', 'CMD node http.js']]);
  const starts = ['node http.js', 'node src/index.js', 'npm run start'].map((command) => ({ command }));
  expect(readNodeBackend(readProject())).toMatchObject({ starts, seeds: [] });
});

it('a Go service runs from its build only while no source file is newer', () => {
  const program = '\x7fELF path\texample.com/shop/cmd/api\nmod';
  enterProject(null, [
    ['go.mod', 'module example.com/shop'],
    ['cmd/api/main.go', 'package main\nfunc main() {}'],
    ['bin/shop', program],
  ]);
  const commandAfterChangeAt = (seconds: number): string | undefined => {
    utimesSync('bin/shop', 2000, 2000);
    utimesSync('cmd/api/main.go', 1000, 1000);
    utimesSync('go.mod', seconds, seconds);
    return readBackend()?.starts[0]?.command;
  };
  expect([1000, 3000].map(commandAfterChangeAt)).toEqual(['bin/shop', 'go run ./cmd/api']);
});

it.each([
  ['flag.BoolVar(&migrates, "migrate", false, "")', 'go run . -migrate'],
  ['var command = &cobra.Command{Use: "migrate"}', 'go run . migrate'],
])('a Go program with %s migrates by `%s`', (code, command) => {
  enterProject(null, [
    ['go.mod', 'module example.com/shop\nrequire github.com/lib/pq v1'],
    ['main.go', `package main\nfunc main() {\n${code}\n}`],
  ]);
  expect(JSON.stringify(readBackend()?.schema)).toContain(command);
});

it("Django's superuser gets the fields that the project requires", () => {
  const files = { 'shop/config.py': "APPS = ['django.contrib.auth']", 'users/models.py': 'REQUIRED_FIELDS = ["first_name", "email"]' };
  expect(read({ ...DJANGO, ...files }).seeds).toMatch(/Password-1 DJANGO_SUPERUSER_FIRST_NAME=admin python3 manage.py createsuperuser/);
});

const CARGO = { 'Cargo.toml': '[dependencies]\nsqlx = { version = "0.8", features = ["postgres"] }', 'migrations/1_a.sql': 'SELECT 1' };

it('a Rust service runs from its build, with its subcommand, and migrates by itself', () => {
  const main = '#[derive(Subcommand)]\nenum Command {\n    Check,\n    Serve,\n}\nfn main() { sqlx::migrate!(); }';
  const built = { 'target/debug/migration': '', 'target/debug/shop': '', 'target/debug/shop.d': '' };
  expect(read({ ...CARGO, ...built, 'src/main.rs': main })).toMatchObject({
    command: 'target/debug/shop serve',
    migrate: null,
    databases: ['postgres'],
  });
});

it("a Rust service keeps the arguments of its container's command", () => {
  const files = { 'target/debug/shop': '', Dockerfile: 'CMD ["/usr/local/bin/shop", "--run-migrations"]' };
  expect(read({ ...CARGO, ...files })).toMatchObject({ command: 'target/debug/shop --run-migrations', migrate: 'migrations' });
});

it('the migrations of a Cargo workspace may be in a member', () => {
  const member = { 'shop/Cargo.toml': 'postgres', 'shop/migrations/1_a.up.sql': 'SELECT 1' };
  expect(read({ 'Cargo.toml': '[workspace]', ...member }).migrate).toBe('shop/migrations');
});

it('a Rust project with a custom target directory is started with `cargo run`', () => {
  enterProject(null, Object.entries({ ...CARGO, '.cargo/config.toml': '[build]\ntarget-dir = "/builds"' }));
  expect(readBackend()).toMatchObject({ missingBuild: undefined, starts: [{ command: 'cargo run --offline' }] });
});

it("Spring Boot keeps its active profiles, and gets the URL of MariaDB's own driver", () => {
  const general = { 'src/main/resources/application.properties': 'pool.max-active=20\nspring.profiles.active=web' };
  const local = { 'src/main/resources/application-local.properties': 'url=jdbc:postgresql://localhost/a' };
  expect(read({ ...spring('postgresql'), ...general, ...local }).env.SPRING_PROFILES_ACTIVE).toBe('web,local');
  leaveProject();
  expect(read(spring('mariadb-java-client')).env.SPRING_DATASOURCE_URL).toBe('jdbc:mariadb://localhost:3306/app');
});

const MODULES = { 'pom.xml': 'spring-boot', 'db/pom.xml': 'mysql', 'db/src/main/A.java': '', 'web/pom.xml': '', 'web/src/main/B.java': '' };

it.each([
  ['cargo build', CARGO],
  ['mvn package -DskipTests', MODULES],
])('a project that is not built needs `%s`', (command, files) => {
  enterProject(null, Object.entries(files));
  expect(readBackend()?.missingBuild).toBe(command);
});

it('Spring Boot with several modules runs its largest jar', () => {
  const jars = { 'db/target/db.jar': 'small', 'web/target/web.jar': 'with its modules' };
  expect(read({ ...MODULES, ...jars })).toMatchObject({ command: 'SERVER_PORT=$PORT java -jar web/target/web.jar', databases: ['mysql'] });
});

it("Spring Boot's embedded database is overridden with variables, not with a deployment profile", () => {
  const { env } = read({
    ...spring('postgresql com.h2database'),
    'src/main/resources/application.yml': 'url: jdbc:h2:mem:a\ndriver-class-name: org.h2.Driver',
    'src/main/resources/application-local.yml': 'debug: true',
    'src/main/resources/application-cloud.yml': 'url: jdbc:postgresql://db/a',
  });
  expect(env).toMatchObject({ SPRING_DATASOURCE_URL: 'jdbc:postgresql://localhost:5432/app', SPRING_DATASOURCE_DRIVER_CLASS_NAME: '' });
  expect(env.SPRING_PROFILES_ACTIVE).toBe('local');
});

it('only the fields of a pydantic BaseSettings class count as variables, and PATH is excluded', () => {
  const settings = 'class Settings(BaseSettings):\n    token: str\n\n    path: str\nclass Upload(BaseModel):\n    title: str\n';
  enterProject(null, Object.entries({ ...DJANGO, 'shop/config.py': settings }));
  expect([...(readBackend()?.source.withoutDefault ?? [])]).toEqual(['TOKEN']);
});

it('an application in `scripts/` ranks below the main application', () => {
  const app = 'from fastapi import FastAPI\napp = FastAPI()';
  const { command } = read({ 'requirements.txt': 'fastapi', 'scripts/server.py': app, 'shop/api/routes.py': app });
  expect(command).toContain('shop.api.routes:app');
});

it('an SQL file that includes the others is the schema, even if the includes form a cycle', () => {
  enterProject(null, [
    ['Procfile', 'web: sh'],
    ['tables/all.sql', '\\ir books.sql\n\\i tables/shelves.sql\n\\ir all.sql\n'],
    ['tables/books.sql', 'CREATE TABLE books ();'],
    ['tables/shelves.sql', 'CREATE TABLE shelves ();'],
  ]);
  expect(readBackend()?.schemas).toMatchObject([{ path: 'tables/all.sql' }]);
});

it('a project that supports several databases uses SQLite if an SQLite file exists', () => {
  const files = { 'index.php': "<?php new PDO('pgsql:'); new PDO('mysql:');", 'data/board.sqlite': 'SQLite format 3\0'.padEnd(8192, '\0') };
  expect(read(files)).toMatchObject({ databases: [], sqlite: { file: 'data/board.sqlite' } });
});
