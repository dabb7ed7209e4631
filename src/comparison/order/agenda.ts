/** The tasks of a comparison that are waiting or running. A free worker takes the first task that may begin. */
import type { Work } from '../../experiments/index.ts';

export interface Task {
  /** Tasks are ordered by their stage, and within a stage by their place. */
  readonly stage: number;
  readonly place: number;
  /** It begins only when all earlier tasks have ended. */
  readonly waitsForTurn?: boolean;
  work(task: Task): Work<void>;
}

const precedes = (a: Task, b: Task): boolean => (a.stage - b.stage || a.place - b.place) < 0;

export class Agenda {
  /** In their order. */
  readonly #waiting: Task[] = [];
  readonly #running = new Set<Task>();

  get isEmpty(): boolean {
    return this.#waiting.length + this.#running.size === 0;
  }

  add(task: Task): void {
    this.#waiting.splice(this.#waiting.findLastIndex((other) => !precedes(task, other)) + 1, 0, task);
  }

  /** Whether all earlier tasks have ended. */
  isTurnOf(task: Task): boolean {
    return ![...this.#waiting.slice(0, 1), ...this.#running].some((other) => precedes(other, task));
  }

  /** Null if no task may begin now. The task counts as running until its work has ended. */
  take(): Work<void> | null {
    const index = this.#waiting.findIndex((task) => task.waitsForTurn !== true || this.isTurnOf(task));
    if (index < 0) return null;
    const [task] = this.#waiting.splice(index, 1) as [Task];
    this.#running.add(task);
    return this.#run(task);
  }

  *#run(task: Task): Work<void> {
    yield* task.work(task);
    this.#running.delete(task);
  }
}
