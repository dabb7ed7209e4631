/** The playground for one protocol: the stage with its gestures, what the selected node can know, and the run over time. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { lightCone, nameOf, stateAt } from '../../../src/report/index.ts';
import { Brand } from '../../shared/brand.tsx';
import { beliefOf, contradictionOf, truthOf, type Verdict, type Viewpoint, verdictAt } from '../../shared/caption.ts';
import { Knowledge, Legend } from '../../shared/knowledge.tsx';
import { Scrubber, step, togglePlay } from '../../shared/scrubber.tsx';
import { SpaceTime } from '../../shared/space-time.tsx';
import { Stage } from '../../shared/stage.tsx';
import { activeFaults } from '../model/gestures.ts';
import type { OpenScene } from '../model/sharing.ts';
import { MOST_STEPS } from '../model/story.ts';
import { MessageActions, NodeActions } from './actions.tsx';
import { type Notice, RunButtons, Setup } from './toolbar.tsx';
import { type Session, useAddress, useSession } from './use-session.ts';

export interface PlaygroundProps {
  readonly opened: OpenScene;
  /** Stands in the header, after the name. */
  readonly navigation: ComponentChildren;
  readonly notify: (notice: Notice) => void;
  readonly onFile: (file: File) => void;
}

const speeds = [
  [0.025, '40× slower'],
  [0.1, '10× slower'],
  [0.33, '3× slower'],
  [1, 'Real time'],
] as const;

const unchecked: Verdict = { verdict: 'unknown', text: 'No rule is checked', violation: null };

export function Playground({ opened, navigation, notify, onFile }: PlaygroundProps): JSX.Element {
  const [speed, setSpeed] = useState<number>(opened.protocol.speed ?? 0.1);
  const session = useSession(opened, speed);
  useAddress(session, opened.scene);
  useShortcuts(session);
  const { protocol, story, run, playhead, selected, canUndo, commands } = session;
  const { recording } = run;
  const { atUs } = playhead;
  const viewpoint = { recording, atUs, selected, cone: lightCone(recording, selected, atUs) };
  const found = verdictAt(recording, atUs, run.result.verdict === 'unknown' && atUs >= run.endUs);
  const verdict = protocol.hasNoRules === true && found.violation === null ? unchecked : found;
  const header = useMemo(() => {
    const whole = { protocol, story, run, canUndo, commands };
    return (
      <header>
        <Brand page="lab" />
        {navigation}
        <Setup {...whole} />
        <RunButtons {...whole} notify={notify} onFile={onFile} />
      </header>
    );
  }, [run, canUndo, navigation]);
  const speedChoice = useMemo(
    () => (
      <select aria-label="Speed" value={speed} onChange={(event) => setSpeed(Number(event.currentTarget.value))}>
        {speeds.map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
    ),
    [speed],
  );
  const pick = (node: number, us: number): void => {
    commands.select(node);
    playhead.seek(us);
  };
  return (
    <>
      {header}
      <main class="playground">
        <World session={session} viewpoint={viewpoint} verdict={verdict} />
        <Insight session={session} viewpoint={viewpoint} verdict={verdict} />
        <section class="panel time" aria-label="The run over time">
          <SpaceTime
            recording={recording}
            atUs={atUs}
            selected={selected}
            marked={verdict.violation?.operations ?? []}
            onPick={pick}
            usPerPixel={protocol.usPerPixel}
            label={`Space-time diagram with the past light cone of ${nameOf(recording, selected)}`}
          />
          <Scrubber recording={recording} playhead={playhead} endUs={run.endUs}>
            {speedChoice}
          </Scrubber>
        </section>
      </main>
    </>
  );
}

interface PanelProps {
  readonly session: Session;
  readonly viewpoint: Viewpoint;
  readonly verdict: Verdict;
}

function World({ session, viewpoint, verdict }: PanelProps): JSX.Element {
  const { protocol, story, selected, chosen, commands } = session;
  const { recording, atUs } = viewpoint;
  const active = activeFaults(story, atUs);
  const down = stateAt(recording, selected, atUs)?.down === true;
  const next = 1 + Math.max(0, ...story.operations.map(({ atMs, value }) => (atMs * 1000 <= atUs && Number(value)) || 0));
  const activeKey = active.map((fault) => story.faults.indexOf(fault)).join();
  const nodeActions = useMemo(
    () => (
      <NodeActions
        node={selected}
        recording={recording}
        down={down}
        active={active}
        operations={protocol.operations(next)}
        commands={commands}
      />
    ),
    [story, selected, down, next, activeKey],
  );
  return (
    <section class="panel world" aria-label="The cluster">
      <div class="stage-notes">
        <p class="soft">Click a node, a link or a message in flight.</p>
        <p class={`verdict ${verdict.verdict}`} aria-live="polite">
          {verdict.text}
        </p>
      </div>
      <Stage
        {...viewpoint}
        isLinked={protocol.isLinked}
        chosen={chosen}
        onSelect={commands.select}
        onLink={commands.toggleLink}
        onMessage={commands.choose}
      />
      {chosen === null ? nodeActions : <MessageActions recording={recording} message={chosen} atUs={atUs} commands={commands} />}
    </section>
  );
}

/** Checkers name key 0 by its number, and the playground calls it x. */
const withKeyName = (sentence: string): string => sentence.replace(/\b(read|write) 0=/gi, '$1 x\u00a0=\u00a0');

function Insight({ session: { protocol, story, run, playhead }, viewpoint, verdict: { violation } }: PanelProps): JSX.Element {
  const { recording, selected } = viewpoint;
  const bug = protocol.definition.mutants.find(({ id }) => id === story.mutant);
  const footer = useMemo(
    () => (
      <div class="footnotes">
        <Legend recording={recording} selected={selected} words={protocol.legend} />
        {bug === undefined ? <p class="soft">{protocol.hint}</p> : <p class="red">The bug: {bug.about}.</p>}
        {run.result.steps >= MOST_STEPS && <p class="red">The run was cut short after {MOST_STEPS} steps.</p>}
      </div>
    ),
    [run, selected],
  );
  return (
    <section class="panel insight" aria-label="Knowledge and truth">
      <h1 class="headline" aria-live={playhead.playing ? 'off' : 'polite'}>
        <span class="amber">{beliefOf(viewpoint)}</span>{' '}
        {violation === null ? (
          <span>{truthOf(viewpoint)}</span>
        ) : (
          <span class="red contradiction">{withKeyName(contradictionOf(violation))}</span>
        )}
      </h1>
      <Knowledge {...viewpoint} />
      {footer}
    </section>
  );
}

/** Keys that work wherever the focused control has no use for them. */
function useShortcuts(session: Session): void {
  const newest = useRef(session);
  newest.current = session;
  useEffect(() => {
    const listen = (event: KeyboardEvent): void => {
      const { story, run, playhead, chosen, commands } = newest.current;
      const { key, ctrlKey, metaKey, altKey, target, defaultPrevented } = event;
      const within = (selector: string): boolean => target instanceof Element && target.closest(selector) !== null;
      if (key === 'z' && (ctrlKey || metaKey)) commands.undo();
      else if (defaultPrevented || ctrlKey || metaKey || altKey || within('select')) return;
      else if (/^[1-9]$/.test(key) && Number(key) <= story.nodes) commands.select(Number(key));
      else if (key === 'Escape' && chosen !== null) commands.choose(null);
      else if (key === ' ' && !within('button, input[type=checkbox]')) togglePlay(playhead, run.endUs);
      else if ((key === 'ArrowLeft' || key === 'ArrowRight') && !within('input'))
        step(run.recording, playhead, key === 'ArrowLeft' ? -1 : 1);
      else return;
      event.preventDefault();
    };
    addEventListener('keydown', listen);
    return () => removeEventListener('keydown', listen);
  }, []);
}
