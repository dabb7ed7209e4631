/** What a plan is asked for, beside what it can do. */
import type { Waiting } from './latency.ts';
import type { Domain, Needs, Plan } from './plan.ts';
import { fatal, losingWrites, mayLoseWrites } from './survival.ts';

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

export const msInWords = (value: number): string => `${value < 10 ? value.toFixed(1) : Math.round(value)} ms`;

function withinMs(need: 'writeMs' | 'readMs', limit: number, clients: readonly Waiting[]): JudgedNeed {
  const timeOf = ({ median }: Waiting): number => (need === 'writeMs' ? median.write : (median.newestRead ?? Number.POSITIVE_INFINITY));
  const slowest = clients.reduce((a, b) => (timeOf(b) > timeOf(a) ? b : a));
  const what = need === 'writeMs' ? 'writes' : 'reads of the newest value';
  const time = timeOf(slowest);
  const is =
    time === Number.POSITIVE_INFINITY ? 'no read is sure to have the newest value' : `from ${slowest.region} they take ${msInWords(time)}`;
  return { need, wanted: `${what} within ${msInWords(limit)}`, is, met: time <= limit, missedBy: Math.max(0, time - limit) };
}

function survival(plan: Plan, domain: Domain): JudgedNeed {
  const stopping = fatal(plan, domain).map((loss) => loss.name);
  const losing = mayLoseWrites(plan) ? [] : losingWrites(plan, domain).filter((name) => !stopping.includes(name));
  const without = (names: readonly string[], what: string): string[] =>
    names.length === 0 ? [] : [`without ${names.join(', or without ')} ${what}`];
  const reasons = [...without(stopping, 'it stops'), ...without(losing, 'acknowledged writes can be lost')];
  return {
    need: 'survives',
    wanted: `survives the loss of any one ${domain}`,
    is: reasons.join('; ') || 'it does',
    met: reasons.length === 0,
    missedBy: stopping.length + losing.length,
  };
}

/** `availability` is the share of the time in which writes succeed, in percent; it is worked out only where it is asked for. */
export function judgeNeeds(plan: Plan, clients: readonly Waiting[], availability: () => number): JudgedNeed[] {
  const { writeMs, readMs, survives, availability: wanted } = plan.needs;
  const judged: JudgedNeed[] = [];
  if (writeMs !== undefined) judged.push(withinMs('writeMs', writeMs, clients));
  if (readMs !== undefined) judged.push(withinMs('readMs', readMs, clients));
  if (survives !== undefined) judged.push(survival(plan, survives));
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
