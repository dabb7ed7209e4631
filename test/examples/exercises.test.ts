import { expect, it } from 'vitest';
import { gradeStage, type Stage } from '../../src/protocols/exercises/index.ts';
import { firstFailure, loadExercise } from './exercises.ts';

it.each([
  ['cart', 2, 'commutative'],
  ['election', 1, 'majority'],
  ['bank', 1, 'wrong-refusal'],
])('the starter of the %s fails in stage %i, and the solution passes the first run of each stage', async (name, stage, rule) => {
  expect(firstFailure(await loadExercise(name))).toEqual([stage, rule]);
  expect(firstFailure(await loadExercise(`solutions/${name}`), 1, 1)).toBeNull();
});

it.each([
  ['cart', 'merge:', 'join:', 'cartExercise: `merge` is missing'],
  ['election', 'onTimeout(', 'async onTimeout(', '`onTimeout` must not be async'],
  ['bank', '*handle(', 'handle() {}, *other(', '`handle` must be a generator'],
])('the %s with %s changed to %s is refused', async (name, from, to, message) => {
  await expect(loadExercise(name, from, to)).rejects.toMatchObject({ code: 'LC_USAGE', message: expect.stringContaining(message) });
});

it.each([
  ['cart', 'quantity(devices)]', 'NaN]', '`items` gives NaN for'],
  ['bank', 'atMs <= untilMs', 'untilMs === Infinity', 'shows no change by its events'],
  ['bank', 'event.commandId === command.id', 'true', 'the log has no event of it'],
  ['bank', 'change < 0', 'change > 0', 'a deposit overdraws nothing'],
  ['election', 'leader = from', 'leader = String(from)', 'the leader "'],
  ['election', 'term: 0', 'term: null', 'has the term null'],
  ['election', 'node.random(300, 600)', 'NaN', 'calls setTimer(NaN)'],
])('the failure of the %s with %s changed to %s names the cause', async (name, from, to, message) => {
  const exercise = await loadExercise(`solutions/${name}`, from, to);
  expect(gradeStage(exercise, exercise.stages[0] as Stage)?.violation.message).toContain(message);
});
