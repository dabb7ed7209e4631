/** Each detector in simulated time: a run with the fault, in which only it speaks, and a control without the fault. */
import { expect, it } from 'vitest';
import type { CanaryOperation, Observation, Trouble } from '../polling/observation.ts';
import type { Answer, View } from '../polling/view.ts';
import { observed, server } from '../testing.ts';
import { type About, judged } from './detector.ts';
import { usualDetectors } from './usual.ts';

const silent = (node: string): View => ({ node, silence: 'did not answer in time' });
type Look = readonly View[] | { readonly views: readonly View[]; readonly more: Partial<Observation> };

/** One look a second; all that was found, each with the second in which it was found first. */
function run(looks: readonly Look[], about: About = { needsMajority: true }): readonly (Trouble & { readonly foundAt: number })[] {
  const history: Observation[] = [];
  const found = new Map<string, Trouble & { readonly foundAt: number }>();
  looks.forEach((look, second) => {
    const { views, more } = 'views' in look ? look : { views: look, more: {} };
    history.push(observed(1000 * second, views, more));
    const newest = judged(history, usualDetectors, about);
    history[second] = newest;
    for (const trouble of newest.troubles) {
      const name = `${trouble.kind} ${trouble.nodes.join()}`;
      if (!found.has(name)) found.set(name, { ...trouble, foundAt: second });
    }
  });
  return [...found.values()];
}
const times = <T>(count: number, make: (second: number) => T): readonly T[] => Array.from({ length: count }, (_, second) => make(second));
const three = (more: (node: string, second: number) => Partial<Answer> = () => ({}), second = 0): readonly Answer[] =>
  ['a', 'b', 'c'].map((node) => server(node, node === 'a' ? 'primary' : 'standby', 1, more(node, second)));

it('a quiet cluster: nobody speaks up in five minutes', () => {
  const all = { a: true, b: true, c: true };
  const more = (): Partial<Answer> => ({ hears: all, digest: { revision: 5, value: 'x' }, clock: { aheadMs: 200, errorMs: 5 } });
  expect(run(times(300, () => three(more)))).toEqual([]);
});

it('nobody leads: after 5 s, and not during an election', () => {
  const none = ['a', 'b', 'c'].map((node) => server(node, 'standby', 1, { receives: false }));
  const found = run([three(), ...times(7, () => none)]);
  expect(found).toMatchObject([{ kind: 'agreement-fails', severity: 'page', sinceMs: 1000, foundAt: 6 }]);
  expect(run([three(), ...times(4, () => none), three()])).toEqual([]);
});

it('a lead that does not settle, and one that passes on twice', () => {
  const led = (node: string, epoch: number): readonly View[] =>
    ['a', 'b', 'c'].map((one) => server(one, one === node ? 'primary' : 'standby', epoch));
  expect(run([led('a', 1), led('b', 2), led('a', 3)])).toEqual([]);
  expect(run([led('a', 1), led('b', 2), led('a', 3), led('c', 4)])).toMatchObject([
    { kind: 'agreement-fails', nodes: ['a', 'b', 'c'], severity: 'ticket', sinceMs: 1000, foundAt: 3 },
  ]);
});

it('other data at the same revision: a majority says whose, two servers cannot, and who was skipped is named', () => {
  const digests = (...values: readonly string[]): readonly View[] =>
    three().map((answer, i) => ({
      ...answer,
      ...(values[i] === undefined ? {} : { digest: { revision: 5, value: values[i] as string } }),
    }));
  const odd = digests('x', 'x', 'y');
  expect(run([odd, odd])).toMatchObject([{ kind: 'contradiction', nodes: ['c'], certainty: 2 / 3, foundAt: 1 }]);
  expect(run([odd, digests('x', 'x', 'x'), odd])).toEqual([]);
  expect(run([digests('x', 'y'), digests('x', 'y')])).toMatchObject([
    { nodes: ['a', 'b'], certainty: 0.5, evidence: [expect.anything(), expect.anything(), 'c was not compared'] },
  ]);
  const later = three((node) => ({ digest: { revision: node === 'a' ? 6 : 5, value: node === 'a' ? 'y' : 'x' } }));
  expect(run([later, later])).toEqual([]);
});

it('wrong data that reach another server spread', () => {
  const wrong = (...nodes: readonly string[]): readonly View[] =>
    ['a', 'b', 'c', 'd', 'e'].map((node) =>
      server(node, node === 'a' ? 'primary' : 'standby', 1, { digest: { revision: 5, value: nodes.includes(node) ? 'y' : 'x' } }),
    );
  const spread = run([wrong('d'), wrong('d'), wrong('d', 'e'), wrong('d', 'e'), wrong('d', 'e')]).filter(
    ({ kind }) => kind === 'spreading-inconsistency',
  );
  expect(spread).toMatchObject([{ nodes: ['d', 'e'], sinceMs: 1000, foundAt: 3, sentence: 'Wrong data spread: d, then e.' }]);
  expect(run(times(4, () => wrong('d', 'e'))).map(({ kind }) => kind)).toEqual(['contradiction']);
});

it.each<[string, readonly View[], Partial<Trouble>]>([
  [
    'one way only',
    three((node) => ({ hears: { a: true, b: node !== 'a', c: true } })),
    { nodes: ['a', 'b'], sentence: 'The network carries one way only: a does not hear b, but b hears a.' },
  ],
  [
    'one apart',
    three((node) => ({ hears: node === 'c' ? { a: false, b: false } : { a: true, b: true, c: false } })),
    { nodes: ['c'], sentence: 'c is cut off from a and b.' },
  ],
  [
    'one that nobody hears',
    [...three((node) => ({ hears: { a: true, b: true, c: false, [node]: true } })).slice(0, 2), silent('c')],
    { nodes: ['c'], sentence: 'c is down or cut off from a and b.' },
  ],
  [
    'joined by a third',
    three((node) => ({ hears: { a: true, b: node !== 'c', c: node !== 'b' } })),
    { nodes: ['b', 'c'], sentence: 'b and c do not all hear each other, although other servers connect them.' },
  ],
  [
    'in the middle',
    three((node) => ({ hears: { a: false, b: false, c: false, [node]: true } })),
    { nodes: ['a', 'b', 'c'], sentence: 'The network is split, and no side has a majority: a | b | c.' },
  ],
])('a partition, %s: after three looks', (_shape, views, expected) => {
  expect(run([three(), ...times(3, () => views)])).toMatchObject([{ kind: 'partition', sinceMs: 1000, foundAt: 3, ...expected }]);
  expect(run([three(), views, views, three()])).toEqual([]);
});

it('two servers: one that is dead, and one that only has lost its connection', () => {
  const follower = server('b', 'standby', 1, { hears: { a: false }, receives: false });
  const dead = run(
    times(5, () => [silent('a'), follower]),
    { needsMajority: false },
  );
  expect(dead).toMatchObject([{ kind: 'partition', nodes: ['a'], sentence: 'a is down or cut off from b.' }]);
  expect(run(times(5, () => [server('a', 'primary'), follower]))).toEqual([]);
});

it('a server that only this observer does not reach is not called bad', () => {
  const views = [...three(() => ({ hears: { a: true, b: true, c: true } })).slice(0, 2), silent('c')];
  expect(run(times(10, () => views))).toEqual([]);
});

it('a clock is wrong if most others say so; of two, nobody knows which', () => {
  const clocks = (...aheadMs: readonly number[]): readonly View[] =>
    three().flatMap((answer, i) =>
      aheadMs[i] === undefined ? [] : [{ ...answer, clock: { aheadMs: aheadMs[i] as number, errorMs: 10 } }],
    );
  expect(run(times(3, () => clocks(0, 5, 600)))).toMatchObject([{ kind: 'clock-offset', nodes: ['c'], certainty: 0.9 }]);
  expect(run(times(3, () => clocks(900)))).toMatchObject([{ nodes: ['a'], certainty: 0.5 }]);
  expect(run(times(9, () => clocks(0, 5, 505)))).toEqual([]);
});

const operation = (
  second: number,
  f: CanaryOperation['f'],
  value: number | null,
  more: Partial<CanaryOperation> = {},
): CanaryOperation => ({
  node: 'a',
  f,
  value,
  outcome: 'ok',
  calledMs: 1000 * second + 10,
  answeredMs: 1000 * second + 20,
  ...more,
});
const canary = (...operations: readonly CanaryOperation[]): Look => ({ views: three(), more: { operations } });

it('an acknowledged write that the leader does not have is lost; a follower may be late', () => {
  const lost = run([canary(operation(0, 'write', 7)), canary(operation(1, 'read', 6)), canary(operation(2, 'read', 6))]);
  expect(lost).toMatchObject([{ kind: 'lost-write', nodes: ['a'], severity: 'page', foundAt: 2 }]);
  const behind = (second: number): Look => canary(operation(second, 'read', 7), operation(second, 'read', 6, { node: 'b' }));
  expect(run([canary(operation(0, 'write', 7)), behind(1), behind(2)])).toEqual([]);
});

it.each<[string, number | null, (second: number) => Partial<Answer>, boolean]>([
  ['was deleted at a leader that only advanced', null, () => ({}), false],
  ['is older at a leader that only advanced', 6, () => ({}), true],
  ['is absent after a restart', null, (second) => ({ instance: second < 2 ? 'a' : 'restarted' }), true],
  ['is absent at a leader that went back', null, (second) => ({ position: second === 2 ? 0 : 100 + second }), true],
  ['is absent in Redis', null, () => ({ stored: { keys: 0 } }), true],
])("whether it is a lost write if the canary's value %s", (_title, value, more, isLost) => {
  const operations = [[], [operation(1, 'write', 7)], [operation(2, 'read', value)], [operation(3, 'read', value)]];
  const looks = operations.map((own, second) => ({
    views: [server('a', 'primary', 1, { position: 100 + second, ...more(second) })],
    more: { operations: own },
  }));
  expect(run(looks).some(({ kind }) => kind === 'lost-write')).toBe(isLost);
});

it('writes that nobody acknowledges, three in a row', () => {
  const looks = times(5, (second) => canary(operation(second, 'write', second, { outcome: second < 2 ? 'ok' : 'info' })));
  expect(run(looks)).toMatchObject([{ kind: 'cannot-write', sinceMs: 2010, foundAt: 4 }]);
  expect(run(looks.slice(0, 4))).toEqual([]);
});

it('writes that take longer than planned, ten looks in a row', () => {
  const took = (seconds: number): Look => {
    const measures = Object.entries({ predicted_write_seconds: 0.1, write_seconds: seconds }).map(([name, value]) => ({
      name,
      labels: {},
      value,
    }));
    return { views: three(), more: { measures } };
  };
  expect(run(times(10, () => took(0.2)))).toMatchObject([{ kind: 'prediction-missed', foundAt: 9 }]);
  expect(run(times(30, () => took(0.14)))).toEqual([]);
});
