import { join } from 'node:path';
import { expect, it } from 'vitest';
import { recordingIo } from '../../testing.ts';
import { deliverReport } from './handover.ts';

it('the document of --json names a file that could not be written, and keeps its result', () => {
  const [io, path] = [recordingIo(), join(import.meta.dirname, 'missing', 'report.html')];
  const output = [{ stream: 'out', text: JSON.stringify({ verdict: 'violation' }, null, 2) }] as const;
  expect(deliverReport({ output, files: [{ path, content: '' }], exit: 1 }, io, true)).toBe(2);
  expect(JSON.parse(io.outText())).toEqual({ error: { code: 'LC_FILE', message: expect.stringContaining(path) }, verdict: 'violation' });
});
