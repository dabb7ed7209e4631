import { expect, it } from 'vitest';
import { typedCommandOf, variablesBeyond } from './typed-command.ts';

const PATH = '/bin';

it.each([
  [['/bin/sh', 'manage.py', 'runserver'], 'sh manage.py runserver --noreload'],
  [['sh', '/my shop/.venv/bin/uvicorn', 'main:app', '--reload'], 'sh "$PWD"/.venv/bin/uvicorn main:app'],
  [['sh', '--import', 'file:///my shop/a.mjs', '', "it's"], `sh --import file://"$PWD"/a.mjs '' 'it'\\''s'`],
  [['sh', '--db=mysql://app:root@localhost/shop', '--api-key', 'abc'], 'sh --db="$SECRET_ARGUMENT_1" --api-key "$SECRET_ARGUMENT_3"'],
  [['sh', '-c', 'DB_PASSWORD=hunter2 serve'], 'sh -c "$SECRET_ARGUMENT_2"'],
  [
    ['sh', '--watch', 'tool', '--watch', 'src', 'php artisan serve', '--db-pwd=x'],
    `sh tool --watch src 'php artisan serve' --db-pwd="$SECRET_ARGUMENT_5"`,
  ],
  [['sh', '-m', 'my_module', '--jwt', 'S3cretH', '-p', '8000'], 'sh -m my_module --jwt "$SECRET_ARGUMENT_4" -p 8000'],
  [['sh run dev'], 'sh run dev'],
  [['sh 6.0 (tcp://localhost:3000) [shop]'], undefined],
  [['no-such-program'], undefined],
])('the arguments %j become %s', (words, command) => {
  expect(typedCommandOf(words, '/my shop', { PATH }, {})?.command).toBe(command);
});

it('stores the variables that would not be inherited, and unsets a database URL that only the terminal has', () => {
  const own = { PATH, CLOUD_KEY: 'same', PGUSER: 'app', DATABASE_URL: 'postgres://localhost/other' };
  const service = { PATH, CLOUD_KEY: 'same', PGUSER: 'app', MODE: 'dev', TERM: 'xterm', NODE_CHANNEL_FD: '3' };
  expect(variablesBeyond(service, own)).toEqual({ PGUSER: 'app', MODE: 'dev', DATABASE_URL: null });
});
