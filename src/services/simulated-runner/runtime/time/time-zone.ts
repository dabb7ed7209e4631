/**
 * A simulated process has the time zone that its environment names in TZ, or UTC. The engine, ICU and the C library have one
 * for the whole process of the operating system, and look for it when the real environment changes.
 */
import { LightconeError } from '../../../../base/core/index.ts';
import type { Life } from '../process/life.ts';

const UTC = 'UTC';
/** The real one, whatever takes its place later. */
const environment = process.env;
/** Null: no simulation runs. */
let placed: string | null = null;
let onlyUtc = true;

/** False if a simulated process has changed its time zone. Threads share the time zone, so they cannot run such a program in parallel. */
export const hasStayedInUtc = (): boolean => onlyUtc;

function set(zone: string | undefined): void {
  if (zone === undefined) delete environment.TZ;
  else environment.TZ = zone;
}

/** After each event, and where a process sets TZ. */
export function placeTimeZone(life: Life): void {
  const zone = life.process.env.TZ || UTC;
  if (placed === null || placed === zone) return;
  onlyUtc = false;
  set(zone);
  placed = zone;
}

/** A thread may have a copy of the environment: what it sets there changes nothing. */
function refuseWithoutEffect(): void {
  if ([0, 6].every((month) => new Date(Date.UTC(2030, month)).getTimezoneOffset() === 0)) return;
  throw new LightconeError(
    'LC_RUNTIME',
    'programs are simulated in UTC, and this thread cannot change its time zone: set TZ=UTC before it starts, or use processes (in Vitest, `pool: "forks"`)',
  );
}

/** `work` in UTC, or where its processes say they are. Throws LC_RUNTIME where that is not possible. */
export function inOwnTimeZone<T>(work: () => T): T {
  const before = environment.TZ;
  try {
    set(UTC);
    refuseWithoutEffect();
    placed = UTC;
    return work();
  } finally {
    placed = null;
    set(before);
  }
}
