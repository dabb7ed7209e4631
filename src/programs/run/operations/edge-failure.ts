/** An operation that fails only at an edge of the calendar. A run cannot tell that by itself, so its plan names those that a control has blamed. */
import { InvariantViolation } from '../../../core/index.ts';
import { plainValue } from '../../../experiments/index.ts';

import type { Plan, Settings } from '../../../simulation/index.ts';
import { oneLine } from '../../../traffic/index.ts';
import type { OperationResult } from '../../definition/operations.ts';
import type { Deployment } from '../../faults/effect-context.ts';
import { formatDate } from '../../faults/kinds/calendar-edges.ts';
import { createViolation } from '../violations.ts';
import { isServerFailure } from './probe.ts';

const LONGEST_ANSWER = 200;

/** The same plan, in which a server error of one of these operations is a violation. It has no probe, which would find them again. */
export function blamingEdge(plan: Plan, failAtEdge: readonly string[]): Plan {
  const { probe, ...settings } = plan.settings;
  return { ...plan, settings: { ...settings, failAtEdge } };
}

/** Null unless the plan blames the edge for this result. */
export function edgeFailure({ failAtEdge }: Settings, { edge, clocks }: Deployment, result: OperationResult): InvariantViolation | null {
  const { name, error, value, startMs, endMs } = result;
  const isBlamed = (failAtEdge as readonly string[] | undefined)?.includes(name) === true;
  if (edge === null || !isBlamed || !isServerFailure(error)) return null;
  const side = endMs < edge.atMs ? 'before' : startMs < edge.atMs ? 'across' : 'after';
  const began = formatDate(edge.zone, Math.floor(clocks.dateAt(startMs)));
  const body = plainValue(value) ?? '';
  const answer = body === '' ? '' : `\nIts answer: ${oneLine(JSON.stringify(body), LONGEST_ANSWER)}`;
  const text =
    `the operation ${name} works on an ordinary day, but fails with ${error} near ${edge.name} (${formatDate(edge.zone, edge.dateMs)})\n` +
    `It ran ${side} that moment, from ${began} in ${edge.zone}.${answer}`;
  return createViolation({ kind: 'calendar', operation: name, text });
}
