/** Judges a rollout at the end of its run. The run counts its symptoms among its goals, so that the search can compare runs. */
import type { InvariantViolation } from '../../../../../base/core/index.ts';
import type { CheckedOperations } from '../../../../definition/index.ts';
import { acceptedReason } from '../../../../race-search/index.ts';
import { goalsWith } from '../../../faults/fault-coverage.ts';
import { type Life, sleep } from '../../../runtime/process/life.ts';
import type { RunOfProgram } from '../../run-of-program.ts';
import { createViolation } from '../../violations.ts';
import type { Rollout } from '../rollout.ts';
import { type Evidence, missingEffects, symptomsOf } from './symptoms.ts';

const SYMPTOM = 'symptom ';
const SUSPECT = 'suspect ';
/** Outlasts the retries of most queues, and the lock of a job whose worker was replaced. */
const LONGEST_WAIT_MS = 400_000;

export const isSymptomGoal = (goal: string): boolean => goal.startsWith(SYMPTOM) || goal.startsWith(SUSPECT);
/** The keys of all symptoms of a run. */
export const symptomsIn = (coverage: ReadonlyMap<string, number>): readonly string[] => goalsWith(SYMPTOM, coverage);
/** The keys of the symptoms that became violations. */
export const suspectsIn = (coverage: ReadonlyMap<string, number>): readonly string[] => goalsWith(SUSPECT, coverage);

/**
 * Waits for work that is still missing, and returns the violations. What follows the first symptom may be its consequence, and only
 * counts with an error of its own. An accepted finding hides nothing.
 */
export async function judgeRollout(
  life: Life,
  run: RunOfProgram,
  accept: CheckedOperations['accept'],
  reach: (goal: string) => void,
): Promise<readonly InvariantViolation[]> {
  const { settings, log } = run.rollout as Rollout;
  const { expected, script, excused = [] } = settings;
  if (expected === undefined) return [];
  const evidence: Evidence = { log, run, expected, script, excused };
  const isMissing = (): boolean => missingEffects(evidence).some(({ name }) => !excused.includes(`missing ${name}`));
  for (let [pauseMs, waitedMs] = [500, 0]; waitedMs < LONGEST_WAIT_MS && isMissing(); pauseMs *= 1.5) {
    await sleep(life, Math.ceil(pauseMs));
    waitedMs += pauseMs;
  }
  const symptoms = symptomsOf(evidence);
  for (const { key } of symptoms) reach(SYMPTOM + key);
  if (settings.from === settings.to) return [];
  const violations = new Map<string, InvariantViolation>();
  const seen = new Set(excused);
  const isAccepted = (name: string): boolean => acceptedReason(accept, `upgrade:${name}`) !== undefined;
  for (const symptom of symptoms) {
    if (seen.has(symptom.key) || (![...violations.keys()].every(isAccepted) && !symptom.hasOwnCause)) continue;
    seen.add(symptom.key);
    const { name, lines, messages } = symptom.describe();
    if (violations.has(name)) continue;
    const cited = messages.map(({ process, exchange, sentUs }) => ({ node: process.node, text: exchange.text, sentUs }));
    violations.set(name, createViolation({ kind: 'upgrade', name, cited, text: lines.join('\n') }));
    reach(SUSPECT + symptom.key);
  }
  return [...violations.values()];
}
