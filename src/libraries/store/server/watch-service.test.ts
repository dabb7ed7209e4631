/** Watch streams against a state, with clients that read, stall and resume at seeded moments. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { Random } from '../../../base/core/index.ts';
import type { WatchCreateRequest, WatchResponse } from '../messages/index.ts';
import { contains, continueAt, restorePart, StoreState, takeSnapshot, validateTxn } from '../state/index.ts';
import { RandomCommands } from '../state/testing.ts';
import { WatchService } from './watch-service.ts';

function open(service: WatchService, request: WatchCreateRequest) {
  const received: WatchResponse[] = [];
  const responses = { congested: false, needsLeader: false, send: (response: object) => void received.push(response), end() {} };
  const handler = service.routes()[0]?.open?.(responses);
  if (handler === undefined) throw new Error('the route has no stream');
  handler.receive({ create_request: request });
  const changes = () => received.flatMap(({ events = [] }) => events.map(({ kv }) => `${kv?.mod_revision} ${kv?.key}`));
  return { request, received, responses, handler, changes };
}

async function settle(service: WatchService): Promise<void> {
  service.watchers.flush();
  while (service.watchers.behindCount > 0) await nextTurn();
}

function copyOf(state: StoreState): StoreState {
  const [copy, snapshot] = [new StoreState(), takeSnapshot(state)];
  for (let part = snapshot.next(); part !== null; part = snapshot.next()) restorePart(copy, part);
  return copy;
}

it('each watcher gets every change once and in order, or a prefix of them and then the compaction', async () => {
  const outcomes = new Set<string>();
  for (let seed = 1; seed <= byLevel({ test: 30, all: 1000 }); seed++) {
    const random = new Random(seed);
    const commands = new RandomCommands(random);
    let state = new StoreState();
    const service = new WatchService(state.keys);
    const log: { revision: number; key: string }[] = [];
    const watches: ReturnType<typeof open>[] = [];
    for (let step = 0; step < 250; step++) {
      const [command, before] = [commands.command(), state.keys.revision];
      if (!command.txn || !validateTxn(command.txn)) state.apply(command);
      commands.revision = state.keys.revision;
      state.keys.changesFrom(before + 1, ({ mod_revision: revision, key }) => log.push({ revision, key }) > 0);
      const action = random.below(20);
      const watch = watches[random.below(watches.length + 1)];
      const start_revision = Math.max(1, before + 3 - random.below(15));
      if (action === 0)
        watches.push(open(service, { key: random.pick(['a', 'b']), range_end: random.pick(['', 'c', '\0']), start_revision }));
      else if (action < 4 && watch) {
        watch.responses.congested = action === 1;
        if (action > 1) watch.handler.drained();
      } else if (action === 4) {
        state = copyOf(state);
        service.watchers.replace(state.keys);
      } else if (action === 5) watch?.handler.receive({ progress_request: {} });
      else if (action < 12) {
        service.watchers.flush();
        state.keys.sweep(100);
        await nextTurn();
      }
    }
    for (const { responses, handler } of watches) {
      responses.congested = false;
      handler.drained();
    }
    await settle(service);
    for (const { request, received, changes } of watches) {
      const due = log.filter(({ revision, key }) => revision >= (request.start_revision ?? 0) && contains(request, key));
      const isCompacted = received.some(({ compact_revision: revision }) => revision);
      outcomes.add(isCompacted ? 'compacted' : 'complete');
      expect(changes(), `seed ${seed}`).toEqual(
        due.slice(0, isCompacted ? changes().length : undefined).map(({ revision, key }) => `${revision} ${key}`),
      );
      let count = 0;
      for (const { header, events = [], created, canceled } of received) {
        count += events.length;
        if (canceled) break;
        if (!created) expect(due[count]?.revision ?? Number.POSITIVE_INFINITY, `seed ${seed}`).toBeGreaterThan(header?.revision ?? 0);
      }
    }
  }
  expect([...outcomes].sort()).toEqual(['compacted', 'complete']);
});

it('a large revision comes in one response, or in fragments if the watcher allows them', async () => {
  const state = new StoreState();
  const service = new WatchService(state.keys);
  for (const key of ['a', 'b', 'c']) state.apply({ put: { key, value: 'x'.repeat(1_000_000) } });
  const [whole, parts] = [false, true].map((fragment) => open(service, { key: 'a', range_end: 'z', prev_kv: true, fragment }));
  state.apply({ deleteRange: { key: 'a', range_end: 'z' } });
  await settle(service);
  const shape = (received: WatchResponse[] = []) => received.slice(1).map(({ events, fragment }) => `${events?.length} ${fragment}`);
  expect([shape(whole?.received), shape(parts?.received)]).toEqual([['3 false'], ['1 true', '1 true', '1 false']]);
});

it('after a restore, a watcher that has seen a lost revision is told of a compaction, and others go on', async () => {
  const state = new StoreState();
  state.apply({ put: { key: 'a' } });
  continueAt(state, 1000);
  state.apply({ put: { key: 'a' } });
  const service = new WatchService(state.keys);
  const watches = [3, 4, 1000].map((start_revision) => open(service, { key: 'a', start_revision }));
  await settle(service);
  expect(watches.map(({ changes, received }) => received[1]?.compact_revision ?? changes())).toEqual([['1001 a'], 1000, ['1001 a']]);
});
