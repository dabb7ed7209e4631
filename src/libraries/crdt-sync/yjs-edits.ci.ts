/** Every edit of a shared document reaches the other replicas as its author sees it, or is refused. */
import { spawnSync } from 'node:child_process';
import fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import * as Y from 'yjs';
import { byLevel } from '../../../test/support/level.ts';
import { Random } from '../../base/core/index.ts';
import { changeBytes, changeFrom, type DocumentChange } from '../crdt/index.ts';
import { SharedDocument, SharedText } from './yjs.ts';

const sent = (change: DocumentChange): DocumentChange => changeFrom(changeBytes(change));
const texts = (): readonly [SharedText, SharedText] => [new SharedText({ clientId: 1 }), new SharedText({ clientId: 2 })];
const board = (clientId: number) =>
  new SharedDocument(
    (doc) => ({ map: doc.getMap('map').toJSON(), list: doc.getArray('list').toJSON(), rich: doc.getText('rich').toDelta() as unknown }),
    {
      clientId,
    },
  );
const fail = (): never => {
  throw new Error('validation failed');
};

describe('an edit that throws', () => {
  it('is undone, and later edits reach other replicas', () => {
    const [a, b] = texts();
    b.merge(a.insert(0, 'hello world'));
    const edit = (): void => {
      a.text.delete(0, 6);
      a.text.insert(0, 'x');
      fail();
    };
    expect(() => a.edit(edit)).toThrow('validation failed');
    expect(a.value).toBe('hello world');
    b.merge(sent(a.insert(11, '!')));
    expect([a.value, b.value]).toEqual(['hello world!', 'hello world!']);
  });

  it('does not hold back the later changes of an editor', () => {
    const [a, b] = texts();
    a.onEdit((change) => b.merge(change));
    expect(() => a.edit(() => [a.text.insert(0, 'x'), fail()])).toThrow('validation failed');
    a.text.insert(0, 'typed');
    expect([a.value, b.value]).toEqual(['typed', 'typed']);
  });
});

describe('the next change includes', () => {
  it.each([1, 1500])('%i edits that were made directly on the document', (count) => {
    const [a, b] = texts();
    for (let i = 0; i < count; i++) a.text.insert(i, 'x');
    b.merge(a.insert(0, '>'));
    expect(b.value).toBe(`>${'x'.repeat(count)}`);
    expect(a.insert(0, '>').update.length).toBeLessThan(30);
  });

  it('what the document had before it was shared', () => {
    const doc = new Y.Doc();
    doc.getText('text').insert(0, 'draft');
    const b = new SharedText();
    b.merge(new SharedText({ doc }).insert(5, '!'));
    expect(b.value).toBe('draft!');
  });

  it('an edit that an observer made during a merge', () => {
    const [a, b] = texts();
    a.text.observe(({ transaction }) => void (transaction.local || b.merge(a.insert(0, 'seen '))));
    a.merge(b.insert(0, 'x'));
    b.merge(a.insert(0, '>'));
    expect(b.value).toBe('>seen x');
  });

  it('an edit whose listener threw', () => {
    const [a, b] = texts();
    const stop = a.onEdit(fail);
    expect(() => a.text.insert(0, 'x')).toThrow('validation failed');
    stop();
    b.merge(a.insert(1, 'y'));
    expect(b.value).toBe('xy');
  });
});

it.each<[string, (text: SharedText, listener: () => void) => void]>([
  ['an observer', ({ text }, listener) => text.observe(listener)],
  ['a listener for updates', ({ doc }, listener) => doc.on('update', listener)],
])('a merge is reported as new although %s throws, and later edits are sent', (_, listen) => {
  const [a, b] = texts();
  const log = vi.spyOn(console, 'error').mockImplementation(() => {});
  listen(a, vi.fn().mockImplementationOnce(fail));
  const change = b.insert(0, 'x');
  expect([a.merge(change), a.merge(change)]).toEqual([true, false]);
  expect(log.mock.calls).toEqual([['lightcone/sync: validation failed']]);
  log.mockRestore();
  b.merge(sent(a.insert(1, 'y')));
  expect([a.value, b.value]).toEqual(['xy', 'xy']);
});

it.each<[string, () => unknown]>([
  ['a subdocument', () => new Y.Doc()],
  ['a Buffer', () => Buffer.from('ab')],
  ['an object with a field named constructor', () => ({ constructor: 1 })],
  ['an object without a prototype', () => Object.create(null)],
])('%s is refused in maps and lists, and the edit is undone', (_, create) => {
  const [a, b] = [board(1), board(2)];
  for (const write of [(doc: Y.Doc) => doc.getMap('map').set('k', create()), (doc: Y.Doc) => doc.getArray('list').push([create()])]) {
    const work = (doc: Y.Doc): void => {
      doc.getMap('map').set('before', 1);
      write(doc);
    };
    expect(() => a.edit(work)).toThrow(expect.objectContaining({ code: 'LC_VALUE' }));
  }
  b.merge(sent(a.edit((doc) => doc.getMap('map').set('after', 2))));
  for (const { value } of [a, b]) expect(value).toEqual({ map: { after: 2 }, list: [], rich: [] });
});

it('a text keeps byte order marks and NUL, refuses half an emoji, and stays equal when an emoji is cut', () => {
  const [a, b] = texts();
  b.merge(sent(a.insert(0, '\ufeff\0😀😀')));
  b.merge(sent(a.delete(3)));
  expect(() => a.insert(0, '\ud83d')).toThrow('text has a lone surrogate');
  expect(() => a.insert(0, 5 as never)).toThrow('text is of type number');
  expect([a.value, b.value]).toEqual(['\ufeff\0\ufffd😀', '\ufeff\0\ufffd😀']);
});

it('a text loads its own saved data under the same client id, and goes on', () => {
  const [before, other] = texts();
  other.merge(before.insert(0, 'a'));
  const after = new SharedText({ clientId: 1 });
  // Yjs says on the console that it takes a new client id.
  const log = vi.spyOn(console, 'log').mockReturnValue();
  expect(after.merge(before.state(), { saved: true })).toBe(true);
  log.mockRestore();
  other.merge(after.insert(1, 'b'));
  expect(other.value).toBe('ab');
});

it('edit names the field that Yjs would alter', () => {
  const a = board(1);
  expect(() => a.edit((doc) => doc.getMap('map').set('order', { rows: [{ at: new Date(0) }] }))).toThrow(
    'map.order.rows[0].at is of type Date',
  );
  expect(a.value.map).toEqual({});
});

it('mutating a written object, a read value or a merged update changes no document', () => {
  const [a, b] = [board(1), board(2)];
  const [form, bytes] = [{ n: 1 }, Uint8Array.of(1)];
  const change = a.edit((doc) => doc.getArray('list').push([form, bytes]));
  b.merge(change);
  form.n = 2;
  for (const mutated of [bytes, change.update]) mutated.fill(9);
  (b.value.list[0] as typeof form).n = 3;
  for (const { value } of [a, b]) expect(value.list).toEqual([{ n: 1 }, Uint8Array.of(1)]);
});

describe('any JavaScript value', () => {
  const anything = fc.anything({
    withBigInt: true,
    withDate: true,
    withMap: true,
    withSet: true,
    withTypedArray: true,
    withSparseArray: true,
    stringUnit: fc.constantFrom('a', '\ufeff', '\0', '😀', '\ud83d', '\ude00'),
    maxDepth: 2,
  });
  const writers: readonly ((doc: Y.Doc, value: unknown) => void)[] = [
    (doc, value) => doc.getMap('map').set('key', { value }),
    (doc, value) => doc.getArray('list').push([[value]]),
    (doc, value) => doc.getText('rich').insertEmbed(0, { value }),
    (doc, value) => doc.getText('rich').insert(0, 'x', { format: { value } }),
    (doc, value) => doc.getText('rich').insert(0, typeof value === 'string' ? value : 'x'),
  ];
  const writer = fc.constantFrom(...writers);

  it('in an edit is read equal by another replica, or is refused and undone', () => {
    let refused = 0;
    const property = fc.property(writer, anything, (write, value) => {
      const [a, b] = [board(1), board(2)];
      b.merge(a.edit((doc) => doc.getMap('map').set('key', 'before')));
      const before = a.value;
      const plain = board(3);
      try {
        b.merge(sent(a.edit((doc) => write(doc, value))));
      } catch (error) {
        refused++;
        expect(error).toMatchObject({ code: 'LC_VALUE', message: expect.stringMatching(/^(map|list|rich)/) });
        b.merge(sent(a.edit(() => {})));
        return void expect([a.value, b.value]).toEqual([before, before]);
      }
      expect(b.value).toEqual(a.value);
      plain.doc.getMap('map').set('key', 'before');
      write(plain.doc, value);
      // JSON has no -0.
      if (write === writers[0] || write === writers[1]) expect(b.value).toEqual(plain.value);
    });
    const numRuns = byLevel({ test: 120, all: 500 });
    fc.assert(property, { seed: 1, numRuns });
    expect(refused).toBeGreaterThan(0.2 * numRuns);
    expect(refused).toBeLessThan(0.9 * numRuns);
  });

  it('that an editor writes directly is equal on both replicas', () => {
    const property = fc.property(writer, anything, (write, value) => {
      const [a, b] = [board(1), board(2)];
      a.onEdit((change) => b.merge(sent(change)));
      write(a.doc, value);
      // Through JSON, which has no -0, for the text.
      expect({ ...b.value, rich: JSON.stringify(b.value.rich) }).toEqual({ ...a.value, rich: JSON.stringify(a.value.rich) });
    });
    fc.assert(property, { seed: 1, numRuns: byLevel({ test: 120, all: 500 }) });
  });
});

it('merge is true exactly if an update has an insertion or a deletion that the replica lacks, also after a gap', () => {
  for (let seed = 1; seed <= 60; seed++) {
    const random = new Random(seed);
    const [writer, reader] = texts();
    // Each change inserts a new character or deletes a visible one, so none is contained in the others.
    const changes = Array.from({ length: 10 }, () => {
      const { length } = writer.value;
      return length > 0 && random.below(3) === 0 ? writer.delete(random.below(length)) : writer.insert(random.below(length + 1), 'x');
    });
    const received = new Set<DocumentChange>();
    for (let step = 0; step < 25; step++) {
      const some = Array.from({ length: random.between(1, 3) }, () => random.pick(changes));
      const update = Y.mergeUpdates(some.map((change) => change.update));
      expect(reader.merge({ type: 'yjs', update }), `seed ${seed}`).toBe(some.some((change) => !received.has(change)));
      for (const change of some) received.add(change);
      expect(reader.merge(reader.state()), `seed ${seed}`).toBe(false);
    }
    for (const change of changes) reader.merge(change);
    expect(reader.value).toBe(writer.value);
  }
});

it('a document of a second copy of Yjs is refused', () => {
  // In a process of its own: a second copy makes Yjs print a warning.
  const program = `import(${JSON.stringify(import.meta.resolve('./yjs.ts'))}).then(({ SharedText }) => new SharedText({ doc: new (require('yjs').Doc)() }))
    .catch(({ code, message }) => console.log(code, message));`;
  const { stdout } = spawnSync(process.execPath, ['-e', program], { cwd: import.meta.dirname, encoding: 'utf8' });
  expect(stdout).toContain('LC_USAGE doc is not a Y.Doc of the copy of Yjs that lightcone uses');
});
