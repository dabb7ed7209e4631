/** Steps through a saved run. It opens at the violation, seen by the server that caused it, or on the explanation of a service's failure. */
import type { JSX } from 'preact';
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { lightCone, NO_NEWS, nameOf, type RecordedMessage, type SavedRun } from '../../src/verdicts/report/index.ts';
import { Brand } from '../shared/brand.tsx';
import { beliefOf, contradictionOf, splitHeadline, truthOf, type Viewpoint } from '../shared/caption.ts';
import { classes, shortened } from '../shared/drawing.ts';
import { excerptNotes, offenceUs, offenderOf, openingUs } from '../shared/excerpt.ts';
import { ExplanationView } from '../shared/explanation.tsx';
import { type Playhead, usePlayhead } from '../shared/hooks.ts';
import { Knowledge } from '../shared/knowledge.tsx';
import { MessageDetails } from '../shared/message-details.tsx';
import { Scrubber, step, togglePlay } from '../shared/scrubber.tsx';
import { SpaceTime } from '../shared/space-time.tsx';
import { textsOf } from '../shared/space-time-texts.tsx';
import { Stage } from '../shared/stage.tsx';
import { Events } from './events.tsx';

/** More servers do not fit on the stage. */
const MOST_ON_STAGE = 9;
/** The time in which the clock runs through one width of the diagram. */
const WIDTH_US = 10_000_000;
const verdictNames = { pass: 'No rule broken', violation: 'Violation', unknown: 'Not decided', skip: 'Not decided' } as const;

/** A query tells a replica nothing about the data, whatever its sender has heard. */
const isReplication = ({ text }: RecordedMessage): boolean => text.startsWith('replication: ');

function useKeys(file: SavedRun, playhead: Playhead, select: (node: number) => void): void {
  const newest = useRef(playhead);
  newest.current = playhead;
  useEffect(() => {
    const { recording } = file.excerpt;
    const listen = (event: KeyboardEvent): void => {
      const { key, ctrlKey, metaKey, altKey, target, defaultPrevented } = event;
      const within = (selector: string): boolean => target instanceof Element && target.closest(selector) !== null;
      if (defaultPrevented || ctrlKey || metaKey || altKey) return;
      if (/^[1-9]$/.test(key) && Number(key) <= recording.servers) select(Number(key));
      else if (key === ' ' && !within('button')) togglePlay(newest.current, recording.endUs);
      else if ((key === 'ArrowLeft' || key === 'ArrowRight') && !within('input, .events'))
        step(recording, newest.current, key === 'ArrowLeft' ? -1 : 1);
      else return;
      event.preventDefault();
    };
    addEventListener('keydown', listen);
    return () => removeEventListener('keydown', listen);
  }, [file]);
}

function Insight({
  file,
  viewpoint,
  hasCone,
  atUs,
  seek,
}: {
  readonly file: SavedRun;
  readonly viewpoint: Viewpoint;
  readonly hasCone: boolean;
  /** The playhead, which may be later than the viewpoint. */
  readonly atUs: number;
  seek(atUs: number): void;
}): JSX.Element {
  const { excerpt, verdict, notes } = file;
  const { contradiction, recording, runUs } = excerpt;
  const message =
    contradiction && splitHeadline(contradictionOf({ invariant: contradiction.check, message: contradiction.message }, recording));
  const isShown = atUs >= (recording.violations[0]?.atUs ?? 0);
  const { explanation } = excerpt;
  const shown = isShown || !hasCone || explanation !== undefined ? message : null;
  return (
    <section class="panel insight" aria-label={explanation === undefined ? 'Knowledge and truth' : 'What happened'}>
      <h1 class="headline">
        {hasCone && explanation === undefined && <span class="amber">{beliefOf(viewpoint)}</span>}{' '}
        {shown !== null ? (
          <span class="red contradiction">{shortened(shown.headline, 500)}</span>
        ) : (
          <span>{hasCone ? truthOf(viewpoint) : `${verdictNames[verdict]}.`}</span>
        )}
      </h1>
      <MessageDetails text={shown?.details ?? null} />
      {explanation !== undefined && <ExplanationView explanation={explanation} atUs={atUs} seek={seek} />}
      {explanation === undefined && hasCone && recording.servers <= MOST_ON_STAGE && <Knowledge {...viewpoint} />}
      <p class="footnotes soft">
        {[
          ...notes,
          ...(viewpoint.atUs < atUs
            ? [`The cone and the states are those of the moment when ${nameOf(recording, viewpoint.selected)} answered.`]
            : []),
          ...(recording.messages.length === 0 ? ['No messages were recorded, so there is no light cone.'] : []),
          ...excerptNotes(excerpt, [0, runUs]),
        ].join(' ')}
      </p>
    </section>
  );
}

function Header({ file, atUs, seek }: { readonly file: SavedRun } & Pick<Playhead, 'atUs' | 'seek'>): JSX.Element {
  const { contradiction, recording, complete } = file.excerpt;
  const [violation] = recording.violations;
  const firstUs = openingUs(file.excerpt);
  const isAhead = violation !== undefined && atUs < violation.atUs;
  return (
    <header>
      <Brand page="lab" />
      <code class="path">{file.path}</code>
      <p class={classes('verdict', isAhead ? 'unknown' : file.verdict === 'skip' ? 'unknown' : file.verdict)} aria-live="polite">
        {contradiction === null ? verdictNames[file.verdict] : `${isAhead ? 'Breaks later' : 'Broken'}: ${contradiction.check}`}
      </p>
      <nav class="moments" aria-label="Moments of the run">
        <button type="button" onClick={() => seek(complete[0])}>
          Go to the start
        </button>{' '}
        {firstUs !== undefined && firstUs !== violation?.atUs && (
          <button type="button" onClick={() => seek(firstUs)}>
            Go to the {file.excerpt.explanation?.kind.replace('-', ' ')}
          </button>
        )}{' '}
        {violation !== undefined && (
          <button type="button" onClick={() => seek(violation.atUs)}>
            Go to the violation
          </button>
        )}
      </nav>
    </header>
  );
}

export function Viewer({ file }: { readonly file: SavedRun }): JSX.Element {
  const { recording, range, marked, complete, timed, explanation } = file.excerpt;
  const [spanUs, setSpanUs] = useState((range[1] - range[0]) * (explanation === undefined ? 1.25 : 1));
  const playhead = usePlayhead(openingUs(file.excerpt) ?? recording.endUs, recording.endUs, spanUs / WIDTH_US);
  const [selected, select] = useState(
    recording.nodes.findIndex(({ name }) => name === explanation?.viewpoint?.node) + 1 || offenderOf(recording) || 1,
  );
  useKeys(file, playhead, select);
  const { atUs, seek } = playhead;
  // The light cone would hide the texts, and only a replica is a server that acted on old news.
  const isExplained = explanation !== undefined && marked.length === 0 && explanation.viewpoint === undefined;
  const hasCone = recording.messages.length > 0 && recording.servers > 0 && atUs >= complete[0] && !isExplained;
  const offence = useMemo(() => ({ node: offenderOf(recording), atUs: offenceUs(recording) }), [recording]);
  const coneUs = hasCone && atUs === recording.violations[0]?.atUs && selected === offence.node ? offence.atUs : atUs;
  const carriesNews = nameOf(recording, selected) === explanation?.viewpoint?.node ? isReplication : undefined;
  const cone = hasCone ? lightCone(recording, selected, coneUs, carriesNews) : recording.nodes.map(() => NO_NEWS);
  const viewpoint = { recording, atUs: coneUs, selected, cone };
  const hasStage =
    recording.servers > 0 && recording.servers <= MOST_ON_STAGE && !file.excerpt.lanesAreProcesses && explanation === undefined;
  const pick = (node: number, us: number): void => {
    select(node);
    seek(us);
  };
  return (
    <>
      <Header file={file} atUs={atUs} seek={seek} />
      <main class={classes('playground viewer', !hasStage && 'stageless', !timed && 'untimed', explanation !== undefined && 'explained')}>
        {hasStage && (
          <section class="panel world" aria-label="The cluster">
            <Stage {...viewpoint} onSelect={select} />
          </section>
        )}
        <Insight file={file} viewpoint={viewpoint} hasCone={hasCone} atUs={atUs} seek={seek} />
        <section class="panel time" aria-label="The run over time">
          <SpaceTime
            recording={recording}
            atUs={atUs}
            marked={marked}
            overlay={textsOf(file.excerpt)}
            firstUs={explanation && range[0]}
            usPerPixel={spanUs / Math.max(760, innerWidth)}
            label={hasCone ? `Space-time diagram with the past light cone of ${nameOf(recording, selected)}` : 'Space-time diagram'}
            {...(hasCone ? { selected, coneUs, carriesNews } : {})}
            {...(recording.servers > 0 ? { onPick: pick } : {})}
          />
          <Scrubber recording={recording} playhead={playhead} endUs={recording.endUs}>
            <button type="button" class="zoom" aria-label="Zoom out" onClick={() => setSpanUs(Math.min(spanUs * 2, recording.endUs * 4))}>
              −
            </button>
            <button type="button" class="zoom" aria-label="Zoom in" onClick={() => setSpanUs(Math.max(spanUs / 2, 100))}>
              +
            </button>
          </Scrubber>
        </section>
        <Events excerpt={file.excerpt} atUs={atUs} seek={seek} />
      </main>
    </>
  );
}
