/** What a plan is asked for, beside what it can do. */
import type { Waiting } from './latency.ts';
import type { Needs, Plan } from './plan.ts';
import { fatal } from './survival.ts';

export interface JudgedNeed {
  readonly need: keyof Needs;
  /** The need in words: `writes in 250 ms`. */
  readonly wanted: string;
  /** What the plan gives instead, in words. */
  readonly is: string;
  readonly met: boolean;
  /** How far the plan is from it, in the unit of the need; 0: it is met. */
  readonly missedBy: number;
}

const ms = (value: number): string => `${value < 10 ? value.toFixed(1) : Math.round(value)} ms`;

function withinMs(need: 'writeMs' | 'readMs', limit: number, clients: readonly Waiting[]): JudgedNeed {
  const timeOf = ({ median }: Waiting): number => (need === 'writeMs' ? median.write : (median.newestRead ?? Number.POSITIVE_INFINITY));
  const slowest = clients.reduce((a, b) => (timeOf(b) > timeOf(a) ? b : a));
  const what = need === 'writeMs' ? 'writes' : 'reads of the newest value';
  const time = timeOf(slowest);
  const is =
    time === Number.POSITIVE_INFINITY ? 'no read is sure to have the newest value' : `from ${slowest.region} they take ${ms(time)}`;
  return { need, wanted: `${what} within ${ms(limit)}`, is, met: time <= limit, missedBy: Math.max(0, time - limit) };
}

/** `availability` is the share of the time in which writes succeed, in percent; it is worked out only where it is asked for. */
export function judgeNeeds(plan: Plan, clients: readonly Waiting[], availability: () => number): JudgedNeed[] {
  const { writeMs, readMs, survives, availability: wanted } = plan.needs;
  const judged: JudgedNeed[] = [];
  if (writeMs !== undefined) judged.push(withinMs('writeMs', writeMs, clients));
  if (readMs !== undefined) judged.push(withinMs('readMs', readMs, clients));
  if (survives !== undefined) {
    const names = fatal(plan, survives).map((loss) => loss.name);
    const is = names.length === 0 ? 'it does' : `without ${names.join(', or without ')} it stops`;
    judged.push({
      need: 'survives',
      wanted: `survives the loss of any one ${survives}`,
      is,
      met: names.length === 0,
      missedBy: names.length,
    });
  }
  if (wanted !== undefined) {
    const is = availability();
    judged.push({
      need: 'availability',
      wanted: `writes succeed ${wanted} % of the time`,
      is: `${is.toFixed(4)} %`,
      met: is >= wanted,
      missedBy: Math.max(0, wanted - is),
    });
  }
  return judged;
}
