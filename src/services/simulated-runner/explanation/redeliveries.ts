/** Finds the requests that were delivered again, and names their originals. */
import type { Actor } from './traffic.ts';

const MOST_NAMED = 3;

const textOf = ({ request }: Actor): string | undefined => request?.whole ?? request?.text;

/** A repetition may overtake its original, and the original may never have arrived. */
function originalOf(repetition: Actor, requests: readonly Actor[]): Actor | undefined {
  const same = requests.filter((actor) => actor.isRepetition !== true && textOf(actor) === textOf(repetition));
  return same.findLast(({ startUs }) => startUs <= repetition.startUs) ?? same[0];
}

const repetitionsIn = (requests: readonly Actor[]): readonly Actor[] => requests.filter(({ isRepetition }) => isRepetition === true);

/** The repetitions among `requests`, and their originals. */
export const withOriginals = (requests: readonly Actor[]): ReadonlySet<Actor> =>
  new Set(repetitionsIn(requests).flatMap((repetition) => [repetition, originalOf(repetition, requests) ?? repetition]));

/** Empty if none of the actors that are shown is a repetition. */
export function redeliveriesInWords(shown: readonly Actor[], label: (actor: Actor) => string): string {
  const repetitions = repetitionsIn(shown);
  const clauses = repetitions.slice(0, MOST_NAMED).map((repetition) => {
    const original = originalOf(repetition, shown);
    return `${label(repetition)} is ${original === undefined ? 'an earlier request' : label(original)} delivered again`;
  });
  const more = repetitions.length > MOST_NAMED ? `, and ${repetitions.length - MOST_NAMED} more requests are repeated` : '';
  return clauses.length === 0 ? '' : `The redelivery: ${clauses.join(', ')}${more}.`;
}
