/**
 * A story is all the state of the playground: a seed, settings, faults and operations. Each gesture makes a new story, and the
 * simulator runs that from the start.
 */
import type { NodeId } from '../../../src/base/core/index.ts';
import {
  type MessageFault,
  type Plan,
  type RecordedRun,
  type ReplayFile,
  recordRun,
  replayOf,
  type Settings,
  scriptedPlan,
} from '../../../src/simulator/index.ts';
import type { Fault, FaultAction, ScriptedOperation } from '../../../src/verdicts/scenario/index.ts';
import type { LabProtocol } from './lab-protocol.ts';

export interface Story {
  readonly protocol: string;
  readonly mutant?: string;
  readonly seed: number;
  readonly nodes: number;
  readonly durationMs: number;
  /** The values of the protocol's controls. */
  readonly settings: Settings;
  readonly faults: readonly Fault[];
  readonly operations: readonly ScriptedOperation[];
  readonly messageFaults: readonly MessageFault[];
}

/** A story at one moment, seen by one node. A link holds this. */
export interface Scene {
  readonly story: Story;
  readonly atUs: number;
  readonly selected: NodeId;
}

export interface StoryRun extends RecordedRun {
  readonly plan: Plan;
  /** The last moment before the simulator heals all faults and ends the run. */
  readonly endUs: number;
}

export const LONGEST_MS = 60_000;
/** A mutant may send messages without end. */
export const MOST_STEPS = 60_000;

export const nodeName = (node: NodeId): string => `n${node}`;

export const oneWay = (from: NodeId, to: NodeId): FaultAction => ({
  fault: 'partition',
  shape: 'one-way',
  from: [nodeName(from)],
  to: [nodeName(to)],
});

/** Cuts all links between `group` and the other nodes, each by a fault of its own, so that each can be mended alone. */
export function split(group: readonly NodeId[], nodes: number): readonly FaultAction[] {
  const others = Array.from({ length: nodes }, (_, i) => i + 1).filter((node) => !group.includes(node));
  return group.flatMap((a) => others.flatMap((b) => [oneWay(a, b), oneWay(b, a)]));
}

export const during = (atMs: number, forMs: number, actions: readonly FaultAction[]): readonly Fault[] =>
  actions.map((action) => ({ ...action, atMs, forMs }));

export const emptyStory = ({ definition }: LabProtocol): Story => ({
  protocol: definition.name,
  seed: 1,
  nodes: 5,
  durationMs: 8000,
  settings: {},
  faults: [],
  operations: [],
  messageFaults: [],
});

export function openingOf(protocol: LabProtocol): Scene {
  const { atMs, selected, ...given } = protocol.opening;
  return { story: { ...emptyStory(protocol), ...given }, atUs: atMs * 1000, selected };
}

/** @throws LC_USAGE or LC_SCENARIO for an unknown mutant or operation */
export function runStory(protocol: LabProtocol, story: Story): StoryRun {
  const subject = protocol.definition.subject(story.mutant);
  const plan = scriptedPlan(subject, { ...story, settings: { ...protocol.settings, ...story.settings } }, protocol.linkUs);
  const { recording, result } = recordRun(subject, plan, { maxSteps: MOST_STEPS });
  const endUs = Math.max(1, recording.endUs - 1);
  // What the checks at the end of the run find must be within reach of the playhead.
  const violations = recording.violations.map((violation) => ({ ...violation, atUs: Math.min(violation.atUs, endUs) }));
  const nodes = recording.nodes.map((node, i) => ({ ...node, name: (i < story.nodes && protocol.names?.[i]) || node.name }));
  return { recording: { ...recording, nodes, violations }, result, plan, endUs };
}

/** A replay file for `lightcone simulate`. Its field `lab` lets the playground open it again. */
export function exportOf(scene: Scene, { plan, result }: StoryRun): ReplayFile & { readonly lab: Scene } {
  return { ...replayOf(scene.story.protocol, plan, result, scene.story.mutant), lab: scene };
}

/** When the newest operation that begins at `fromUs` has its outcome. `fromUs` if it never has one. */
export const outcomeUs = ({ recording }: StoryRun, fromUs: number): number =>
  recording.operations.findLast(({ startUs }) => startUs === fromUs)?.endUs ?? fromUs;
