import fc from 'fast-check';
import { expect, it } from 'vitest';
import { mountsDirectlyBelow, parseMountTable } from './mount-table.ts';

const lineOf = (path: string, type: string, tags: readonly string[] = []): string => {
  const escaped = path.replace(/[ \t\n\\]/g, (character) => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`);
  return `${['36 35 98:0 /', escaped, 'rw', ...tags, '-', type, '-', 'rw'].join(' ')}\n`;
};

it('the table keeps every character of a mount point, with any optional fields', () => {
  const names = fc.string({ unit: fc.constantFrom(' ', '\t', '\n', '\\', '0', '4', '-', 'é', ',') });
  const property = fc.property(names, fc.subarray(['shared:1', 'master:2']), (name, tags) => {
    expect([...parseMountTable(lineOf(`/${name}`, 'autofs') + lineOf(`/${name}`, 'nfs4', tags))]).toEqual([[`/${name}`, 'nfs4']]);
  });
  fc.assert(property, { seed: 1 });
});

it('a mount within another mount is not directly below their folder', () => {
  const table = parseMountTable(['/', '/app', '/app/node_modules', '/apple/x'].map((path) => lineOf(path, 'ext4')).join(''));
  expect(mountsDirectlyBelow(table, '/')).toEqual(['/app', '/apple/x']);
  expect(mountsDirectlyBelow(table, '/app')).toEqual(['/app/node_modules']);
});
