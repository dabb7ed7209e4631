/**
 * Faults that a subject causes itself, in reaction to the run: a supervisor restarts a process, or a fault waits for a certain
 * request. They are not part of the schedule, because a replay causes them again.
 */
import type { NodeId } from '../../base/core/index.ts';
import type { Fault, FaultAction } from '../../verdicts/scenario/index.ts';
import type { Observer } from '../world/observer.ts';
import type { World } from '../world/world.ts';
import { CAUSED_WORK_DUE, type FaultDriver } from './fault-driver.ts';

/** What `CausedFaults` needs of a run. The subject creates that itself, so a page that simulates a protocol does not carry it. */
export interface RunParts {
  readonly world: World;
  readonly faults: FaultDriver;
  readonly observer: Observer | null;
}

export interface FaultControls {
  readonly nowUs: number;
  /** Runs `work` between two steps. */
  after(delayUs: number, work: () => void): void;
  /** Not within a step. Returns the function that ends the fault, which the heal does too. `inWords` replaces its usual description. */
  begin(action: FaultAction, inWords?: string): () => void;
  isUp(id: NodeId): boolean;
  stop(): void;
  /** Makes the node step as soon as it is not paused, unless it is down then. */
  wake(id: NodeId): void;
  /** Tells the run's story what a fault has done to a node. `hit` names the node that it hit, if that may be another. */
  report(id: NodeId, text: string, hit?: string): void;
}

/** Hears of the faults of the schedule. */
export interface FaultReactions {
  began(fault: Fault): void;
  ended(fault: Fault): void;
  /** True: the run goes on, without operations, until `stop` is called. */
  healed(): boolean;
}

export class CausedFaults implements FaultControls {
  readonly #world: World;
  readonly #faults: FaultDriver;
  readonly #observer: Observer | null;
  #scheduled = 0;

  constructor({ world, faults, observer }: RunParts) {
    this.#world = world;
    this.#faults = faults;
    this.#observer = observer;
  }

  get nowUs(): number {
    return this.#world.now;
  }

  after(delayUs: number, work: () => void): void {
    const number = ++this.#scheduled;
    this.#faults.work.set(number, () => {
      this.#faults.work.delete(number);
      work();
    });
    this.#world.schedule(this.#world.now + Math.round(delayUs), CAUSED_WORK_DUE, number);
  }

  begin(action: FaultAction, inWords?: string): () => void {
    return this.#faults.beginUnscheduled({ ...action, atMs: this.#world.now / 1000, ...(inWords !== undefined && { inWords }) });
  }

  isUp(id: NodeId): boolean {
    return this.#world.isUp(id);
  }

  stop(): void {
    this.#world.stopped = true;
  }

  wake(id: NodeId): void {
    this.#world.wake(id);
  }

  report(id: NodeId, text: string, hit?: string): void {
    this.#observer?.indicated(id, { kind: 'x-fault', text, ...(hit !== undefined && { hit }) });
  }
}
