/**
 * Counts the active workers. Each worker reports its presence every two seconds, and the campaign counts those that can
 * run its system.
 */
import type { NatsConnection, Subscription } from '@nats-io/transport-node';
import { WORKERS } from './queue-streams.ts';

export interface WorkerSign {
  /** Host and process of the worker. */
  readonly worker: string;
  readonly slots: number;
  readonly busy: number;
  readonly systems: readonly string[];
}

const SIGN_MS = 2000;
/** A worker counts as gone after three missed signs. */
const GONE_MS = 7000;

export class PresentWorkers {
  readonly #seen = new Map<string, { readonly sign: WorkerSign; readonly atMs: number }>();
  readonly #nowMs: () => number;

  constructor(subscription: Subscription, nowMs: () => number) {
    this.#nowMs = nowMs;
    void this.#listen(subscription);
  }

  /** Names of the workers that can run the system. */
  able(system: string): readonly string[] {
    const sinceMs = this.#nowMs() - GONE_MS;
    return [...this.#seen].flatMap(([name, { sign, atMs }]) => (atMs > sinceMs && sign.systems.includes(system) ? [name] : []));
  }

  /** The slots of those workers together. */
  slots(system: string): number {
    return this.able(system).reduce((sum, name) => sum + (this.#seen.get(name)?.sign.slots ?? 0), 0);
  }

  async #listen(subscription: Subscription): Promise<void> {
    for await (const { data } of subscription) {
      const sign = readSign(data);
      if (sign !== null) this.#seen.set(sign.worker, { sign, atMs: this.#nowMs() });
    }
  }
}

function readSign(data: Uint8Array): WorkerSign | null {
  try {
    const { worker, slots, busy, systems } = JSON.parse(new TextDecoder().decode(data)) as { readonly [field: string]: unknown };
    if (typeof worker !== 'string' || !Array.isArray(systems)) return null;
    return { worker, slots: Number(slots) || 0, busy: Number(busy), systems: systems.map(String) };
  } catch {
    return null;
  }
}

/** Returns a function that stops the signs. */
export function showPresence(connection: NatsConnection, sign: () => WorkerSign): () => void {
  const show = (): void => {
    if (!connection.isClosed()) connection.publish(WORKERS, JSON.stringify(sign()));
  };
  show();
  const timer = setInterval(show, SIGN_MS);
  return () => clearInterval(timer);
}
