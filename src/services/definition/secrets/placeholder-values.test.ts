import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, expect, it, vi } from 'vitest';
import { writeProject } from '../../../../test/processes/projects.ts';
import { givenVariablesOf } from '../given-variables.ts';
import { checkedOperations } from '../operations.ts';
import { envFilesAround } from './env-secrets.ts';
import { PlaceholderValues } from './placeholder-values.ts';

const FILES = { 'app.mjs': '', '.env': 'DOOR=shared-1', '.env.local': 'DOOR=local-2', 'z.env': 'DOOR=named-3' };

afterEach(() => vi.unstubAllEnvs());

it.each([
  ['local-2', 'simulator', {}],
  ['shell-4', 'processes', {}],
  ['named-3', 'simulator', { execArgv: ['--env-file=z.env'], cwd: '.' }],
  ['named-3', 'processes', { envFiles: ['./.env.local', './z.env'] }],
  ['defined-5', 'processes', { envFiles: ['./z.env'], env: () => ({ DOOR: 'defined-5' }) }],
] as const)('a placeholder stands for %s with the runner %s and the fields %j', (value, runner, fields) => {
  vi.stubEnv('DOOR', 'shell-4');
  const folder = writeProject(FILES);
  const definition = { entry: './app.mjs', operations: { none() {} }, ...fields };
  const program = checkedOperations(definition, 'test', pathToFileURL(join(folder, 'program.mjs')), runner);
  const values = new PlaceholderValues(envFilesAround(folder), givenVariablesOf(program, runner));
  expect([values.lookUp('DOOR')[0], values.privateValues().get('DOOR')]).toEqual([value, value]);
  expect([...values.privateValues().values()]).toEqual(expect.arrayContaining(['shared-1', 'local-2', 'named-3', 'shell-4']));
});

it('a numbered placeholder counts the files in the order of their paths, and falls back on the other values', () => {
  const { lookUp } = new PlaceholderValues(envFilesAround(writeProject(FILES)), {});
  expect(lookUp('DOOR-3')).toEqual(['named-3', 'local-2', 'shared-1']);
  expect(lookUp('DOOR-9')).toEqual(['local-2', 'shared-1', 'named-3']);
});

it('a variable of the shell is private under any name that a placeholder has', () => {
  const values = new PlaceholderValues([], { DOOR_NAME: 'sesame', HOOK: 'https://ann:pa55word@hooks.example', EDITOR: 'vim-9.1' });
  expect(Object.fromEntries(values.privateValues(['DOOR_NAME', 'HOOK.1']))).toEqual({ DOOR_NAME: 'sesame', 'HOOK.1': 'pa55word' });
});
