/** One review question: its options or a field for a number, and after the answer the reason. */
import type { JSX, TargetedEvent } from 'preact';
import { useId, useMemo, useState } from 'preact/hooks';
import { Random } from '../../../src/base/core/index.ts';
import { figure } from '../../shared/format.ts';
import type { Card } from '../model/entry.ts';
import { gradeTyped, shuffled, unitOf } from '../model/question.ts';
import { courseAddress, Options, Paragraphs, Prose, Revealed } from './parts.tsx';

export interface QuizProps {
  readonly card: Card;
  readonly seed: number;
  /** `Question 2 of 9` */
  readonly position: string;
  /** The lesson is open, so it needs no link. */
  readonly isInLesson?: boolean;
  readonly onAnswer: (isRight: boolean) => void;
  readonly onNext: () => void;
}

export function Quiz({ card: { id, entry, question }, seed, position, isInLesson = false, onAnswer, onNext }: QuizProps): JSX.Element {
  const { posed, options } = useMemo(() => {
    const random = new Random(seed, id);
    const drawn = question.pose(random);
    const labels = 'right' in drawn ? [drawn.right, ...drawn.wrong] : [];
    return {
      posed: drawn,
      options: shuffled(
        random,
        labels.map((label, i) => ({ label, right: i === 0 })),
      ),
    };
  }, []);
  const [picked, pick] = useState<number | null>(null);
  const [typed, type] = useState('');
  const [wasRight, setRight] = useState<boolean | null>(null);
  const [hint, setHint] = useState('');
  const isOpen = wasRight === null;
  const check = (event: TargetedEvent): void => {
    event.preventDefault();
    const isRight = 'value' in posed ? gradeTyped(posed, typed) : (options[picked ?? -1]?.right ?? null);
    if (isRight === null) return setHint('value' in posed ? 'Type a number, such as 12 or 3.5.' : 'Choose an answer first.');
    setRight(isRight);
    onAnswer(isRight);
  };
  const solution = 'value' in posed ? ` The answer is ==${figure(posed.value)} ${unitOf(posed)}==.` : '';
  return (
    <Revealed label={position}>
      <p class="eyebrow">
        {position} · {question.tier}
      </p>
      <form onSubmit={check}>
        {'value' in posed ? (
          <NumberField prompt={posed.prompt} unit={posed.unit} typed={typed} onType={isOpen ? type : undefined} />
        ) : (
          <Options
            question={posed.prompt}
            options={options}
            picked={picked}
            onPick={isOpen ? pick : undefined}
            tags={isOpen ? undefined : ['Right answer', 'Your answer']}
          />
        )}
        {isOpen && (
          <p class="buttons">
            <button type="submit" class="primary">
              Check
            </button>
            <span aria-live="polite">{hint}</span>
          </p>
        )}
      </form>
      {!isOpen && (
        <Revealed label="Explanation">
          <Paragraphs texts={[`**${wasRight ? 'Right.' : 'Not this time.'}**${solution} ${posed.why}`]} />
          <p class="buttons">
            <button type="button" class="primary" onClick={onNext}>
              Next
            </button>
            {!isInLesson && (
              <a href={courseAddress(entry.id)} target="_blank" rel="noopener">
                Open “{entry.title}” in a new tab
              </a>
            )}
          </p>
        </Revealed>
      )}
    </Revealed>
  );
}

interface NumberFieldProps {
  readonly prompt: string;
  readonly unit: string;
  readonly typed: string;
  /** Absent: the answer is final. */
  readonly onType: ((text: string) => void) | undefined;
}

function NumberField({ prompt, unit, typed, onType }: NumberFieldProps): JSX.Element {
  const field = useId();
  return (
    <div class="number-field">
      <label for={field}>
        <Prose text={prompt} />
      </label>
      <input
        id={field}
        inputMode="decimal"
        autocomplete="off"
        value={typed}
        disabled={onType === undefined}
        onInput={(event) => onType?.(event.currentTarget.value)}
      />{' '}
      {unit}
    </div>
  );
}
