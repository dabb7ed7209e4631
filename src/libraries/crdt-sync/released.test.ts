import { copyFileSync, cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { HybridClock } from '../../base/clocks/index.ts';
import {
  AddWinsSet,
  Cart,
  type Change,
  Counter,
  changeFrom,
  Flag,
  Highest,
  keepAll,
  lastWriter,
  MapCounter,
  MessageLog,
  Register,
  RegisterMap,
  RemoveWinsSet,
  ReplicatedMap,
  ReplicatedRecord,
  Replication,
} from '../crdt/index.ts';
import { answerExchange, exchange, SavedReplica } from './index.ts';
import { exchangeInFolder, fileStorage } from './node.ts';
import { SharedText } from './yjs.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-forms-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const released = join(import.meta.dirname, '../../../test/released');

interface Data {
  readonly value: unknown;
  merge(change: Change): boolean;
  state(): Change;
}

const clock = new HybridClock({ now: () => Date.UTC(2026, 11, 22) });

/** Each type as it was created when it was saved. */
const savedTypes: { readonly [name: string]: (replica: string) => unknown } = {
  counter: (name) => new Counter(name),
  'up-counter': (name) => new Counter(name, { only: 'up' }),
  'add-wins-set': (name) => new AddWinsSet(name),
  'remove-wins-set': (name) => new RemoveWinsSet(name),
  flag: (name) => new Flag(name, { wins: 'on' }),
  highest: (name) => new Highest(name),
  cart: (name) => new Cart(name, { deletion: 'wins' }),
  registers: (name) => new RegisterMap(name, { resolve: keepAll, clock }),
  messages: (name) => new MessageLog(name, clock),
  notes: (name) =>
    new ReplicatedMap(
      name,
      (place) =>
        new ReplicatedRecord(place, { likes: (at) => new MapCounter(at), title: (at) => new Register(at, { resolve: lastWriter, clock }) }),
    ),
  text: () => new SharedText(),
};

interface Saved {
  readonly value: unknown;
  readonly state: string;
  readonly change: string;
}
const saved = JSON.parse(readFileSync(join(released, 'replicated-1.json'), 'utf8')) as { readonly [name: string]: Saved };

/** Maps and sets as lists, as they are in the file. */
function plain(value: unknown): unknown {
  if (value instanceof Map || value instanceof Set) return [...value].map(plain);
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, plain(inner)]));
}

/** The files are never written again: a newer form gets files of its own. */
it.each(Object.entries(savedTypes))('version 1 of %s opens for ever', (name, create) => {
  const { value, state, change } = saved[name] as Saved;
  const data = create('new') as Data;
  expect(data.merge(changeFrom(Buffer.from(state, 'base64')))).toBe(true);
  expect(plain(data.value)).toEqual(value);
  expect(data.merge(changeFrom(Buffer.from(change, 'base64')))).toBe(false);
});

it('version 1 of a replica in a file opens for ever, and goes on', async () => {
  const path = join(folder, 'list');
  copyFileSync(join(released, 'list-1.replica'), path);
  const open = () => SavedReplica.open(fileStorage(path), (name) => new AddWinsSet<string>(name));
  const first = await open();
  expect(first.data.value).toEqual(new Set(['milk', 'Zoë']));
  await first.publish(first.data.add('bread'));
  await first.close();
  const second = await open();
  expect(second.data.size).toBe(3);
  expect(second.data.has('bread')).toBe(true);
  await second.close();
});

const openCart = (path: string) => SavedReplica.open(fileStorage(path), (name) => new Cart(name, { deletion: 'wins' }));
const cartItems = new Map([
  ['milk', 5],
  ['Zoë 😀', 4],
]);

/** A copy of a sample that may be changed. */
function sample(name: string): string {
  const path = join(mkdtempSync(join(folder, 'sample-')), name);
  cpSync(join(released, 'sync-1', name), path, { recursive: true });
  return path;
}

it.each(['closed', 'crashed'])('a %s file of version 1 opens whole, and syncs with its old peer', async (name) => {
  const path = sample(`cart-${name}.replica`);
  const [cart, peer] = [await openCart(path), await openCart(sample('cart-peer.replica'))];
  expect(cart.data.value).toEqual(cartItems);
  await peer.publish(peer.data.add('milk'));
  await exchange(cart, (question) => answerExchange(peer, question));
  await Promise.all([cart.close(), peer.close()]);
  const again = await openCart(path);
  expect([again.data.value, peer.data.value]).toEqual(new Array(2).fill(new Map([...cartItems, ['milk', 6]])));
  await again.close();
});

it('a folder file of version 1 is merged whole', async () => {
  const cart = new Cart('new', { deletion: 'wins' });
  expect(await exchangeInFolder(sample('folder'), new Replication(cart, { name: 'new' }), 'laptop')).toEqual([]);
  expect(cart.value).toEqual(cartItems);
});

it('files that version 1 wrote but could not read open whole: NaN, a key with a byte order mark, 70 levels', async () => {
  const open = (path: string) => SavedReplica.open(fileStorage(path), (name) => new RegisterMap(name, { resolve: lastWriter }));
  const deep = Array.from({ length: 70 }).reduce((inner) => [inner], 1);
  const values = new Map(Object.entries({ plain: 'Zoë 😀', nan: Number.NaN, bom: { '\ufeffid': 1, name: 'x' }, deep }));
  const [migrated, fromFolder] = [sample('odd-values.replica'), join(folder, 'from-folder')];
  await (await open(migrated)).close();
  const reader = await open(fromFolder);
  expect(await exchangeInFolder(sample('odd-folder'), reader, 'laptop')).toEqual([]);
  await reader.close();
  for (const path of [migrated, fromFolder]) {
    const replica = await open(path);
    expect(replica.data.value).toEqual(values);
    await replica.close();
  }
});
