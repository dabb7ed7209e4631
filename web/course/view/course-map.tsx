/** The first page of the course: all entries by section, what is due for review, and export and import of progress. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { LightconeError } from '../../../src/base/core/index.ts';
import { classes, shortened } from '../../shared/drawing.ts';
import { OpenButton } from '../../shared/files.tsx';
import { counted } from '../../shared/format.ts';
import { entries, sections } from '../contents.ts';
import { hasPassed, PASS_PERCENT } from '../model/mastery.ts';
import { merge, readProgressFile } from '../model/progress.ts';
import { listed } from '../model/prose.ts';
import { goals } from '../syllabus.ts';
import { courseAddress, Title } from './parts.tsx';
import { Reflection } from './reflection.tsx';
import { ReviewStatus } from './review.tsx';
import type { Learner } from './use-progress.ts';

export function CourseMap({ learner, unknownPage }: { readonly learner: Learner; readonly unknownPage: string }): JSX.Element {
  const { done, mastery } = learner.progress;
  const next = entries.find(({ id }) => !done.has(id));
  const finished = entries.filter(({ id }) => done.has(id)).length;
  return (
    <main class="map">
      <div class="map-start">
        {unknownPage !== '' && <p class="red">The course has no page “{shortened(unknownPage, 60)}”. Choose one below.</p>}
        <Title above="The course" text="No node knows the whole truth" />
        <p class="prose">
          A node knows only what has had time to reach it. Each lesson shows one consequence: you predict, the simulator runs, and then you
          take over. Start anywhere.
        </p>
        <p class="soft">
          You should know what a request, a database and a replica are. The exercises in code need some TypeScript. Each card says what you
          will be able to do, and what it builds on.
        </p>
        <p class="buttons">
          <a class="button primary" href={courseAddress(next?.id ?? 'mastery')}>
            {next === undefined ? 'Take the mastery check' : finished === 0 ? 'Start the first lesson' : 'Continue'}
          </a>
          <span class="soft">
            {finished} of {entries.length} done
          </span>
        </p>
      </div>
      <div class="map-tools">
        <a class="tile" href={courseAddress('review')}>
          <span class="eyebrow">Review</span>{' '}
          <span class="tile-title">
            <ReviewStatus learner={learner} />
          </span>
        </a>
        <a class="tile" href={courseAddress('mastery')}>
          <span class="eyebrow">Mastery check</span>{' '}
          <span class="tile-title">
            {mastery === null
              ? `One question on each topic. ${PASS_PERCENT}\u00a0% passes.`
              : `${hasPassed(mastery) ? 'Passed' : 'Your best'}: ${mastery.right} of ${mastery.asked}`}
          </span>
        </a>
      </div>
      {sections.map((section) => (
        <section key={section.title} class="map-section">
          <h2>{section.title}</h2>
          <p class="soft">{section.about}</p>
          <ol>
            {section.entries.map(({ id, topic, title, minutes }) => (
              <li key={id}>
                <a class={classes('tile', done.has(id) && 'done', id === next?.id && 'upcoming')} href={courseAddress(id)}>
                  <span class="eyebrow">{topic}</span> <span class="tile-title">{title}</span> <Goal id={id} />{' '}
                  {done.has(id) ? <span class="verdict pass">Done</span> : <span class="soft">{minutes} minutes</span>}
                </a>
              </li>
            ))}
          </ol>
          <Reflection sections={sections} after={section.entries.at(-1)} />
        </section>
      ))}
      <ProgressFile learner={learner} />
    </main>
  );
}

function Goal({ id }: { readonly id: string }): JSX.Element {
  const { outcome, needs = [] } = goals[id] ?? {};
  const titles = entries.filter((entry) => needs.includes(entry.id)).map(({ title }) => `“${title}”`);
  return (
    <span class="goal">
      {outcome} {titles.length > 0 && <span class="soft">Builds on {listed(titles)}</span>}
    </span>
  );
}

function ProgressFile({ learner: { progress, problem, update, exportFile } }: { readonly learner: Learner }): JSX.Element {
  const [outcome, setOutcome] = useState({ text: '', isError: false });
  const importFile = async (file: File): Promise<void> => {
    try {
      const { progress: read, damage } = await readProgressFile(file, progress);
      update((own) => merge(own, read));
      const parts = [counted(read.done.size, 'finished page'), counted(read.cards.size, 'question')];
      if (read.mastery !== null) parts.push('a mastery result');
      const rest = damage === null ? '' : ` The rest is damaged: the file ${damage}.`;
      const text = `Merged ${listed(parts)} with your progress.${rest}`;
      setOutcome({ text, isError: false });
    } catch (error) {
      if (!(error instanceof LightconeError)) throw error;
      setOutcome({ text: `${error.code}: ${error.message}.`, isError: true });
    }
  };
  return (
    <section class="map-section progress-file">
      <h2>Your progress</h2>
      <p class={problem === null ? 'soft' : 'red'}>
        {problem === null ? 'It stays in this browser, under this address.' : 'It is not saved, and lasts only until you close this tab.'}{' '}
        An import adds to it and removes nothing.
      </p>
      <p class="buttons">
        <button type="button" onClick={exportFile}>
          Export
        </button>
        <OpenButton label="Import" onFile={(file) => void importFile(file)} />
        <span aria-live="polite" class={classes(outcome.isError && 'red')}>
          {outcome.text}
        </span>
      </p>
    </section>
  );
}
