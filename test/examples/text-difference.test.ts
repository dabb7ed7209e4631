import { expect, it } from 'vitest';
import { differences } from '../../examples/text/difference.ts';
import { Random } from '../../src/base/core/index.ts';

const applied = (text: string, edits: ReturnType<typeof differences>): string =>
  edits.reduce((before, { at, length, text: inserted }) => before.slice(0, at) + inserted + before.slice(at + length), text);

it('edits in several places lead from one text to the other, and leave lines between them alone', () => {
  const random = new Random(1);
  const line = () => random.pick(['milk\n', 'milk 😀\n', 'milk 😁\n', 'beer\n', '\n', 'eggs']);
  const text = () => Array.from({ length: random.below(7) }, line).join('');
  for (let i = 0; i < 3000; i++) {
    const [before, after] = [text(), text()];
    const edits = differences(before, after);
    expect(applied(before, edits)).toBe(after);
    for (const { text: inserted } of edits) expect(inserted).not.toMatch(/\p{Surrogate}/u);
  }
  expect(differences('a\nb\nc\n', 'x\na\nb\nc\ny\n')).toEqual([
    { at: 6, length: 0, text: 'y\n' },
    { at: 0, length: 0, text: 'x\n' },
  ]);
  expect(differences('eggs\nmilk 😀\n', 'eggs\nmilk 😁\n')).toEqual([{ at: 10, length: 2, text: '😁' }]);
});
