import { appendFileSync, mkdtempSync, readdirSync, rmSync, statSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { CanaryOperation, Observation } from '../polling/observation.ts';
import { healthy, observed, server, splitBrain } from '../testing.ts';
import { changed, difference, type Json } from './difference.ts';
import { LOCK_FILE } from './folder-lock.ts';
import { incidentScenario } from './incident-scenario.ts';
import { incidentTrace } from './incident-trace.ts';
import { readRecording } from './read-recording.ts';
import { Recorder, type RecorderOptions } from './recorder.ts';

const START_MS = 1_800_000_000_000;
const root = mkdtempSync(join(tmpdir(), 'lightcone-recording-'));
afterAll(() => rmSync(root, { recursive: true, force: true }));

const second = (at: number, more: Partial<Observation> = {}): Observation =>
  healthy(START_MS + at * 1000, { measures: [{ name: 'staleness_seconds', labels: { node: 'b' }, value: at }], ...more });
const seconds = (from: number, to: number): readonly Observation[] => Array.from({ length: to - from }, (_, i) => second(from + i));

async function recorded(folder: string, observations: readonly Observation[], more: Partial<RecorderOptions> = {}): Promise<string[]> {
  const told: string[] = [];
  const recorder = new Recorder({ folder: join(root, folder), everyMs: 1000, tell: (sentence) => told.push(sentence), ...more });
  for (const observation of observations) {
    recorder.take(observation);
    await recorder.settled;
  }
  await recorder.close();
  return told;
}

it('the difference of two values, applied to the first, gives the second', () => {
  const values: readonly Json[] = [
    null,
    0,
    'a',
    [],
    {},
    [1],
    [1, 2],
    { a: 1 },
    { a: null, b: [{ c: 1 }] },
    { a: null, b: [{ c: 2 }] },
    [[2]],
  ];
  for (const before of values)
    for (const after of values) {
      const change = difference(before, after);
      expect(change === undefined ? before : changed(before, JSON.parse(JSON.stringify(change)))).toEqual(after);
    }
});

it('what was seen is read back, also after the process was killed in the middle of a line', async () => {
  await recorded('killed', seconds(0, 60));
  const [segment = ''] = readdirSync(join(root, 'killed'));
  appendFileSync(join(root, 'killed', segment), '{"cluster":"orders","change":{"at');
  expect(readRecording(join(root, 'killed'))).toEqual({ observations: seconds(0, 60), gaps: [] });
  expect(statSync(join(root, 'killed', segment)).size).toBeLessThan(JSON.stringify(seconds(0, 60)).length / 4);
  // The time of the file is when it was written last.
  utimesSync(join(root, 'killed', segment), (START_MS + 59_000) / 1000, (START_MS + 59_000) / 1000);
  const told = await recorded('killed', seconds(100, 110));
  expect(told).toEqual([
    expect.stringMatching(/^The recording has a gap, from 2027-01-15T08:00:59.000Z to 2027-01-15T08:01:40.000Z: the watch did not run\.$/),
  ]);
  expect(readRecording(join(root, 'killed')).gaps).toEqual([
    { cluster: 'orders', fromMs: START_MS + 59_000, toMs: START_MS + 100_000, why: 'the watch did not run' },
  ]);
});

it('a disk that takes nothing: the watch goes on, and says so once', async () => {
  writeFileSync(join(root, 'file'), '');
  const folder = join('file', 'inside');
  const observations = seconds(0, 40);
  const told: string[] = [];
  const recorder = new Recorder({ folder: join(root, folder), everyMs: 1000, tell: (sentence) => told.push(sentence) });
  for (const [i, observation] of observations.entries()) {
    if (i === 25) rmSync(join(root, 'file'));
    recorder.take(observation);
    await recorder.settled;
  }
  await recorder.close();
  expect(told).toEqual([expect.stringMatching(/^What the watch sees is not recorded in .*: ENOTDIR\. It goes on watching\.$/)]);
  expect(readRecording(join(root, folder)).observations).toEqual(seconds(30, 40));
});

it('the bound holds: the oldest goes first', async () => {
  await recorded('bound', seconds(0, 60), { mostBytes: 12_000 });
  const names = readdirSync(join(root, 'bound'))
    .filter((name) => name !== LOCK_FILE)
    .sort();
  expect([names[0], names.at(-1)]).toEqual([expect.stringMatching(/\.jsonl\.gz$/), expect.stringMatching(/\.jsonl$/)]);
  expect(names.reduce((sum, name) => sum + statSync(join(root, 'bound', name)).size, 0)).toBeLessThanOrEqual(12_000);
  const { observations } = readRecording(join(root, 'bound'));
  expect([observations.length < 60, observations.at(-1)]).toEqual([true, second(59)]);
  await recorded('time', seconds(0, 150), { keepMs: 50_000 });
  expect(readRecording(join(root, 'time')).observations[0]?.atMs).toBeGreaterThan(START_MS + 90_000);
});

it('a part can be read: by time and by cluster', async () => {
  await recorded('part', [...seconds(0, 10), second(10, { cluster: 'users' }), ...seconds(11, 20)]);
  const read = (extract: object): number => readRecording(join(root, 'part'), extract).observations.length;
  expect([read({ fromMs: START_MS + 15_000 }), read({ toMs: START_MS + 4000 }), read({ cluster: 'users' })]).toEqual([5, 5, 1]);
  expect(() => readRecording(join(root, 'absent'))).toThrow('absent cannot be read: ENOENT');
});

it('an extract says what is missing at its ends, and where a file is damaged', async () => {
  for (const from of [0, 100, 200]) await recorded('ends', seconds(from, from + 10), { keepMs: Number.POSITIVE_INFINITY });
  const gaps = (from: number, to: number): readonly string[] =>
    readRecording(join(root, 'ends'), { fromMs: START_MS + from * 1000, toMs: START_MS + to * 1000 }).gaps.map(
      ({ fromMs, toMs, why }) => `${(fromMs - START_MS) / 1000} ${(toMs - START_MS) / 1000} ${why}`,
    );
  expect(gaps(50, 150)).toEqual(['50 100 the watch did not run', '109 150 the watch did not run']);
  expect(gaps(101, 108)).toEqual([]);
  writeFileSync(join(root, 'ends', '000000002.jsonl'), 'damaged\n');
  expect(gaps(-60, 300)).toEqual([
    '-60 0 the recording begins later',
    '9 200 a file of the recording is damaged',
    '209 300 the recording ends earlier',
  ]);
});

it('of the files in its folder, a recorder removes only its own', async () => {
  await recorded('shared', []);
  for (const name of ['download.partial', '000000007.jsonl.partial']) writeFileSync(join(root, 'shared', name), '');
  await recorded('shared', seconds(0, 1));
  expect(readdirSync(join(root, 'shared')).filter((name) => name.endsWith('.partial'))).toEqual(['download.partial']);
});

const operation = (
  f: 'write' | 'read',
  node: string,
  value: number,
  calledMs: number,
  more: Partial<CanaryOperation> = {},
): CanaryOperation => ({
  f,
  node,
  value,
  calledMs,
  answeredMs: calledMs + 10,
  outcome: 'ok',
  ...more,
});

it('as a trace: leaders by epoch, and the canary as operations, without reads at followers', () => {
  const operations = [
    operation('write', 'a', 1, START_MS),
    operation('read', 'b', 0, START_MS + 100),
    operation('read', 'a', 1, START_MS + 100),
  ];
  const records = incidentTrace([second(0), second(1, { operations }), splitBrain(START_MS + 2000)], []);
  const beliefs = records.flatMap((record) => (record.type === 'belief' ? [`${record.node} ${record.value} ${record.epoch}`] : []));
  expect(beliefs).toEqual(['a leader 1', 'b follower 1', 'c follower 1', 'b leader 2', 'c follower 2']);
  expect(records.filter(({ type }) => type === 'op')).toMatchObject([
    { phase: 'invoke', f: 'write', value: 1, node: 'a' },
    { phase: 'ok', timeNs: 10_000_000 },
    { phase: 'invoke', f: 'read' },
    { phase: 'ok', value: 1 },
  ]);
  expect(records.map((record) => (record.type === 'header' ? 0 : record.seq))).toEqual(records.map((_, i) => i));
});

it('as a trace: the read of a write that a killed watch did not record is left out, but not a lost write or an impossible value', () => {
  const [lost, unrecorded, impossible] = [START_MS - 1000, START_MS + 1000, START_MS + 99_000];
  const reads = [lost, unrecorded, impossible].map((value, i) => operation('read', 'a', value, START_MS + 3000 + 100 * i));
  const records = incidentTrace(
    [second(1, { operations: [operation('write', 'a', START_MS, START_MS)] }), second(4, { operations: reads })],
    [],
  );
  expect(records.filter((record) => record.type === 'op' && record.f === 'read' && record.phase === 'ok')).toMatchObject([
    { value: lost },
    { value: impossible },
  ]);
});

it('as a scenario: who stopped, was cut off or led beside another, with calm times made short', () => {
  const silent = (at: number, node: string, silence: string): Observation =>
    observed(START_MS + at * 1000, [
      server('a', 'primary'),
      ...['b', 'c'].map((each) => (each === node ? { node, silence } : server(each, 'standby'))),
    ]);
  const seen = [
    ...[second(0), silent(1, 'b', 'refuses connections: no server listens there'), second(5), second(600)],
    ...[silent(601, 'c', 'did not answer in time'), second(603), splitBrain(START_MS + 604_000), second(610)],
  ];
  expect(incidentScenario(seen, 'night')?.faults).toEqual([
    { fault: 'kill', node: 'n2', atMs: 3000, forMs: 4000 },
    { fault: 'partition', shape: 'isolate', node: 'n3', atMs: 17_000, forMs: 2000 },
    { fault: 'partition', shape: 'isolate', node: 'leader', atMs: 20_000, forMs: 6000 },
  ]);
  expect(incidentScenario(seconds(0, 5), 'calm')).toBeNull();
});
