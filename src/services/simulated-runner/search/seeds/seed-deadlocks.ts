/**
 * The deadlocks of seeds that were no violations of their own runs. One that the service has retried is to review. One whose ending
 * is unclear, as after a fault, is a finding, unless the search has seen how the service handles a deadlock on that table.
 */
import { type CampaignResult, replayOf, simulate } from '../../../../simulator/index.ts';
import type { FindingList } from '../../../findings/index.ts';
import { deadlocksIn } from '../../run/deadlocks/deadlock-goals.ts';
import { withSettings } from '../../run/settings.ts';
import { inTurn } from '../../run/simulation.ts';
import { endingAt, factsOf, violationsOf } from '../../run/violations.ts';
import type { Finding } from '../finding.ts';
import { classifyDeadlock, findingOfSeed, nameOfViolation } from '../findings/seed-findings.ts';
import type { SearchedProgram } from '../searched-program.ts';
import { drawSeedPlan, type RunOptions } from './seeds.ts';

const RETRIED = { excuse: 'deadlock-retried', reason: 'the service tried again, and ended well' };

/** Runs the seed again with the unclear deadlock as its violation. Null if only a control of that seed had the deadlock. */
async function findingOfUnclear(simulated: SearchedProgram, options: RunOptions, seed: number, name: string): Promise<Finding | null> {
  const { subject } = simulated;
  const drawn = await inTurn(() => drawSeedPlan(simulated, options, seed));
  const surviving = withSettings(drawn, { survives: true, failsAtDeadlocks: ['failed', 'unclear'] });
  const violations = violationsOf(await inTurn(() => simulate(subject, surviving)));
  const seen = violations.find((each) => factsOf(each).kind === 'deadlock' && nameOfViolation(each) === name);
  if (seen === undefined) return null;
  const plan = endingAt(surviving, seen);
  const result = await inTurn(() => simulate(subject, plan));
  return findingOfSeed({ seed, plan, result, replay: replayOf(subject.name, plan, result) });
}

/** Call it when all other findings are in the list. `seeds` and `firstRun` have the goals of the seeds and of the run without faults. */
export async function addSeedDeadlocks(
  simulated: SearchedProgram,
  options: RunOptions,
  { seeds, firstRun }: { readonly [runs in 'seeds' | 'firstRun']: Pick<CampaignResult, 'coverage'> },
  findings: FindingList<Finding>,
): Promise<void> {
  const ofSeeds = deadlocksIn(seeds.coverage);
  for (const deadlock of [...ofSeeds, ...deadlocksIn(firstRun.coverage)]) {
    if (deadlock.ending !== 'retried' || findings.hasDeadlockOn(deadlock.tables)) continue;
    const { kind: _, ...names } = classifyDeadlock(deadlock);
    findings.addToReview({ ...names, summary: deadlock.summary, ...RETRIED });
  }
  for (const deadlock of ofSeeds) {
    const { name, aliases } = classifyDeadlock(deadlock);
    if (deadlock.seed === undefined || findings.hasDeadlockOn(deadlock.tables) || findings.noteIfAccepted(name, aliases)) continue;
    const finding = await findingOfUnclear(simulated, options, deadlock.seed, name);
    if (finding !== null) findings.add(finding);
  }
}
