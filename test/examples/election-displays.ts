/** For tests: ways in which an election can show its term and its leader. None of them changes whether it is safe. */
import { type ElectionSolution, type Exercise, electionExercise } from '../../src/protocols/exercises/index.ts';

type Status = { term: number; leader: number | null };
type Show = (actual: Status, shown: Status, id: number, isTimeout: boolean) => Status;

const shows = {
  'as it is': ({ term, leader }) => ({ term, leader }),
  'from -1 up': ({ term, leader }) => ({ term: term - 1, leader }),
  'far below 0': ({ term, leader }) => ({ term: term - 1000, leader }),
  'in tenths': ({ term, leader }) => ({ term: term / 10, leader }),
  'only once it is won': ({ term, leader }, shown) => ({ term: leader === null ? shown.term : term, leader }),
  'once it is won, and leads after a wait': ({ term, leader }, shown, id, isTimeout) => ({
    term: leader === null ? shown.term : term,
    leader: leader === id && !isTimeout && (shown.leader !== id || shown.term !== term) ? null : leader,
  }),
} satisfies Record<string, Show>;

export type Display = keyof typeof shows;
export const displays = Object.keys(shows) as Display[];

export function displayedElection<State extends Status, Message, Saved>(
  solution: ElectionSolution<State, Message, Saved>,
  display: Display,
): Exercise {
  const show: Show = shows[display];
  return electionExercise<Status & { actual: State }, Message, Saved>({
    start(node, saved) {
      const actual = solution.start(node, saved);
      return { actual, ...show(actual, { term: 0, leader: null }, node.id, false) };
    },
    onTimeout(node, state) {
      solution.onTimeout(node, state.actual);
      Object.assign(state, show(state.actual, state, node.id, true));
    },
    onMessage(node, state, from, message) {
      solution.onMessage(node, state.actual, from, message);
      Object.assign(state, show(state.actual, state, node.id, false));
    },
  });
}
