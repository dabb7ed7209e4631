import { expect, it } from 'vitest';
import { parseDotenvCommand, parseManagerCommand } from './launchers.ts';

it.each([
  ['npm run a --silent b -- --c', { kind: 'script', words: ['a', 'b', '--c'], env: { npm_config_silent: 'true' } }],
  ['pnpm run --dir=x a --c', { kind: 'script', words: ['a', '--c'], folders: ['x'] }],
  ['npm start -w api', { words: ['start'], workspace: { option: '-w', member: 'api' } }],
  ['yarn workspace api run start', { words: ['start'], workspace: { option: 'workspace', member: 'api' } }],
  ['pnpm -r start', { words: ['start'], workspace: { option: '-r', member: null } }],
  ['npm run workspace', { kind: 'script', words: ['workspace'] }],
  ['npx -y -p a @b/c@2 -r', { kind: 'program', words: ['@b/c', '-r'] }],
  ['npm exec --prefix x -- a --b', { kind: 'program', words: ['a', '--b'], folders: ['x'] }],
  ['yarn --frozen-lockfile', { kind: 'install', words: ['install'] }],
])("a package manager's own options are told from what it starts: %s", (text, expected) => {
  const [manager = '', ...args] = text.split(' ');
  expect(parseManagerCommand(manager, args)).toMatchObject(expected);
});

it.each([
  ['dotenv -- a -e', { files: ['.env'], overrides: false, words: ['a', '-e'] }],
  ['dotenv -c test -v A=1 a', { files: ['.env.test.local', '.env.local', '.env.test', '.env'], overrides: false, words: ['A=1', 'a'] }],
  ['dotenvx run -f x --env-file=y -e A=1 -o -- a', { files: ['x', 'y'], overrides: true, words: ['A=1', 'a'] }],
])("dotenv's files and variables are told from what it starts: %s", (text, expected) => {
  const [name = '', ...args] = text.split(' ');
  expect(parseDotenvCommand(name, args)).toEqual(expected);
});
