/** A canary that may not log in or write. That is the watcher's own problem, and says nothing about the cluster. */

import type { CanaryOperation, Observation } from '../polling/observation.ts';
import { isWatchersOwn, silenceOf } from '../systems/silence.ts';
import type { Detector } from './detector.ts';
import { SURE_LOOKS } from './evidence.ts';

export const isRefused = ({ code = '', grant }: CanaryOperation): boolean => grant !== undefined || isWatchersOwn(code);

/** The canaries' writes since the last one that was acknowledged. */
export function failedWrites(history: readonly Observation[]): readonly CanaryOperation[] {
  const failed: CanaryOperation[] = [];
  for (let i = history.length - 1; i >= 0; i--)
    for (const operation of history[i]?.operations?.toReversed() ?? []) {
      if (operation.f !== 'write') continue;
      if (operation.outcome === 'ok') return failed.reverse();
      failed.push(operation);
    }
  return failed.reverse();
}

const NO_PRIVILEGE = /^(NOPERM|NO_AUTH|PERMISSION_DENIED|SQL_42501|HTTP_403)$/;

function sentenceOf({ node, code = '', grant }: CanaryOperation): string {
  if (grant === undefined && !NO_PRIVILEGE.test(code)) return `The canary cannot log in: ${node} ${silenceOf(node, code).silence}.`;
  return `The canary may not write at ${node} (${grant ?? 'allow its user to read and write below the name lightcone'}).`;
}

export const canaryRefused: Detector = (history) => {
  const latest = failedWrites(history).slice(-SURE_LOOKS);
  const last = latest.at(-1);
  if (last === undefined || latest.length < SURE_LOOKS || !latest.every(isRefused)) return [];
  return [
    {
      kind: 'watcher-problem',
      nodes: [last.node],
      severity: 'ticket',
      certainty: 1,
      sinceMs: latest[0]?.calledMs as number,
      sentence: sentenceOf(last),
      evidence: [`${last.node} answers ${last.code}`],
    },
  ];
};
