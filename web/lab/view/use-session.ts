/** The state of the playground: the story with its earlier versions, the playhead, and what is selected. */
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { NodeId } from '../../../src/base/core/index.ts';
import type { RecordedMessage } from '../../../src/verdicts/report/index.ts';
import { type Playhead, usePlayhead, wantsMotion } from '../../shared/hooks.ts';
import { isInFlight } from '../../shared/stage.tsx';
import { applyGesture, effectMs, type Gesture, toggleLink } from '../model/gestures.ts';
import type { Experiment, LabProtocol } from '../model/lab-protocol.ts';
import { fragmentOf, type OpenScene } from '../model/sharing.ts';
import { openingOf, outcomeUs, runStory, type Scene, type Story, type StoryRun } from '../model/story.ts';

/** These functions never change, and act on the newest state. Views that hold them need not be drawn again for each frame. */
export interface Commands {
  scene(): Scene;
  select(node: NodeId): void;
  /** Stops the clock and chooses a message in flight, or none. */
  choose(message: RecordedMessage | null): void;
  act(gesture: Gesture): void;
  toggleLink(from: NodeId, to: NodeId, oneWay: boolean): void;
  /** Replaces the story, for a change that applies to the whole run. */
  retell(story: Story): void;
  runExperiment(experiment: Experiment): void;
  undo(): void;
}

export interface Session {
  readonly protocol: LabProtocol;
  readonly story: Story;
  readonly run: StoryRun;
  readonly playhead: Playhead;
  readonly selected: NodeId;
  readonly chosen: RecordedMessage | null;
  readonly canUndo: boolean;
  readonly commands: Commands;
}

type MessageName = Pick<RecordedMessage, 'from' | 'to' | 'number'>;

export function useSession({ protocol, scene: first, run: firstRun }: OpenScene, speed: number): Session {
  const [{ story, run, earlier }, setVersion] = useState({ story: first.story, run: firstRun, earlier: [] as readonly Scene[] });
  const [wanted, select] = useState(first.selected);
  const [name, setName] = useState<MessageName | null>(null);
  const playhead = usePlayhead(first.atUs, run.endUs, speed);
  const { atUs } = playhead;
  const selected = Math.min(wanted, story.nodes);
  const isChosen = (message: RecordedMessage): boolean =>
    message.number === name?.number && message.from === name.from && message.to === name.to && isInFlight(message, atUs);
  const chosen = name === null ? null : (run.recording.messages.find(isChosen) ?? null);
  const now = useRef({ story, earlier, selected, playhead });
  now.current = { story, earlier, selected, playhead };
  const commands = useMemo((): Commands => {
    const scene = (): Scene => ({ story: now.current.story, atUs: now.current.playhead.atUs, selected: now.current.selected });
    const show = (next: Story, before: readonly Scene[]): StoryRun => {
      const nextRun = runStory(protocol, next);
      setVersion({ story: next, run: nextRun, earlier: before });
      return nextRun;
    };
    const retell = (next: Story): StoryRun => show(next, [...now.current.earlier, scene()]);
    const act = (gesture: Gesture): void => {
      const { atUs: us, seek, play } = now.current.playhead;
      const changed = retell(applyGesture(now.current.story, us, gesture));
      // The user reads a lie before it arrives.
      if (gesture.kind === 'tamper' && gesture.action === 'rewrite') return;
      setName(null);
      if (gesture.kind !== 'tamper') seek(effectMs(us) * 1000);
      if (wantsMotion()) play(true);
      else if (gesture.kind === 'ask') seek(outcomeUs(changed, effectMs(us) * 1000));
    };
    return {
      scene,
      act,
      retell,
      toggleLink: (from, to, oneWay) => act(toggleLink(now.current.story, now.current.playhead.atUs, from, to, oneWay)),
      select(node) {
        select(node);
        setName(null);
      },
      choose(message) {
        now.current.playhead.play(false);
        setName(message);
      },
      runExperiment({ change, atMs }) {
        const opening = openingOf(protocol);
        retell({ ...opening.story, ...change(opening.story) });
        select(opening.selected);
        now.current.playhead.play(false);
        now.current.playhead.seek(atMs * 1000);
      },
      undo() {
        const last = now.current.earlier.at(-1);
        if (last === undefined) return;
        show(last.story, now.current.earlier.slice(0, -1));
        now.current.playhead.play(false);
        now.current.playhead.seek(last.atUs);
      },
    };
  }, [protocol]);
  return { protocol, story, run, playhead, selected, chosen, canUndo: earlier.length > 0, commands };
}

/** Browsers limit how often the address may change. */
const ADDRESS_DELAY_MS = 300;

/** Keeps the run in the address once the user has changed it, so that a reload loses nothing. */
export function useAddress({ story, selected, playhead, commands }: Session, first: Scene): void {
  const changed = useRef(false);
  changed.current ||= story !== first.story;
  useEffect(() => {
    if (!changed.current) return undefined;
    const address = location.hash;
    const timer = setTimeout(() => {
      if (location.hash === address) history.replaceState(null, '', `#${fragmentOf(commands.scene())}`);
    }, ADDRESS_DELAY_MS);
    return () => clearTimeout(timer);
  }, [story, selected, playhead.playing ? null : playhead.atUs]);
}
