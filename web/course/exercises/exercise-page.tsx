/** A design exercise: the learner chooses, all checks run, and the picture shows the first that the design fails. */
import type { ComponentType, JSX } from 'preact';
import { useLayoutEffect, useMemo } from 'preact/hooks';
import { usePlayhead, wantsMotion } from '../../shared/hooks.ts';
import type { PageProps } from '../model/entry.ts';
import type { Clip } from '../model/runs.ts';
import { EntryTitle, KnobRows, NextLink, Paragraphs, Revealed } from '../view/parts.tsx';
import { RunPanel, TakeOver } from '../view/run-panel.tsx';
import { useKeptState } from '../view/use-kept-state.ts';
import { type Check, type DesignExercise, firstDesign, passes } from './design-exercise.ts';
import { LayoutView } from './layout-view.tsx';
import './exercise.css';

/** How long a run plays, in real time. */
const PLAY_US = 4_000_000;

/** What happened in the check that the picture shows. */
function Finding({ check: { name, sentence } }: { readonly check: Check }): JSX.Element {
  return (
    <div class="beside finding" aria-live="polite">
      <h2 class="eyebrow">{name}</h2>
      <Paragraphs texts={[sentence]} />
    </div>
  );
}

/** Without a finding, the run waits before anything goes wrong. */
function ClipView({ clip, finding }: { readonly clip: Clip; readonly finding: JSX.Element | null }): JSX.Element {
  const isGraded = finding !== null;
  const { pauseUs, endUs } = clip;
  const untilUs = isGraded ? endUs : pauseUs;
  const playhead = usePlayhead(pauseUs, untilUs, (endUs - pauseUs) / PLAY_US);
  useLayoutEffect(() => {
    const plays = isGraded && wantsMotion();
    playhead.seek(plays ? pauseUs : untilUs);
    playhead.play(plays);
  }, [clip, isGraded]);
  return (
    <RunPanel clip={clip} playhead={playhead} untilUs={untilUs}>
      {finding}
    </RunPanel>
  );
}

interface ResultProps {
  readonly checks: readonly Check[];
  readonly shown: Check;
  readonly onShow: (index: number) => void;
}

function Result({ checks, shown, onShow }: ResultProps): JSX.Element {
  const failed = checks.filter(({ fault }) => fault !== null).length;
  const headline = failed === 0 ? 'Your design passes every check.' : `Your design fails ${failed} of ${checks.length} checks.`;
  return (
    <>
      <Paragraphs texts={[`**${headline}**`]} />
      <div class="checks">
        {checks.map((check, i) => (
          <button type="button" key={check.name} aria-pressed={check === shown} onClick={() => onShow(i)}>
            {check.name} <span class={`verdict ${check.fault === null ? 'pass' : 'violation'}`}>{check.fault ?? 'Passes'}</span>
          </button>
        ))}
      </div>
    </>
  );
}

export function exercisePage(exercise: DesignExercise): ComponentType<PageProps> {
  return function ExercisePage({ entry, next, markDone }) {
    const [chosen, choose] = useKeptState(`${entry.id} choices`, () => firstDesign(exercise));
    /** The check in the picture. Null until the design is tested. */
    const [index, show] = useKeptState<number | null>(`${entry.id} check`, () => null);
    const checks = useMemo(() => exercise.grade(chosen), [chosen]);
    const shown = checks[index ?? 0] ?? checks[0];
    const { shows } = shown;
    const isGraded = index !== null;
    const finding = isGraded ? <Finding check={shown} /> : null;
    const test = (): void => {
      show(
        Math.max(
          0,
          checks.findIndex(({ fault }) => fault !== null),
        ),
      );
      if (passes(checks)) markDone();
    };
    return (
      <main class="lesson exercise">
        <div class="lesson-start">
          <EntryTitle entry={entry} />
          <Paragraphs texts={exercise.brief} />
          <KnobRows
            knobs={exercise.knobs}
            chosen={chosen}
            onChange={(changed) => {
              choose(changed);
              show(null);
            }}
          />
          {isGraded ? (
            <Revealed label="Result">
              <Result checks={checks} shown={shown} onShow={show} />
            </Revealed>
          ) : (
            <p class="buttons">
              <button type="button" class="primary" onClick={test}>
                Test my design
              </button>
            </p>
          )}
        </div>
        {'run' in shows ? <ClipView clip={shows} finding={finding} /> : <LayoutView layout={shows} finding={finding} />}
        {isGraded && (
          <div class="lesson-rest">
            <Paragraphs texts={[passes(checks) ? exercise.moral : 'Change a choice above, and test again.']} />
            {'run' in shows && (
              <p class="buttons">
                <TakeOver clip={shows} atUs={shows.endUs} />
              </p>
            )}
            <NextLink next={next} />
          </div>
        )}
      </main>
    );
  };
}
