/** What the report opens with: the verdict, the contradiction in one sentence, and the space-time diagram around it. */
import type { Verdict } from '../../../src/verdicts/checkers/index.ts';
import { type Excerpt, electionsOf, type PageMeta } from '../../../src/verdicts/report/index.ts';
import { contradictionOf, splitHeadline } from '../../shared/caption.ts';
import { classes, shortened } from '../../shared/drawing.ts';
import { excerptNotes, offenceUs, offenderOf } from '../../shared/excerpt.ts';
import { ExplanationView } from '../../shared/explanation.tsx';
import { MessageDetails } from '../../shared/message-details.tsx';
import { MessageTable } from '../../shared/message-table.tsx';
import { SpaceTime } from '../../shared/space-time.tsx';
import { textsOf } from '../../shared/space-time-texts.tsx';
import { VerdictBadge } from './checks.tsx';
import { WithCode } from './with-code.tsx';

export const LONG_SENTENCE = 150;
const LONGEST_SENTENCE = 500;
const MOST_LISTED = 200;

function conclusion({ verdict, checks, excerpt: { contradiction, recording } }: PageMeta): string {
  if (contradiction !== null) return contradictionOf({ invariant: contradiction.check, message: contradiction.message }, recording);
  const undecided = checks.find((check) => check.verdict === 'unknown');
  const sentences: { readonly [V in Verdict]: string } = {
    pass: 'Every check that applies holds.',
    violation: 'This run has a violation.',
    unknown: `Not everything could be decided${undecided === undefined ? '' : ` (${undecided.check}: ${undecided.reason ?? 'unknown'})`}.`,
    skip: 'No check applies, so nothing was decided.',
  };
  return sentences[verdict];
}

export const hasPicture = ({ recording }: Excerpt): boolean =>
  recording.operations.length + recording.messages.length + electionsOf(recording).length > 0;

/** The faults that began before the picture does, and so have no mark in it. */
function earlierFaults({ faults, timed, excerpt: { range } }: PageMeta): string {
  const lasting = faults.filter(({ from, to }) => timed && from < range[0] && (to === null || to > range[0]));
  return lasting.length === 0
    ? ''
    : `In effect at the left edge: ${shortened(lasting.map(({ words }) => words).join('; '), LONGEST_SENTENCE)}. `;
}

/** A validation has several runs and keeps the trace of one. It explains only the violation of its own test. */
function isOfOtherTest({ environment, excerpt: { contradiction } }: PageMeta): boolean {
  return contradiction !== null && environment.some(([name, test]) => name === 'timeline of' && test !== contradiction.check);
}

export function Diagram({ meta }: { readonly meta: PageMeta }) {
  const { excerpt } = meta;
  const { recording, range, marked, complete, timed } = excerpt;
  const listed = recording.messages.filter(({ sentUs, dueUs, text }) => text !== '' && dueUs >= range[0] && sentUs <= range[1]);
  const [violation] = recording.violations;
  // A light cone is right only if no message in the picture is missing.
  const selected = recording.servers > 1 && listed.length > 0 && complete[0] <= range[0] ? offenderOf(recording) : 0;
  const cone = violation === undefined || selected === 0 ? {} : { selected, atUs: violation.atUs, coneUs: offenceUs(recording) };
  return (
    <>
      <div class={classes(!timed && 'untimed', excerpt.explanation !== undefined && 'with-texts')}>
        <SpaceTime
          recording={recording}
          range={range}
          marked={marked}
          overlay={textsOf(excerpt)}
          label="Space-time diagram of the run"
          {...cone}
        />
      </div>
      <div class="below">
        <p class="hint">
          <span class="red">{earlierFaults(meta)}</span>
          {marked.length > 0 && '✕ marks the offending operations. '}
          {listed.length > 0 && 'Slanted lines are messages, and small crosses are lost ones. '}
          {electionsOf(recording).length > 0 && 'A thick line is a leader, in the colour of its term. '}
          {excerptNotes(excerpt, range).join(' ')}
        </p>
        {listed.length > 0 && (
          <details>
            <summary>{listed.length > MOST_LISTED ? `The last ${MOST_LISTED} messages` : 'The messages'} as a table</summary>
            <MessageTable recording={recording} messages={listed.slice(-MOST_LISTED)} />
          </details>
        )}
      </div>
    </>
  );
}

export function Opening({ meta }: { readonly meta: PageMeta }) {
  const { excerpt, verdict, title, checks, summary } = meta;
  const { headline, details } = splitHeadline(conclusion(meta));
  const sentence = shortened(headline, LONGEST_SENTENCE);
  const broken = checks.filter((check) => check.verdict === 'violation').map(({ check }) => check);
  return (
    <section class="card panel opening" aria-label="The verdict" id="opening">
      <div class="words">
        <p>
          <VerdictBadge verdict={verdict} /> {broken.length > 0 && <span class="red">{broken.join(', ')}</span>}{' '}
          <span class="soft">· {title}</span>
        </p>
        <h1 class={classes('headline', (summary ?? sentence).length > LONG_SENTENCE && 'long')} tabIndex={-1}>
          <WithCode text={summary ?? sentence} />
          {summary !== undefined && verdict !== 'pass' && (
            <span class="finding">
              {' '}
              <WithCode text={sentence} />
            </span>
          )}
        </h1>
        <MessageDetails text={details} />
        {excerpt.explanation !== undefined && <ExplanationView explanation={excerpt.explanation} />}
      </div>
      {hasPicture(excerpt) && !isOfOtherTest(meta) ? <Diagram meta={meta} /> : <p />}
    </section>
  );
}
