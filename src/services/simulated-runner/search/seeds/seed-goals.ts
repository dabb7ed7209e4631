/** What a search counts for itself among the goals of its seeds, so that seeds and threads add up. */
import type { Plan } from '../../../../simulator/index.ts';
import { isIncident } from '../../faults/kinds.ts';
import { isDeadlockGoal } from '../../run/deadlocks/deadlock-goals.ts';
import { isSymptomGoal } from '../../run/rollout/oracle/judge.ts';

type Goals = ReadonlyMap<string, number>;

const FINDING = 'finding ';
const AIM = 'aimed at ';

export const findingGoal = (name: string): string => FINDING + name;

/** One goal for each request at which the plan aims a fault. */
export const aimGoals = ({ faults }: Plan): readonly string[] =>
  faults.flatMap((fault) => {
    const { peer, request, statement } = (isIncident(fault) && fault.options) || {};
    return peer === undefined ? [] : [`${AIM}${peer}: ${statement || request}`];
  });

/** The number of different requests at which faults were aimed. */
export const countAims = (goals: Goals): number => [...goals.keys()].filter((goal) => goal.startsWith(AIM)).length;

/** The number of seeds with each finding, accepted or not. */
export const seedsByFinding = (goals: Goals): Goals =>
  new Map([...goals].flatMap(([goal, seeds]) => (goal.startsWith(FINDING) ? [[goal.slice(FINDING.length), seeds] as const] : [])));

export const withoutSearchGoals = (goals: Goals): Goals =>
  new Map(
    [...goals].filter(([goal]) => !goal.startsWith(FINDING) && !goal.startsWith(AIM) && !isSymptomGoal(goal) && !isDeadlockGoal(goal)),
  );
