import { expect, it, vi } from 'vitest';
import { annotate, wrapped } from '../shell/report.ts';
import { recordingIo } from '../testing.ts';
import { redactedIo } from './redacted-io.ts';

function createIo(printsJson = false) {
  const print = vi.fn<(text: string) => void>();
  const raw = { ...recordingIo({ GITHUB_ACTIONS: 'true' }), out: print, err: print, progress: print };
  return { io: redactedIo(raw, (text) => text, printsJson), printed: () => print.mock.calls.flat() };
}

it('a workflow command that wrapping moves to the start of a line is disabled, and our own annotation is not', () => {
  const { io, printed } = createIo();
  io.err(wrapped('the row has ::error title=a::b', '  ', 20).replace('\n  title', ' title'));
  annotate(io, 'race', 'a\u001bb');
  expect(printed()).toEqual(['  the row has\n  : :error title=a::b', '::error title=race::a b']);
});

it('a progress line is one line without colours', () => {
  const { io, printed } = createIo();
  io.progress('setup: \u001b[31mred\r\nPASS');
  expect(printed()).toEqual(['setup: red PASS']);
});

it('JSON keeps its values, and escapes what a terminal or a CI runner would obey', () => {
  const { io, printed } = createIo(true);
  const value = { text: '\u001b\u007f\u009b\u2028\u202e\n##[error]' };
  io.out(JSON.stringify(value));
  expect(printed().join()).not.toMatch(/[^\n -~]|##\[/);
  expect(JSON.parse(printed().join())).toEqual(value);
});
