/** The events that a subscription has delivered last. They are kept in the process, because a fail-over also rolls the store's records back. */
import { capabilitiesOf } from './capabilities.ts';
import type { Engine } from './engine.ts';
import type { Place, Recorded } from './event.ts';
import { eventId } from './event-id.ts';

/** An event that a handler got, and that the store no longer has. */
export interface LostEvent extends Place {
  readonly id: string;
  readonly type: string;
}

const MAX_REMEMBERED = 1000;

export class DeliveredEvents {
  readonly #engine: Engine;
  /** By id, oldest first. */
  readonly #events = new Map<string, LostEvent>();

  constructor(engine: Engine) {
    this.#engine = engine;
  }

  add({ position, stream, version, time, type }: Recorded, id: string): void {
    if (capabilitiesOf(this.#engine).eventsAt === undefined) return;
    this.#events.set(id, { id, position, stream, version, time, type });
    if (this.#events.size > MAX_REMEMBERED) this.#events.delete(this.#events.keys().next().value as string);
  }

  async findLost(): Promise<readonly LostEvent[]> {
    const delivered = [...this.#events.values()];
    if (delivered.length === 0) return [];
    const stored = await capabilitiesOf(this.#engine).eventsAt?.(delivered.map(({ position }) => position));
    const ids = new Set(stored?.map(eventId));
    return delivered.filter(({ id }) => !ids.has(id));
  }

  forget(events: readonly LostEvent[]): void {
    for (const { id } of events) this.#events.delete(id);
  }
}
