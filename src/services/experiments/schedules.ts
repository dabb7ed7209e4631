/** Forces an order on the calls of an experiment's group: serial, overlapping or together. */
import { SLOW_ROW_MS, SLOW_STATEMENT_MS } from '../database-changes/index.ts';
import type { Aim } from '../steps/index.ts';
import type {
  Answer,
  Hold,
  OperationCall,
  Outcome,
  OverlapSchedule,
  Schedule,
  SerialSchedule,
  SlowRows,
  TogetherSchedule,
} from './experiment.ts';
import type { GroupResult, Stage } from './stage.ts';
import type { StepEffect } from './step-control.ts';

/** A server closes an idle connection after five seconds, so a further request of a call cannot wait for longer. */
const LONGEST_GATE_MS = 3000;
/** A request may share a connection with postponed background work. */
const LONGEST_POSTPONEMENT_MS = 2000;
/** Two slow statements, and the second for which PostgreSQL waits before it looks for a deadlock. */
const SLOW_ROWS_MS = 2 * SLOW_STATEMENT_MS + 1000;

export class Group {
  hit: Outcome['hit'] = null;
  heldMs = 0;
  readonly #stage: Stage;
  readonly #calls: readonly OperationCall[];
  readonly #answers = new Set<Answer>();
  #wasBlocked = false;

  constructor(stage: Stage, calls: readonly OperationCall[]) {
    this.#stage = stage;
    this.#calls = calls;
  }

  async runInOrder(schedule: Schedule): Promise<GroupResult> {
    if (schedule.kind === 'serial') return this.run(schedule.hold?.forMs ?? 0, () => this.#serial(schedule));
    // The first call stays held while the other calls' background jobs finish, so its timeout includes that wait.
    const jobsMs = this.#stage.isRealTime ? this.#calls.slice(1).reduce((sum, { settleMs }) => sum + settleMs, 0) : 0;
    if (schedule.kind === 'overlap') return this.run(schedule.hold.forMs + jobsMs, () => this.#overlap(schedule));
    if (schedule.kind !== 'together') throw new Error(`no fault has the schedule ${JSON.stringify(schedule)}`);
    const { slowRows } = schedule;
    const areRowsSlow = slowRows !== undefined && (await this.#stage.contents.slowDownRows(slowRows.tables));
    const delayMs = slowRows === undefined ? 0 : 2 * slowRows.waitMs + SLOW_ROWS_MS;
    return this.run(delayMs, () => this.#together(schedule, areRowsSlow ? slowRows : undefined));
  }

  /** Begins all calls, lets `steer` send their requests, and finishes them. `steer` may delay a call by `delayMs`. */
  async run(delayMs: number, steer: () => Promise<void>): Promise<GroupResult> {
    // All calls read `state` before any has changed it, so they send the same first requests in every schedule.
    for (const call of this.#calls.toSorted((a, b) => a.id - b.id)) {
      this.#stage.begin(call, delayMs);
      await this.untilAtRest(call.id);
    }
    await steer();
    for (const { id } of this.#calls) await this.#finish(id);
    this.#stage.control.release();
    return { answers: [...this.#answers], hit: this.hit, heldMs: this.heldMs, wasBlocked: this.#wasBlocked };
  }

  /** Returns false if the time is up first. */
  async untilAtRest(id: number, limitMs?: number): Promise<boolean> {
    const caller = this.#stage.callerOf(id);
    const isAtRest = await this.#stage.until(() => caller.isAtRest, limitMs);
    if (caller.answer !== null) this.#answers.add(caller.answer);
    return isAtRest;
  }

  #finish(id: number, limitMs?: number): Promise<boolean> {
    const caller = this.#stage.callerOf(id);
    if (caller.answer === null) caller.allow();
    return this.untilAtRest(id, limitMs);
  }

  /** Aims at a step of the call, lets the call run, and returns when the step has come or no longer can. */
  async runUntilHit({ id, settleMs }: OperationCall, aim: Aim, effect: StepEffect): Promise<void> {
    const stage = this.#stage;
    const caller = stage.callerOf(id);
    stage.control.arm(aim, effect, (step) => {
      this.hit = { step, request: caller.sent };
      stage.changed();
    });
    caller.allow();
    await stage.until(() => this.hit !== null || caller.answer !== null);
    await stage.until(() => this.hit !== null, settleMs);
  }

  async #serial({ turns, hold, postponesBackground = false }: SerialSchedule): Promise<void> {
    const stage = this.#stage;
    stage.control.postponesBackground = postponesBackground;
    for (const { id, requests, loses, pauseMs = 0 } of turns) {
      const [caller, call] = [stage.callerOf(id), this.#calls.find((each) => each.id === id) as OperationCall];
      if (pauseMs > 0) await stage.sleep(pauseMs);
      if (caller.answer !== null && turns.some((turn) => turn.id === id && turn.loses !== undefined)) stage.begin(call, 0);
      if (hold?.id === id) {
        await this.runUntilHit(call, hold.aim, 'hold');
        await stage.sleep(hold.forMs);
        stage.control.release();
      } else if (caller.answer === null) caller.allow(requests, loses);
      if (await this.untilAtRest(id, postponesBackground ? LONGEST_POSTPONEMENT_MS : undefined)) continue;
      stage.control.release();
      await this.untilAtRest(id);
    }
    if (postponesBackground) await this.#releaseInTurn();
  }

  /** Postponed jobs that began together would race, so each gets some time alone. */
  async #releaseInTurn(): Promise<void> {
    const stage = this.#stage;
    const pauseMs = Math.ceil(LONGEST_POSTPONEMENT_MS / stage.control.heldCount);
    stage.control.postponesBackground = false;
    while (stage.control.heldCount > 1) {
      stage.control.releaseFirst();
      await stage.sleep(pauseMs);
    }
  }

  async #overlap({ hold, leadMs, holdsAgain }: OverlapSchedule): Promise<void> {
    const stage = this.#stage;
    const [held, ...others] = this.#calls as readonly [OperationCall, ...OperationCall[]];
    await this.runUntilHit(held, hold.aim, 'hold');
    if (this.hit === null) return stage.control.release();
    const startMs = stage.nowMs;
    stage.callerOf(held.id).allow(0);
    if (leadMs > 0) await stage.sleep(leadMs);
    for (const [i, { id, settleMs }] of others.entries()) {
      if (holdsAgain && i > 0) await this.#moveHold(hold);
      if (await this.#finish(id, (hold.forMs - leadMs) / others.length)) await stage.sleep(settleMs);
      else this.#wasBlocked = true;
    }
    this.heldMs = Math.ceil(stage.nowMs - startMs);
    stage.control.release();
    for (const { id } of others) await this.untilAtRest(id, LONGEST_GATE_MS / others.length);
  }

  /** Ends the hold, and holds the next step like it. */
  async #moveHold({ aim, forMs }: Hold): Promise<void> {
    const stage = this.#stage;
    let isHeld = false;
    stage.control.release();
    stage.control.arm({ ...aim, occurrence: 0 }, 'hold', () => {
      isHeld = true;
      stage.changed();
    });
    if (!(await stage.until(() => isHeld, forMs))) stage.control.release();
  }

  async #together({ offsetUs, leading }: TogetherSchedule, slowRows: SlowRows | undefined): Promise<void> {
    const stage = this.#stage;
    for (const [i, { id }] of this.#calls.entries()) {
      stage.callerOf(id).allow(leading[i]);
      await this.untilAtRest(id);
    }
    if (slowRows !== undefined) return this.#statementsTogether(slowRows, offsetUs);
    for (const { id } of this.#calls) {
      stage.callerOf(id).allow(1);
      if (offsetUs > 0) await stage.pause(offsetUs / 1000);
    }
    for (const { id } of this.#calls) await this.untilAtRest(id);
  }

  /** Lets the call send one request, and holds it before a statement. Returns null if that does not come in time. */
  async #holdBefore(id: number, aim: Aim, waitMs: number): Promise<Outcome['hit']> {
    const stage = this.#stage;
    const caller = stage.callerOf(id);
    let hit: Outcome['hit'] = null;
    stage.control.arm(aim, 'hold', (step) => {
      hit = { step, request: caller.sent };
      stage.changed();
    });
    caller.allow(1);
    await stage.until(() => hit !== null, waitMs);
    return hit;
  }

  /** Stops the first held statement after that many rows, until the second has ended or waits for a lock. */
  async #interleaveRows(rows: number): Promise<void> {
    const stage = this.#stage;
    // The limit of `until` counts only time in which no statement is at work. `endMs` is for a statement that sleeps or polls.
    const untilBlocked = (endMs = stage.nowMs + SLOW_ROWS_MS): Promise<boolean> => stage.until(() => stage.nowMs > endMs, SLOW_ROW_MS);
    await stage.contents.stopAfterRows(rows);
    try {
      stage.control.releaseFirst();
      await untilBlocked();
      stage.control.release();
      await untilBlocked();
    } finally {
      await stage.contents.stopAfterRows(null);
    }
  }

  async #statementsTogether({ aims, waitMs }: SlowRows, offsetUs: number): Promise<void> {
    const stage = this.#stage;
    const hits: Outcome['hit'][] = [];
    for (const [i, { id }] of this.#calls.entries()) hits.push(await this.#holdBefore(id, aims[i] as Aim, waitMs));
    this.hit = hits[0] ?? null;
    this.#wasBlocked = hits.includes(null);
    if (stage.isRealTime) await this.#interleaveRows(1 + Math.floor(offsetUs / 1000 / SLOW_ROW_MS));
    else {
      stage.control.releaseFirst();
      if (offsetUs > 0) await stage.pause(offsetUs / 1000);
      stage.control.release();
    }
    for (const { id } of this.#calls) await this.untilAtRest(id);
    if (hits.some((hit) => hit?.step.isBackground === true)) await stage.sleep(SLOW_ROWS_MS);
  }
}
