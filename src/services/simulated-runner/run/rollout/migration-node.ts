/** Runs migrations during a run, as a node: that of the migration job, or an instance that keeps its data on its own disk. */
import { type Effects, type Input, InvariantViolation, type Node } from '../../../../base/core/index.ts';
import type { Printed } from '../../../../simulator/index.ts';
import { Middlebox, type MiddleboxListener } from '../../faults/middlebox.ts';
import { answerToStranger } from '../../runtime/network/kernel.ts';
import type { Segment } from '../../runtime/network/segment.ts';
import type { Life } from '../../runtime/process/life.ts';
import { type ChainOptions, ProcessChain } from '../setup/process-chain.ts';
import { Steps } from '../setup/steps.ts';
import { Traffic } from '../setup/traffic.ts';
import type { Failure } from '../setup/work.ts';
import type { Migrations } from './migrations.ts';

export interface MigrationAttempt {
  readonly migrations: Migrations;
  /** The index of the first step that has not succeeded yet. */
  readonly firstStep: number;
  /** Returns the listener for a process of the step with this label. */
  watch(life: Life, label: string): Omit<MiddleboxListener, 'failed'>;
  /** Is told of each part of a command that is left out. */
  note(text: string): void;
  /** Called within a step. `step` is the index of the step that failed. */
  finished(failure: Failure | null, step: number): void;
}

export class MigrationNode implements Node<Segment, null, Printed> {
  readonly #node: ChainOptions['node'];
  readonly #traffic = new Traffic();
  #chain: ProcessChain | null = null;
  #isFinished = false;

  constructor(node: ChainOptions['node']) {
    this.#node = node;
  }

  /** The attempt begins with the node's next step. */
  start({ migrations, firstStep, watch, note, finished }: MigrationAttempt): void {
    const traffic = this.#traffic;
    const setup = { steps: migrations.steps.slice(firstStep), isSingle: false };
    const steps = new Steps(migrations.program, setup, traffic, { installedPathOf: migrations.installedPathOf, note });
    this.#isFinished = false;
    this.#chain = new ProcessChain({
      node: {
        ...this.#node,
        attach(wiring) {
          const send: typeof wiring.send = (to, segment) => {
            traffic.sent(0, to, segment);
            wiring.send(to, segment);
          };
          return new Middlebox({ ...wiring, send }, { ...watch(wiring.life, setup.steps[steps.current]?.label ?? ''), failed() {} });
        },
      },
      work: steps.run(),
      traffic,
      inspectsAddons: true,
      hasNeighbours: true,
      finished: (failure) => {
        this.#isFinished = true;
        finished(failure, firstStep + steps.current);
      },
    });
  }

  step(input: Input<Segment, null>, out: Effects<Segment, null, Printed>): void {
    const chain = this.#chain;
    if (input.kind === 'message') {
      this.#traffic.sent(input.from, 0, input.message);
      const answer = chain === null ? answerToStranger(input.message) : null;
      if (answer !== null) out.send(input.from, answer, 0);
    }
    chain?.step(input, out);
    if (chain === null || !this.#isFinished) return;
    // A process that has failed within a transaction must not keep its locks.
    for (const { to, message } of chain.killed()) out.send(to, message, 0);
    this.#chain = null;
  }

  clone(): never {
    throw new InvariantViolation('host-contract', 'a running program cannot be copied');
  }

  encode(): void {}
}
