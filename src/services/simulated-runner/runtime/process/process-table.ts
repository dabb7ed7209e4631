/**
 * The processes and threads of one node. The main process is the one that the node starts, and the others end with it, as in a
 * container. All share the node's host, disk and clock. Their events run one at a time, in the order of their times.
 */
import { refuseFatalDenial } from '../container/denials.ts';
import { Life, perLife, refuse } from './life.ts';
import { raiseAsUncaught } from './process.ts';

/** The most child processes and threads that a node has at once. Each has its own instances of all modules. */
export const MOST_CHILDREN = 64;
/** The exit code of Node.js for a top-level await that can never end. */
export const UNSETTLED_AWAIT = 13;

export interface ChildOptions {
  /** What reports call it, such as `worker`. The name of the node and a number are added: `n1/worker-2`. */
  readonly label: string;
  readonly env: { readonly [name: string]: string };
  /** A thread has the process id of its parent, and ends with it. */
  readonly isThread: boolean;
  /** The time until its first code runs. */
  readonly startUs: number;
  /** Runs within the child. Resolves when its entry has run to the end; a rejection is an uncaught error. */
  begin(child: Life): Promise<unknown>;
  /** The child has ended, and its handles are released. No process runs: use `post` to tell the parent. */
  ended(child: Life): void;
}

export interface TableListener {
  /** Before the child runs any code. */
  started?(child: Life, parent: Life): void;
  ended?(child: Life): void;
}

interface Child {
  readonly options: ChildOptions;
  hasBegun: boolean;
  isLoaded: boolean;
}

export class ProcessTable {
  readonly main: Life;
  readonly listeners: TableListener[] = [];
  readonly #children = new Map<Life, Child>();
  readonly #counts = new Map<string, number>();
  #lastPid: number;

  constructor(main: Life) {
    this.main = main;
    this.#lastPid = main.pid;
  }

  /** The child processes and threads that have not ended, oldest first. */
  get children(): readonly Life[] {
    return [...this.#children.keys()].filter(({ ended }) => ended === null);
  }

  get hasChildren(): boolean {
    return this.#children.size > 0;
  }

  /** A child was started, and none of its code has run yet. */
  get hasUnbegunChild(): boolean {
    return [...this.#children.values()].some(({ hasBegun }) => !hasBegun);
  }

  /** Whether the node has ever started a child of that name, such as `worker-2`. */
  hasStarted(name: string): boolean {
    const [, label = '', number] = /^(.*)-([1-9]\d*)$/.exec(name) ?? [];
    return Number(number) <= (this.#counts.get(label) ?? 0);
  }

  start(parent: Life, options: ChildOptions): Life {
    const { label, env, isThread, startUs } = options;
    if (this.children.length >= MOST_CHILDREN)
      throw refuse(parent.name, `more than ${MOST_CHILDREN} child processes and threads on one node`, 'give its pool a smaller size');
    const number = (this.#counts.get(label) ?? 0) + 1;
    this.#counts.set(label, number);
    const life = new Life(`${this.main.name}/${label}-${number}`, env, parent.random.u32(), parent.nowUs);
    life.descendFrom(parent, isThread ? null : ++this.#lastPid);
    const child: Child = { options, hasBegun: false, isLoaded: false };
    this.#children.set(life, child);
    for (const listener of this.listeners) listener.started?.(life, parent);
    // `process.exit` only throws here, so the code of a parent may run on after its end.
    if (parent.hasExited) life.kill('SIGKILL');
    life.post(startUs, () => this.#begin(life, child));
    return life;
  }

  #begin(life: Life, child: Child): void {
    child.hasBegun = true;
    const loaded = (): void => {
      child.isLoaded = true;
    };
    child.options.begin(life).then(loaded, (error: unknown) => {
      loaded();
      if (life.hasExited || raiseAsUncaught(life, error)) return;
      refuseFatalDenial(life, error);
      life.fails(error);
    });
  }

  /** Runs what is due in all processes, and returns when the next event is. */
  runDue(): number {
    const { main } = this;
    for (;;) {
      if (main.ended !== null) return Number.POSITIVE_INFINITY;
      let next = main;
      for (const life of this.#children.keys()) {
        life.nowUs = main.nowUs;
        if (life.ended !== null) this.#reap(life);
      }
      for (const life of this.#children.keys()) if (!life.process.isStopped && life.dueUs < next.dueUs) next = life;
      if (next.dueUs <= main.nowUs) next.runNext();
      else if (![...this.#children].some(([life, child]) => this.#endIfIdle(life, child))) return next.dueUs;
    }
  }

  /** The node's clock has moved on. */
  advance(): void {
    for (const life of this.#children.keys()) life.nowUs = this.main.nowUs;
  }

  /** Returns false if the child has something left to wait for. */
  #endIfIdle(life: Life, { isLoaded }: Child): boolean {
    if (life.ended !== null) return true;
    if (life.process.isStopped || life.hasWork) return false;
    life.run(() => process.emit('beforeExit', Number(process.exitCode ?? 0)));
    if (life.ended === null && !life.hasWork)
      life.run(() => life.exits('it had nothing left to do', Number(process.exitCode ?? (isLoaded ? 0 : UNSETTLED_AWAIT))));
    return true;
  }

  #reap(life: Life): void {
    const child = this.#children.get(life);
    if (child === undefined) return;
    this.#children.delete(life);
    for (const thread of this.#children.keys())
      if (thread.isThread && thread.parent === life) {
        thread.kill('SIGKILL');
        this.#reap(thread);
      }
    for (const handle of [...life.handles]) handle.release();
    life.handles.clear();
    child.options.ended(life);
    for (const listener of this.listeners) listener.ended?.(life);
  }
}

const tables = perLife((main) => new ProcessTable(main));

export const processTableOf = (life: Life): ProcessTable => tables(life.root);

/** Starts a process or a thread on the node of `parent`. End it with `Life.kill`. Throws LC_NOT_SIMULATED above the limit. */
export const startChild = (parent: Life, options: ChildOptions): Life => processTableOf(parent).start(parent, options);
