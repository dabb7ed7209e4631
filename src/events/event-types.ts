/** Which types of event a program knows, and how it lifts data that earlier versions of the program wrote. */
import { LightconeError } from '../core/index.ts';
import type { Event, Recorded } from './event.ts';

/** Turns the data of one version into that of the next. */
export type Lift = (data: never) => unknown;

/** For each type, the functions that convert data of version 1 to 2, of 2 to 3, and so on. `[]`: the data never changed. */
export type EventTypes<E extends Event = Event> = { readonly [Type in E['type']]: readonly Lift[] };

const copies = new WeakSet<Event>();

/** Marks an event that comes from another store. It keeps the version that its data has. */
export function asCopy<E extends Event>(event: E): E {
  copies.add(event);
  return event;
}

export class KnownTypes<E extends Event> {
  readonly #types: ReadonlyMap<string, readonly Lift[]> | null;

  /** Without types, all are known and none has changed. */
  constructor(types?: EventTypes<E>) {
    this.#types = types === undefined ? null : new Map(Object.entries<readonly Lift[]>(types));
  }

  /** Marks new events with the version of their data. */
  stamped(events: readonly E[]): readonly E[] {
    if (this.#types === null) return events;
    return events.map((event) => {
      const versions = this.#lifts(event.type, 'cannot be appended').length;
      if (copies.has(event)) {
        if ((event.schema ?? 1) <= versions + 1) return event;
        const words = `${event.type} comes with version ${event.schema}, and this program knows ${versions + 1}: update the program`;
        throw new LightconeError('LC_EVENT', words, { type: event.type, schema: event.schema });
      }
      return versions === 0 ? event : { ...event, schema: versions + 1 };
    });
  }

  /** A text that changes when a type gets a new version. */
  get versions(): string {
    const changed = [...(this.#types ?? [])].filter(([, lifts]) => lifts.length > 0);
    return changed
      .map(([type, lifts]) => `${type}@${lifts.length + 1}`)
      .sort()
      .join();
  }

  lifted(events: readonly Recorded[]): readonly Recorded<E>[] {
    return (this.#types === null ? events : events.map((event) => this.#lifted(event))) as readonly Recorded<E>[];
  }

  lift(event: Recorded): Recorded<E> {
    return (this.#types === null ? event : this.#lifted(event)) as Recorded<E>;
  }

  #lifted(event: Recorded): Recorded {
    const { type, position, schema = 1 } = event;
    const lifts = this.#lifts(type, `stands at position ${position}`);
    if (schema === lifts.length + 1) return event;
    if (schema > lifts.length + 1) {
      const words = `${type} at position ${position} has version ${schema}, and this program knows ${lifts.length + 1}: update the program`;
      throw new LightconeError('LC_EVENT', words, { type, position, schema });
    }
    const data = lifts.slice(schema - 1).reduce((sofar: unknown, lift) => lift(sofar as never), event.data);
    return { ...event, data, schema: lifts.length + 1 };
  }

  #lifts(type: string, where: string): readonly Lift[] {
    const lifts = this.#types?.get(type);
    if (lifts !== undefined) return lifts;
    const known = [...(this.#types?.keys() ?? [])].join(', ');
    throw new LightconeError('LC_EVENT', `an event of type ${JSON.stringify(type)} ${where}, and this program knows ${known}`, { type });
  }
}
