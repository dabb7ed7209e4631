import { describe, expect, test } from 'vitest';
import { generalsSubject, raftSubject } from '../../src/api/built-in-protocols/index.ts';
import type { Subject } from '../../src/simulator/index.ts';
import { campaign, hunt, simulate } from '../../src/simulator/index.ts';
import { judgeScenario } from '../../src/simulator/node/index.ts';
import { judgeHistory, primaryStore, toyPlan, toySubject } from '../../src/simulator/testing.ts';
import { budgetOf } from '../../src/verdicts/checkers/index.ts';
import { defineScenario, type ScenarioInput } from '../../src/verdicts/scenario/index.ts';

const mayStall = (): string => 'it needs every node';
const short = toyPlan({ durationMs: 200 });

describe('a run', () => {
  test('passes with acknowledged writes and a checked history', () => {
    expect(simulate(toySubject(), short)).toMatchObject({ verdict: 'pass', notTested: [] });
  });

  test.each([
    [{ skipHistory: true }, 'the history was not checked'],
    [{ maxSteps: 500 }, 'the run was cut short after 500 steps'],
  ])('with %o is unknown', (options, reason) => {
    expect(simulate(toySubject(), short, options)).toMatchObject({ violation: null, verdict: 'unknown', reason });
  });

  test('whose history exhausts the budget is undecided', () => {
    const { history } = simulate(toySubject(), short);
    const undecided = ['linearizability could not be decided within the budget'];
    expect(judgeHistory(toySubject(), {}, [], history, budgetOf({ expired: () => true }))).toEqual({ broken: null, undecided });
  });

  test('of a protocol that promises nothing says that its answers were not checked', () => {
    const { notTested } = simulate({ ...toySubject(), model: null }, short);
    expect(notTested).toEqual([expect.stringContaining('the answers to clients')]);
  });
});

describe('a campaign', () => {
  test('without an acknowledged operation is unknown, also under mayStall', () => {
    const subject = primaryStore('nothing', { mayStall });
    const unknown = { verdict: 'unknown', reason: expect.stringMatching(/^in all 3 runs not one operation succeeded/) };
    expect(campaign({ subject, seeds: 3 })).toMatchObject({ failures: [], ...unknown });
    expect(hunt({ subject, explored: null }, { seeds: 3, states: 0, walks: 0 })).toMatchObject({ caught: null, ...unknown });
  });

  test('in which only reads succeed is unknown', () => {
    const { acknowledged, verdict, reason } = campaign({ subject: primaryStore('reads', { mayStall }), seeds: 3 });
    expect([acknowledged > 0, verdict, reason]).toEqual([true, 'unknown', expect.stringContaining('only reads succeeded')]);
  });

  test('with more liars than the protocol tolerates is unknown', () => {
    const { verdict, reason } = campaign({ subject: generalsSubject(), seeds: 2, nodes: 3, liars: 1 });
    expect([verdict, reason]).toEqual(['unknown', expect.stringContaining('1 node lied and the protocol tolerates none')]);
  });

  test('is unknown if no fault that was asked for occurred, and otherwise lists those that did not', () => {
    const subject = primaryStore('none');
    const reason = 'no run had a fault that was asked for (pause)';
    expect(campaign({ subject, seeds: 2, faults: ['pause'] })).toMatchObject({ verdict: 'unknown', reason });
    const some = campaign({ subject, seeds: 3, faults: ['kill', 'pause'] });
    expect(some).toMatchObject({ verdict: 'pass', notTested: ['faults that no run had: pause'] });
  });

  test('of no seeds is unknown', () => {
    expect(campaign({ subject: toySubject(), seeds: 0 })).toMatchObject({ verdict: 'unknown', reason: 'no seed was run' });
  });
});

describe('a scenario', () => {
  function judged(subject: Subject, more: Partial<ScenarioInput>): readonly [string, string | undefined] {
    const workload = { kind: 'register', clients: 2, operations: 20, ratePerSecond: 10 } as const;
    const scenario = defineScenario({
      name: 's',
      target: subject.name,
      nodes: 3,
      workload,
      faults: [],
      seed: 7,
      durationMs: 3000,
      ...more,
    });
    const { verdict, checks } = judgeScenario(scenario, subject);
    return [verdict, checks.find(({ check }) => check === 'evidence')?.result.reason];
  }

  test('with more liars than the protocol tolerates is unknown', () => {
    const faults = [{ fault: 'adversary', node: 'n1', behaviour: 'silent', atMs: 0 }] as const;
    expect(judged(raftSubject(), { faults })).toEqual(['unknown', expect.stringContaining('1 node lied')]);
  });

  test('is unknown if a check that it names does not apply', () => {
    const checks = [{ check: 'linearizability' }, { check: 'isolation' }];
    expect(judged(raftSubject(), { checks })).toEqual(['unknown', 'the check isolation was asked for and does not apply']);
  });

  test('in which every game has too many faulty players is unknown', () => {
    const faults = [{ fault: 'kill', node: 'n3', atMs: 0 }] as const;
    expect(judged(generalsSubject(), { faults })).toEqual(['unknown', expect.stringContaining('no game ended with few enough faulty')]);
  });
});
