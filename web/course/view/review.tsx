/** The two pages of questions: the review of what is due, and the mastery check. */
import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { Random } from '../../../src/core/index.ts';
import { counted } from '../../shared/format.ts';
import { Lazy } from '../../shared/lazy.tsx';
import { entries } from '../contents.ts';
import { relativeDay } from '../model/calendar.ts';
import { type Card, cardsOf, type Entry } from '../model/entry.ts';
import { drawMasteryCheck, hasPassed, PASS_PERCENT } from '../model/mastery.ts';
import { merge, noProgress } from '../model/progress.ts';
import { listed } from '../model/prose.ts';
import { shuffled } from '../model/question.ts';
import { isDue, isLearned, REVIEW_DAYS, recordAnswer } from '../model/schedule.ts';
import { courseAddress, Revealed, Title } from './parts.tsx';
import { Quiz } from './quiz.tsx';
import type { Learner } from './use-progress.ts';

interface Props {
  readonly learner: Learner;
}

const newSeed = (): number => Date.now();

const loadCards = async (wanted: readonly Entry[]): Promise<readonly Card[]> => (await Promise.all(wanted.map(cardsOf))).flat();

const belongsTo = (cardId: string, { id }: Entry): boolean => cardId.startsWith(`${id}/`);

export function reviewStatus({ progress, today }: Learner): string {
  const cards = [...progress.cards].filter(([id]) => entries.some((entry) => belongsTo(id, entry))).map(([, card]) => card);
  if (cards.length === 0) return 'Finish a lesson, and its questions come back tomorrow.';
  const due = cards.filter((card) => isDue(card, today)).length;
  if (due > 0) return `${counted(due, 'question is', 'questions are')} due.`;
  const [next] = cards.flatMap((card) => (isLearned(card) ? [] : [card.due])).sort();
  return next === undefined ? `You have learned all ${cards.length} questions so far.` : `The next review is ${relativeDay(next, today)}.`;
}

export function ReviewPage({ learner }: Props): JSX.Element {
  const started = entries.filter((entry) => [...learner.progress.cards.keys()].some((id) => belongsTo(id, entry)));
  return (
    <main class="questions">
      <Title above={`On days ${listed(REVIEW_DAYS.map(String))}`} text="Review" />
      <Lazy load={() => loadCards(started)}>{(cards) => <Review learner={learner} cards={cards} />}</Lazy>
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
  const [round, setRound] = useState(() => roundOf(cards.filter(isCardDue)));
  const { seed, queue, at } = round;
  const card = queue[at];
  if (card === undefined)
    return (
      <Revealed label="Summary">
        <p class="prose">
          {at === 0 ? 'Nothing is due.' : 'That is all for now.'} {reviewStatus(learner)}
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
    if (!isRight && queue.indexOf(card) === at) setRound({ ...round, queue: [...queue, card] });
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

export function MasteryPage({ learner }: Props): JSX.Element {
  const [seed, setSeed] = useState(newSeed);
  return (
    <main class="questions">
      <Title above={`One question on each topic · ${PASS_PERCENT}\u00a0% passes`} text="Mastery check" />
      <Lazy load={() => loadCards(entries)}>
        {(cards) => <MasteryCheck key={seed} learner={learner} cards={cards} seed={seed} onAgain={() => setSeed(seed + 1)} />}
      </Lazy>
    </main>
  );
}

function MasteryCheck(
  props: Props & { readonly cards: readonly Card[]; readonly seed: number; readonly onAgain: () => void },
): JSX.Element {
  const { learner, cards, seed, onAgain } = props;
  const [queue] = useState(() => drawMasteryCheck(new Random(seed, 'mastery'), cards));
  const [at, setAt] = useState(0);
  const [missed, setMissed] = useState<readonly Card[]>([]);
  const resultWith = (misses: readonly Card[]) => ({ day: learner.today, right: queue.length - misses.length, asked: queue.length });
  const card = queue[at];
  if (card !== undefined) {
    const answered = (isRight: boolean): void => {
      const misses = isRight ? missed : [...missed, card];
      const mastery = at === queue.length - 1 ? resultWith(misses) : null;
      setMissed(misses);
      learner.update((old) => merge(recordAnswer(old, card.id, isRight, new Date()), { ...noProgress, mastery }));
    };
    return (
      <Quiz
        key={at}
        card={card}
        seed={seed}
        position={`Question ${at + 1} of ${queue.length}`}
        onAnswer={answered}
        onNext={() => setAt(at + 1)}
      />
    );
  }
  const result = resultWith(missed);
  return (
    <Revealed label="Result">
      <p class="prose">
        <b>{hasPassed(result) ? 'Passed.' : 'Not yet.'}</b> You got {result.right} of {result.asked} right.{' '}
        {missed.length > 0 && 'What you missed is in tomorrow’s review, and on these pages:'}
      </p>
      {missed.map(({ entry }) => (
        <a key={entry.id} class="next" href={courseAddress(entry.id)}>
          <span class="eyebrow">{entry.topic}</span> {entry.title}
        </a>
      ))}
      <p class="buttons">
        <BackToMap />
        <button type="button" onClick={onAgain}>
          Try other questions
        </button>
      </p>
    </Revealed>
  );
}
