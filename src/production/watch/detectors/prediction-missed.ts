/** Writes that take longer than the plan of the cluster predicts. */

import type { Observation } from '../polling/observation.ts';
import type { Detector } from './detector.ts';
import { latestWhere } from './evidence.ts';

/** Above this the plan is wrong about something, not only about the weather in the network. */
const TIMES = 1.5;
/** Writes that count: one may be late for many reasons. */
const LOOKS = 10;

const measured = ({ measures }: Observation, name: string): number | null =>
  measures.find((measure) => measure.name === name && (measure.labels.quantile ?? '0.5') === '0.5')?.value ?? null;

const isMissed = (observation: Observation): boolean => {
  const predicted = measured(observation, 'predicted_write_seconds');
  return predicted !== null && (measured(observation, 'write_seconds') ?? 0) > TIMES * predicted;
};

export const predictionMissed: Detector = (history) => {
  const looks = latestWhere(history, isMissed);
  const newest = looks.at(-1);
  if (newest === undefined || looks.length < LOOKS) return [];
  const ms = (name: string): string => `${(1000 * (measured(newest, name) ?? 0)).toFixed(1)} ms`;
  return [
    {
      kind: 'prediction-missed',
      nodes: newest.views.map(({ node }) => node),
      severity: 'ticket',
      certainty: 0.8,
      sinceMs: looks[0]?.atMs as number,
      sentence: `Writes take more than ${TIMES} times as long as planned.`,
      evidence: [`planned: ${ms('predicted_write_seconds')}; measured: ${ms('write_seconds')} (medians)`],
    },
  ];
};
