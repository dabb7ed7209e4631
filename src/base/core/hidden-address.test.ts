import { expect, it } from 'vitest';
import { type HideOptions, hideSecrets } from './hidden-address.ts';

it.each<[string, HideOptions, string]>([
  ['redis://kim@db said password=abc', {}, 'redis://***@db said password=***'],
  ['a.c+ and a.c+d, not abc', { known: ['a.c+', 'a.c+d', ''] }, '*** and ***, not abc'],
  ['no note', { known: ['no'] }, '*** note'],
  ['write pg://USER@HOST, not "pg://kim:a@b@db"', { kind: 'own' }, 'write pg://USER@HOST, not "pg://***@db"'],
  ['http://kim:a/b c@d@db:1', { kind: 'url' }, 'http://***@db:1'],
  ['token@db:1', { kind: 'url' }, '***@db:1'],
])('hideSecrets(%j, %j) gives %j', (text, options, hidden) => {
  expect(hideSecrets(text, options)).toBe(hidden);
});
