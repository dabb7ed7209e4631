/**
 * The default mutation test. A protocol and all its mutants are tested with the same strategies and budget. First come
 * random seeds: whole groups with random faults, settings and workloads, checked by all invariants, by their histories,
 * and for liveness. Then small clusters are explored breadth-first and by random walks. No single strategy finds all
 * bugs. A mutant that none of them finds passes.
 */

import { checkFields, type OptionFields } from '../../base/core/index.ts';
import { type Conclusion, conclude } from '../../verdicts/checkers/index.ts';
import type { Subject } from '../definition/subject.ts';
import type { Finding } from '../explorer/exploration.ts';
import { type ExploreProtocolOptions, exploreProtocol } from '../explorer/explore-protocol.ts';
import { campaign, type Failure } from './campaign.ts';

/** The protocol, or a mutant of it, for the simulator and for the explorer. */
export interface Quarry {
  readonly subject: Subject;
  /** Null: the explorer does not test it. */
  readonly explored: Omit<ExploreProtocolOptions, 'seed' | 'states' | 'walks'> | null;
}

export interface HuntBudget {
  /** The number of seeds, from 1. */
  readonly seeds: number;
  /** The limits of the exploration: the distinct states of each breadth-first part, and the walks of each random part. */
  readonly states: number;
  readonly walks: number;
}

const BUDGET_FIELDS: OptionFields<HuntBudget> = { seeds: 'refuse', states: 'refuse', walks: 'refuse' };

/** About half a minute on one core. */
export const huntBudget: HuntBudget = { seeds: 2000, states: 60_000, walks: 200 };

const EXPLORER_SEED = 1;

export type Catch = { readonly by: 'seeds'; readonly failure: Failure } | { readonly by: 'exploration'; readonly finding: Finding };

export interface Hunt {
  /** Null: no violation was found. */
  readonly caught: Catch | null;
  readonly seeds: number;
  /** The number of steps of nodes in the simulated runs. */
  readonly steps: number;
}

export function hunt(quarry: Quarry, budget: HuntBudget = huntBudget): Hunt & Conclusion {
  checkFields('hunt', budget, BUDGET_FIELDS);
  const { subject, explored } = quarry;
  const { failures, runs, steps, verdict, reason, notTested } = campaign({ subject, seeds: budget.seeds });
  const [failure] = failures;
  const spent = { seeds: runs, steps, verdict, notTested, ...(reason === undefined ? {} : { reason }) };
  if (failure !== undefined) return { caught: { by: 'seeds', failure }, ...spent };
  if (explored === null) return { caught: null, ...spent };
  const { states, walks } = budget;
  const { violation } = exploreProtocol({ ...explored, seed: EXPLORER_SEED, states, walks });
  if (violation === null) return { caught: null, ...spent };
  return { caught: { by: 'exploration', finding: violation }, seeds: runs, steps, ...conclude('violation', { limits: notTested }) };
}
