import { EventEmitter } from 'node:events';
import type { ServerResponse } from 'node:http';
import { afterEach, expect, it, vi } from 'vitest';
import { healthy } from '../testing.ts';
import type { PageState } from './page-state.ts';
import { PageStream } from './page-stream.ts';

afterEach(() => vi.useRealTimers());

const newStream = (): PageStream =>
  new PageStream({ alerts: () => [], rules: [], words: () => undefined, clock: () => 0, freshMs: 10_000 });

function eventsAt(stream: PageStream, url: string): readonly PageState[] {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  const events: PageState[] = [];
  const write = (event: string): number => events.push(JSON.parse(event.slice('data: '.length)));
  stream.open(Object.assign(new EventEmitter(), { req: { url }, writeHead: () => undefined, write }) as unknown as ServerResponse);
  return events;
}

it('the observations of 40 clusters make one event, and an idle stream repeats the state', () => {
  const stream = newStream();
  const events = eventsAt(stream, '/events');
  for (let i = 0; i < 40; i++) stream.take(healthy(0, { cluster: `c${i}` }));
  vi.advanceTimersByTime(1000);
  expect(events.map(({ clusters }) => clusters.length)).toEqual([0, 40]);
  vi.advanceTimersByTime(2000);
  expect(events).toHaveLength(3);
});

it.each([
  ['/events', [721, 721]],
  ['/events?minutes=5&history=b', [0, 61]],
  ['/events?minutes=5', [0, 0]],
])('%s has %j samples of lag', (url, counts) => {
  const stream = newStream();
  const measures = [{ name: 'staleness_seconds', labels: { node: 'b' }, value: 1 }];
  for (let atMs = 0; atMs <= 4_000_000; atMs += 5000) for (const cluster of ['a', 'b']) stream.take(healthy(atMs, { cluster, measures }));
  const clusters = eventsAt(stream, url)[0]?.clusters ?? [];
  expect(clusters.map(({ ages }) => ages.times.length)).toEqual(counts);
  expect(clusters.map(({ ages }) => ages.servers[0]?.seconds.length ?? 0)).toEqual(counts);
});
