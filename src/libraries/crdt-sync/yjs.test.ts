import { expect, it } from 'vitest';
import * as Y from 'yjs';
import { LightconeError, Random } from '../../base/core/index.ts';
import { AddWinsSet, changeBytes, changeFrom, checkLaws, type DocumentChange, Replication } from '../crdt/index.ts';
import { SharedDocument, SharedText } from './yjs.ts';

it('texts keep the laws of all replicated types', () => {
  let clientId = 0;
  checkLaws(
    () => new SharedText({ clientId: ++clientId }),
    [
      (text, random) => text.insert(random.below(text.value.length + 1), random.pick(['milk', 'ü', ' '])),
      (text, random) => {
        const at = random.below(text.value.length + 1);
        return text.delete(at, random.below(text.value.length - at + 1));
      },
    ],
    { runs: 40 },
  );
});

it('a rich document, an editor that changes it directly, and a change that arrives after a gap', () => {
  const board = () => new SharedDocument((doc) => ({ title: doc.getText('title').toDelta(), items: doc.getArray('items').toJSON() }));
  const [a, b, c] = [board(), board(), board()];
  const replications = [a, b, c].map((store, i) => new Replication<DocumentChange>(store, { name: `${i}` }));
  const connect = (from: number, to: number): void => {
    const waiting: (() => void)[] = [];
    const [one, other] = [replications[from], replications[to]] as [Replication<DocumentChange>, Replication<DocumentChange>];
    const there = other.connect((bytes) => waiting.push(() => here.receive(bytes)));
    const here = one.connect((bytes) => waiting.push(() => there.receive(bytes)));
    while (waiting.length > 0) waiting.shift()?.();
    here.close();
    there.close();
  };
  const edited: DocumentChange[] = [];
  const end = a.onEdit((change) => void edited.push(change));
  a.doc.getText('title').insert(0, 'List', { bold: true });
  a.doc.getArray('items').push([{ milk: 2 }]);
  end();
  // b has the second change without the first, and passes it on.
  expect(b.merge(edited[1] as DocumentChange)).toBe(true);
  expect(b.merge(edited[1] as DocumentChange)).toBe(false);
  expect(b.value.items).toEqual([]);
  connect(1, 2);
  expect(c.merge(edited[0] as DocumentChange)).toBe(true);
  replications[2]?.publish(edited[0] as DocumentChange);
  expect(c.value).toEqual({ title: [{ insert: 'List', attributes: { bold: true } }], items: [{ milk: 2 }] });
  replications[2]?.publish(c.edit((doc) => doc.getArray('items').push(['bread'])));
  connect(2, 1);
  expect(b.value).toEqual({ ...c.value, items: [{ milk: 2 }, 'bread'] });
});

it('damaged, of another type, or made up: refused with a code, and nothing changes', () => {
  const [random, writer] = [new Random(1), new SharedText({ clientId: 1 })];
  const changes = ['Hello', ', ', 'world', '!'].map((word) => writer.insert(random.below(writer.value.length + 1), word));
  changes.push(writer.delete(2, 3), writer.state());
  const text = new SharedText({ clientId: 2 });
  text.merge(changes[0] as DocumentChange);
  const before = changeBytes(text.state());
  const refused = (work: () => unknown): void => {
    expect(work).toThrow(LightconeError);
    expect(changeBytes(text.state())).toEqual(before);
  };
  for (let i = 0; i < 3000; i++) {
    const bytes = changeBytes(random.pick(changes));
    const bad = bytes.slice(0, random.below(2) === 0 ? random.below(bytes.length) : bytes.length);
    if (bad.length === bytes.length) bad[random.below(bad.length)] = (bad[random.below(bad.length)] as number) ^ random.between(1, 255);
    if (Buffer.compare(bad, bytes) !== 0) refused(() => text.merge(changeFrom(bad)));
  }
  refused(() => text.merge({ type: 'yjs', update: Uint8Array.of(1, 2, 3) }));
  refused(() => text.merge(new AddWinsSet<string>('a').add('x') as never));
  const twin = new SharedText({ clientId: 2 });
  expect(() => text.merge(twin.insert(0, 'x'))).toThrow(
    'an update has changes of client 2 that it never made: do two replicas share this number?',
  );
  expect(() => text.insert(6, 'x')).toThrow('a text of 5 characters has no 0 at 6');
  refused(() => text.delete(-1));
});

it('what Yjs reads and then stumbles over is refused before: a part beside a later one of its own writer', () => {
  const update = new SharedText({ clientId: 1 });
  update.insert(0, 'ab');
  const bytes = update.insert(1, 'c').update;
  const [item] = Y.decodeUpdate(bytes).structs as [Y.Item];
  const [at] = [...bytes.keys()].filter((i) => bytes[i] === item.origin?.clock && bytes[i - 1] === 1 && i > 4) as [number];
  const forged = bytes.slice();
  forged[at] = 100;
  expect(() => new SharedText().merge({ type: 'yjs', update: forged })).toThrow('is damaged: Yjs cannot read it');
});
