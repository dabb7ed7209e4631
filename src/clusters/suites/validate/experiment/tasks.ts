/**
 * Coroutines that run in real time and in the simulator. A simulation is one synchronous call, so code that takes part
 * in it cannot await promises. A task is a generator instead: `yield*` takes the place of `await`.
 */

type Begin<T> = (resume: (value: T) => void, fail: (error: unknown) => void) => void;

export type Task<T = void> = Generator<Begin<unknown>, T, unknown>;

/** Suspends the task until `begin` calls one of its two callbacks. */
export function* wait<T = void>(begin: Begin<T>): Task<T> {
  return (yield begin as Begin<unknown>) as T;
}

/** Runs a task up to its first wait, and then whenever it is resumed. */
export function start<T>(task: Task<T>, done: (value: T) => void, failed: (error: unknown) => void): void {
  const advance = (step: () => IteratorResult<Begin<unknown>, T>): void => {
    let next: IteratorResult<Begin<unknown>, T>;
    try {
      next = step();
    } catch (error) {
      return failed(error);
    }
    if (next.done === true) done(next.value);
    else next.value(resume, fail);
  };
  const resume = (value: unknown): void => advance(() => task.next(value));
  const fail = (error: unknown): void => advance(() => task.throw(error));
  resume(undefined);
}

/** Runs the tasks concurrently. The first error is thrown at once. */
export function* all<T>(tasks: readonly Task<T>[]): Task<T[]> {
  const results: T[] = [];
  let open = tasks.length;
  if (open === 0) return results;
  return yield* wait<T[]>((resume, fail) => {
    let hasFailed = false;
    const failed = (error: unknown): void => {
      if (hasFailed) return;
      hasFailed = true;
      fail(error);
    };
    for (const [i, task] of tasks.entries()) {
      const done = (value: T): void => {
        results[i] = value;
        if (--open === 0) resume(results);
      };
      start(task, done, failed);
    }
  });
}

/** Tasks that run beside the one that started them. */
export class Background {
  #open = 0;
  #errors: unknown[] = [];
  #idle: (() => void) | null = null;

  add(task: Task<unknown>): void {
    this.#open++;
    const ended = (): void => {
      if (--this.#open === 0) this.#idle?.();
    };
    start(task, ended, (error) => {
      this.#errors.push(error);
      ended();
    });
  }

  /** Waits until all have ended, and throws the first of their errors. */
  *join(): Task {
    if (this.#open > 0) yield* wait((resume) => (this.#idle = resume));
    this.#idle = null;
    if (this.#errors.length > 0) throw this.#errors[0];
  }
}
