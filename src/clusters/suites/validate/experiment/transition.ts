/**
 * The clients of a transition: the moments in which a fault begins or ends. Data is lost and leases overlap within
 * milliseconds of these, so every node gets writes without a break. Later writes never touch these keys, and so cannot
 * hide what happened to them.
 */
import type { Clients } from './clients.ts';
import { sleep } from './driver.ts';
import { SAME_NODE_GAP_MS, type Write } from './ledger.ts';
import type { Background, Task } from './tasks.ts';

/** Writes begin this long before the transition. */
export const LEAD_MS = 20;
const READ_TURN_MS = 50;

export class Transition {
  /** The clients end at these times, which are unknown at first. */
  writesEndMs = Number.POSITIVE_INFINITY;
  readsEndMs = Number.POSITIVE_INFINITY;
  readonly #clients: Clients;
  readonly #background: Background;

  constructor(clients: Clients, background: Background) {
    this.#clients = clients;
    this.#background = background;
    clients.inTransition = true;
    for (const node of clients.nodes) background.add(this.#write(node));
  }

  /** The fault has begun or ended. Begins to read the last write before this moment, and the newest one, through every node. */
  startReading(): void {
    this.#clients.inTransition = false;
    const last = this.#clients.ledger.acknowledged.at(-1);
    if (last !== undefined) for (const node of this.#clients.nodes) this.#background.add(this.#read(node, last.key));
  }

  end(): void {
    [this.writesEndMs, this.readsEndMs] = [0, 0];
  }

  /** Creates keys, and overwrites each once. The pauses grow, so that a slow transition does not leave too many keys. */
  *#write(node: string): Task {
    const { driver } = this.#clients;
    const startMs = driver.nowMs();
    const created: Write[] = [];
    while (driver.nowMs() < this.writesEndMs && !driver.aborted) {
      // An overwrite that follows too closely may rightly lose.
      const old = driver.nowMs() - (created[0]?.endedMs ?? Number.POSITIVE_INFINITY) >= SAME_NODE_GAP_MS ? created.shift() : undefined;
      const write = yield* this.#clients.write(node, old?.key ?? this.#clients.newKey());
      if (old === undefined) created.push(write);
      yield* sleep(driver, driver.slowdown * (1 + (driver.nowMs() - startMs) / 25));
    }
  }

  *#read(node: string, lastKey: number): Task {
    const { driver, ledger } = this.#clients;
    for (let turn = 0; driver.nowMs() < this.readsEndMs && !driver.aborted; turn++) {
      yield* this.#clients.read(node, turn % 2 === 0 ? lastKey : (ledger.acknowledged.at(-1)?.key ?? lastKey));
      yield* sleep(driver, driver.slowdown * READ_TURN_MS);
    }
  }
}
