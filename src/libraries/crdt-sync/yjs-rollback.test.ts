import { expect, it, vi } from 'vitest';
import * as Y from 'yjs';
import { byLevel } from '../../../test/support/level.ts';
import { Random } from '../../base/core/index.ts';
import { SharedDocument } from './yjs.ts';

const cardsOf = (doc: Y.Doc): Y.Array<Y.Map<unknown>> => doc.getArray('cards');
const board = (clientId: number) =>
  new SharedDocument(
    (doc) => ({ cards: cardsOf(doc).toJSON(), map: doc.getMap('map').toJSON(), text: doc.getText('text').toDelta() as unknown }),
    { clientId },
  );

function editRandomly(doc: Y.Doc, random: Random): void {
  const [cards, map, text] = [cardsOf(doc), doc.getMap('map'), doc.getText('text')];
  const [at, key] = [random.below(text.length + 1), random.pick(['a', 'b', 'c'])];
  const card = cards.length === 0 ? undefined : cards.get(random.below(cards.length));
  random.pick<() => unknown>([
    () => text.insert(at, 'he😀lo'),
    () => text.delete(at, random.below(text.length - at + 1)),
    () => text.format(at, random.below(text.length - at + 1), { bold: random.pick([true, null]) }),
    () => map.set(key, random.below(100)),
    () => map.set(key, Y.Array.from([1, 2, 3])),
    () => map.delete(key),
    () => cards.insert(random.below(cards.length + 1), [new Y.Map<unknown>([['title', new Y.Text('milk')]])]),
    () => card && cards.delete(random.below(cards.length)),
    () => card?.set(key, random.below(100)),
    () => (card?.get('title') as Y.Text | undefined)?.insert(1, 'x'),
  ])();
}

/** Two replicas edit and merge. With `failures`, edits that throw come in between, alone or inside one that succeeds. */
function play(seed: number, failures: Random | null) {
  const random = new Random(seed);
  const replicas = [board(1), board(2)] as const;
  const fail = (replica: (typeof replicas)[0]): void => {
    if (failures === null) return;
    const work = (doc: Y.Doc): void => {
      for (let left = failures.between(1, 5); left > 0; left--) editRandomly(doc, failures);
      throw new Error('not allowed');
    };
    expect(() => replica.edit(work)).toThrow('not allowed');
  };
  return Array.from({ length: 40 }, () => {
    const replica = random.pick(replicas);
    fail(replica);
    replica.edit((doc) => {
      editRandomly(doc, random);
      fail(replica);
    });
    if (random.below(3) === 0) replica.merge(random.pick(replicas).state());
    const reader = board(3);
    reader.merge(replica.state());
    return [replica.value, reader.value, Y.encodeStateVector(replica.doc)];
  });
}

it('replicas with failed edits behave exactly like replicas without them', () => {
  for (let seed = 1; seed <= byLevel({ test: 8, all: 500 }); seed++)
    expect(play(seed, new Random(1000 + seed)), `seed ${seed}`).toEqual(play(seed, null));
});

it("a failed removal keeps another replica's concurrent change, and observers see nothing of it", () => {
  const [ann, ben] = [board(1), board(2)];
  ben.merge(ann.edit((doc) => cardsOf(doc).push([new Y.Map([['title', 'milk']])])));
  const observer = vi.fn();
  cardsOf(ann.doc).observeDeep(observer);
  ann.doc.on('update', observer);
  const remove = (doc: Y.Doc): void => {
    cardsOf(doc).delete(0);
    throw new Error('not allowed');
  };
  expect(() => ann.edit(remove)).toThrow('not allowed');
  expect(observer).not.toHaveBeenCalled();
  ann.merge(ben.edit((doc) => cardsOf(doc).get(0).set('title', 'oat milk')));
  expect(ann.value.cards).toEqual([{ title: 'oat milk' }]);
});

it.each<[string, (doc: Y.Doc) => unknown]>([
  ['a map', (doc) => cardsOf(doc).get(0)],
  ['a text', (doc) => cardsOf(doc).get(0).get('title')],
  ['a root type', cardsOf],
])('inserting %s a second time is refused, and the original stays usable', (_, find) => {
  const [ann, ben] = [board(1), board(2)];
  ben.merge(ann.edit((doc) => cardsOf(doc).push([new Y.Map([['title', new Y.Text('milk')]])])));
  // Yjs logs its own error for a text.
  const log = vi.spyOn(console, 'error').mockReturnValue();
  expect(() => ann.edit((doc) => doc.getMap('map').set('moved', find(doc)))).toThrow('insert its clone()');
  log.mockRestore();
  ben.merge(ann.edit((doc) => (cardsOf(doc).get(0).get('title') as Y.Text).insert(0, 'oat ')));
  for (const { value } of [ann, ben]) expect(value).toEqual({ cards: [{ title: 'oat milk' }], map: {}, text: [] });
});

it.each<[string, (map: Y.Map<unknown>) => unknown]>([
  ['an empty text', (map) => map.set('b', map.get('a'))],
  ['an empty text whose old entry is deleted', (map) => [map.set('b', map.get('a')), map.delete('a')]],
  ['a new text', (map) => map.set('c', map.set('b', new Y.Text('new')))],
  ['a new text whose first entry is deleted', (map) => [map.set('c', map.set('b', new Y.Text('new'))), map.delete('b')]],
  ['an empty map', (map) => map.set('c', map.set('b', new Y.Map()))],
  ['a text of another document', (map) => map.set('b', new Y.Doc().getText('text'))],
])('inserting %s a second time is refused, and replicas stay equal', (_, work) => {
  const [ann, ben] = [board(1), board(2)];
  ben.merge(ann.edit((doc) => doc.getMap('map').set('a', new Y.Text())));
  const log = vi.spyOn(console, 'error').mockReturnValue();
  expect(() => ann.edit((doc) => work(doc.getMap('map')))).toThrow('insert its clone()');
  log.mockRestore();
  ben.merge(ann.edit((doc) => (doc.getMap('map').get('a') as Y.Text).insert(0, 'hi')));
  for (const { value } of [ann, ben]) expect(value.map).toEqual({ a: 'hi' });
});

it('a text that a failed edit has emptied is refused when the edit is tried again', () => {
  const [ann, text] = [board(1), new Y.Text('milk')];
  const add = (doc: Y.Doc) => doc.getMap('map').set('a', text);
  expect(() => ann.edit((doc) => [add(doc), doc.getMap('map').set('b', new Map())])).toThrow('cannot store');
  const log = vi.spyOn(console, 'error').mockReturnValue();
  expect(() => ann.edit(add)).toThrow('after a failed edit');
  log.mockRestore();
});

it('an edit that changes nothing in the middle of a surrogate pair leaves the character whole', () => {
  const ann = board(1);
  ann.edit((doc) => doc.getText('text').insert(0, 'a😀b'));
  ann.edit((doc) => doc.getText('text').format(2, 1, { bold: null }));
  expect(ann.value.text).toEqual([{ insert: 'a😀b' }]);
});

it('an edit that returns a promise is reported, because it cannot be rolled back', () => {
  const log = vi.spyOn(console, 'error').mockReturnValue();
  board(1).edit(async (doc) => doc.getMap('map').set('a', 1));
  expect(String(log.mock.calls)).toContain('returned a promise');
  log.mockRestore();
});

const write = (text: string) => (doc: Y.Doc) => doc.getText('text').insert(0, text);

function failAfter(replica: ReturnType<typeof board>, work: (doc: Y.Doc) => void): void {
  const edit = (doc: Y.Doc): void => {
    work(doc);
    write('failed ')(doc);
    throw new Error('not allowed');
  };
  expect(() => replica.edit(edit)).toThrow('not allowed');
}

it('a change that was merged during an edit stays when the edit fails', () => {
  const [ann, ben] = [board(1), board(2)];
  failAfter(ann, () => failAfter(ann, () => ann.merge(ben.edit(write('ben')))));
  ben.merge(ann.edit(write('ann ')));
  for (const { value } of [ann, ben]) expect(value.text).toEqual([{ insert: 'ann ben' }]);
});

it('replicas agree after a failed edit has handed out the state', () => {
  const [ann, ben] = [board(1), board(2)];
  failAfter(ann, (doc) => {
    write('sent')(doc);
    ben.merge(ann.state());
  });
  ben.merge(ann.edit(write('later ')));
  for (const { value } of [ann, ben]) expect(value.text).toEqual([{ insert: 'later sent' }]);
});

it.each([false, true])('an edit inside another leaves earlier direct edits to the next change (the outer one fails: %s)', (fails) => {
  const [ann, ben] = [board(1), board(2)];
  write('direct')(ann.doc);
  const inner = (): void => void ann.edit(write('inner '));
  if (fails) failAfter(ann, inner);
  ben.merge(ann.edit(inner));
  expect(ben.value.text).toEqual([{ insert: 'inner direct' }]);
});
