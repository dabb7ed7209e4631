/** Decides how the saved run of a seed is repeated, now that the service or `accept` may have changed. */
import { type Plan, simulate } from '../../../../simulator/index.ts';
import { type AcceptedFinding, FindingList } from '../../../findings/index.ts';
import { settingsOf } from '../../run/settings.ts';
import { inTurn } from '../../run/simulation.ts';
import { endingAt, type SeenViolation, surviving } from '../../run/violations.ts';
import type { Finding } from '../finding.ts';
import { classifyViolation } from '../findings/seed-findings.ts';
import { ownOperationsOf, type SearchedProgram } from '../searched-program.ts';

export interface RepeatedSeed {
  /** The saved plan if it still ends at a violation that is not accepted. Otherwise one that ends at any such violation. */
  readonly plan: Plan;
  readonly accepted: readonly AcceptedFinding[];
  /** The run of `plan` ends at an accepted violation that no run can survive. */
  readonly endsAtAccepted: boolean;
}

export async function planOfSavedSeed(simulated: SearchedProgram, saved: Plan): Promise<RepeatedSeed> {
  const unchanged = { plan: saved, accepted: [], endsAtAccepted: false };
  if (settingsOf(saved).survives !== true && Object.keys(ownOperationsOf(simulated)?.accept ?? {}).length === 0) return unchanged;
  const findings = new FindingList<Finding>(simulated);
  const isAccepted = (violation: SeenViolation): boolean => {
    const { name, aliases } = classifyViolation(violation);
    return findings.noteIfAccepted(name, aliases);
  };
  const asSaved = await inTurn(() => simulate(simulated.subject, saved));
  if (asSaved.violation !== null && !isAccepted(asSaved.violation)) return unchanged;
  const plan = asSaved.violation === null ? saved : surviving(saved);
  const { violation, survived = [] } = plan === saved ? asSaved : await inTurn(() => simulate(simulated.subject, plan));
  const [other] = survived.filter((each) => !isAccepted(each));
  const endsAtAccepted = other === undefined && violation !== null && isAccepted(violation);
  return { plan: other === undefined ? plan : endingAt(plan, other), accepted: findings.accepted, endsAtAccepted };
}
