/**
 * A story is all the state of the playground: a seed, settings, faults and operations. Each gesture makes a new story, and the
 * simulator runs that from the start.
 */
import type { NodeId } from '../../../src/core/index.ts';
import type { Fault, FaultAction, ScriptedOperation } from '../../../src/scenario/index.ts';
import {
  type MessageFault,
  type Plan,
  type RecordedRun,
  type ReplayFile,
  recordRun,
  replayOf,
  type Settings,
  type Subject,
  withScript,
} from '../../../src/simulation/index.ts';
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

const links = (minUs: number, maxUs: number): Plan['links'] => ({
  minUs,
  maxUs,
  tailPpm: 0,
  tailUs: 0,
  lossPpm: 0,
  duplicatePpm: 0,
  reorderPpm: 0,
});

function planOf({ settings, linkUs = [55_000, 90_000] }: LabProtocol, subject: Subject, story: Story): Plan {
  const plan: Plan = {
    seed: story.seed,
    nodes: story.nodes,
    clients: 0,
    durationMs: story.durationMs,
    settings: { ...settings, ...story.settings },
    links: links(...linkUs),
    clientLinks: links(4000, 6000),
    disk: { syncMinUs: 1000, syncMaxUs: 4000 },
    clockOffsetUs: 0,
    clockDriftPpm: 0,
    workload: {
      keys: 1,
      thinkMinUs: 1,
      thinkMaxUs: 1,
      readPpm: 0,
      casPpm: 0,
      adminPpm: 0,
      staleReads: false,
      operations: 0,
      placement: 'pinned',
      keyOrder: 'uniform',
    },
    faults: story.faults,
    messageFaults: story.messageFaults,
    afterViolation: 'continue',
    encoded: false,
    liveness: null,
  };
  return withScript(subject, plan, story.operations);
}

/** @throws LC_USAGE or LC_SCENARIO for an unknown mutant or operation */
export function runStory(protocol: LabProtocol, story: Story): StoryRun {
  const subject = protocol.definition.subject(story.mutant);
  const plan = planOf(protocol, subject, story);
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
