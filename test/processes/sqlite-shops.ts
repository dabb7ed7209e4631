/** A small shop on SQLite in each language. `POST /buy` loses an update, unless the shop is fixed. */

export interface Shop {
  /** Paths that must exist for the shop's tests to run. Debian's packages install them. */
  readonly needs: readonly string[];
  /** Runs before the files are written. */
  readonly generator?: string;
  readonly build?: string;
  /** For `record`. */
  readonly options?: string;
  files(isFixed: boolean): { readonly [path: string]: string };
}

const schema = (mode: 'WAL' | 'DELETE'): string =>
  `PRAGMA journal_mode = ${mode}; CREATE TABLE items (id INTEGER PRIMARY KEY, stock INTEGER); INSERT INTO items VALUES (1, 100);`;
const READ = 'SELECT stock FROM items WHERE id = 1';
const WRITE = 'UPDATE items SET stock = ? WHERE id = 1';
const DECREMENT = 'UPDATE items SET stock = stock - 1 WHERE id = 1';

export const DJANGO: Shop = {
  needs: ['/usr/bin/django-admin'],
  generator: `/usr/bin/python3 -m django startproject shop . && echo "INSTALLED_APPS += ['shop']" >> shop/settings.py`,
  files: (isFixed) => ({
    '.venv/bin/python': '#!/bin/sh\nexec /usr/bin/python3 -B "$@"\n',
    'shop/models.py': 'from django.db import models\nclass Item(models.Model):\n    stock = models.IntegerField(default=100)\n',
    'shop/management/commands/seed.py': `from django.core.management import BaseCommand
from shop.models import Item
class Command(BaseCommand):
    def handle(self, **options):
        Item.objects.create(id=1)
`,
    'shop/urls.py': `from django.db.models import F
from django.http import JsonResponse
from django.urls import path
from django.views.decorators.csrf import csrf_exempt
from .models import Item
@csrf_exempt
def buy(request):
    item = Item.objects.get(id=1)
    item.stock = ${isFixed ? "F('stock')" : 'item.stock'} - 1
    item.save()
    return JsonResponse({})
urlpatterns = [path('buy', buy)]
`,
  }),
};

export const RAILS: Shop = {
  needs: ['/usr/share/doc/ruby-sqlite3', '/usr/share/doc/ruby-railties', '/usr/share/doc/ruby-activerecord'],
  files: (isFixed) => ({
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
    'config/database.yml':
      'development:\n  adapter: sqlite3\n  database: db/development.sqlite3\n  timeout: 5000\nproduction:\n  adapter: postgresql\n',
    'config/routes.rb': "Rails.application.routes.draw { post 'buy', to: 'items#buy' }\n",
    'db/schema.rb': 'ActiveRecord::Schema.define(version: 0) { create_table(:items, force: true) { |t| t.integer :stock } }\n',
    'db/seeds.rb':
      "Item.connection.execute('PRAGMA journal_mode = WAL') if Item.connection.adapter_name == 'SQLite'\nItem.create!(id: 1, stock: 100)\n",
    'app/models/item.rb': 'class Item < ActiveRecord::Base\nend\n',
    'app/controllers/items_controller.rb': `class ItemsController < ActionController::API
  def buy
    item = Item.find(1)
    item.${isFixed ? 'decrement!(:stock)' : 'update_column(:stock, item.stock - 1)'}
    render json: {}
  end
end
`,
  }),
};

export const PHP: Shop = {
  needs: ['/usr/share/doc/php-sqlite3'],
  files: (isFixed) => ({
    'schema.sql': schema('DELETE'),
    'index.php': `<?php
if ($_SERVER['REQUEST_METHOD'] !== 'POST') exit;
$db = new PDO('sqlite:' . __DIR__ . '/shop.db');
${isFixed ? "$db->exec('BEGIN IMMEDIATE');" : ''}
$stock = $db->query('${READ}')->fetchColumn();
$db->prepare('${WRITE}')->execute([$stock - 1]);
${isFixed ? "$db->exec('COMMIT');" : ''}
`,
  }),
};

/** Its fix holds only for one process. */
export const NODE: Shop = {
  needs: [process.execPath],
  files: (isFixed) => ({
    'package.json': JSON.stringify({ scripts: { start: 'node server.cjs' } }),
    'schema.sql': schema('WAL'),
    'server.cjs': `const db = new (require('node:sqlite').DatabaseSync)('shop.db', { timeout: 5000 });
require('node:http').createServer(async ({ method }, response) => {
  if (method !== 'POST') return response.end();
  const { stock } = db.prepare('${READ}').get();
  ${isFixed ? '' : "await require('node:fs/promises').readFile('package.json');"}
  db.prepare('${WRITE}').run(stock - 1);
  response.end();
}).listen(process.env.PORT);
`,
  }),
};

export const GO: Shop = {
  needs: ['/usr/share/gocode/src/github.com/mattn/go-sqlite3'],
  options: '--command ./shop',
  build: 'GO111MODULE=off GOPATH=/usr/share/gocode go build -tags libsqlite3 -o shop',
  files: (isFixed) => ({
    'schema.sql': schema('WAL'),
    'main.go': `package main
import ("database/sql"; "net/http"; "os"; _ "github.com/mattn/go-sqlite3")
func main() {
  db, _ := sql.Open("sqlite3", "shop.db?_journal_mode=WAL")
  http.HandleFunc("/buy", func(w http.ResponseWriter, r *http.Request) {
    var stock int
    err := db.QueryRow("${READ}").Scan(&stock)
    if err == nil { _, err = db.Exec(${isFixed ? `"${DECREMENT}"` : `"${WRITE}", stock - 1`}) }
    if err != nil { http.Error(w, err.Error(), 500) }
  })
  http.ListenAndServe("127.0.0.1:" + os.Getenv("PORT"), nil)
}
`,
  }),
};
