import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parseConfiguration } from './config-files.ts';

const summaryOf = (text: string, path: string): readonly string[] =>
  parseConfiguration(text, path).addresses.map(({ line, kind = 'database', host, port, socket, variable }) =>
    [line, kind, host, port, socket, variable].filter(Boolean).join(' '),
  );

it.each([
  [
    'config/database.yml',
    'default: &default\n  adapter: postgresql\n  host: localhost\n  port: <%= ENV.fetch("DB_PORT") { 5433 } %>\n  # host: old\ncache:\n  adapter: mysql2\n  socket: /run/my.sock',
    ['3 postgres localhost 5433', '4 postgres 5433 DB_PORT', '8 mysql /run/my.sock'],
  ],
  [
    'application.properties',
    // biome-ignore lint/suspicious/noTemplateCurlyInString: a placeholder of Spring
    'server.port=8081\nspring.datasource.url=jdbc:mysql://db:3307/shop\nspring.data.redis.port=${CACHE_PORT:6380}\nspring.mail.host=smtp.example',
    ['2 mysql db 3307', '3 redis 6380 CACHE_PORT', '4 mail smtp.example'],
  ],
  [
    'settings.py',
    "ALLOWED_HOSTS = ['*']\nDATABASES = {\n  'default': {\n    'ENGINE': 'django.db.backends.postgresql',\n    'HOST': os.environ.get('DB_HOST', 'db'),\n    'PORT': '5434',\n  }\n}\nREDIS_HOST = other_name",
    ['5 postgres db 5434 DB_HOST', '6 postgres 5434'],
  ],
  ['settings.py', "DATABASES = {'default': {'ENGINE': 'django.db.backends.mysql', 'HOST': 'db', 'PORT': 3307}}", ['1 mysql db 3307']],
  ['settings.py', "DATABASES = {'default': dj_database_url.parse('postgres://u:p@db:5435/shop')}", ['1 postgres db 5435']],
  ['wp-config.php', "<?php\ndefine( 'DB_HOST', 'localhost:3308' );\ndefine( 'DB_PASSWORD', 'host' );", ['2 database localhost 3308']],
  ['config/app.ini', '[server]\nPORT = 3000\n[database]\nDB_TYPE = postgres\nHOST = 127.0.0.1:5436', ['5 postgres 127.0.0.1 5436']],
  ['config/default.json', '{\n  "port": 3000,\n  "redis": { "host": "cache", "port": 6381 }\n}', ['3 redis cache 6381']],
  ['config/puma.yml', 'port: 3000\nhost: 0.0.0.0', []],
])('finds the addresses in %s', (path, text, expected) => {
  expect(summaryOf(text, path)).toEqual(expected);
});

it('takes the default of a variable for its value', () => {
  const text =
    "'mysql' => [\n  'host' => env('DB_HOST', '127.0.0.1'),\n  'port' => env('DB_PORT', '3306'),\n  'unix_socket' => env('DB_SOCKET', ''),\n]";
  expect(parseConfiguration(text, 'config/database.php').defaults).toEqual({ DB_HOST: '127.0.0.1', DB_PORT: '3306' });
});

it('never takes a password for an address, and names only lines that exist', () => {
  const lines = fc.constantFrom(
    'db:',
    '  host: db',
    '  password: hunter2',
    'url = "mysql://u:hunter2@db/x"',
    '[redis]',
    'port=1',
    '{',
    "'",
    'a = {"b": {',
  );
  const property = fc.property(fc.array(lines), fc.constantFrom('database.yml', 'settings.py'), (text, path) => {
    const { addresses } = parseConfiguration(text.join('\n'), path);
    expect(JSON.stringify(addresses)).not.toContain('hunter2');
    for (const { line } of addresses) expect(text[line - 1]).toMatch(/host|url|port/);
  });
  fc.assert(property, { seed: 85, numRuns: 300 });
});
