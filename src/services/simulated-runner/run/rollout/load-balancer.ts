/**
 * Which instances get requests during a rollout. An instance is drained before it is replaced, and requests wait while a service has no
 * instance, as if a further one had been started first. So no request fails merely because a process is replaced.
 */
import type { NodeId } from '../../../../base/core/index.ts';
import type { Life } from '../../runtime/process/life.ts';
import type { RunOfProgram } from '../run-of-program.ts';

export class LoadBalancer {
  /** New operations wait. */
  isHolding = false;
  readonly #run: RunOfProgram;
  readonly #draining = new Set<NodeId>();
  /** The numbers of the operations in flight. */
  readonly #open = new Set<number>();
  #begun = 0;

  constructor(run: RunOfProgram) {
    this.#run = run;
  }

  /** Returns the function to call when the operation has ended. */
  beginOperation(): () => void {
    const number = ++this.#begun;
    this.#open.add(number);
    return () => void this.#open.delete(number);
  }

  /** The instance gets no new requests. The result tells whether the operations that may have used it have ended. */
  drain(id: NodeId): () => boolean {
    const last = this.#begun;
    this.#draining.add(id);
    return () => [...this.#open].every((number) => number > last);
  }

  restore(id: NodeId): void {
    this.#draining.delete(id);
  }

  isReady(id: NodeId): boolean {
    return !this.#draining.has(id) && this.#run.listens(id);
  }

  readyInstancesOf(service: string): readonly NodeId[] {
    return this.#run.instanceIds.filter((id) => this.#run.serviceOf(id) === service && this.isReady(id));
  }

  /** For each name of a service, the instance to which a new connection goes. */
  get endpoints(): ReadonlyMap<string, (life: Life) => NodeId> {
    const run = this.#run;
    const firsts = run.instanceIds.filter(
      (id) => run.serviceOf(id) !== 'default' && (id === 1 || run.serviceOf(id - 1) !== run.serviceOf(id)),
    );
    const pick = (life: Life, first: NodeId): NodeId => {
      const ready = this.readyInstancesOf(run.serviceOf(first));
      return ready.length === 0 ? first : life.random.pick(ready);
    };
    return new Map(firsts.map((first) => [run.serviceOf(first), (life: Life) => pick(life, first)]));
  }
}
