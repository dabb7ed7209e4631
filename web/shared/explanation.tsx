/** The explanation of a service's failure: its steps from top to bottom, with a column for each request where there is room. */
import type { JSX } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import type { ExplainedStep, Explanation, StepRole, StepRoles } from '../../src/verdicts/report/index.ts';
import { classes, hueOf } from './drawing.ts';
import './explanation.css';

/** More actors share one column. The lab has less room than a report. */
const MOST_COLUMNS = { lab: 3, report: 4 };

export const hueOfActor = ({ actors }: Explanation, actor: string | null): string =>
  actor === null ? 'hue-fault' : hueOf(actors.findIndex(({ label }) => label === actor) + 1);

const ROLE_LABELS: { readonly [role in StepRole]: string } = { first: 'begins here', rival: 'comes in between', harmful: 'does the harm' };

export function RoleTag({ role }: { readonly role: StepRole }): JSX.Element {
  return <span class={classes('pill', role === 'harmful' ? 'harm' : 'hue-0')}>{ROLE_LABELS[role]}</span>;
}

function Step({ step, role }: { readonly step: ExplainedStep; readonly role: StepRole | undefined }): JSX.Element {
  const { kind, actor, text, result, failed, conflicts, connection, code, notes } = step;
  if (actor === null)
    return (
      <div class="step">
        <b class="red">
          {kind === 'crash' ? '✕' : '⚡'} {text}
        </b>
        {code.map((line, i) => (
          <code key={i} class="frame">
            at {line}
          </code>
        ))}
      </div>
    );
  return (
    <div class={classes('step', conflicts && 'conflicts', role)}>
      <p>
        <b class="letter">{actor}</b>
        {conflicts && <b> *</b>} <code class="sent">{text}</code>
      </p>
      <p class="details">
        {role !== undefined && <RoleTag role={role} />}
        {result !== null && <span class={classes(failed && 'red')}>→ {result}</span>}
        {notes.map((note) => (
          <i key={note}>{note}</i>
        ))}
        {code.length > 0 && <code class="place">{code.join(' ← ')}</code>}
        {connection !== null && <span class="soft">{connection}</span>}
      </p>
    </div>
  );
}

export interface ExplanationProps {
  readonly explanation: Explanation;
  readonly roles?: StepRoles;
  /** False: the steps have numbers in place of times. */
  readonly isTimed?: boolean;
  /** In the lab: the playhead, and how the time of a step moves it. */
  readonly atUs?: number;
  readonly seek?: (atUs: number) => void;
}

export function ExplanationView({ explanation, roles = {}, isTimed = true, atUs, seek }: ExplanationProps): JSX.Element {
  const { headline, legend, actors, steps, leftOut } = explanation;
  const columns = actors.length > MOST_COLUMNS[seek === undefined ? 'report' : 'lab'] ? 1 : Math.max(1, actors.length);
  const current = atUs === undefined ? undefined : steps.findLast((step) => step.atUs <= atUs);
  const columnOf = ({ actor }: ExplainedStep): number => (columns === 1 ? 0 : actors.findIndex(({ label }) => label === actor));
  const list = useRef<HTMLOListElement>(null);
  const firstUs = useRef(atUs);
  useEffect(() => {
    // The list opens at its beginning.
    if (atUs === firstUs.current) return;
    firstUs.current = undefined;
    // `scrollIntoView` would also scroll the page, away from the diagram.
    const row = list.current?.querySelector<HTMLElement>('[aria-current]');
    if (row) list.current?.scrollTo({ top: row.offsetTop + row.offsetHeight - list.current.clientHeight });
  }, [current]);
  return (
    <div class="explanation" style={{ '--columns': columns }}>
      <h2>{headline}</h2>
      <ul class="actors">
        {actors.map(({ label, text, result }) => (
          <li key={label} class={hueOfActor(explanation, label)}>
            <b class="letter">{label}</b> {text}
            {result !== null && <span class="soft"> → {result}</span>}
          </li>
        ))}
      </ul>
      <ol ref={list} tabIndex={seek && 0}>
        {steps.map((step, i) => {
          const time = isTimed ? `${(step.atUs / 1000).toFixed(1)} ms` : i + 1;
          return (
            <li
              key={i}
              class={classes(hueOfActor(explanation, step.actor), step.actor === null && 'across')}
              style={{ '--column': columnOf(step) + 2 }}
              aria-current={step === current ? 'step' : undefined}
            >
              {seek === undefined ? (
                <span class="when">{time}</span>
              ) : (
                <button type="button" class="when" onClick={() => seek(step.atUs)}>
                  {time}
                </button>
              )}
              <Step step={step} role={roles[i]} />
            </li>
          );
        })}
      </ol>
      <p class="soft">
        {legend !== null && `* ${legend} `}
        {leftOut > 0 && `Other statements and calls that are left out: ${leftOut}.`}
      </p>
    </div>
  );
}
