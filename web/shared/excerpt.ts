/** What pages say about the excerpt of a run: whose view explains the violation, and what the excerpt lacks. */
import type { NodeId } from '../../src/base/core/index.ts';
import { type Excerpt, electionsOf, type Recording } from '../../src/verdicts/report/index.ts';
import { counted, showMoment } from './format.ts';

/** The server that gave the last offending answer, or that took the lead at the violation. 0 if there is none. */
export function offenderOf(recording: Recording): NodeId {
  const [violation] = recording.violations;
  if (violation === undefined) return 0;
  const last = violation.operations.map((index) => recording.operations[index]).find((each) => each?.endUs === violation.atUs);
  return last?.node ?? electionsOf(recording).find(({ atUs }) => atUs === violation.atUs)?.node ?? 0;
}

/**
 * The moment at which the offender acted: when it sent the last offending answer. What reached it while that answer was under way
 * cannot have affected it. Without such a message it is the moment of the violation.
 */
export function offenceUs(recording: Recording): number {
  const { violations, operations, messages, servers, endUs } = recording;
  const [violation] = violations;
  if (violation === undefined) return endUs;
  const last = violation.operations.map((index) => operations[index]).find((each) => each?.endUs === violation.atUs);
  if (last === undefined) return violation.atUs;
  const answer = messages.findLast(
    ({ from, to, sentUs, deliveredUs }) => from === last.node && to > servers && deliveredUs === last.endUs && sentUs >= last.startUs,
  );
  return answer?.sentUs ?? violation.atUs;
}

/** The moment at which a page opens. A service's `check` fails long after the requests that broke it, so their end is taken. */
export function openingUs({ recording, explanation }: Excerpt): number | undefined {
  const [violation] = recording.violations;
  return explanation === undefined || (violation?.operations.length ?? 0) > 0
    ? violation?.atUs
    : (explanation.viewpoint?.atUs ?? explanation.range[1]);
}

/** One sentence for each thing that a picture of `range` does not show. */
export function excerptNotes(excerpt: Excerpt, [fromUs, toUs]: Excerpt['range']): string[] {
  const { recording, complete, runUs, operationsLeftOut, lanesAreProcesses, timed } = excerpt;
  const moment = (us: number): string => showMoment(timed ? us : us / 1000, timed, 3);
  const isCut = complete[0] > fromUs || complete[1] < Math.min(toUs, runUs);
  const others =
    recording.operations.length === 0
      ? 'Operations are'
      : `${counted(operationsLeftOut, 'other operation')} ${operationsLeftOut === 1 ? 'is' : 'are'}`;
  return [
    lanesAreProcesses && 'Each lane is a client, because the history names no servers.',
    !timed && 'The trace has no times, so the axis shows only the order.',
    isCut && `Messages and states are shown from ${moment(complete[0])} to ${moment(complete[1])}.`,
    operationsLeftOut > 0 && `${others} not drawn here.`,
  ].filter((note) => note !== false);
}
