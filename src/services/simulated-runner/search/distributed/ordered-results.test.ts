import { expect, it } from 'vitest';
import type { TaskAnswer } from '../../../../clusters/suites/index.ts';
import { OrderedResults, type Workers } from './ordered-results.ts';
import { isPortionResult, type PortionResult, sealResult } from './results.ts';

const KEY = Buffer.alloc(32, 1);

/** Workers with room for three tasks, which answer the latest task first. */
function resultsOf(answerTo: (task: string) => Partial<TaskAnswer>, goesOn = true) {
  const [open, added, notices] = [[], [], []] as [string[], string[], string[]];
  const workers: Workers = {
    id: 'search',
    obstacle: null,
    joined: 1,
    get hasRoom() {
      return open.length < 3;
    },
    describe: () => undefined,
    add: (task) => void [open.push(task), added.push(task)],
    async exchange(onAnswer) {
      const task = open.pop() as string;
      onAnswer({
        kind: 'result',
        worker: 'w',
        reason: '',
        task,
        content: sealResult(KEY, task, { survey: task, reports: [] }),
        ...answerTo(task),
      });
    },
  };
  const dispatch = {
    workers,
    key: KEY,
    goesOn: () => goesOn,
    addGap: () => undefined,
    onNotice: (text: string) => void notices.push(text),
  };
  const range = { kind: 'portion', shape: isPortionResult, first: 0, end: 6, isNeeded: (number: number) => number !== 4 } as const;
  return { results: new OrderedResults<PortionResult>(dispatch, range), added, notices };
}

it('results that arrive in any order are taken in the order of their tasks, and a needless task is not queued', async () => {
  const { results, added } = resultsOf(() => ({}));
  const taken = [];
  for (const number of [0, 1, 2, 3, 5]) taken.push((await results.take(number))?.result?.survey);
  expect([taken, added]).toEqual(Array(2).fill(['portion-0', 'portion-1', 'portion-2', 'portion-3', 'portion-5']));
});

it('a stopped search gets no result, and still sees those that came early', async () => {
  const { results } = resultsOf(() => ({}), false);
  expect([await results.take(0), results.early.map(([number]) => number)]).toEqual([null, [2]]);
});

it('a result of a machine with other files is no result, and the search says that it does the task itself', async () => {
  const { results, notices } = resultsOf((task) => ({ content: sealResult(Buffer.alloc(32, 2), task, { survey: task, reports: [] }) }));
  expect(await results.take(0)).toMatchObject({ result: null, isAbandoned: false });
  expect(notices).toEqual(['portion 0 runs here, because it failed on w: its result cannot be read']);
});
