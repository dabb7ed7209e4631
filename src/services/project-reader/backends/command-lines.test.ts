import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { parseScript, wordsOfCommands } from '../../../base/node/shell-syntax.ts';
import { fixedPortIn, readCommandLine } from './command-lines.ts';
import { quoteWord } from './stacks/stack.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-commands-'));
afterAll(() => rmSync(folder, { recursive: true }));

const ENTRYPOINT = `#!/bin/sh
set -e
chown -R app /var/lib/app
if [ "$MIGRATE" = yes ]; then
  python manage.py migrate || die "failed to migrate"
fi
exec "$@"
`;
writeFileSync(join(folder, 'entrypoint.sh'), ENTRYPOINT);
writeFileSync(join(folder, 'loop.sh'), './loop.sh');
writeFileSync(join(folder, 'worker.py'), '');

it.each([
  ['gunicorn shop.wsgi -b 0.0.0.0:8000 --workers=9 --log-file -', 'gunicorn shop.wsgi --bind 127.0.0.1:$PORT --threads 4'],
  ['poetry run uvicorn app:app --reload --host 0.0.0.0 --port 80', 'uvicorn app:app --host 127.0.0.1 --port $PORT'],
  ['sh -c "sleep 5; python manage.py runserver 0.0.0.0:8000"', 'python manage.py runserver --noreload 127.0.0.1:$PORT'],
  ['./wait-for-it.sh db:5432 -- fastapi dev main.py', 'fastapi run main.py --host 127.0.0.1 --port $PORT'],
  ['bundle exec puma -C config/puma.rb -p 3000', 'bundle exec puma -C config/puma.rb --bind tcp://127.0.0.1:$PORT'],
  ['API_KEY=k8Jw2mXp91Lq RACK_ENV=development flask run', 'RACK_ENV=development flask run --no-reload --host 127.0.0.1 --port $PORT'],
])('the reader moves the server of `%s` to PORT, without reloading', (line, main) => {
  expect(readCommandLine(folder, line)).toMatchObject({ main, isKnownServer: true });
});

it('the reader takes the migration and the server from an entrypoint script, and nothing else', () => {
  expect(readCommandLine(folder, '/app/entrypoint.sh daphne shop.asgi:application')).toEqual({
    main: 'daphne shop.asgi:application --bind 127.0.0.1 --port $PORT',
    isKnownServer: true,
    migrations: ['python manage.py migrate'],
    seeds: [],
  });
});

it.each([
  ['python /app/worker.py', 'python worker.py'],
  ['/usr/local/bin/server', null],
  ['bin/built-in-the-image', null],
  ['server --config=/etc/server.toml', null],
  ['server --name $SET_BY_THE_IMAGE', null],
  ['', null],
])('on this machine, `%s` of a container is %j', (line, main) => {
  expect(readCommandLine(folder, line).main).toBe(main);
});

it('the reader stops in a script that calls itself', () => {
  expect(readCommandLine(folder, './loop.sh').migrations).toEqual([]);
});

it.each([
  ['php -S localhost:8000', 8000],
  ['server --port=9000 --quiet', 9000],
  ['server --port $PORT --metrics :9100', undefined],
  ['server --database postgres://localhost:5432', undefined],
])('the fixed port of `%s` is %s', (command, port) => {
  expect(fixedPortIn(command)).toBe(port);
});

it('a shell reads a quoted word as the word itself', () => {
  const property = fc.property(fc.string(), (word) => {
    expect(wordsOfCommands(parseScript(`echo ${quoteWord(word)}`))).toEqual([['echo', word]]);
  });
  fc.assert(property, { seed: 1 });
});

it('a known server listens on PORT, whatever stands around it', () => {
  const pieces = [
    'gunicorn a',
    'sh',
    '-c',
    '"',
    "'",
    '&&',
    ';',
    '(',
    ')',
    '--port',
    '8000',
    'exec',
    '"$@"',
    './entrypoint.sh',
    'A=1',
    '--',
  ];
  const property = fc.property(fc.array(fc.constantFrom(...pieces)), (words) => {
    const { main, isKnownServer } = readCommandLine(folder, words.join(' '));
    expect(!isKnownServer || main?.endsWith('--bind 127.0.0.1:$PORT --threads 4')).toBe(true);
  });
  fc.assert(property, { seed: 1, numRuns: 500 });
});
