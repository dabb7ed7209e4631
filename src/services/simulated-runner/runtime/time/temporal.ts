/** `Temporal.Now` (since Node.js 26) asks the engine for the time. A simulated process gets the time of its node. */
import type { Life } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';

interface ZonedDateTime {
  toPlainDateTime(): unknown;
  toPlainDate(): unknown;
  toPlainTime(): unknown;
}

interface TemporalApi {
  readonly Now: { timeZoneId(): string };
  readonly Instant: { fromEpochMilliseconds(ms: number): { toZonedDateTimeISO(zone: unknown): ZonedDateTime } };
}

const temporal = Reflect.get(globalThis, 'Temporal') as TemporalApi | undefined;

/** The prototypes of `Temporal` that format for a locale. Empty before Node.js 26. */
export function temporalPrototypes(): readonly object[] {
  const members = Object.getOwnPropertyNames(temporal ?? {}).map((name) => Reflect.get(temporal ?? {}, name) as { prototype?: object });
  return members.flatMap(({ prototype }) => prototype ?? []);
}

export function simulateTemporal(): void {
  if (temporal === undefined) return;
  const { Now, Instant } = temporal;
  const instant = (life: Life) => Instant.fromEpochMilliseconds(Math.floor(life.dateMs));
  const zoned = (life: Life, zone: unknown = Now.timeZoneId()): ZonedDateTime => instant(life).toZonedDateTimeISO(zone);
  whileSimulated(Now, 'instant', instant);
  whileSimulated(Now, 'zonedDateTimeISO', (life, [zone]) => zoned(life, zone));
  whileSimulated(Now, 'plainDateTimeISO', (life, [zone]) => zoned(life, zone).toPlainDateTime());
  whileSimulated(Now, 'plainDateISO', (life, [zone]) => zoned(life, zone).toPlainDate());
  whileSimulated(Now, 'plainTimeISO', (life, [zone]) => zoned(life, zone).toPlainTime());
}
