/** The node of a setup: it runs processes one after another, on one disk. */
import { type Effects, type Input, InvariantViolation, type Node, type NodeId } from '../../../../base/core/index.ts';
import type { Printed } from '../../../../simulator/index.ts';
import { inspectAddonsOf } from '../../runtime/container/native-clients.ts';
import type { Addressed } from '../../runtime/network/kernel.ts';
import type { Segment } from '../../runtime/network/segment.ts';
import { type Life, outside } from '../../runtime/process/life.ts';
import { undoPatchesOfEarlierRun } from '../../runtime/process/patches.ts';
import { raiseAsUncaught } from '../../runtime/process/process.ts';
import { logOf } from '../failures/process-log.ts';
import { NodeOfProgram, type Program } from '../node-of-program.ts';
import type { Traffic } from './traffic.ts';
import type { Failure, SetupProcess, Work } from './work.ts';

const CLEAN_EXIT = 'it ended itself with code 0';
/** A command that leaves a connection open would never exit. It has ended when it has sent nothing for this long. */
const QUIET_US = 60_000_000;

export interface ChainOptions {
  readonly node: Omit<Program, 'env' | 'start' | 'listener' | 'ended'> & { readonly id: NodeId };
  readonly work: Work;
  readonly traffic: Traffic;
  /** Any addon that can open a connection is refused. */
  readonly inspectsAddons: boolean;
  /** Services run beside it, so the patches that they have made have to stay. */
  readonly hasNeighbours?: boolean;
  /** Called once, when the work has returned or thrown. */
  finished(failure: Failure | null): void;
}

export class ProcessChain implements Node<Segment, null, Printed> {
  readonly #options: ChainOptions;
  #node: NodeOfProgram | null = null;
  #life: Life | null = null;
  /** How the current process has ended. Undefined while it runs. */
  #outcome: Failure | null | undefined = null;
  #isFinished = false;

  constructor(options: ChainOptions) {
    this.#options = options;
  }

  /** The last lines that the current process has printed. */
  get log(): readonly string[] {
    return this.#life === null ? [] : logOf(this.#life);
  }

  step(input: Input<Segment, null>, out: Effects<Segment, null, Printed>): void {
    this.#node?.step(input, out);
    while (this.#outcome !== undefined && !this.#isFinished) {
      const next = this.#advance(this.#outcome);
      if (next === null) return;
      for (const { to, message } of this.killed()) out.send(to, message, 0);
      if (this.#node !== null && this.#options.hasNeighbours !== true) undoPatchesOfEarlierRun();
      this.#options.traffic.forgetRequests();
      this.#outcome = undefined;
      this.#node = next.endsBy === 'exit' ? this.#createCommand(next) : this.#createTask(next);
      this.#node.step({ kind: 'timer', timer: 0, now: input.now } as Input<Segment, null>, out);
    }
  }

  /** Ends the current process, and returns the resets of its connections. */
  killed(): readonly Addressed[] {
    return this.#node?.killed() ?? [];
  }

  #advance(outcome: Failure | null): SetupProcess | null {
    let failure: Failure | null;
    try {
      const next = outside(() => this.#options.work.next(outcome));
      if (next.done !== true) return next.value;
      failure = next.value;
    } catch (reason) {
      failure = { reason, log: [] };
    }
    this.#isFinished = true;
    this.#options.finished(failure);
    return null;
  }

  #adopt(life: Life): void {
    this.#life = life;
    if (this.#options.inspectsAddons) inspectAddonsOf(life);
  }

  /** Only the first end of a process counts. */
  #end(failure: { readonly reason: unknown } | null): void {
    if (this.#outcome === undefined) this.#outcome = failure && { reason: failure.reason, log: this.log };
  }

  #createTask({ env, start }: SetupProcess): NodeOfProgram {
    const failed = (reason: unknown): void => this.#end(reason instanceof Error && reason.message === CLEAN_EXIT ? null : { reason });
    return new NodeOfProgram({
      ...this.#options.node,
      env,
      listener: { failed, printed: () => undefined },
      start: (life) => {
        this.#adopt(life);
        start(life).then(() => this.#end(null), failed);
      },
    });
  }

  #createCommand({ env, start, onSilence }: SetupProcess): NodeOfProgram {
    const begin = (life: Life): void => {
      this.#adopt(life);
      let isLoaded = false;
      const exit = (): void => {
        const code = Number(process.exitCode ?? 0);
        if (code === 0 && !isLoaded) life.exits('it had nothing left to do, and its top-level await can never end', 13);
        else life.exits(`it exited with code ${code}`, code);
      };
      life.onIdle = exit;
      start(life).then(
        () => {
          isLoaded = true;
          void this.#options.traffic.quiet(life, QUIET_US, true).then(onSilence).then(exit);
        },
        (error: unknown) => {
          isLoaded = true;
          if (!life.hasExited && !raiseAsUncaught(life, error)) life.fails(error);
        },
      );
    };
    const ended = (): boolean => {
      const { exitCode, endedBy } = this.#life as Life;
      this.#end(exitCode === 0 ? null : { reason: endedBy });
      return true;
    };
    return new NodeOfProgram({ ...this.#options.node, env, start: begin, ended });
  }

  clone(): never {
    throw new InvariantViolation('host-contract', 'a running program cannot be copied');
  }

  encode(): void {}
}
