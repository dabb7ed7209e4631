/**
 * The probe at the end of a run: an operation that worked before must work again on each instance. Any answer but a server error
 * will do. It runs after `check`, and its operations are not part of the history.
 */

import type { InvariantViolation } from '../../../../base/core/index.ts';
import type { OperationResult } from '../../../definition/index.ts';
import { plainValue } from '../../../experiments/index.ts';
import { oneLine, statusOfCode } from '../../../wire/index.ts';
import { type Life, sleep } from '../../runtime/process/life.ts';
import { createViolation } from '../violations.ts';
import type { Ending } from './attempt.ts';

/** Outlasts a lease of 15 minutes, and the 924 seconds after which Linux gives up a connection to a silent peer. */
const LIMIT_MS = 1_000_000;
/** Each attempt may use up one dead connection of a pool, which commonly has ten. */
const LEAST_ATTEMPTS = 12;
const ATTEMPTS_IF_EXCUSED = 4;
const FIRST_PAUSE_MS = 250;
const LONGEST_PAUSE_MS = 60_000;
/** The seeds use the rounds up to this one, so a definition may have prepared data for no others. */
const USUAL_ROUNDS = 8;
const LONGEST_ANSWER = 200;
/** Followed by an excused operation that kept failing. */
export const EXCUSED_GOAL = 'probe gave up ';

/** Whether the code of a failed operation stands for a status from 500 on, a timeout or a lost connection. */
export const isServerFailure = (code: string | null): boolean =>
  (statusOfCode(code) ?? 0) >= 500 ||
  /^(LC_TIMEOUT|ECONN|EPIPE|ETIMEDOUT|UND_ERR|ERR_BAD_RESPONSE|ERR_HTTP2|TimeoutError)/.test(code ?? '');

export interface ProbeCall {
  readonly name: string;
  readonly url: string;
  readonly round: number;
  readonly id: number;
}

export interface Repetitions {
  /** The id of the latest call. */
  readonly lastId: number;
  /** The most connections that one fault has broken. */
  readonly mostHits: number;
}

export interface ProbeRequest {
  /** The names of all operations, in the order of the definition. */
  readonly operations: readonly string[];
  readonly history: readonly OperationResult[];
  readonly urls: readonly string[];
  readonly excused: readonly string[];
  /** Present if faults were repeated before the probe. */
  readonly repetitions?: Repetitions | undefined;
  /** Whether a call that has just ended so may have failed because a login of `prepare` has expired. */
  lacksLogin?(ending: Ending): boolean;
  call(call: ProbeCall): Promise<Ending>;
  reach(goal: string): void;
}

interface Target {
  readonly url: string;
  /** Absent if the run has left no usual round unused. */
  readonly unusedRound: number | undefined;
  /** The operations that have not worked on this instance yet, each with its latest failure. */
  readonly failing: Map<string, Ending | null>;
}

class Probe {
  readonly #request: ProbeRequest;
  /** The operations that worked, each with a round in which it did. */
  readonly #worked: ReadonlyMap<string, number>;
  readonly #targets: readonly Target[];
  #lastId: number;
  #lastRound: number;
  /** An operation that was still failing when its login expired, and how it failed. */
  #undecided: string | null = null;

  constructor(request: ProbeRequest) {
    const { operations, history, urls } = request;
    const lastSuccess = (name: string) => history.findLast((result) => result.ok && result.name === name) ?? [];
    const usualRounds = Array.from({ length: USUAL_ROUNDS }, (_, i) => i + 1);
    const unused = usualRounds.filter((round) => !history.some((result) => result.round === round));
    this.#request = request;
    this.#worked = new Map(operations.flatMap(lastSuccess).map(({ name, round }) => [name, round]));
    this.#targets = urls.map((url, i) => ({
      url,
      unusedRound: unused[i],
      failing: new Map([...this.#worked.keys()].map((name) => [name, null])),
    }));
    this.#lastId = request.repetitions?.lastId ?? Math.max(0, ...history.map(({ id }) => id));
    this.#lastRound = Math.max(USUAL_ROUNDS, ...history.map(({ round }) => round));
  }

  async run(life: Life): Promise<InvariantViolation | string | null> {
    const startUs = life.nowUs;
    for (let attempt = 1; ; attempt++) {
      for (const target of this.#targets) if (target.failing.size > 0) await this.#attempt(target, attempt);
      if (this.#undecided !== null) return this.#undecided;
      if (attempt === ATTEMPTS_IF_EXCUSED) this.#giveUpExcused();
      const target = this.#targets.find(({ failing }) => failing.size > 0);
      if (target === undefined) return null;
      const waitedMs = (life.nowUs - startUs) / 1000;
      if (attempt >= LEAST_ATTEMPTS && waitedMs >= LIMIT_MS) return violationOf(target, attempt, waitedMs, this.#request.repetitions);
      await sleep(life, Math.min(LONGEST_PAUSE_MS, FIRST_PAUSE_MS * 2 ** (attempt - 1)));
    }
  }

  /** Runs all operations, because a failing one may need another one first. Every second attempt has a round that is new to the service. */
  async #attempt({ url, unusedRound, failing }: Target, attempt: number): Promise<void> {
    const newRound = attempt % 2 === 0 ? ++this.#lastRound : undefined;
    for (const [name, workedRound] of this.#worked) {
      if (failing.size === 0) return;
      const ending = await this.#request.call({ name, url, round: newRound ?? unusedRound ?? workedRound, id: ++this.#lastId });
      const earlier = attempt > ATTEMPTS_IF_EXCUSED ? failing.get(name)?.error : undefined;
      if (earlier !== undefined && this.#request.lacksLogin?.(ending) === true)
        this.#undecided ??= `the operation ${name} kept failing with ${earlier} until a login of \`prepare\` expired`;
      if (!isServerFailure(ending.error)) failing.delete(name);
      else if (failing.has(name)) failing.set(name, ending);
    }
  }

  #giveUpExcused(): void {
    for (const { failing } of this.#targets)
      for (const name of this.#request.excused) if (failing.delete(name)) this.#request.reach(EXCUSED_GOAL + name);
  }
}

function violationOf({ url, failing }: Target, attempts: number, waitedMs: number, repetitions?: Repetitions): InvariantViolation {
  const [[name = '', ending] = []] = failing;
  const where = url === '' ? '' : ` on ${new URL(url).hostname}`;
  const others = failing.size === 1 ? '' : `. These fail too: ${[...failing.keys()].slice(1).join(', ')}`;
  const tried = `${attempts} attempts in the ${Math.round(waitedMs / 60_000)} minutes after the heal`;
  const body = plainValue(ending?.value) ?? '';
  const answer = body === '' ? '' : `\nIts last answer: ${oneLine(JSON.stringify(body), LONGEST_ANSWER)}`;
  const hits = repetitions?.mostHits ?? 0;
  const leak = hits < 2 ? '' : `\nFirst the same fault broke ${hits} more connections, one at a time. Does a pool never get them back?`;
  const text = `the operation ${name} worked before, but keeps failing${where} with ${ending?.error} (${tried})${others}${answer}${leak}`;
  return createViolation({ kind: 'broken', operation: name, text });
}

/** Resolves with null if all is well, which costs one call of each operation on each instance. A text says why it cannot decide. */
export const probe = (life: Life, request: ProbeRequest): Promise<InvariantViolation | string | null> => new Probe(request).run(life);
