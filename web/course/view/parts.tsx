/** The pieces that all pages of the course share: text with markup, the title, choices, and the closing sections. */
import type { ComponentChildren, JSX } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { addressOf } from '../../lab/view/tabs.tsx';
import { classes } from '../../shared/drawing.ts';
import type { Entry, PageProps } from '../model/entry.ts';
import { type AtWork, type Chosen, choicesOf, type Knobs, type Option, withinBounds } from '../model/lesson.ts';
import { spansOf } from '../model/prose.ts';

export const courseAddress = (page = ''): string => addressOf(page === '' ? 'course' : `course/${page}`);

/** Keeps `x = 1` and `[1 0 2]` on one line. */
const unbroken = (text: string): string => text.replace(/\b[a-zA-Z] = |\[[\d ]+\]/g, (words) => words.replaceAll(' ', '\u00a0'));

export function Prose({ text }: { readonly text: string }): JSX.Element {
  return (
    <>
      {spansOf(unbroken(text)).map(({ kind, text: words }, i) => {
        if (kind === 'text') return words;
        if (kind === 'figure')
          return (
            <mark key={i} class={classes(words.length > 28 && 'long')}>
              {words}
            </mark>
          );
        if (kind === 'code') return <code key={i}>{words}</code>;
        return (
          <b key={i} class={kind}>
            {words}
          </b>
        );
      })}
    </>
  );
}

export function Paragraphs({ texts }: { readonly texts: readonly string[] }): JSX.Element {
  return (
    <>
      {texts.map((text, i) => (
        <p key={i} class="prose">
          <Prose text={text} />
        </p>
      ))}
    </>
  );
}

/** The `h1` of a page. It names the tab and takes the focus, so that the keyboard starts at the top of the new page. */
export function Title({ above, text }: { readonly above: string; readonly text: string }): JSX.Element {
  const heading = useRef<HTMLHeadingElement>(null);
  useLayoutEffect(() => {
    document.title = `${text} · Lightcone lab`;
    document.documentElement.dataset.painted = location.hash.slice(1);
    heading.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
    return () => {
      document.title = 'Lightcone lab';
    };
  }, [text]);
  return (
    <div>
      <p class="eyebrow">{above}</p>
      <h1 ref={heading} tabindex={-1}>
        {text}
      </h1>
    </div>
  );
}

export const EntryTitle = ({ entry }: { readonly entry: Entry }): JSX.Element => (
  <Title above={`${entry.topic} · ${entry.minutes} minutes`} text={entry.title} />
);

/** Takes the focus when it appears, because the button that revealed it is gone. */
export function Revealed({ label, children }: { readonly label: string; readonly children: ComponentChildren }): JSX.Element {
  const section = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    section.current?.focus({ preventScroll: true });
    section.current?.firstElementChild?.scrollIntoView({ block: 'nearest' });
  }, []);
  return (
    <section class="revealed" aria-label={label} tabindex={-1} ref={section}>
      {children}
    </section>
  );
}

export interface OptionsProps {
  readonly question: string;
  readonly options: readonly Option[];
  readonly picked: number | null;
  /** Absent: the choice is final. */
  readonly onPick: ((index: number) => void) | undefined;
  /** Once the answer is shown: the words beside the right option, and beside a wrong one that was picked. */
  readonly tags: readonly [right: string, picked: string] | undefined;
}

export function Options({ question, options, picked, onPick, tags }: OptionsProps): JSX.Element {
  const name = useId();
  return (
    <fieldset class="options" disabled={onPick === undefined}>
      <legend>
        <Prose text={question} />
      </legend>
      {options.map(({ label, note, right }, i) => (
        <label key={label} class={classes('option', tags !== undefined && right && 'right')}>
          <input type="radio" name={name} checked={picked === i} onChange={() => onPick?.(i)} />
          <span>
            <span class={classes(note !== undefined && 'strong')}>
              <Prose text={label} />
            </span>{' '}
            <span class="soft">{note}</span>
          </span>
          {tags !== undefined && (right || picked === i) && <span class="tag">{tags[right ? 0 : 1]}</span>}
        </label>
      ))}
    </fieldset>
  );
}

export interface KnobsProps {
  readonly knobs: Knobs;
  readonly chosen: Chosen;
  readonly onChange: (chosen: Chosen) => void;
}

export function KnobRows({ knobs, chosen, onChange }: KnobsProps): JSX.Element {
  const group = useId();
  return (
    <div class="knobs">
      {Object.entries(knobs).map(([name, knob]) => (
        <div key={name} class="knob" role="radiogroup" aria-label={knob.label}>
          <span>{knob.label}</span>
          <span class="segments">
            {choicesOf(knob, chosen).map((choice) => (
              <label key={choice}>
                <input
                  type="radio"
                  name={group + name}
                  checked={chosen[name] === choice}
                  onChange={() => onChange(withinBounds(knobs, { ...chosen, [name]: choice }))}
                />
                {choice}
              </label>
            ))}
          </span>
        </div>
      ))}
    </div>
  );
}

/** A long command wraps before a flag, and not at the hyphens within one. */
export const Command = ({ text }: { readonly text: string }): JSX.Element => (
  <kbd>{text.split(/ (?=--)/).flatMap((part, i) => [i === 0 ? '' : ' ', <span key={i}>{part}</span>])}</kbd>
);

export function AtWorkSection({ atWork: { text, file, command, prints, remedy } }: { readonly atWork: AtWork }): JSX.Element {
  return (
    <section class="at-work">
      <h2 class="eyebrow">At work</h2>
      <Paragraphs texts={[text]} />
      {file !== undefined && (
        <figure>
          <figcaption>{file.name}</figcaption>
          <pre>{file.text.trim()}</pre>
        </figure>
      )}
      <pre>
        <Command text={command} />
        <samp>{prints}</samp>
      </pre>
      {remedy !== undefined && (
        <Paragraphs texts={[`Change \`${remedy.from}\` to \`${remedy.to}\`, and it prints \`${remedy.prints}\`.`]} />
      )}
    </section>
  );
}

export function NextLink({ next }: Pick<PageProps, 'next'>): JSX.Element {
  return (
    <a class="next" href={courseAddress(next?.id ?? 'mastery')}>
      <span class="eyebrow">Next</span> {next?.title ?? 'The mastery check'}
    </a>
  );
}
