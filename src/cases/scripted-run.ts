/** Runs a script of faults and operations on links that are slow enough for pictures, and answers questions about the result. */
import type { NodeId } from '../core/index.ts';
import { type RecordedOperation, type Recording, stateAt } from '../report/index.ts';
import type { Fault } from '../scenario/index.ts';
import { recordRun, type Script, type Subject, scriptedPlan } from '../simulation/index.ts';

export interface ScriptedRun {
  readonly script: Script;
  readonly recording: Recording;
}

export function runScript(subject: Subject, given: Pick<Script, 'nodes' | 'durationMs'> & Partial<Script>): ScriptedRun {
  const script = { seed: 1, settings: {}, faults: [], operations: [], messageFaults: [], ...given };
  return { script, recording: recordRun(subject, scriptedPlan(subject, script)).recording };
}

/** Separates the groups from each other and from all remaining nodes. */
export const partition = (groups: readonly (readonly NodeId[])[], atMs: number, forMs?: number): Fault => ({
  fault: 'partition',
  shape: 'groups',
  groups: groups.map((group) => group.map((node) => `n${node}`)),
  atMs,
  ...(forMs === undefined ? {} : { forMs }),
});

/** Cuts the link between two nodes in both directions. */
export const cutLink = (a: NodeId, b: NodeId, atMs: number, forMs: number): readonly Fault[] => [
  { fault: 'partition', shape: 'one-way', from: [`n${a}`], to: [`n${b}`], atMs, forMs },
  { fault: 'partition', shape: 'one-way', from: [`n${b}`], to: [`n${a}`], atMs, forMs },
];

/** The operations in the order of their start. One that is still open at the end has no answer. */
export const answersOf = ({ recording }: ScriptedRun): readonly (RecordedOperation & { readonly endUs: number })[] =>
  recording.operations.map((each) => ({ ...each, endUs: each.endUs ?? recording.endUs, result: each.result || 'no answer' }));

export function answerOf(run: ScriptedRun, index: number): RecordedOperation & { readonly endUs: number } {
  const found = answersOf(run).at(index);
  if (found === undefined) throw new RangeError(`the run has no operation ${index}`);
  return found;
}

export const breaks = ({ recording }: ScriptedRun, invariant: string): boolean =>
  recording.violations.some((violation) => violation.invariant === invariant);

export const isClean = ({ recording }: ScriptedRun): boolean => recording.violations.length === 0;

/** What a node stores at the end of the run, as pictures show it. */
export const finalValue = ({ recording }: ScriptedRun, node: NodeId): string => stateAt(recording, node, recording.endUs)?.value ?? '';
