/** Replicated data beside Yjs, which offers a map and no counter or set: a number for each client, and keys without values. */
import { gzipSync } from 'node:zlib';
import { build, type Rollup } from 'vite';
import * as Y from 'yjs';
import { AddWinsSet, Counter, type CounterChange } from '../src/libraries/crdt/index.ts';
import { root } from '../tools/modules.ts';
import { type Figure, median } from './measure.ts';

export const name = 'crdt';

const ROUNDS = 7;
const INCREMENTS = 1_000_000;
const YJS_INCREMENTS = 100_000;
/** So many changes are kept at a time, as if they were under way. A power of two. */
const UNDER_WAY = 1024;
const ELEMENTS = 100_000;

/** CPU milliseconds of `work`, the median of some rounds, each with fresh data. */
function cpuMs<T>(prepare: () => T, work: (data: T) => unknown): number {
  const rounds = Array.from({ length: ROUNDS }, () => {
    const data = prepare();
    const before = process.cpuUsage();
    work(data);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / 1000;
  });
  return median(rounds);
}

const words = (from: number, count: number): string[] => Array.from({ length: count }, (_, i) => `element ${from + i}`);
const shared = words(0, ELEMENTS / 2);

/**
 * Every change is kept for a while, so that none is left out by the compiler, and in the end another replica must have the
 * same count from the last one.
 */
function count([here, there]: readonly [Counter, Counter]): void {
  const changes: CounterChange[] = [];
  for (let i = 0; i < INCREMENTS; i++) changes[i & (UNDER_WAY - 1)] = here.add(1);
  for (const change of changes) there.merge(change);
  if (there.value !== INCREMENTS) throw new Error(`${there.value} of ${INCREMENTS} increments arrived`);
}

/** Two sets of 100,000 elements, half of which both have. */
function ours(): readonly [AddWinsSet<string>, AddWinsSet<string>] {
  const base = new AddWinsSet<string>('base');
  for (const word of shared) base.add(word);
  const [a, b] = [new AddWinsSet<string>('a'), new AddWinsSet<string>('b')];
  for (const [i, set] of [a, b].entries()) {
    set.merge(base.state());
    for (const word of words((i + 1) * ELEMENTS, ELEMENTS / 2)) set.add(word);
  }
  return [a, b];
}

function theirs(): readonly [Y.Doc, Y.Doc] {
  const fill = (doc: Y.Doc, some: readonly string[]): void =>
    doc.transact(() => some.forEach((word) => void doc.getMap('set').set(word, true)));
  const base = new Y.Doc();
  fill(base, shared);
  const [a, b] = [new Y.Doc(), new Y.Doc()];
  for (const [i, doc] of [a, b].entries()) {
    Y.applyUpdate(doc, Y.encodeStateAsUpdate(base));
    fill(doc, words((i + 1) * ELEMENTS, ELEMENTS / 2));
  }
  return [a, b];
}

async function bundleKb(): Promise<number> {
  const lib = { entry: `${root}src/api/crdt.ts`, formats: ['iife' as const], name: 'crdt' };
  const [bundle] = (await build({ root, logLevel: 'silent', build: { write: false, lib } })) as Rollup.RollupOutput[];
  return gzipSync((bundle as Rollup.RollupOutput).output[0].code).length / 1000;
}

export async function run(): Promise<Figure[]> {
  const increments = cpuMs(() => [new Counter('a'), new Counter('b')] as const, count);
  const yjsIncrements = cpuMs(
    () => new Y.Doc(),
    (doc) => {
      const map = doc.getMap<number>('count');
      const changes: Uint8Array[] = [];
      doc.on('update', (update: Uint8Array) => {
        changes[changes.length % UNDER_WAY] = update;
      });
      for (let i = 1; i <= YJS_INCREMENTS; i++) map.set('a', i);
      return changes;
    },
  );
  const added = words(0, ELEMENTS);
  const adds = cpuMs(
    () => new AddWinsSet<string>('a'),
    (set) => {
      for (const word of added) set.add(word);
    },
  );
  const yjsAdds = cpuMs(
    () => new Y.Doc().getMap('set'),
    (map) => {
      for (const word of added) map.set(word, true);
    },
  );
  const merge = cpuMs(ours, ([a, b]) => a.merge(b.state()));
  const yjsMerge = cpuMs(theirs, ([a, b]) => Y.applyUpdate(a, Y.encodeStateAsUpdate(b)));
  const perSecond = (count: number, ms: number): string => Math.round((1000 * count) / ms).toLocaleString('en');
  const unit = 'times the speed of Yjs';
  return [
    {
      metric: 'increments of a counter, each with its change for others',
      value: INCREMENTS / increments / (YJS_INCREMENTS / yjsIncrements),
      unit,
      bar: '>= 42',
      note: `${perSecond(INCREMENTS, increments)} per CPU-second; Yjs ${perSecond(YJS_INCREMENTS, yjsIncrements)}, with a number in a map`,
    },
    {
      metric: 'elements added to a set',
      value: yjsAdds / adds,
      unit,
      bar: '>= 2.3',
      note: `${perSecond(ELEMENTS, adds)} per CPU-second; Yjs ${perSecond(ELEMENTS, yjsAdds)}`,
    },
    {
      metric: 'two sets of 100,000 elements merged, half of them shared',
      value: yjsMerge / merge,
      unit,
      bar: '>= 1.4',
      note: `${Math.round(merge)} ms of CPU; Yjs ${Math.round(yjsMerge)} ms`,
    },
    { metric: 'lightcone/crdt in a browser bundle, gzipped', value: Math.round((await bundleKb()) * 10) / 10, unit: 'kB', bar: '<= 15' },
  ];
}
