import { mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { bodyOf } from './entry.ts';
import { formatHar, MOST_BYTES, MOST_ENTRIES, readHar, writeHar } from './har.ts';
import { fillEnvValues, hideEnvValues, unsetVariablesOf } from './placeholders.ts';
import { answerOf, entryOf, requestOf } from './testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lc-har-'));
const path = join(folder, 'a.har');
afterAll(() => rmSync(folder, { recursive: true }));

function read(content: string | Buffer) {
  writeFileSync(path, content);
  return readHar(path);
}

it('a recording with any bytes is read as it was written', () => {
  const bodies = fc.oneof(fc.uint8Array(), fc.string({ unit: 'grapheme' })).map((content) => bodyOf(Buffer.from(content)));
  const property = fc.property(bodies, bodies, fc.string(), (sent, answered, text) => {
    const mail = [{ to: [text], subject: text, text, links: [text] }];
    const entry = entryOf(
      { ...requestOf('PUT /a?b=%20'), ...sent },
      { ...answerOf('', 201, { 'set-cookie': ['a=1', 'b=2'] }), ...answered },
      { mail, name: 'put', client: 'abc' },
    );
    const recording = { entries: [entry], notTested: [text] };
    expect(read(formatHar(recording))).toEqual(recording);
  });
  fc.assert(property, { seed: 86, numRuns: 100 });
});

it('a file that Windows has saved is read', () => {
  const recording = { entries: [entryOf(requestOf('POST /a', 'b=é'))], notTested: [] };
  const text = `\ufeff${formatHar(recording).replaceAll('\n', '\r\n')}`;
  expect([read(text), read(Buffer.from(text, 'utf16le'))]).toEqual([recording, recording]);
});

it.each([
  [
    '{"log":{"entries":[{"password":"hunter2',
    /is cut off at line 1: restore the file from version control, or export it again if it comes from a browser$/,
  ],
  [' ', /is empty: restore/],
  ['version https://git-lfs.github.com/spec/v1', /`git lfs pull`$/],
  ['{"log":{"_lightcone":{"format":"1"},"entries":[]}}', /has format "1", which is no number: set it to 1$/],
  ['[]', /has no `log.entries`/],
  ['{"log":{"_lightcone":{"format":2},"entries":[]}}', /has format 2, and this release reads 1/],
  ['{"log":{"_lightcone":{},"entries":[null]}}', /has no valid method or URL in entry 1/],
])('%s is refused', (text, message) => {
  expect(() => read(text)).toThrow(message);
});

const harWith = (...names: readonly unknown[]): string =>
  formatHar({
    entries: names.map((name) => entryOf(requestOf('POST /a', '\n=======\n'), answerOf(), { name: name as string })),
    notTested: [],
  });

it.each(['\n', '\r\n', '\r'])('damage is reported with its line, and without advice to record again (line ends %j)', (lineEnd) => {
  const [head, first, second, third, tail] = harWith('a', 'b', 'c').split('\n');
  const expectLines = (...lines: readonly unknown[]) => expect(() => read([head, first, ...lines].join(lineEnd)));
  const conflict =
    /has a merge conflict at line 3: delete the markers, and keep the requests of either side or both, with commas between them$/;
  expectLines('<<<<<<< HEAD', second, '=======', third, '>>>>>>> other', tail).toThrow(conflict);
  for (const marker of ['=======', '||||||| base', '>>>>>>> other']) expectLines(marker, third, tail).toThrow(conflict);
  expectLines(third, third, tail).toThrow('is not JSON at line 4: correct that line or the comma before it');
  expectLines(second, tail).toThrow('is not JSON at line 4');
  expectLines(second?.replace('"b"', 'b'), third, tail).toThrow('is not JSON at line 3');
  expectLines(second?.slice(0, 50), '').toThrow(/is cut off at line 3: restore the file from version control$/);
  expectLines(third?.replace('POST', ''), tail).toThrow(/in entry 2 \(line 3\): correct or delete that entry$/);
});

it.each([
  ...['pay-order', 'pay order', '2fa', 'büchen', 'a+b', '', '__proto__', 7, null].map((name) => [
    name,
    ': use only ASCII letters, digits and _',
  ]),
  ['constructor', ', which JavaScript reserves'],
  ['buy', ' and in entry 1 (line 2): give each request its own name'],
])('the name %j is refused with its line', (name, reason) => {
  expect(() => read(harWith('buy', name))).toThrow(`has the name ${JSON.stringify(name)} in entry 2 (line 3)${reason}`);
});

it('several requests may lack a name, or have the name that Lightcone gives to a secret path', () => {
  const names = [undefined, undefined, 'callSecretPath', 'callSecretPath'];
  expect(read(harWith(...names)).entries.map(({ name }) => name)).toEqual(names);
});

it('a recording above a limit is refused, and does not replace the file', () => {
  const entries = Array(MOST_ENTRIES + 1).fill(entryOf(requestOf('GET /')));
  const text = JSON.stringify({ log: { entries: entries.map(() => 0) } });
  expect(() => read(text)).toThrow('has 20001 requests, and the limit is 20000');
  expect(() => writeHar(path, { entries, notTested: [] })).toThrow('would exceed the limit');
  expect(readFileSync(path, 'utf8')).toBe(text);
  truncateSync(path, MOST_BYTES + 1);
  expect(() => readHar(path)).toThrow('has 201 MB, and the limit is 200 MB');
});

it('a value of an env file is saved in no encoding, and is replayed with its current value', () => {
  const recordingWith = (key: string) => {
    const headers = { 'x-key': key, authorization: `Basic ${btoa(`admin:${key}`)}` };
    const request = requestOf(`POST /a?key=${encodeURIComponent(key)}`, String(new URLSearchParams({ key })), headers);
    return { entries: [entryOf(request, answerOf({ key }))], notTested: [] };
  };
  const hidden = hideEnvValues(recordingWith('Zq7 "k/W9&x'), new Map([['KEY', 'Zq7 "k/W9&x']]));
  expect(formatHar(hidden)).not.toMatch(new RegExp(`Zq7|${btoa('admin:Zq7')}`));
  const entries = recordingWith('a+b "c').entries.map((entry) => ({
    ...entry,
    alternatives: [],
    filledValues: ['a+b "c'],
    variables: ['KEY'],
  }));
  expect(fillEnvValues(hidden, () => ['a+b "c'])).toEqual({ entries, notTested: [] });
  expect(fillEnvValues(hidden, () => []).entries.flatMap(unsetVariablesOf)).toEqual(['KEY']);
});

it('a secret is removed in escapes that cannot be put back, and a text that only shares words with it stays', () => {
  const values = new Map([
    ['KEY', 'Zq7k/ä&W9x'],
    ['TYPES', 'image/png,application/pdf'],
    ['HOOK', 'correct-horse-battery'],
  ]);
  const inBase64 = Buffer.from('{"key":"Zq7k/ä&W9x"}').toString('base64url');
  const page = `Zq7k\\/\\u00e4&W9x Zq7k&#x2F;&auml;&amp;W9x Zq7k%252F%25C3%25A4%2526W9x Zq7k/%c3%a4%26W9x zq7k/ä&w9x ${inBase64}`;
  const entry = entryOf(requestOf('POST /hooks/correct-horse-battery', {}), answerOf(page), { name: 'correctHorseBattery' });
  const text = formatHar(hideEnvValues({ entries: [entry], notTested: [] }, values));
  expect(text).not.toMatch(new RegExp(`Zq7k|horse|${inBase64.slice(12, 20)}`, 'i'));
  expect(text).toContain('application/json');
});
