/** Partitions and heals a user's cluster, through whichever of the supported functions it has. */
import type { Fault } from '../../../verdicts/scenario/index.ts';
import { addressesOf, type UserContext, UserFault, type UserFunction, type UserFunctions } from './user-calls.ts';

/** Observes the cluster while a partition is in force. */
export interface PartitionObserver {
  start(): void;
  /** The heal waits for this. It never rejects. */
  stop(): Promise<void>;
}

/** `applyPartition` needs no function that heals: one group of all nodes is no partition. */
export const healsByOneGroup = ({ partition, heal }: UserFunctions): boolean => partition?.name === 'applyPartition' && heal === undefined;

export class UserNetwork {
  observer: PartitionObserver | null = null;
  readonly #context: UserContext;
  readonly #fault: UserFault;
  #expiresAtMs = Number.POSITIVE_INFINITY;

  constructor(context: UserContext) {
    this.#context = context;
    this.#fault = new UserFault(context);
  }

  /** True from `durationSeconds` until the heal, if the user's code may end the partition on a timer. Answers then prove nothing. */
  get mayHaveExpired(): boolean {
    return performance.now() >= this.#expiresAtMs;
  }

  /** Begins the partition and the loss among these faults. Returns the reason if they are not in force. */
  inject(faults: readonly Fault[]): Promise<string | null> {
    const cut = faults.find((fault) => fault.fault === 'partition');
    const alone = cut?.shape === 'isolate' ? [[cut.node], [...this.#context.addresses.keys()].filter((node) => node !== cut.node)] : [];
    const messageLossRate = faults.find((fault) => fault.fault === 'loss')?.rate ?? 0;
    return this.partition(cut?.shape === 'groups' ? cut.groups : alone, cut?.forMs ?? 0, messageLossRate);
  }

  /** Returns the reason if the partition is not in force. `heal` must follow in any case. */
  async partition(groups: readonly (readonly string[])[], forMs: number, messageLossRate: number): Promise<string | null> {
    const { functions } = this.#context;
    const partition = functions.partition as UserFunction;
    const partitionGroups = groups.map((group) => addressesOf(this.#context, group));
    if (healsByOneGroup(functions)) this.#expiresAtMs = performance.now() + forMs;
    const problem = await (partition.name === 'applyPartition'
      ? this.#fault.begin(partition, { partitionGroups, durationSeconds: forMs / 1000, messageLossRate })
      : this.#fault.begin(partition, partitionGroups, { messageLossRate }));
    if (problem === null) this.observer?.start();
    return problem;
  }

  /** Throws LC_ENVIRONMENT if the cluster may still be partitioned. */
  async heal(): Promise<void> {
    const { functions, addresses } = this.#context;
    const consequence = 'the cluster may still be partitioned';
    const oneGroup = { partitionGroups: [[...addresses.values()]], durationSeconds: 0, messageLossRate: 0 };
    await this.observer?.stop();
    await (functions.heal === undefined
      ? this.#fault.end(functions.partition as UserFunction, consequence, oneGroup)
      : this.#fault.end(functions.heal, consequence));
    this.#expiresAtMs = Number.POSITIVE_INFINITY;
  }
}
