/** An observer for the explorer: no two nodes decide differently on the same question. It reads the belief `decision`. */

import type { NodeId } from '../../base/core/index.ts';
import type { Broken, HistoryObserver } from './world-options.ts';

interface Decision {
  readonly node: NodeId;
  readonly value: string;
}

export interface Decisions {
  /** The first decision on each question. */
  readonly first: { readonly [question: string]: Decision };
  readonly broken: Broken | null;
}

/** `fields` names the fields of the belief that hold the question and the decided value. */
export const agreementObserver = (
  fields: { readonly question: string; readonly value: string },
  describeConflict: (question: string, first: Decision, second: Decision) => string,
): HistoryObserver<Decisions> => ({
  invariants: ['agreement', 'no-broken-invariant'],
  initial: { first: {}, broken: null },
  /** Which node decided first matters only for reports. */
  key({ first, broken }) {
    const decisions = Object.entries(first).map(([question, { value }]) => [question, value]);
    return JSON.stringify([decisions.sort(), broken?.invariant ?? '']);
  },
  broken: ({ broken }) => broken,
  observe(history, event) {
    if (history.broken !== null) return history;
    if (event.kind === 'broken') return { ...history, broken: { invariant: 'no-broken-invariant', message: event.message } };
    if (event.kind !== 'belief' || event.belief !== 'decision') return history;
    const belief = event.value as { readonly [field: string]: unknown };
    const question = String(belief[fields.question]);
    const decision = { node: event.node, value: belief[fields.value] as string };
    const known = history.first[question];
    if (known === undefined) return { ...history, first: { ...history.first, [question]: decision } };
    if (known.value === decision.value) return history;
    return { ...history, broken: { invariant: 'agreement', message: describeConflict(question, known, decision) } };
  },
});
