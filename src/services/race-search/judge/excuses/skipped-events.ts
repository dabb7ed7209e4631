/** A handler may skip an event that arrives after a newer event. History rows and notifications then differ from the in-order run. */
import { type Difference, keeping, type Line } from '../../effects/difference.ts';
import type { Fact } from '../../effects/facts.ts';
import type { Excuses } from '../../terms/excuse-table.ts';

/** `ofOlder` are the effects of the older event alone. A surplus row or call is never excused. */
export function withoutSkippedEvent(difference: Difference, ofOlder: readonly Fact[], excuses: Excuses): Difference {
  const isSkipped = ({ fact: { kind, title } }: Line): boolean => {
    const isAlike = (fact: Fact): boolean => fact.kind === kind && fact.title === title;
    const [count = 0, usual = 0] = [difference.actual, difference.expected].map(
      (lines) => lines.filter(({ fact }) => isAlike(fact)).length,
    );
    const isHistory = count < usual || (count === usual && usual > 1);
    return (kind === 'inserted' || kind === 'called') && ofOlder.some(isAlike) && isHistory && excuses.allows('skipped-event');
  };
  return keeping(difference, (line) => !isSkipped(line));
}
