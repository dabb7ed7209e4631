import { describe, expect, it } from 'vitest';
import { answer, parsePlan } from '../src/production/plan/index.ts';
import { byLevel } from '../test/support/level.ts';
import models from './course/exercises/choose-models.ts';
import restaurant from './course/exercises/choose-restaurant.ts';
import { type DesignExercise, firstDesign, passes } from './course/exercises/design-exercise.ts';
import bank from './course/exercises/global-bank.ts';
import failover from './course/exercises/prevent-split-brain.ts';
import type { Chosen } from './course/model/lesson.ts';
import { type Clip, operationOf } from './course/model/runs.ts';
import { courseShelf } from './course/shelf.ts';
import { fragmentOf, openFragment } from './lab/model/sharing.ts';

function allDesigns({ knobs }: DesignExercise): readonly Chosen[] {
  return Object.entries(knobs).reduce<Chosen[]>(
    (designs, [name, { choices }]) => designs.flatMap((design) => choices.map((choice) => ({ ...design, [name]: choice }))),
    [{}],
  );
}

/** Every design with its checks. No sentence may show a failed computation. */
function graded(exercise: DesignExercise) {
  return allDesigns(exercise).map((design) => {
    const checks = exercise.grade(design);
    expect(checks.map(({ sentence }) => sentence).join(), JSON.stringify(design)).not.toMatch(/undefined|NaN|Infinity|null|====/);
    return { design, passed: passes(checks), faults: checks.map(({ fault }) => fault) };
  });
}

describe('the vote on a restaurant', () => {
  const right = { leave: 'with 3 equal votes', send: 'again and again', tie: 'go by the alphabet' };

  it('only one design passes', () => {
    expect(graded(restaurant).flatMap(({ passed, design }) => (passed ? [design] : []))).toEqual([right]);
  });

  it.each([
    [{ leave: 'at a deadline' }, 'Two groups', 'They split'],
    [{ leave: 'with all 5 votes' }, 'A dead phone', 'Stuck'],
    [{ send: 'once' }, 'Lost texts', 'Stuck'],
    [{ tie: 'keep waiting' }, 'A tie', 'Stuck'],
    [{ tie: 'change your vote' }, 'A late vote', 'They split'],
  ])('with %j it first fails in “%s”', (change, name, fault) => {
    const failed = restaurant.grade({ ...right, ...change }).find((check) => check.fault !== null);
    expect([failed?.name, failed?.fault]).toEqual([name, fault]);
  });
});

describe('preventing split brain', () => {
  const all = graded(failover);
  const withBothRules = all.filter(({ design }) => design.data === 'the newest voter’s' && design.rejoin === 'the newer stays');

  it('only two majorities with both rules pass', () => {
    expect(all).toHaveLength(100);
    expect(all.filter(({ passed }) => passed).map(({ design }) => design)).toEqual([
      { votes: 3, copies: 3, data: 'the newest voter’s', rejoin: 'the newer stays' },
    ]);
  });

  it('with both rules, a run is unsafe exactly if an election can miss a write', () => {
    for (const { design, faults } of withBothRules)
      expect(faults.includes('Unsafe'), JSON.stringify(design)).toBe(Number(design.votes) + Number(design.copies) <= 5);
  });

  it('a quorum of more than three is unavailable in the 2-3 split', () => {
    for (const { design, faults } of withBothRules)
      expect(faults[0] === 'Unavailable', JSON.stringify(design)).toBe(Number(design.votes) > 3 || Number(design.copies) > 3);
  });

  it('with two majorities, each missing rule loses a write when the old primary rejoins', () => {
    const others = all.filter(({ design, passed }) => design.votes === 3 && design.copies === 3 && !passed);
    expect(others.map(({ faults }) => faults.at(-1))).toEqual(['Unsafe', 'Unsafe', 'Unsafe']);
  });
});

describe('choosing a model', () => {
  it('each wrong model fails for its own reason', () => {
    const faultsWith = (model: string) =>
      models.grade({ chat: model, bank: model, leaderboard: model, document: model }).map(({ fault }) => fault);
    expect(['Strong', 'Causal', 'Eventual', 'Last wins'].map(faultsWith)).toEqual([
      ['Stops offline', null, 'Stops offline', 'Stops offline'],
      [null, 'Overdrawn', 'Holds back', null],
      ['Out of order', 'Overdrawn', null, 'Out of order'],
      ['Loses writes', 'Overdrawn', 'Loses writes', 'Loses writes'],
    ]);
  });

  it('under Strong, a read gets no answer or shows every confirmed write', () => {
    const clip = models.grade({ chat: 'Strong', bank: 'Strong', leaderboard: 'Strong', document: 'Strong' })[0].shows as Clip;
    expect(operationOf(clip, 2).outcome).not.toBe('ok');
    expect(operationOf(clip, -1).result).toBe('Tea?, Yes, Bye');
  });

  it('one design passes, and the planner advises the same models', () => {
    const right = { chat: 'Causal', bank: 'Strong', leaderboard: 'Eventual', document: 'Causal' };
    // A product's check depends on its own choice only, so the test above has tried every run.
    const designs = byLevel({ test: [right] as readonly Chosen[], all: allDesigns(models) });
    expect(designs.filter((design) => passes(models.grade(design)))).toEqual([right]);
    const data = ['chat', 'money', 'counters', 'documents'].map((kind) => ({ name: kind, kind }));
    const advice = answer(parsePlan({ plan: 1, name: 'products', nodes: { london: 3 }, data }, 'test', () => '')).data;
    expect(advice.map(({ model }) => model)).toEqual([
      'causal consistency',
      'strict serializability',
      'eventual consistency',
      'causal consistency',
    ]);
  });
});

describe('laying out a bank', () => {
  const all = graded(bank);
  const counts = ({ confirms: _, ...regions }: Chosen) => Object.values(regions).map(Number);

  it('the layouts that pass keep a majority in Europe, as the moral says', () => {
    const passing = all.filter(({ passed }) => passed).map(({ design }) => counts(design).join(''));
    expect(passing.join(' ')).toBe('01110 01220 02120 02210 11100 11110 11111 11120 11210 12110 12200 21110 21200 22100');
  });

  it('a design without majorities is not told about majorities', () => {
    for (const { design } of all.filter((each) => each.design.confirms === 'the nearest' && Math.max(...counts(each.design)) < 2))
      expect(
        bank
          .grade(design)
          .map(({ sentence }) => sentence)
          .join(),
        JSON.stringify(design),
      ).not.toContain('majority');
  });

  it('the nearest of several replicas spends money twice, and a majority stops exactly if one region holds half of the replicas', () => {
    for (const { design, faults } of all) {
      const total = counts(design).reduce((a, b) => a + b);
      const where = JSON.stringify(design);
      if (total === 0) expect(faults, where).toEqual(['No replicas']);
      else if (design.confirms === 'the nearest') expect(faults[0], where).toBe(total === 1 ? null : 'Double spend');
      else expect([faults[0], faults[2] === 'Stops'], where).toEqual([null, 2 * Math.max(...counts(design)) >= total]);
    }
  });
});

it.each([failover, models, bank])('exercise %# starts with a design that fails, and the playground opens its runs', async (exercise) => {
  const checks = exercise.grade(firstDesign(exercise));
  expect(passes(checks)).toBe(false);
  for (const { shows } of checks) {
    if (!('run' in shows)) continue;
    const opened = await openFragment(courseShelf, fragmentOf({ story: shows.story, selected: shows.selected, atUs: shows.endUs }));
    expect(opened.run.result.hash).toBe(shows.run.result.hash);
  }
});
