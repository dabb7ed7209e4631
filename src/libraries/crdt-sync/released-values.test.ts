/** Changes and states that release c06e937 wrote, including those that it could not read itself. The file is never written again. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { HybridClock } from '../../base/clocks/index.ts';
import {
  AddWinsSet,
  Cart,
  type Change,
  changeBytes,
  changeFrom,
  Flag,
  keepAll,
  lastWriter,
  MessageLog,
  Register,
  RegisterMap,
  ReplicatedMap,
  ReplicatedRecord,
} from '../crdt/index.ts';
import { SharedDocument, SharedText } from './yjs.ts';

interface Data {
  readonly value: unknown;
  merge(change: never): boolean;
  state(): Change;
}

const samples = JSON.parse(readFileSync(join(import.meta.dirname, '../../../test/released/replicated-values-1.json'), 'utf8')) as {
  readonly [name: string]: { readonly state: string; readonly changes: readonly string[] };
};
const decode = (base64: string): never => changeFrom(new Uint8Array(Buffer.from(base64, 'base64'))) as never;

const clock = () => new HybridClock({ now: () => Date.UTC(2026, 11, 22) });
const nest = (depth: number): unknown => (depth === 0 ? 1 : [nest(depth - 1)]);
const mapOf = (object: object) => new Map(Object.entries(object));
const set = () => new AddWinsSet('new');
const record = () =>
  new ReplicatedRecord('new', {
    tags: (at) => new AddWinsSet(at),
    carts: (at) => new ReplicatedMap(at, (place) => new Cart(place, { deletion: 'wins' })),
  });

const cases: readonly (readonly [name: string, create: () => Data, value: unknown])[] = [
  ['flag-off', () => new Flag('new', { wins: 'off' }), false],
  ['cart-deletion-loses', () => new Cart('new', { deletion: 'loses' }), mapOf({ milk: 5 })],
  [
    'register',
    () => new Register('new', { resolve: keepAll }),
    [{ bytes: Uint8Array.of(0, 255), big: 2 ** 60, nul: 'a\0b' }, Number.NEGATIVE_INFINITY],
  ],
  ['record', record, { tags: new Set(['\ud83d', '\ufeffx']), carts: new Map([[7, mapOf({ milk: 3 })]]) }],
  ['set-with-gap', set, new Set(['kept'])],
  ['document', () => new SharedDocument((doc) => doc.getMap('m').toJSON()), { x: { list: [1, null] }, y: 'Zoë' }],
  ['text-gap', () => new SharedText(), 'ab'],
  ['text-with-gap', () => new SharedText(), ''],
  // c06e937 could not read the following ones. It wrote {} for a Date or a BigInt, and U+FFFD for a lone surrogate.
  [
    'odd-values',
    () => new RegisterMap('new', { resolve: lastWriter, clock: clock() }),
    mapOf({
      nan: Number.NaN,
      'bom-key': { '\ufeffid': 1, name: 'x' },
      deep: nest(70),
      bom: '\ufeffhi',
      date: {},
      bigint: {},
      half: 'hi\ufffd',
      'half-keys': expect.toSatisfy((object: object) => Object.values(object).join() === '1,2'),
      precious: 1,
    }),
  ],
  [
    'odd-messages',
    () => new MessageLog('new', clock()),
    [[Number.NaN], nest(70), 'last'].map((value) => expect.objectContaining({ value })),
  ],
  [
    'odd-nested',
    () => new ReplicatedMap('new', (at) => new Register(at, { resolve: lastWriter })),
    mapOf({ nan: Number.NaN, deep: nest(70) }),
  ],
  ['odd-members', set, new Set([Number.NaN, 'id', '\ufeffid', '\ufffd', 'precious'])],
  ['object-members', set, new Set(['{"id":1}', '[1,2]', '{}', '[7]', 'precious'])],
  ['odd-names', set, new Set(['x', 'y'])],
  ['odd-flag', () => new Flag('new', { wins: 'on' }), true],
  ['odd-cart', () => new Cart('new', { deletion: 'wins' }), mapOf({ milk: 1, sand: 2 ** 53 })],
];

it('every sample has a case', () => {
  expect(cases.map(([name]) => name).sort()).toEqual(Object.keys(samples).sort());
});

it.each(cases)('%s opens from its state and from its changes, and is written again', (name, create, value) => {
  const { state = '', changes = [] } = samples[name] ?? {};
  const [fromState, fromChanges, again] = [create(), create(), create()];
  expect(fromState.merge(decode(state))).toBe(true);
  for (const change of changes) fromChanges.merge(decode(change));
  again.merge(changeFrom(changeBytes(fromState.state())) as never);
  for (const data of [fromState, fromChanges, again]) expect(data.value).toEqual(value);
  expect(fromChanges.merge(decode(state))).toBe(false);
});

it('a key with bytes becomes the same text when it is read from a Buffer', () => {
  const { state = '' } = samples['object-members'] ?? {};
  const [fromBuffer, fromBytes] = [set(), set()];
  fromBuffer.merge(changeFrom(Buffer.from(state, 'base64')));
  fromBytes.merge(decode(state));
  expect(fromBuffer.value).toEqual(fromBytes.value);
});

it('a text that was saved with a gap shows everything once the gap closes', () => {
  const text = new SharedText();
  for (const name of ['text-with-gap', 'text-gap']) text.merge(decode(samples[name]?.state ?? ''));
  expect(text.value).toBe('bcd');
});

it('a member that is no longer accepted can still be deleted', () => {
  const [here, there] = [set(), new AddWinsSet('other')];
  for (const replica of [here, there]) replica.merge(decode(samples['odd-members']?.state ?? ''));
  there.merge(changeFrom(changeBytes(here.delete(Number.NaN))));
  expect([here.has(Number.NaN), there.has(Number.NaN), there.size]).toEqual([false, false, 4]);
});
