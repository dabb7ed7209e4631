/** The timeline of a finding on real processes as an explanation, which the page shows with a column for each call. */
import { groupBy } from '../../../base/core/index.ts';
import type { RealFinding, TimelineStep } from '../../../services/real-runner/index.ts';
import type { ExplainedStep, Explanation } from '../../../verdicts/report/index.ts';

const WAITS = 'here this request waits for the other request';
const WRITES_DAMAGED_DATA = 2;

const callOf = ({ operation, call, instance }: TimelineStep): string => (operation === null ? '' : `${call ?? instance} ${operation}`);

/** Null for an empty timeline. */
export function explainTimeline({ fault, timeline }: RealFinding): Explanation | null {
  if (timeline.length === 0) return null;
  const calls = groupBy(timeline, callOf);
  const keys = [...calls.keys()];
  const labelOf = (call: string): string => String.fromCharCode('A'.charCodeAt(0) + keys.indexOf(call));
  const instances = new Map([...calls].map(([call, steps]) => [call, [...new Set(steps.map(({ instance }) => instance))]]));
  const steps = timeline.map(
    (step): ExplainedStep => ({
      kind: 'statement',
      atUs: 0,
      actor: labelOf(callOf(step)),
      text: step.text,
      result: null,
      failed: false,
      conflicts: step.relevance === WRITES_DAMAGED_DATA,
      link: null,
      connection: instances.get(callOf(step))?.length === 1 ? null : step.instance,
      code: step.source === null ? [] : [step.source],
      notes: step.isHit ? [fault ?? WAITS] : [],
    }),
  );
  return {
    kind: 'sequence',
    headline: 'The statements and calls, in the order of their answers.',
    legend: steps.some(({ conflicts }) => conflicts) ? 'marks a write of the data that differs.' : null,
    actors: [...calls].map(([call, [step]]) => ({
      label: labelOf(call),
      text: `${step?.operation ?? 'background work'} on ${instances.get(call)?.join(', ')}`,
      result: null,
    })),
    steps,
    leftOut: 0,
    range: [0, 0],
  };
}
