import { execSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { beforeEach, describe, expect, it } from 'vitest';
import { writeProject } from '../../../../test/processes/projects.ts';
import { typedCommandOf, variablesBeyond } from './typed-command.ts';

const PATH = '/bin';

describe('the command of a process', () => {
  let folder = '';
  beforeEach(() => {
    const files = {
      'README.md': "Start it with `--profile shop-local`, or with `php artisan serve`. That is all, it's simple.",
      'manage.py': '',
      'main.py': 'app = create()',
      'a.mjs': '',
      'bin/uvicorn': '',
      'bin/python3': '',
    };
    folder = join(writeProject(Object.fromEntries(Object.entries(files).map(([path, text]) => [`my shop/${path}`, text]))), 'my shop');
    execSync('git init -q .. && git add -A', { cwd: folder });
    writeFileSync(join(folder, 'README.md'), 'not-staged');
    writeFileSync(join(folder, 'notes.txt'), 'not-tracked');
  });
  const typed = (words: readonly string[], privateArguments: readonly string[] = []) =>
    typedCommandOf(words, folder, { PATH: `${PATH}:${folder}/bin` }, { own: {}, port: 8000, privateArguments });

  it.each([
    [['/bin/sh', 'manage.py', 'runserver', '0.0.0.0:8000'], 'sh manage.py runserver 0.0.0.0:8000 --noreload'],
    [['sh', 'FOLDER/bin/uvicorn', 'main:app', '--reload', '--reload-dir', 'app'], 'sh "$PWD"/bin/uvicorn main:app'],
    [['sh', '--import', 'file://FOLDER/a.mjs', '', "it's"], `sh --import file://"$PWD"/a.mjs '' 'it'\\''s'`],
    [['sh', '--plugin', 'python3', '--workers=4', '-p', '8000'], 'sh --plugin python3 --workers=4 -p 8000'],
    [['sh', '--watch', 'bin', '--watch', 'bin', 'php artisan serve'], `sh bin --watch bin 'php artisan serve'`],
    [['sh', '--db=mysql://app:root@localhost/shop', '--api-key', 'abc'], 'sh --db="$SECRET_ARGUMENT_1" --api-key "$SECRET_ARGUMENT_3"'],
    [['sh', '--profile', 'shop-local', '--db-pwd=shop-local'], 'sh --profile shop-local --db-pwd="$SECRET_ARGUMENT_3"'],
    [['sh', '-Xmx128m', '--log', '-'], 'sh -Xmx128m --log -'],
    [['sh run dev'], 'sh run dev'],
    [['sh 6.0 (tcp://localhost:3000) [shop]'], undefined],
    [['no-such-program'], undefined],
  ])('with the arguments %j is %s', (words, command) => {
    expect(typed(words.map((word) => word.replace('FOLDER', folder)))?.command).toBe(command);
  });

  it.each([
    'horse-battery',
    'Made.Up.2031',
    'main:hunter',
    '4821',
    '-phunter',
    '-pS3cret=x9',
    '-aHVudGVy=',
    'DB_PASSWORD=hunter2 serve',
    'shop-loc',
    'simple\nhunter',
    'not-staged',
    'not-tracked',
  ])('has a variable in place of %j, which no tracked file has', (value) => {
    expect(typed(['sh', '-x', value])).toMatchObject({ command: 'sh -x "$SECRET_ARGUMENT_2"', variables: { SECRET_ARGUMENT_2: value } });
  });

  it('never contains an unrecognized value, whatever the option and however the value is attached', () => {
    const texts = fc.string({ unit: fc.constantFrom('a', 'B', '7', '.', ':', '/', '_', ' ', '@'), maxLength: 6 });
    const property = fc.property(fc.stringMatching(/^--?x[a-z]{0,2}$/), fc.boolean(), texts, texts, (option, isJoined, start, end) => {
      const value = `${start}hunter${end}`;
      const { command = '', variables = {} } = typed(['sh', ...(isJoined ? [`${option}=${value}`] : [option, value])]) ?? {};
      expect([command.includes('hunter'), Object.values(variables)]).toEqual([false, expect.arrayContaining([value])]);
    });
    fc.assert(property, { seed: 1, numRuns: 30 });
  });

  it('keeps the variables that an existing definition uses', () => {
    const { variables } = typed(['sh', '--plugin', 'python3'], ['--plugin "$SECRET_ARGUMENT_2"']) ?? {};
    expect(variables).toMatchObject({ SECRET_ARGUMENT_2: 'python3' });
  });
});

it('stores the variables that would not be inherited, and unsets a database URL that only the terminal has', () => {
  const own = { PATH, CLOUD_KEY: 'same', PGUSER: 'app', DATABASE_URL: 'postgres://localhost/other' };
  const service = { PATH, CLOUD_KEY: 'same', PGUSER: 'app', MODE: 'dev', TERM: 'xterm', NODE_CHANNEL_FD: '3' };
  expect(variablesBeyond(service, own)).toEqual({ PGUSER: 'app', MODE: 'dev', DATABASE_URL: null });
});
