/** Turns a confirmed objection into a finding. */
import { dataBeyondAppends, intersects, nameOfFact } from '../../dependencies/index.ts';
import type { Timing } from '../../experiments/index.ts';
import { isEmpty, keeping, leadingFact } from '../effects/difference.ts';
import { deadlockTablesIn } from '../judge/deadlocks.ts';
import type { Confirmation } from '../judge/examiner.ts';
import { type ComparisonFinding, kindOf, nameOf, placeOf } from '../judge/finding.ts';
import type { Objection } from '../judge/judge.ts';
import { harmOf } from '../report/harm/harm.ts';
import { describe } from '../report/words.ts';
import { identifiersIn } from './identifiers.ts';

/** Without a cycle, the description begins with data that the run has read or updated. A table that it only appends to is a consequence. */
function withFocus(objection: Objection): Objection {
  if (objection.kind !== 'effects' || objection.difference.focus !== undefined) return objection;
  const used = dataBeyondAppends([objection.trial, objection.order].flatMap(({ outcome }) => outcome.steps));
  const difference = keeping(objection.difference, ({ fact }) => fact.kind !== 'inserted' || intersects([nameOfFact(fact)], used));
  const place = placeOf(isEmpty(difference) ? objection : { ...objection, difference });
  return { ...objection, difference: { ...objection.difference, focus: { place, columns: [] } } };
}

/** `notes` follow the details. */
export function findingOf({ objection: named, runId, repeats }: Confirmation, timing: Timing, notes: readonly string[]): ComparisonFinding {
  const objection = withFocus(named);
  const { summary, details } = describe(objection, timing);
  const { experiment, outcome } = objection.trial;
  const deadlockTables = deadlockTablesIn(outcome);
  const damaged = objection.kind === 'effects' && nameOfFact(leadingFact(objection.difference));
  return {
    name: nameOf(named),
    kind: kindOf(objection),
    summary,
    harm: harmOf(objection),
    details: [...details, ...notes],
    ...(deadlockTables.length > 0 && { deadlockTables }),
    identifiers: identifiersIn([objection.trial, objection.order]),
    evidence: { experiment, outcome, serial: objection.order, runId, ...(damaged && { damaged }), ...(repeats && { repeats }) },
  };
}
