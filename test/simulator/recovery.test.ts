import { expect, test } from 'vitest';
import { makeSmall } from '../../src/clusters/suites/index.ts';
import type { Subject } from '../../src/simulator/index.ts';
import { campaign, drawPlan, type Failure, failureStory } from '../../src/simulator/index.ts';
import { primaryStore, toyPlan } from '../../src/simulator/testing.ts';
import { byLevel } from '../support/level.ts';

/** The plans of the seeds, with few operations. */
const draw = (subject: Subject, seed: number) => {
  const plan = drawPlan(subject, seed);
  return { ...plan, workload: { ...plan.workload, operations: 50 } };
};

test.each(['kill', 'pause'] as const)('a store with one primary survives %s, though it needs that node to go on', (fault) => {
  const seeds = byLevel({ test: 60, all: 1000 });
  const { failures, verdict, stalled } = campaign({ subject: primaryStore('none', { survives: [fault] }), seeds, draw });
  expect([failures.map(({ result }) => result.violation), verdict]).toEqual([[], 'pass']);
  expect([...stalled.keys()]).toEqual([expect.stringContaining('only after all servers were back')]);
});

test('a protocol that never answers fails liveness, also when all servers are back', () => {
  const { failures } = campaign({ subject: primaryStore('nothing'), seeds: 20, keepGoing: true, draw });
  expect(failures.map(({ result }) => result.violation?.invariant)).toEqual(new Array(20).fill('liveness'));
});

function shrunk(subject: Subject, failure: Failure | undefined): { faults: readonly string[]; count: number } {
  const { replay, after } = makeSmall(subject, failure as Failure);
  return { faults: failureStory(subject, replay).faults, count: after.faults };
}

test('with mayStall every majority has to go on, and the shrunk run lists the server that stayed down', () => {
  const subject = primaryStore('none', { mayStall: () => null });
  const [failure] = campaign({ subject, seeds: 60, draw }).failures;
  expect(failure?.result.violation?.invariant).toBe('liveness');
  expect(shrunk(subject, failure).faults).toContainEqual(expect.stringMatching(/ n1: killed$/));
});

test('a shrunk run lists the restart at the heal that it needs', () => {
  const subject = primaryStore('forgets');
  const { workload } = toyPlan();
  const liveness = { commits: 10, boundMs: 3000, freeze: 'nobody', restart: true } as const;
  const plan = toyPlan({ nodes: 1, durationMs: 100, liveness, workload: { ...workload, casPpm: 0 } });
  const [failure] = campaign({ subject, seeds: 1, draw: () => plan }).failures;
  expect(shrunk(subject, failure)).toEqual({ faults: [expect.stringMatching(/ n1: killed and started again at once$/)], count: 1 });
});

test('a shrunk run lists that a server which was killed without an end starts again at the heal', () => {
  const subject = primaryStore('forgets');
  const plan = toyPlan({ nodes: 1, durationMs: 100, faults: [{ fault: 'kill', node: 'n1', atMs: 50 }] });
  const [failure] = campaign({ subject, seeds: 1, draw: () => plan }).failures;
  expect(shrunk(subject, failure).faults).toEqual([expect.stringMatching(/ n1: killed$/), expect.stringMatching(/ n1: started again$/)]);
});
