/** Turns a confirmed objection into a finding. */

import type { Timing } from '../../experiments/index.ts';
import { nameOfFact } from '../cases/data-use.ts';
import { deadlockTablesIn } from '../deadlocks.ts';
import { leadingFact } from '../effects/difference.ts';
import type { Confirmation } from '../examiner.ts';
import { type ComparisonFinding, kindOf, nameOf } from '../finding.ts';
import { harmOf } from '../harm/harm.ts';
import { describe } from '../words.ts';
import { identifiersIn } from './identifiers.ts';

/** `notes` follow the details. */
export function findingOf({ objection, runId, repeats }: Confirmation, timing: Timing, notes: readonly string[]): ComparisonFinding {
  const { summary, details } = describe(objection, timing);
  const { experiment, outcome } = objection.trial;
  const deadlockTables = deadlockTablesIn(outcome);
  const damaged = objection.kind === 'effects' && nameOfFact(leadingFact(objection.difference));
  return {
    name: nameOf(objection),
    kind: kindOf(objection),
    summary,
    harm: harmOf(objection),
    details: [...details, ...notes],
    ...(deadlockTables.length > 0 && { deadlockTables }),
    identifiers: identifiersIn([objection.trial, objection.order]),
    evidence: { experiment, outcome, serial: objection.order, runId, ...(damaged && { damaged }), ...(repeats && { repeats }) },
  };
}
