import { expect, it } from 'vitest';
import * as Y from 'yjs';
import { AddWinsSet, Counter, changeBytes, changeFrom, type DocumentChange } from '../crdt/index.ts';
import { SavedReplica, type Storage } from './saved-replica.ts';
import { SharedText } from './yjs.ts';

const FOREIGN = /^publish got a change that this replica's data .* has neither made nor merged/;
const decoded = (change: DocumentChange): DocumentChange => changeFrom(changeBytes(change));

function memoryStorage(records: Uint8Array[] = []): Storage {
  return {
    name: 'list',
    read: async () => ({ records, isWhole: true }),
    append: async (more) => void records.push(...more),
    replace: async (record) => void records.splice(0, records.length, record),
    close: async () => {},
  };
}

it('a replica refuses to publish a change of another type, and its storage still opens', async () => {
  const storage = memoryStorage();
  const open = () => SavedReplica.open(storage, (name) => new AddWinsSet<string>(name));
  const list = await open();
  const change = list.data.add('milk');
  for (const wrong of [new Counter('other').state(), undefined, 'milk', [change]])
    expect.soft(() => list.publish(wrong as never)).toThrow(/^publish got .*: pass one change/);
  await list.publish(change);
  await list.close();
  expect((await open()).data.value).toEqual(new Set(['milk']));
});

it('a replica refuses to publish a change of another set, and saves nothing', async () => {
  const records: Uint8Array[] = [];
  const admins = await SavedReplica.open(memoryStorage(records), (name) => new AddWinsSet<string>(name));
  const before = [...records];
  expect(() => admins.publish(new AddWinsSet<string>('guests').add('eve'))).toThrow(FOREIGN);
  await admins.close();
  expect([admins.data.value, records]).toEqual([new Set(), before]);
});

it('a text refuses to publish an insertion or a deletion of another text until it is merged', async () => {
  const text = await SavedReplica.open(memoryStorage(), () => new SharedText({ clientId: 1 }));
  const other = new SharedText({ clientId: 2 });
  other.merge(text.data.insert(0, 'milk'));
  for (const change of [other.delete(0), other.insert(0, 's')]) {
    const before = text.data.value;
    for (const foreign of [change, decoded(change)]) expect(() => text.publish(foreign)).toThrow(FOREIGN);
    expect(text.data.value).toBe(before);
    text.data.merge(decoded(change));
    await text.publish(change);
  }
  await text.close();
  expect(text.data.value).toBe('silk');
});

it('a text refuses to publish a change of another text with the same client id', async () => {
  const text = await SavedReplica.open(memoryStorage(), () => new SharedText({ clientId: 1 }));
  text.data.insert(0, 'milk');
  expect(() => text.publish(new SharedText({ clientId: 1 }).insert(0, 'tea'))).toThrow(FOREIGN);
  await text.close();
});

it('a text publishes changes that are late, decoded, joined or merged after a gap', async () => {
  const storage = memoryStorage();
  const text = await SavedReplica.open(storage, () => new SharedText({ clientId: 1 }));
  const own = [text.data.insert(0, 'milk'), text.data.delete(0, 2), text.data.insert(0, 'ta')];
  const joined: DocumentChange = { type: 'yjs', update: Y.mergeUpdates(own.map(({ update }) => update)) };
  const other = new SharedText({ clientId: 2 });
  other.insert(0, 'a');
  const afterGap = other.insert(1, 'b');
  text.data.merge(afterGap);
  for (const change of [...own.toReversed(), ...own.map(decoded), joined, afterGap]) await text.publish(change);
  await text.close();
  expect((await SavedReplica.open(storage, () => new SharedText())).data.value).toBe('talk');
});
