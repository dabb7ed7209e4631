import { EventEmitter } from 'node:events';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { ExperimentRequest } from '../../experiments/index.ts';
import type { ParallelOptions } from '../results.ts';
import type { RealRunner } from '../run/runner.ts';
import type { ProjectWrites } from './project-writes.ts';
import { SessionPool } from './session-pool.ts';

it('experiments that overlapped with a write to the project are repeated one at a time', async () => {
  const writes = { obstacle: null } as ProjectWrites;
  const events: string[] = [];
  const reply = async () => {
    const runId = events.push('begin');
    await nextTurn();
    writes.obstacle = 'a file was written';
    events.push('end');
    return { runId };
  };
  const thread: EventEmitter = Object.assign(new EventEmitter(), {
    postMessage: async () => thread.emit('message', { reply: await reply() }),
  });
  const first = { reply, adopt: () => undefined } as unknown as RealRunner;
  const starting = new SessionPool(first, writes, { startThread: () => thread } as ParallelOptions).start(2);
  thread.emit('message', {});
  const workers = await Promise.all(starting);
  const replies = await Promise.all(workers.map((worker) => worker?.carryOut({} as ExperimentRequest)));
  expect(events.join(' ')).toBe('begin begin end end begin end begin end');
  expect(replies).toEqual([{ runId: 5 }, { runId: 7 }]);
});
