/** Format 1 of the store's commands and snapshots, which every release must read. */
import { expect, it } from 'vitest';
import { StoreMachine } from './machine.ts';

const commands = [
  '2a04083c1005',
  '2a04083c1006',
  '2a04083c1007',
  '0a080a036f6c64120131',
  '0a060a04676f6e65',
  '0a0b0a07657870697265731806',
  '1a180a061a046c6f636b120e120c0a046c6f636b12026d651805',
  '12060a04676f6e65',
  '3a020805',
  '420408061002',
  '32020807',
  '22020805',
  '4a06080110011801',
];
const slices = [
  '0a0c080710051804220408011001',
  '12060805103c1804',
  '1a110a076578706972657310041804200130061a0c0a04676f6e651003180320011a0e0a036f6c641002180220012a0131',
  '1a120a046c6f636b1005180520012a026d6530051a080a04676f6e6518061a0b0a07657870697265731807',
];

it('stored commands and a stored snapshot of format 1 give the same keys, leases, history and alarms', () => {
  const [replayed, restored] = [new StoreMachine(), new StoreMachine()];
  for (const hex of commands) replayed.apply(Buffer.from(hex, 'hex'));
  const restore = restored.restore();
  for (const hex of slices) restore.add(Buffer.from(hex, 'hex'));
  restore.finish();
  for (const { state } of [replayed, restored]) {
    const keysAt = (revision: number) =>
      state.keys.find({ key: '\0', range_end: '\0' }, revision).map(({ key, value }) => `${key}=${value}`);
    expect([state.keys.revision, state.keys.compacted, state.alarms]).toEqual([7, 5, [{ memberID: 1n, alarm: 1 }]]);
    expect([keysAt(5), keysAt(7)]).toEqual([
      ['expires=', 'gone=', 'lock=me', 'old=1'],
      ['lock=me', 'old=1'],
    ]);
    expect([...state.leases.values()]).toEqual([{ id: 5n, ttlSeconds: 60, renewal: 4, keys: new Set(['lock']) }]);
  }
});
