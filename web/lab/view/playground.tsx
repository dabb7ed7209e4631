/** The playground for one protocol: the stage with its gestures, what the selected node can know, and the run over time. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { lightCone, nameOf, stateAt } from '../../../src/verdicts/report/index.ts';
import { Brand } from '../../shared/brand.tsx';
import { beliefOf, truthOf, type Viewpoint } from '../../shared/caption.ts';
import { Knowledge, Legend } from '../../shared/knowledge.tsx';
import { Scrubber, step, togglePlay } from '../../shared/scrubber.tsx';
import { SpaceTime } from '../../shared/space-time.tsx';
import { Stage } from '../../shared/stage.tsx';
import { captioned, type Finding, findingAt } from '../model/findings.ts';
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

export function Playground({ opened, navigation, notify, onFile }: PlaygroundProps): JSX.Element {
  const [speed, setSpeed] = useState<number>(opened.protocol.speed ?? 0.1);
  const session = useSession(opened, speed);
  useAddress(session, opened.scene);
  useShortcuts(session);
  const { protocol, story, run, playhead, selected, canUndo, commands } = session;
  const { recording } = run;
  const { atUs } = playhead;
  const viewpoint = { recording, atUs, selected, cone: lightCone(recording, selected, atUs) };
  const verdict = findingAt(protocol, run, atUs);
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
            marked={verdict.marked ?? []}
            marksAllowed={verdict.verdict !== 'violation'}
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
  readonly verdict: Finding;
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

function Insight({ session: { protocol, story, run, playhead, commands }, viewpoint, verdict }: PanelProps): JSX.Element {
  const { sentence } = verdict;
  const { recording, selected } = viewpoint;
  const { experiment } = protocol;
  const told = useMemo(() => captioned(protocol, recording), [recording]);
  const bug = protocol.definition.mutants.find(({ id }) => id === story.mutant);
  const footer = useMemo(
    () => (
      <div class="footnotes">
        <Legend recording={recording} selected={selected} words={protocol.legend} />
        {run.result.steps >= MOST_STEPS && <p class="red">The run was cut short after {MOST_STEPS} steps.</p>}
      </div>
    ),
    [run, selected],
  );
  return (
    <section class="panel insight" aria-label="Knowledge and truth">
      <h1 class="headline" aria-live={playhead.playing ? 'off' : 'polite'}>
        <span class="amber">{beliefOf(viewpoint)}</span>{' '}
        {sentence === undefined ? (
          <span>{truthOf({ ...viewpoint, recording: told })}</span>
        ) : (
          <span class={verdict.verdict === 'violation' ? 'red contradiction' : 'contradiction'}>{sentence}</span>
        )}
      </h1>
      <div class="suggestion">
        {bug === undefined ? <p class="soft">{protocol.hint}</p> : <p class="red">The bug: {bug.about}.</p>}
        {experiment !== undefined && (
          <button type="button" onClick={() => commands.runExperiment(experiment)}>
            {experiment.label}
          </button>
        )}
      </div>
      <div class="known">
        <Knowledge {...viewpoint} />
        {footer}
      </div>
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
