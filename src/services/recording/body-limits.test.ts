import { expect, it } from 'vitest';
import { limitExceededBy } from './body-limits.ts';
import { answerOf, requestOf } from './testing.ts';

const formWith = (disposition: string) =>
  requestOf('POST /', `--b\r\nContent-Disposition: form-data; ${disposition}\r\n\r\n${'1,'.repeat(100_001)}\r\n--b--\r\n`, {
    'content-type': 'multipart/form-data; boundary=b',
  });

it.each([
  ['JSON at the limit', requestOf('POST /', Array(100_000).fill(1)), null],
  ['JSON above the limit', requestOf('POST /', Array(100_001).fill(1)), '100,000 values'],
  ['JSON without texts or numbers', requestOf('POST /', Array(50_001).fill({ a: null })), '100,000 values'],
  ['a field of a form', formWith('name="a"'), '100,000 values'],
  ['an uploaded file', formWith('name="a"; filename="a.txt"'), null],
  ['a photo in a data URL', requestOf('POST /', { photo: `data:image/jpeg;base64,${'/9j+'.repeat(200_000)}` }), null],
  ['a file in lines of base64', requestOf('POST /', { file: `${'a9/+'.repeat(19)}\n`.repeat(10_000) }), null],
  ['an answer in JSON', answerOf(Array(100_001).fill(1)), '100,000 values'],
  ['a page', answerOf(`<p>${'1 '.repeat(100_001)}`), '100,000 values'],
  ['a text of two bytes per character', answerOf('é'.repeat(5_000_001)), '10 MB'],
])('the values and bytes of %s are counted', (_, message, limit) => {
  expect(limitExceededBy(message)).toBe(limit);
});
