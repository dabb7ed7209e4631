/** An operation that fails only at an edge of the calendar. A run cannot tell that by itself, so its plan names those that a control has blamed. */
import type { InvariantViolation } from '../../../../base/core/index.ts';
import type { OperationResult } from '../../../definition/index.ts';
import { plainValue } from '../../../experiments/index.ts';
import { oneLine } from '../../../wire/index.ts';
import { formatDate } from '../../faults/kinds/calendar-edges.ts';
import type { RunOfProgram } from '../run-of-program.ts';
import { createViolation } from '../violations.ts';
import { isServerFailure } from './probe.ts';

const LONGEST_ANSWER = 200;

/** Null unless the plan blames the edge for this result. */
export function edgeFailure({ settings, edge, clocks }: RunOfProgram, result: OperationResult): InvariantViolation | null {
  const { name, error, value, startMs, endMs } = result;
  if (edge === null || settings.failAtEdge?.includes(name) !== true || !isServerFailure(error)) return null;
  const side = endMs < edge.atMs ? 'before' : startMs < edge.atMs ? 'across' : 'after';
  const began = formatDate(edge.zone, Math.floor(clocks.dateAt(startMs)));
  const body = plainValue(value) ?? '';
  const answer = body === '' ? '' : `\nIts answer: ${oneLine(JSON.stringify(body), LONGEST_ANSWER)}`;
  const text =
    `the operation ${name} works on an ordinary day, but fails with ${error} near ${edge.name} (${formatDate(edge.zone, edge.dateMs)})\n` +
    `It ran ${side} that moment, from ${began} in ${edge.zone}.${answer}`;
  return createViolation({ kind: 'calendar', operation: name, text });
}
