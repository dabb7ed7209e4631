/** A canary among servers in memory, with a look each second. */
import { expect, it } from 'vitest';
import { judged } from '../detectors/detector.ts';
import { usualDetectors } from '../detectors/usual.ts';
import type { Observation } from '../polling/observation.ts';
import { observed, server } from '../testing.ts';
import { Canary } from './canary.ts';
import type { CanaryAccess } from './canary-access.ts';
import { CanaryMeasures } from './canary-measures.ts';

/** What servers do each second: who leads, and who has the leader's value as soon as it is written. */
interface Second {
  readonly leads: string;
  readonly copies: readonly string[];
  /** The error with which every server answers. */
  readonly refusal?: string;
  /** The servers are a cache, and have evicted the value. */
  readonly evicts?: true;
}

async function run(
  seconds: readonly Second[],
  prepare: CanaryAccess['prepare'] = async () => ({ outcome: 'ok' }),
): Promise<readonly Observation[]> {
  const values: { [node: string]: number | null } = { a: null, b: null, c: null };
  let copies: readonly string[] = [];
  let now = 0;
  let code: string | undefined;
  const client = (node: string): ReturnType<CanaryAccess['client']> => ({
    async invoke({ f, value }) {
      now += 5;
      if (code !== undefined) return { outcome: 'fail', code };
      if (f === 'write') for (const one of [node, ...copies]) values[one] = value as number;
      return { outcome: 'ok', ...(f === 'read' ? { value: values[node] as number | null } : {}) };
    },
    close: async () => {},
  });
  const canary = new Canary({ client, prepare }, () => now);
  const measures = new CanaryMeasures();
  const history: Observation[] = [];
  for (const [second, { leads, copies: copying, refusal, evicts }] of seconds.entries()) {
    now = 1000 * (second + 1);
    copies = copying;
    code = refusal;
    if (evicts) for (const node in values) values[node] = null;
    const views = ['a', 'b', 'c'].map((node) => server(node, node === leads ? 'primary' : 'standby', 1, evicts ? { evicts } : {}));
    const operations = canary.take(views);
    history.push(observed(now, views, { operations, measures: measures.after(operations) }));
    history[second] = judged(history, usualDetectors, { needsMajority: false });
    await new Promise(setImmediate);
  }
  return history;
}
const times = (count: number, leads: string, ...copies: readonly string[]): readonly Second[] =>
  Array.from({ length: count }, () => ({ leads, copies }));
const kinds = (history: readonly Observation[]): readonly string[] => [
  ...new Set(history.flatMap(({ troubles }) => troubles.map(({ kind }) => kind))),
];
const last = (history: readonly Observation[], name: string, node?: string): number | undefined =>
  history.at(-1)?.measures.find((measure) => measure.name === name && (node === undefined || measure.labels.node === node))?.value;

it('servers that copy everything: no trouble, also when the lead passes on', async () => {
  const history = await run([...times(20, 'a', 'b', 'c'), ...times(20, 'b', 'a', 'c')]);
  expect(kinds(history)).toEqual([]);
  expect([last(history, 'canary_linearizable'), last(history, 'canary_staleness_seconds', 'c')]).toEqual([1, 0]);
  expect([last(history, 'stale_reads_total'), last(history, 'session_violations_total')]).toEqual([undefined, undefined]);
});

it('a fail-over to a server that lacks the last writes loses them', async () => {
  const history = await run([...times(5, 'a', 'b', 'c'), ...times(3, 'a', 'c'), ...times(6, 'b', 'a', 'c')]);
  expect(kinds(history)).toEqual(['lost-write']);
  expect(history.at(-1)?.troubles).toMatchObject([{ nodes: ['a'], severity: 'page' }]);
  expect(last(history, 'canary_linearizable')).toBe(0);
});

it('a replica that stands still shows older and older data', async () => {
  const history = await run(times(15, 'a', 'b'));
  expect(kinds(history)).toEqual(['stale-information']);
  expect(last(history, 'canary_staleness_seconds', 'c')).toBeGreaterThan(10);
  expect(['b', 'c'].map((node) => last(history, 'canary_versions_behind', node))).toEqual([0, 14]);
  expect(last(history, 'stale_reads_total', 'b')).toBeUndefined();
});

it('a canary that can no longer read at the leader says so, and goes on when it can', async () => {
  const healthy = times(5, 'a', 'b', 'c');
  const history = await run([...healthy, ...healthy.map((second) => ({ ...second, refusal: 'LOADING' })), ...healthy]);
  expect(history[9]?.troubles).toMatchObject([
    { kind: 'cannot-write', evidence: expect.arrayContaining([expect.stringContaining('LOADING')]) },
  ]);
  expect([history.at(-1)?.troubles, last(history, 'canary_linearizable')]).toEqual([[], 1]);
});

it("a canary that may not write is the watcher's problem, and does not page", async () => {
  const history = await run(times(5, 'a', 'b', 'c'), async () => ({ outcome: 'fail', code: 'SQL_42501' }));
  expect(history.at(-1)?.troubles).toMatchObject([{ kind: 'watcher-problem', severity: 'ticket', evidence: ['a answers SQL_42501'] }]);
});

it('a value that a cache has evicted is no lost write', async () => {
  const history = await run(times(10, 'a', 'b', 'c').map((second) => ({ ...second, evicts: true })));
  expect([kinds(history), last(history, 'canary_linearizable'), last(history, 'canary_writes_total')]).toEqual([[], 1, 9]);
});

it('a canary makes its place again after a write that failed', async () => {
  let prepared = 0;
  await run([{ leads: 'a', copies: [], refusal: 'NO_NODE' }], async () => ({ outcome: 'ok', value: ++prepared }));
  expect(prepared).toBe(2);
});

it('a canary whose password is refused asks for no grant', async () => {
  const history = await run(times(5, 'a'), async () => ({ outcome: 'fail', code: 'AUTHENTICATION_FAILED_INVALID_USER_ID' }));
  expect(history.at(-1)?.troubles).toMatchObject([{ kind: 'watcher-problem', sentence: expect.stringContaining('password') }]);
});
