import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { ProgressLine } from './process-io.ts';

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

function openLine(isTTY: boolean) {
  const written: [ms: number, text: string][] = [];
  const write = (text: string | Uint8Array): boolean => written.push([Date.now(), String(text)]) > 0;
  return { written, line: new ProgressLine({ isTTY, columns: 30, write }, () => Date.now()) };
}

it('in a log, the current phase and its duration are printed after every eight seconds of silence', () => {
  const { written, line } = openLine(false);
  line.showPhase('starting the databases');
  vi.advanceTimersByTime(3000);
  for (let repeats = 0; repeats < 3; repeats++) {
    line.showPhase('setup: migrate');
    vi.advanceTimersByTime(5000);
  }
  expect(written).toEqual([
    [8000, 'setup: migrate (5 s)\n'],
    [16_000, 'setup: migrate (13 s)\n'],
  ]);
});

it('a log gets no phase while other lines are printed', () => {
  const { written, line } = openLine(false);
  line.showPhase('running the command');
  for (let lines = 0; lines < 5; lines++) {
    vi.advanceTimersByTime(7000);
    line.clear();
  }
  expect(written).toEqual([]);
});

it('on a terminal, the phase line keeps its duration visible, is redrawn after other output, and is cleared at the end', () => {
  const { written, line } = openLine(true);
  line.showPhase('setup: python manage.py migrate');
  vi.advanceTimersByTime(500);
  line.clear();
  vi.advanceTimersByTime(500);
  line.stop();
  vi.advanceTimersByTime(60_000);
  expect(written.map(([, text]) => text)).toEqual([
    '\rsetup: python manage.py (0 s)\u001b[K',
    '\r\u001b[K',
    '\rsetup: python manage.py (1 s)\u001b[K',
    '\r\u001b[K',
  ]);
});
