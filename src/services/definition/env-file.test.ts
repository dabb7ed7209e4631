import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { readEnvFile } from './env-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-env-'));
afterAll(() => rmSync(folder, { recursive: true }));

function read(content: string | Buffer) {
  writeFileSync(join(folder, '.env'), content);
  return readEnvFile(join(folder, '.env'));
}

const reference = (text: string): string => `$${'{'}${text}}`;

it('quoted values are read back in every encoding and with either line ending', () => {
  const variables = fc.dictionary(fc.stringMatching(/^[A-Z]\w{0,8}$/), fc.stringMatching(/^[\w #=:/@$é'-]{0,20}$/), {
    noNullPrototype: true,
  });
  const property = fc.property(variables, fc.constantFrom('\n', '\r\n'), fc.constantFrom('utf8', 'utf16le'), (given, ending, encoding) => {
    const lines = Object.entries(given).map(([name, value]) => `${name}="${value}"${ending}`);
    expect(read(Buffer.from(`\uFEFF${lines.join('')}`, encoding))).toEqual(given);
  });
  fc.assert(property, { seed: 1, numRuns: 100 });
});

it('variables that refer to each other in a circle count as empty', () => {
  expect(read(`A=a${reference('B')}\nB=b${reference('A')}`)).toEqual({ A: 'ab', B: 'b' });
});

it('references that multiply a value beyond the limit are refused', () => {
  const lines = Array.from({ length: 40 }, (_, i) => `V${i + 1}=${reference(`V${i}`).repeat(2)}`);
  expect(() => read(['V0=x', ...lines].join('\n'))).toThrow('is too large for an env file');
});

it.each([
  ['A= \nB=2', { A: '', B: '2' }],
  ['A="{"key":"value"}"', { A: '{"key":"value"}' }],
  ['A="a\\"b" # note', { A: 'a\\"b' }],
  ['A="Shop" <shop@example.com>', { A: '"Shop" <shop@example.com>' }],
  ['export A: a\rB="one\\n#two\nthree"', { A: 'a', B: 'one\n#two\nthree' }],
])('%j is read as dotenv reads it', (text, variables) => expect(read(text)).toEqual(variables));

it.each([
  [reference(`UNSET:-${reference('B')}/x`), 'b/x'],
  [reference(`B:-${reference('UNSET')}`), 'b'],
  [reference('B:+set') + reference('UNSET:+set'), 'set'],
  [`\\${reference('B')}`, reference('B')],
  ['$2b$10$B', '$2b$10$B'],
])('%s is expanded to %s', (text, value) => expect(read(`B=b\nA=${text}`).A).toBe(value));

it('a line in Windows-1252 is read beside lines in UTF-8', () => {
  expect(read(Buffer.concat([Buffer.from('# für\rA=é\r', 'latin1'), Buffer.from('B=ü\r')]))).toEqual({ A: 'é', B: 'ü' });
});
