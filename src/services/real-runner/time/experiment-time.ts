/**
 * Skips time within each experiment, and then sets the date back, so that the starting state does not age.
 *
 * A process may remember the later date: a scheduler then goes quiet, and a Snowflake id generator refuses to work. So the services
 * are restarted after a long skip. After a short skip, the first serial run of each operation is repeated at once. If the repeat shows
 * that a process remembers the date, the date stays ahead from then on, until the skips add up to a long skip.
 */
import { groupBy } from '../../../base/core/index.ts';
import type { Experiment, Outcome } from '../../experiments/index.ts';
import { hasEffect } from '../../steps/index.ts';
import type { Session } from '../run/session.ts';

/** The services are restarted if the date ran further ahead than this. */
const LONGEST_KEPT_LEAD_MS = 100_000;
/** If time turns out not to be skippable, waits up to this long still finish in real time, such as for a cleanup job. */
const LONGEST_REAL_WAIT_MS = 120_000;
const SECOND_US = 1e6;
/** A statement that ran in fewer distinct seconds than this may come from startup jobs instead of a poll. */
const FEWEST_RUNS_OF_POLL = 4;

/** Returns the statuses and writes of a run. For a run without operations, returns the polls that ran regularly from the start. */
function summarizeBehavior({ answers, steps }: Outcome): readonly string[] {
  if (answers.length > 0)
    return [...answers.map(({ status }) => `status ${status}`), ...steps.filter(hasEffect).map((step) => step.signature)];
  return [...groupBy(steps, ({ node, signature }) => `${node} ${signature}`)].flatMap(([poll, all]) => {
    const [firstUs = 0, lastUs = 0] = [all[0]?.atUs, all.at(-1)?.atUs];
    const periodUs = (lastUs - firstUs) / (all.length - 1);
    if (lastUs - firstUs <= SECOND_US || firstUs >= 1.5 * periodUs + SECOND_US) return [];
    // Startup jobs with random delays may share a statement. Unlike a slow poll, they have a different interval after each start.
    const isRare = new Set(all.map(({ atUs }) => Math.floor(atUs / SECOND_US))).size < FEWEST_RUNS_OF_POLL;
    return isRare ? `${poll} every ${Math.round(periodUs / SECOND_US)} s` : poll;
  });
}

export class ExperimentTime {
  /** True if the services break when the date is set back. All sessions of a search share this flag. */
  remembersDate = false;
  readonly #session: Session;
  readonly #checkedOperations = new Set<string>();
  /** In the latest experiment, a service has taken a step while the date was ahead. */
  #hasWorkedAhead = false;

  constructor(session: Session) {
    this.#session = session;
  }

  /** Runs an experiment with time skipping. If a wait was cut off, the outcome says that the target step was never reached. */
  async run(carryOut: () => Promise<Outcome>): Promise<{ readonly outcome: Outcome; readonly needsRestart: boolean }> {
    const { waiting, deployment, program } = this.#session;
    const [{ clock, tap }, { cutOffCount }] = [deployment, waiting];
    waiting.skipsTime = true;
    waiting.longestRealMs = LONGEST_REAL_WAIT_MS + 4 * (program.settleMs ?? 0);
    this.#hasWorkedAhead = false;
    tap.onStep = (step) => {
      this.#hasWorkedAhead ||= clock.dateLeadMs > 0 && (hasEffect(step) || tap.routine.isLearning);
    };
    try {
      const outcome = await carryOut();
      const needsRestart = clock.dateLeadMs > LONGEST_KEPT_LEAD_MS;
      return { outcome: waiting.cutOffCount > cutOffCount ? { ...outcome, hit: null } : outcome, needsRestart };
    } finally {
      [waiting.skipsTime, waiting.longestRealMs] = [false, Number.POSITIVE_INFINITY];
      if (clock.dateLeadMs > (this.remembersDate ? LONGEST_KEPT_LEAD_MS : 0)) await this.#setDateBack();
    }
  }

  /**
   * Waits until the workers have run the jobs of a starting state. The state must not contain future timestamps, so if a service wrote
   * while its date was ahead, this method also waits until the date reaches that write again.
   */
  async drain(): Promise<void> {
    const { waiting, deployment } = this.#session;
    const { clock, tap } = deployment;
    let latestWriteMs = 0;
    tap.onStep = (step) => {
      if (hasEffect(step) && clock.dateLeadMs > 0) latestWriteMs = clock.dateMs;
    };
    waiting.skipsTime = true;
    try {
      await waiting.drain();
    } finally {
      waiting.skipsTime = false;
      if (clock.dateLeadMs > 0 && !this.remembersDate) await this.#setDateBack();
    }
    if (latestWriteMs > clock.dateMs) await waiting.sleep(latestWriteMs - clock.dateMs);
  }

  /** Also ends blocking commands such as BRPOP. A worker would otherwise time out while the server still waits for the later date. */
  async #setDateBack(): Promise<void> {
    const { clock, servers, tap } = this.#session.deployment;
    await clock.setDateBack();
    const expiring = [...tap.routine.learnt.polls.values()].filter(({ step }) => step.kind === 'job' && step.isEmpty);
    const verbs = new Set(expiring.flatMap(({ step }) => step.verb ?? []));
    if (verbs.size > 0 && !this.#session.signal.aborted) for (const server of servers.values()) await server.endBlocking?.(verbs);
  }

  /**
   * Call after `run`. Returns true on detecting that the services break when the date is set back. `repeat` runs the experiment again, on
   * new processes if `restarts` is true. A difference that remains after a restart is blamed on an infrequent timer, not on the date.
   */
  async checkDate(experiment: Experiment, first: Outcome, repeat: (restarts: boolean) => Promise<Outcome>): Promise<boolean> {
    const { calls, schedule, patch } = experiment;
    const operation = calls[0]?.operation ?? '';
    const isPlain = schedule.kind === 'serial' && calls.length <= 1 && patch === undefined && first.durationMs < LONGEST_KEPT_LEAD_MS;
    if (!isPlain || !this.#hasWorkedAhead || this.remembersDate || this.#checkedOperations.has(operation)) return false;
    this.#checkedOperations.add(operation);
    const again = new Set(summarizeBehavior(await repeat(false)));
    const lost = summarizeBehavior(first).filter((trait) => !again.has(trait));
    if (lost.length === 0) return false;
    const restarted = await repeat(true);
    this.remembersDate ||= summarizeBehavior(restarted).some((trait) => lost.includes(trait));
    return this.remembersDate;
  }
}
