/** One finding: its harm, the lines that cause it, its steps, its remedies and its commands. A simulated run follows. */
import type { JSX } from 'preact';
import type { PageFinding, PageMeta, PageStatement } from '../../../src/verdicts/report/index.ts';
import { classes } from '../../shared/drawing.ts';
import { ExplanationView, RoleTag } from '../../shared/explanation.tsx';
import type { Theme } from '../../shared/palette.ts';
import { partsOf } from '../view/app.tsx';
import { VerdictBadge } from '../view/checks.tsx';
import { Copyable } from '../view/copyable.tsx';
import { Logs } from '../view/logs.tsx';
import { Diagram, hasPicture, LONG_SENTENCE, Opening } from '../view/opening.tsx';
import { SectionLinks } from '../view/section-links.tsx';
import { type Store, StoreContext } from '../view/state.ts';
import { WithCode } from '../view/with-code.tsx';
import { Card } from './card.tsx';
import { Remedies } from './remedies.tsx';

function Statement({ statement: { role, sender, text, source } }: { readonly statement: PageStatement }) {
  return (
    <li class={role}>
      <p class="about">
        <RoleTag role={role} />
        {source !== null && <code>{`${source.file}:${source.line}`}</code>}
        <span class="soft">{sender}</span>
      </p>
      <pre class="wrapped">
        {source?.code && `${source.code}\n`}
        <span class={source?.code ? 'soft' : undefined}>{text}</span>
      </pre>
    </li>
  );
}

function Harm({ finding }: { readonly finding: PageFinding }) {
  const { name, headline, requests, details, cause } = finding;
  return (
    <section class="card" aria-label="The finding" id="harm">
      <p>
        <VerdictBadge verdict="violation" /> <span class="soft">· {name}</span>
      </p>
      <h1 class={classes('headline', headline.length > LONG_SENTENCE && 'long')} tabIndex={-1}>
        {headline}
      </h1>
      {requests !== null && <p>{requests}.</p>}
      {details.length > 0 && <pre class="wrapped">{details.join('\n')}</pre>}
      {cause !== null && (
        <>
          <h2>Cause: {cause.kind}</h2>
          <p>
            <WithCode text={cause.explanation} />
          </p>
          <ol class="blamed">
            {cause.statements.map((statement, i) => (
              <Statement key={i} statement={statement} />
            ))}
          </ol>
        </>
      )}
    </section>
  );
}

function Commands({ finding: { notes, commands } }: { readonly finding: PageFinding }) {
  return (
    <Card id="commands" title="Commands">
      {notes.map((note) => (
        <p key={note}>{note}</p>
      ))}
      <dl>
        {commands.map(({ label, text }) => (
          <div key={label}>
            <dt>{label}</dt>
            <dd>
              <Copyable text={text} />
            </dd>
          </div>
        ))}
      </dl>
    </Card>
  );
}

function Messages({ meta }: { readonly meta: PageMeta }) {
  return (
    <section class="card panel opening" aria-label="Messages" id="messages">
      <div class="words">
        <h2>Messages</h2>
        {meta.leftOut.length > 0 && <p class="warning">{meta.leftOut.join(' ')}</p>}
      </div>
      <Diagram meta={meta} />
    </section>
  );
}

type Part = readonly [id: string, name: string, view: JSX.Element | false];

/** The run of an experiment has no history and breaks no check: what is wrong is its difference from the serial runs. */
// biome-ignore-start lint/correctness/useJsxKeyInIterable: the page gives each view its key
function partsOfFinding(finding: PageFinding, meta: PageMeta | undefined, theme: Theme): readonly Part[] {
  const { steps, remedies, isOfSeed } = finding;
  const commands: Part = ['commands', 'Commands', <Commands finding={finding} />];
  if (isOfSeed && meta !== undefined) return [commands, ...partsOf(meta, theme)];
  const all: readonly Part[] = [
    [
      'steps',
      'What happened',
      steps !== null && (
        <Card id="steps" title="What happened">
          <ExplanationView {...steps} />
        </Card>
      ),
    ],
    ['remedies', 'Remedies', remedies.length > 0 && <Remedies remedies={remedies} />],
    commands,
    ['messages', 'Messages', meta !== undefined && hasPicture(meta.excerpt) && <Messages meta={meta} />],
    ['logs', 'Logs', meta !== undefined && meta.logs.length + meta.notes.length > 0 && <Logs />],
  ];
  return all.filter(([, , view]) => view !== false);
}
// biome-ignore-end lint/correctness/useJsxKeyInIterable: see above

interface FindingProps {
  readonly finding: PageFinding;
  readonly run: Store | null;
  /** The ids of its sections begin with it. */
  readonly id: string;
  readonly theme: Theme;
}

export function FindingView({ finding, run, id, theme }: FindingProps) {
  const meta = run?.report.meta;
  const parts = partsOfFinding(finding, meta, theme);
  return (
    <StoreContext.Provider value={run}>
      {finding.isOfSeed && meta !== undefined ? <Opening meta={{ ...meta, title: finding.name }} /> : <Harm finding={finding} />}
      <SectionLinks links={parts.map(([part, name]) => [`${id}-${part}`, name])} />
      {parts.map(([part, , view]) => (
        <div key={part} id={`${id}-${part}`}>
          {view}
        </div>
      ))}
    </StoreContext.Provider>
  );
}
