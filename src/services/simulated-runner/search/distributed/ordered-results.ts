/** Hands the tasks of one kind to the workers, and returns their results in order, whenever they arrive. */
import type { QueuedSearch, TaskAnswer } from '../../../../clusters/suites/index.ts';
import { nameOfTask, readTask, type Task } from './description.ts';
import { openResult } from './results.ts';
import type { Shape } from './shapes.ts';

export type Workers = Pick<QueuedSearch, 'id' | 'describe' | 'obstacle' | 'joined' | 'hasRoom' | 'add' | 'exchange'>;

/** What both kinds of task need of their search. */
export interface Dispatch {
  readonly workers: Workers;
  readonly key: Buffer;
  /** Called while a result is awaited. False stops the search. */
  goesOn(): boolean;
  /** Says why the search is no pass. */
  addGap(reason: string): void;
  onNotice(text: string): void;
}

export interface TaskRange {
  readonly kind: Task['kind'];
  readonly shape: Shape;
  readonly first: number;
  /** The first number that is no task. */
  readonly end: number;
  isNeeded?(number: number): boolean;
}

export interface Answered<T> {
  readonly worker: string;
  /** Null if there is none, as after an error. The asking machine then does the task itself, unless it `isAbandoned`. */
  readonly result: T | null;
  /** The task hangs or kills. */
  readonly isAbandoned: boolean;
  /** Why there is no result. */
  readonly reason: string;
}

/** Bounds the results in memory while one task is late. */
const MOST_AHEAD = 2000;

export class OrderedResults<T> {
  readonly #dispatch: Dispatch;
  readonly #range: TaskRange;
  readonly #arrived = new Map<number, Answered<T>>();
  #next: number;

  constructor(dispatch: Dispatch, range: TaskRange) {
    this.#dispatch = dispatch;
    this.#range = range;
    this.#next = range.first;
  }

  /** The answers that have arrived before their turn, in order. */
  get early(): readonly (readonly [number, Answered<T>])[] {
    return [...this.#arrived].sort(([a], [b]) => a - b);
  }

  /** Fills the queue with the tasks from `number` on, and takes the answers that are there. */
  async exchange(number: number): Promise<void> {
    const { workers } = this.#dispatch;
    const { kind, end, isNeeded } = this.#range;
    // Open tasks of the other kind must not keep this task out.
    for (; this.#next < Math.min(end, number + MOST_AHEAD) && (workers.hasRoom || this.#next <= number); this.#next++)
      if (isNeeded?.(this.#next) !== false) workers.add(nameOfTask({ kind, number: this.#next }));
    await workers.exchange((answer) => this.#note(answer));
  }

  /** Null if the search was stopped first. */
  async take(number: number): Promise<Answered<T> | null> {
    while (!this.#arrived.has(number)) {
      await this.exchange(number);
      if (!this.#arrived.has(number) && !this.#dispatch.goesOn()) return null;
    }
    const answered = this.#arrived.get(number) as Answered<T>;
    this.#arrived.delete(number);
    if (answered.result === null && !answered.isAbandoned)
      this.#dispatch.onNotice(`${this.#range.kind} ${number} runs here, because it failed on ${answered.worker}: ${answered.reason}`);
    return answered;
  }

  #note({ kind, task: name, worker, reason, content }: TaskAnswer): void {
    const task = readTask(name);
    if (task?.kind !== this.#range.kind) return;
    const result = kind === 'result' ? openResult<T>(this.#dispatch.key, name, content, this.#range.shape) : null;
    this.#arrived.set(task.number, { worker, result, isAbandoned: kind === 'abandoned', reason: reason || 'its result cannot be read' });
  }
}
