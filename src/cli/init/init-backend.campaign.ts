/** `init program` and `check` on a small shop in each framework that Debian has. */
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, it } from 'vitest';
import { commandIn } from '../testing.ts';
import { DEBIAN_PYTHON, initIn, type ProjectFiles, SHOP_DESCRIPTION } from './testing.ts';

const root = mkdtempSync(join(tmpdir(), 'lightcone-backends-'));
afterAll(() => rmSync(root, { recursive: true }));

const TIMEOUT = { timeout: 900_000 };
const SCHEMA = 'CREATE TABLE items (id serial PRIMARY KEY, stock int NOT NULL DEFAULT 1);';

const FASTAPI = {
  ...DEBIAN_PYTHON,
  'requirements.txt': 'fastapi\npsycopg2\n',
  'schema.sql': SCHEMA,
  'app/main.py': `import os, psycopg2
from fastapi import FastAPI, HTTPException
app = FastAPI()
if not os.environ['LICENCE_KEY']:
    raise SystemExit(1)
def query(text, *values):
    with psycopg2.connect(os.environ['DATABASE_URL']) as connection, connection.cursor() as cursor:
        cursor.execute(text, values)
        return cursor.fetchone()
@app.post('/items')
def create_item():
    return {'id': query('INSERT INTO items DEFAULT VALUES RETURNING id')[0]}
@app.post('/items/{id}/orders')
def order(id: int):
    if query('SELECT stock FROM items WHERE id = %s', id) != (1,):
        raise HTTPException(409)
    query('UPDATE items SET stock = stock - 1 WHERE id = %s RETURNING id', id)
    return {}
`,
};

const RAILS = {
  'bin/rails': "APP_PATH = File.expand_path('../config/application', __dir__)\nrequire 'rails/commands'\n",
  Rakefile: "require_relative 'config/application'\nRails.application.load_tasks\n",
  'config.ru': "require_relative 'config/environment'\nrun Rails.application\n",
  'config/application.rb': `require 'rails'
require 'active_record/railtie'
require 'action_controller/railtie'
module Shop
  class Application < Rails::Application
    config.api_only = true
    config.eager_load = false
    config.autoloader = :zeitwerk
  end
end
`,
  'config/environment.rb': "require_relative 'application'\nRails.application.initialize!\n",
  'config/database.yml': 'development:\n  adapter: postgresql\n  database: shop_development\n',
  'config/routes.rb':
    "Rails.application.routes.draw do\n  post 'items', to: 'items#create'\n  post 'items/:id/orders', to: 'items#order'\nend\n",
  'db/schema.rb': 'ActiveRecord::Schema.define(version: 0) { create_table(:items) { |t| t.integer :stock, default: 1 } }\n',
  'app/models/item.rb': 'class Item < ActiveRecord::Base\nend\n',
  'app/controllers/items_controller.rb': `class ItemsController < ActionController::API
  def create
    render json: Item.create!
  end

  def order
    item = Item.find(params[:id])
    return head :conflict if item.stock.zero?
    item.update!(stock: item.stock - 1)
    render json: {}
  end
end
`,
  'swagger/v1/swagger.json': SHOP_DESCRIPTION,
};

const GO = {
  'go.mod':
    'module shop\n\ngo 1.19\n\nrequire github.com/lib/pq v1.10.7\n\nreplace github.com/lib/pq => /usr/share/gocode/src/github.com/lib/pq\n',
  'migrations/1_items.up.sql': SCHEMA,
  'migrations/1_items.down.sql': 'DROP TABLE items;',
  'cmd/api/main.go': `package main

import (
	"database/sql"
	"fmt"
	"net/http"
	"strings"

	_ "github.com/lib/pq"
)

func main() {
	db, _ := sql.Open("postgres", "host=db dbname=shop sslmode=disable")
	http.HandleFunc("/swagger/doc.json", func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, \`${SHOP_DESCRIPTION}\`) })
	http.HandleFunc("/items", func(w http.ResponseWriter, r *http.Request) {
		var id int
		if db.QueryRow("INSERT INTO items DEFAULT VALUES RETURNING id").Scan(&id) != nil {
			w.WriteHeader(500)
		}
		fmt.Fprintf(w, \`{"id":%d}\`, id)
	})
	http.HandleFunc("/items/", func(w http.ResponseWriter, r *http.Request) {
		id, stock := strings.Split(r.URL.Path, "/")[2], 0
		db.QueryRow("SELECT stock FROM items WHERE id = $1", id).Scan(&stock)
		if stock < 1 {
			w.WriteHeader(409)
		} else if _, err := db.Exec("UPDATE items SET stock = stock - 1 WHERE id = $1", id); err != nil {
			w.WriteHeader(500)
		}
	})
	http.ListenAndServe("127.0.0.1:4000", nil)
}
`,
};

const LARAVEL = {
  '.env.example': 'APP_KEY=\nDB_CONNECTION=pgsql\nDB_HOST=127.0.0.1\n',
  'openapi.json': SHOP_DESCRIPTION,
  'composer.json': '{}',
  'bootstrap/cache/.gitignore': '',
  'bootstrap/app.php': `<?php
require_once '/usr/share/php/Illuminate/autoload.php';
use Illuminate\\Contracts;
use Illuminate\\Foundation;
class Routes extends Illuminate\\Support\\ServiceProvider {
  public function boot() { require base_path('routes/api.php'); }
}
$app = new Foundation\\Application(dirname(__DIR__));
$app->singleton(Contracts\\Http\\Kernel::class, Foundation\\Http\\Kernel::class);
$app->singleton(Contracts\\Console\\Kernel::class, Foundation\\Console\\Kernel::class);
$app->singleton(Contracts\\Debug\\ExceptionHandler::class, Foundation\\Exceptions\\Handler::class);
return $app;
`,
  artisan: `<?php
$app = require __DIR__.'/bootstrap/app.php';
$kernel = $app->make(Illuminate\\Contracts\\Console\\Kernel::class);
exit($kernel->handle(new Symfony\\Component\\Console\\Input\\ArgvInput, new Symfony\\Component\\Console\\Output\\ConsoleOutput));
`,
  'server.php': "<?php require __DIR__.'/public/index.php';\n",
  'public/index.php': `<?php
$app = require __DIR__.'/../bootstrap/app.php';
$app->make(Illuminate\\Contracts\\Http\\Kernel::class)->handle(Illuminate\\Http\\Request::capture())->send();
`,
  'config/app.php': `<?php return ['env' => 'local', 'key' => env('APP_KEY'), 'providers' => [
  Illuminate\\Cache\\CacheServiceProvider::class, Illuminate\\Database\\DatabaseServiceProvider::class,
  Illuminate\\Filesystem\\FilesystemServiceProvider::class, Illuminate\\Queue\\QueueServiceProvider::class,
  Illuminate\\View\\ViewServiceProvider::class, Illuminate\\Foundation\\Providers\\ConsoleSupportServiceProvider::class, Routes::class]];
`,
  'config/view.php': "<?php return ['paths' => [], 'compiled' => base_path('bootstrap/cache')];\n",
  'config/database.php': `<?php return ['default' => env('DB_CONNECTION', 'mysql'), 'migrations' => 'migrations', 'connections' => [
  'pgsql' => ['driver' => 'pgsql', 'host' => env('DB_HOST'), 'database' => 'shop', 'username' => 'shop', 'password' => '']]];
`,
  'database/migrations/2024_01_01_000000_create_items.php': `<?php
return new class extends Illuminate\\Database\\Migrations\\Migration {
  public function up() { app('db')->statement('${SCHEMA}'); }
};
`,
  'routes/api.php': `<?php
app('router')->post('items', fn () => ['id' => app('db')->table('items')->insertGetId(['stock' => 1])]);
app('router')->post('items/{id}/orders', function ($id) {
  $item = app('db')->table('items')->where('id', $id);
  if ($item->value('stock') < 1) return response()->json([], 409);
  return ['sold' => $item->decrement('stock')];
});
`,
};

const SHOPS: readonly (readonly [name: string, installed: string, files: ProjectFiles, command: string])[] = [
  ['FastAPI', '/usr/lib/python3/dist-packages/fastapi', FASTAPI, 'uvicorn app.main:app'],
  ['Rails', '/usr/bin/rails', RAILS, 'bin/rails server'],
  ['Go', '/usr/share/gocode/src/github.com/lib/pq', GO, 'go run ./cmd/api'],
  ['Laravel', '/usr/share/php/Illuminate/Foundation', LARAVEL, 'php artisan serve'],
];

for (const [name, installed, files, command] of SHOPS)
  it.skipIf(!existsSync(installed))(`check finds the race of a ${name} project with the file of init`, TIMEOUT, async () => {
    const { out, definition, runNext } = await initIn(join(root, name), files);
    expect(out).toContain('2 of 2 that write succeed');
    expect(definition).toContain(command);
    expect(await runNext()).toMatchObject({ code: 1, out: expect.stringMatching(/UPDATE.*items/i) });
  });

const NODE_SHOP = `import { execFileSync } from 'node:child_process';
import http from 'node:http';
import pg from 'pg';
execFileSync('uname');
const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const query = async (text, ...values) => (await pool.query(text, values)).rows[0];
http.createServer(async ({ url, method }, response) => {
  const id = /^\\/items\\/(\\d+)\\/orders$/.exec(url)?.[1];
  if (method !== 'POST') return response.writeHead(404).end();
  if (id === undefined) return response.end(JSON.stringify(await query('INSERT INTO items DEFAULT VALUES RETURNING id')));
  if ((await query('SELECT stock FROM items WHERE id = $1', id))?.stock !== 1) return response.writeHead(409).end();
  await query('UPDATE items SET stock = stock - 1 WHERE id = $1', id);
  response.end('{}');
}).listen(process.env.PORT, '127.0.0.1');
`;

function nodeFolder(name: string): string {
  const folder = join(root, name);
  mkdirSync(folder);
  symlinkSync(fileURLToPath(new URL('../../../node_modules', import.meta.url)), join(folder, 'node_modules'));
  return folder;
}

const NODE = {
  'package.json': JSON.stringify({ scripts: { start: 'node server.mjs' }, dependencies: { pg: '8' } }),
  'server.mjs': NODE_SHOP,
  'schema.sql': SCHEMA,
  'openapi.json': SHOP_DESCRIPTION,
};

it('init tries a Node.js service that the simulator refuses on real processes, and says why', TIMEOUT, async () => {
  const { out, runNext } = await initIn(nodeFolder('refused'), NODE);
  expect(out).toMatch(/The simulator cannot run this project: .*uname.*2 of 2 that write succeed.*Next: npx lightcone check/s);
  expect((await runNext()).code).toBe(1);
});

it('init takes --command and --migrate, also without the fence', TIMEOUT, async () => {
  const { 'package.json': _, 'schema.sql': schema, ...files } = NODE;
  const scripts = {
    start: '#!/bin/sh\nexec node server.mjs\n',
    migrate: `#!/usr/bin/env node\nconst pool = new (require('pg').Pool)({ connectionString: process.env.DATABASE_URL });\npool.query('${schema}').then(() => pool.end());\n`,
  };
  const { out } = await initIn(nodeFolder('given'), { ...files, ...scripts }, '--command ./start --migrate ./migrate --no-fence');
  expect(out).toMatch(/It starts `\.\/start`, from --command.*Setup: `\.\/migrate`.*2 of 2 that write succeed/s);
  expect(out).toContain('Next: npx lightcone check ./lightcone/program.mjs --no-fence');
});

it('after a failed start, --operations tries the definition on real processes again', TIMEOUT, async () => {
  const folder = nodeFolder('again');
  const { 'package.json': _, 'server.mjs': server, ...files } = NODE;
  const { out } = await initIn(folder, { ...files, Procfile: 'web: node late.mjs', '.env.example': 'DB_URL=postgres://db/shop' });
  expect(out).toContain('The trial run failed.');
  expect((await initIn(folder, { 'late.mjs': server }, '--operations')).out).toContain('2 of 2 that write succeed');
  expect((await commandIn(folder).lightcone('check ./lightcone/operations.mjs')).code).toBe(1);
});
