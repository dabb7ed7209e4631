/** Runs a script of faults and operations on links that are slow enough for pictures, and answers questions about the result. */
import type { NodeId } from '../../base/core/index.ts';
import { type ProtocolDefinition, recordRun, type Script, scriptedPlan } from '../../simulator/index.ts';
import { type RecordedOperation, type Recording, stateAt } from '../../verdicts/report/index.ts';
import type { Fault } from '../../verdicts/scenario/index.ts';

export interface StudyScript extends Script {
  readonly mutant?: string;
  /** The least and the most time of a message between servers. */
  readonly linkUs?: readonly [number, number];
}

export interface ScriptedRun {
  readonly protocol: string;
  readonly script: StudyScript;
  readonly recording: Recording;
  readonly hash: string;
}

export function runScript(
  protocol: Pick<ProtocolDefinition, 'name' | 'subject'>,
  given: Pick<Script, 'nodes' | 'durationMs'> & Partial<StudyScript>,
): ScriptedRun {
  const script = { seed: 1, settings: {}, faults: [], operations: [], messageFaults: [], ...given };
  const subject = protocol.subject(script.mutant);
  const { recording, result } = recordRun(subject, scriptedPlan(subject, script, script.linkUs));
  return { protocol: protocol.name, script, recording, hash: result.hash };
}

/** Cuts one direction of one link. Only such cuts can be mended in the playground. */
export const cut = (from: NodeId, to: NodeId, atMs: number, forMs: number): Fault => ({
  fault: 'partition',
  shape: 'one-way',
  from: [`n${from}`],
  to: [`n${to}`],
  atMs,
  forMs,
});

/** Cuts every link between two of the groups. */
export const partition = (groups: readonly (readonly NodeId[])[], atMs: number, forMs: number): readonly Fault[] =>
  groups.flatMap((group) => {
    const others = groups.flat().filter((node) => !group.includes(node));
    return group.flatMap((from) => others.map((to) => cut(from, to, atMs, forMs)));
  });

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
