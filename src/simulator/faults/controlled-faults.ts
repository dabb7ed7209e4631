/**
 * Faults that code within a run begins and ends. A replay knows them only by their times, and carries them out before all
 * else that happens in that microsecond. So they happen here in the next microsecond in which nothing came before them,
 * and the replay is the same run.
 */
import type { Fault, FaultAction } from '../../verdicts/scenario/index.ts';
import type { World } from '../world/world.ts';
import { type FaultDriver, isNodeFault } from './fault-driver.ts';

/** The director's code for `due`. */
export const CONTROLLED_FAULTS_DUE = 8;

interface Controlled {
  readonly action: FaultAction;
  /** Its place in the schedule, once it has begun. */
  index: number | null;
}

export class ControlledFaults {
  readonly #world: World;
  readonly #faults: FaultDriver;
  readonly #begin: (index: number) => void;
  #beginning: Controlled[] = [];
  #ending: Controlled[] = [];
  #isScheduled = false;

  /** `begin` begins a fault of the schedule. */
  constructor(world: World, faults: FaultDriver, begin: (index: number) => void) {
    this.#world = world;
    this.#faults = faults;
    this.#begin = begin;
  }

  /** Returns the function that ends the fault. With `linksAtOnce`, a fault of links also holds for the messages of this step. */
  ask(action: FaultAction, linksAtOnce: boolean): () => void {
    const fault: Controlled = { action, index: null };
    if (linksAtOnce && !concernsNode(fault)) {
      this.#start(fault);
      return () => this.#faults.endEarly(fault.index as number);
    }
    this.#beginning.push(fault);
    this.#schedule();
    return () => {
      this.#ending.push(fault);
      this.#schedule();
    };
  }

  /** Keeps the order of a replay: faults begin, and then those of earlier times end. */
  due(): void {
    this.#isScheduled = false;
    if (this.#world.isFirstAtThisTime) {
      const beginning = this.#beginning.toSorted((a, b) => Number(concernsNode(a)) - Number(concernsNode(b)));
      const ending = this.#ending.flatMap(({ index }) => index ?? []).sort((a, b) => a - b);
      this.#beginning = [];
      this.#ending = this.#ending.filter(({ index }) => index === null);
      for (const fault of beginning) this.#start(fault);
      for (const index of ending) this.#faults.endEarly(index);
    }
    if (this.#beginning.length + this.#ending.length > 0) this.#schedule();
  }

  #start(fault: Controlled): void {
    fault.index = this.#faults.schedule.push({ ...fault.action, atMs: this.#world.now / 1000 }) - 1;
    this.#begin(fault.index);
  }

  #schedule(): void {
    if (!this.#isScheduled) this.#world.schedule(this.#world.now + 1, CONTROLLED_FAULTS_DUE, 0);
    this.#isScheduled = true;
  }
}

const concernsNode = ({ action }: Controlled): boolean => isNodeFault(action as Fault);
