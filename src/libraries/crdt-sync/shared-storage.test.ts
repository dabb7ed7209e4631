/** Several replicas on one storage, as browser tabs are on one database, in every order of their writes, reads and snapshots. */
import fc from 'fast-check';
import { expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { AddWinsSet, Replication } from '../crdt/index.ts';
import { answerExchange, exchange } from './index.ts';

interface Row {
  readonly record: Uint8Array;
}

function openTab(name: string, rows: Row[]) {
  const data = new AddWinsSet<number>(name);
  const merged = new Set(rows);
  const write = (record: Uint8Array): void => {
    const row = { record };
    rows.push(row);
    merged.add(row);
  };
  const replication = new Replication(data, { name, onRecord: write });
  for (const { record } of rows) replication.load(record);
  return {
    data,
    replication,
    read() {
      for (const row of rows.filter((other) => !merged.has(other))) {
        replication.load(row.record, { isShared: true });
        merged.add(row);
      }
    },
    compact() {
      rows.splice(0, rows.length, ...rows.filter((row) => !merged.has(row)));
      write(replication.snapshot());
    },
  };
}

const step = fc.record({ kind: fc.constantFrom('write', 'write', 'read', 'compact', 'reload', 'sync', 'sync', 'remote'), at: fc.nat(1) });

it('a server gets everything from any tab, and a reloaded tab has everything that any tab saved', () =>
  fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 15, maxLength: 40 }), async (steps) => {
      const rows: Row[] = [];
      const tabs = [openTab('first', rows), openTab('second', rows)];
      const server = openTab('server', []);
      const saved = new Set<number>();
      for (const [i, { kind, at }] of steps.entries()) {
        const tab = tabs[at] as typeof server;
        if (kind === 'write') tab.replication.publish(tab.data.add(i));
        else if (kind === 'remote') server.replication.publish(server.data.add(i));
        else if (kind === 'sync') {
          await exchange(tab.replication, (question) => answerExchange(server.replication, question));
          expect(server.data.value).toEqual(tab.data.value);
        } else if (kind === 'reload') {
          const reloaded = openTab(`tab ${i}`, rows);
          tabs[at] = reloaded;
          expect(reloaded.data.value).toEqual(saved);
        } else tab[kind]();
        for (const item of tab.data.value) saved.add(item);
      }
    }),
    { seed: 1, numRuns: byLevel({ test: 100, all: 300 }) },
  ));
