/** The part of a run that a page shows, and the questions that lessons ask about it. */
import type { ComponentChildren, ComponentType } from 'preact';
import type { NodeId } from '../../../src/base/core/index.ts';
import type { MessageFault } from '../../../src/simulator/index.ts';
import {
  nameOf,
  type RecordedMessage,
  type RecordedOperation,
  type RecordedState,
  serversOf,
  stateAt,
} from '../../../src/verdicts/report/index.ts';
import type { LabProtocol } from '../../lab/model/lab-protocol.ts';
import { emptyStory, nodeName, runStory, type Story, type StoryRun } from '../../lab/model/story.ts';
import { type Verdict, type Viewpoint, verdictAt } from '../../shared/caption.ts';
import { duration, hueOf } from '../../shared/drawing.ts';
import { listed } from './prose.ts';

export interface Framing {
  /** The node whose light cone is shown. */
  readonly selected: NodeId;
  /** The left edge of the diagram. The default is 0. */
  readonly fromMs?: number;
  /** Where the run waits for the prediction. */
  readonly pauseMs: number;
  readonly endMs: number;
  /** The diagram writes each new value beside its lane. */
  readonly showsValues?: boolean;
  /** The index of the operation that is to blame. By default the diagram marks all that contradict each other. */
  readonly offending?: number;
}

export interface ChartProps extends Viewpoint {
  readonly endUs: number;
  /** The space-time diagram. */
  readonly children: ComponentChildren;
}

export interface Clip {
  readonly protocol: LabProtocol;
  readonly story: Story;
  readonly run: StoryRun;
  readonly selected: NodeId;
  readonly fromUs: number;
  readonly pauseUs: number;
  readonly endUs: number;
  readonly showsValues?: boolean;
  /** The picture lists the log of each node. */
  readonly showsLogs?: boolean;
  /** Loads a chart that takes the place of the space-time diagram, and lets the learner switch to the diagram. */
  readonly chart?: () => Promise<{ readonly default: ComponentType<ChartProps> }>;
  readonly offending?: number | undefined;
}

/** Runs a story. It may hold only what the playground can make, so that the playground can take it over. */
export function runClip(protocol: LabProtocol, parts: Partial<Omit<Story, 'protocol'>>, framing: Framing): Clip {
  const { selected, fromMs = 0, pauseMs, endMs, showsValues = false, offending } = framing;
  const story = { ...emptyStory(protocol), durationMs: endMs + 1000, ...parts };
  return {
    protocol,
    story,
    run: runStory(protocol, story),
    selected,
    showsValues,
    offending,
    fromUs: fromMs * 1000,
    pauseUs: pauseMs * 1000,
    endUs: endMs * 1000,
  };
}

export const verdictOf = ({ run, endUs }: Clip): Verdict => verdictAt(run.recording, endUs);

/** The operations that the diagram marks as wrong. */
export const markedAt = ({ run, offending }: Clip, atUs: number): readonly number[] =>
  (verdictAt(run.recording, atUs).violation?.operations ?? []).filter((index) => index === (offending ?? index));

export const stateOf = (clip: Clip, node: NodeId, atUs = clip.endUs): RecordedState => stateAt(clip.run.recording, node, atUs) ?? { atUs };

export const nodesWhere = (clip: Clip, test: (state: RecordedState) => boolean, atUs = clip.endUs): readonly NodeId[] =>
  serversOf(clip.run.recording).filter((node) => test(stateOf(clip, node, atUs)));

/**
 * The operation with this index, in the order of their starts. -1 is the last.
 * @throws if it has not ended within the clip, where the learner could not see its outcome
 */
export function operationOf({ run, endUs }: Clip, index: number): RecordedOperation & { readonly took: string } {
  const operation = run.recording.operations.at(index);
  if (operation?.endUs == null || operation.endUs > endUs) throw new Error(`operation ${index} has not ended at ${duration(endUs)}`);
  return { ...operation, took: duration(operation.endUs - operation.startUs) };
}

/** A lie that a node tells: which of its messages it changes, and what they then say. */
export interface Lie {
  applies(message: RecordedMessage): boolean;
  isTold(text: string, message: RecordedMessage): boolean;
}

const MOST_VARIANTS = 40;

/**
 * The same run with the lie, made of the rewrites that the playground offers. It must not change which messages are sent.
 * @throws if the protocol's adversary does not tell this lie
 */
export function withLie(honest: Clip, { applies, isTold }: Lie): Clip {
  const rerun = (messageFaults: readonly MessageFault[]): Clip => {
    const story = { ...honest.story, messageFaults: [...honest.story.messageFaults, ...messageFaults] };
    return { ...honest, story, run: runStory(honest.protocol, story) };
  };
  let faults = honest.run.recording.messages
    .filter((message) => message.number > 0 && applies(message))
    .map(({ from, to, number, sentUs }) => ({
      from: nodeName(from),
      to: nodeName(to),
      number,
      atMs: sentUs / 1000,
      action: 'rewrite' as const,
      variant: 0,
    }));
  for (let round = 0; round < MOST_VARIANTS; round++) {
    const clip = rerun(faults);
    const fits = (fault: MessageFault): boolean =>
      clip.run.recording.messages.some(
        (each) =>
          nodeName(each.from) === fault.from &&
          nodeName(each.to) === fault.to &&
          each.number === fault.number &&
          isTold(each.change?.text ?? '', each),
      );
    if (faults.every(fits)) return clip;
    faults = faults.map((fault) => (fits(fault) ? fault : { ...fault, variant: fault.variant + 1 }));
  }
  throw new Error(`no rewrite of ${honest.story.protocol} tells the lie`);
}

/** The name of a node for a text, in the colour that it has in the picture. */
export const named = (clip: Clip, node: NodeId, atUs = clip.pauseUs): string =>
  `{${hueOf(stateOf(clip, node, atUs).epoch)} ${nameOf(clip.run.recording, node)}}`;

export const namesOf = (clip: Clip, nodes: readonly NodeId[]): string => listed(nodes.map((node) => nameOf(clip.run.recording, node)));
