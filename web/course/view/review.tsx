/** The two pages of questions: the review of what is due, and the mastery check. */
import type { ComponentChildren, JSX } from 'preact';
import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { Random } from '../../../src/base/core/index.ts';
import { counted } from '../../shared/format.ts';
import { Lazy } from '../../shared/lazy.tsx';
import { entries } from '../contents.ts';
import { relativeDay } from '../model/calendar.ts';
import { type Card, cardsOf, type Entry } from '../model/entry.ts';
import { hasPassed, masteryCard, masteryOrder, PASS_PERCENT } from '../model/mastery.ts';
import { merge, noProgress } from '../model/progress.ts';
import { listed } from '../model/prose.ts';
import { shuffled } from '../model/question.ts';
import { isDue, isLearned, REVIEW_DAYS, recordAnswer } from '../model/schedule.ts';
import { courseAddress, Revealed, Title } from './parts.tsx';
import { Quiz } from './quiz.tsx';
import type { Learner } from './use-progress.ts';
import { useTabState } from './use-tab-state.ts';

interface Props {
  readonly learner: Learner;
}

const newSeed = (): number => Date.now();

const loadCards = async (wanted: readonly Entry[]): Promise<readonly Card[]> => (await Promise.all(wanted.map(cardsOf))).flat();

const belongsTo = (cardId: string, { id }: Entry): boolean => cardId.startsWith(`${id}/`);

const entriesOf = (cardIds: readonly string[]): readonly Entry[] => entries.filter((entry) => cardIds.some((id) => belongsTo(id, entry)));

/** Loads the questions of these entries, and again when the list changes. */
function WithCards(props: { readonly of: readonly Entry[]; children(cards: readonly Card[]): ComponentChildren }): JSX.Element {
  return (
    <Lazy of={props.of.map(({ id }) => id).join()} load={() => loadCards(props.of)}>
      {props.children}
    </Lazy>
  );
}

/** Progress may name questions that this version does not have. `loaded` shows which those are, for the entries that it covers. */
function statusOf({ progress, today }: Learner, loaded: readonly Card[]): string {
  const exists = (id: string): boolean =>
    loaded.some(({ entry }) => belongsTo(id, entry)) ? loaded.some((card) => card.id === id) : entriesOf([id]).length > 0;
  const cards = [...progress.cards].filter(([id]) => exists(id)).map(([, card]) => card);
  if (cards.length === 0) return 'Finish a lesson, and its questions come back tomorrow.';
  const due = cards.filter((card) => isDue(card, today)).length;
  if (due > 0) return `${counted(due, 'question is', 'questions are')} due.`;
  const [next] = cards.flatMap((card) => (isLearned(card) ? [] : [card.due])).sort();
  return next === undefined ? `You have learned all ${cards.length} questions so far.` : `The next review is ${relativeDay(next, today)}.`;
}

/** It loads only the entries that have a question due. */
export function ReviewStatus({ learner }: Props): ComponentChildren {
  const due = [...learner.progress.cards].filter(([, card]) => isDue(card, learner.today)).map(([id]) => id);
  return due.length === 0 ? statusOf(learner, []) : <WithCards of={entriesOf(due)}>{(cards) => statusOf(learner, cards)}</WithCards>;
}

export function ReviewPage({ learner }: Props): JSX.Element {
  return (
    <main class="questions">
      <Title above={`On days ${listed(REVIEW_DAYS.map(String))}`} text="Review" />
      <WithCards of={entriesOf([...learner.progress.cards.keys()])}>{(cards) => <Review learner={learner} cards={cards} />}</WithCards>
    </main>
  );
}

function Review({ learner, cards }: Props & { readonly cards: readonly Card[] }): JSX.Element {
  const { progress, today, update } = learner;
  const roundOf = (chosen: readonly Card[]) => {
    const seed = newSeed();
    return { seed, queue: shuffled(new Random(seed, 'order'), chosen), at: 0 };
  };
  const isCardDue = ({ id }: Card): boolean => {
    const state = progress.cards.get(id);
    return state !== undefined && isDue(state, today);
  };
  const due = cards.filter(isCardDue);
  const [missed, setMissed] = useTabState('missed', () => ({ day: today, ids: [] as readonly string[] }));
  const toRepeat = missed.day === today ? missed.ids : [];
  const [round, setRound] = useState(() => roundOf(cards.filter((each) => isCardDue(each) || toRepeat.includes(each.id))));
  const { seed, queue, at } = round;
  const card = queue[at];
  // Questions become due while the page is open: at midnight, or by an import in another tab.
  const startsRound = card === undefined && due.length > 0;
  useLayoutEffect(() => {
    if (startsRound) setRound(roundOf(due));
  }, [startsRound]);
  if (card === undefined)
    return (
      <Revealed label="Summary">
        <p class="prose">
          {at === 0 ? 'Nothing is due.' : 'That is all for now.'} {statusOf(learner, cards)}
        </p>
        <p class="buttons">
          <BackToMap />
          {cards.length > 0 && (
            <button type="button" onClick={() => setRound(roundOf(cards))}>
              Practise {counted(cards.length, 'question')} now
            </button>
          )}
        </p>
      </Revealed>
    );
  const answered = (isRight: boolean): void => {
    update((old) => recordAnswer(old, card.id, isRight, new Date()));
    // A missed question comes once more at the end of the round.
    const comesAgain = !isRight && queue.indexOf(card) === at && !toRepeat.includes(card.id);
    setMissed({ day: today, ids: comesAgain ? [...toRepeat, card.id] : toRepeat.filter((id) => id !== card.id) });
    if (comesAgain) setRound({ ...round, queue: [...queue, card] });
  };
  const next = (): void => setRound({ ...round, at: at + 1 });
  return (
    <Quiz key={at} card={card} seed={seed + at} position={`Question ${at + 1} of ${queue.length}`} onAnswer={answered} onNext={next} />
  );
}

const BackToMap = (): JSX.Element => (
  <a class="button primary" href={courseAddress()}>
    Back to the course
  </a>
);

interface Attempt {
  readonly seed: number;
  /** Whether each answer so far was right. */
  readonly answers: readonly boolean[];
}

export function MasteryPage({ learner }: Props): JSX.Element {
  const [attempt, setAttempt] = useTabState<Attempt>('mastery', () => ({ seed: newSeed(), answers: [] }));
  return (
    <main class="questions">
      <Title above={`One question on each topic · ${PASS_PERCENT}\u00a0% passes`} text="Mastery check" />
      <MasteryCheck key={attempt.seed} learner={learner} attempt={attempt} onChange={setAttempt} />
    </main>
  );
}

function MasteryCheck(props: Props & { readonly attempt: Attempt; readonly onChange: (attempt: Attempt) => void }): JSX.Element {
  const { learner, attempt, onChange } = props;
  const { seed, answers } = attempt;
  const queue = useMemo(() => masteryOrder(seed, entries), [seed]);
  const [at, setAt] = useState(answers.length);
  const resultOf = (all: readonly boolean[]) => ({ day: learner.today, right: all.filter(Boolean).length, asked: all.length });
  const asked = queue[at];
  if (asked !== undefined) {
    const answered = ({ id }: Card, isRight: boolean): void => {
      const all = [...answers, isRight];
      const mastery = all.length === queue.length ? resultOf(all) : null;
      onChange({ seed, answers: all });
      learner.update((old) => merge(recordAnswer(old, id, isRight, new Date()), { ...noProgress, mastery }));
    };
    const position = `Question ${at + 1} of ${queue.length}`;
    return (
      <Lazy key={at} load={() => masteryCard(seed, asked, at)}>
        {(card) => (
          <Quiz card={card} seed={seed} position={position} onAnswer={(isRight) => answered(card, isRight)} onNext={() => setAt(at + 1)} />
        )}
      </Lazy>
    );
  }
  const [result, missed] = [resultOf(answers), queue.filter((_, i) => answers[i] === false)];
  return (
    <Revealed label="Result">
      <p class="prose">
        <b>{hasPassed(result) ? 'Passed.' : 'Not yet.'}</b> You got {result.right} of {result.asked} right.{' '}
        {missed.length > 0 && 'What you missed is in tomorrow’s review, and on these pages:'}
      </p>
      {missed.map((entry) => (
        <a key={entry.id} class="next" href={courseAddress(entry.id)}>
          <span class="eyebrow">{entry.topic}</span> {entry.title}
        </a>
      ))}
      <p class="buttons">
        <BackToMap />
        <button type="button" onClick={() => onChange({ seed: seed + 1, answers: [] })}>
          Try other questions
        </button>
      </p>
    </Revealed>
  );
}
