/** Tells a replica why others refuse its changes. The changes stay saved, and are sent again. */
import { LightconeError } from '../../base/core/index.ts';
import { changeFrom } from '../crdt/index.ts';

/** How far ahead a time may be for readers whose `HybridClock` has the default `maxDriftMs`. */
const MAX_DRIFT_MS = 60_000;
export const CORRECT_CLOCK = 'correct the clock that is wrong, then call correctTimes';

const REASONS = {
  LC_CLOCK: `, because its time is ahead of the clock there: ${CORRECT_CLOCK}`,
  LC_CODEC: ', because it cannot decode the bytes: check that both have the same version, and that no proxy alters messages',
  LC_DELTA: ': check that both have the same type and version',
  LC_VALUE: ', because it has an invalid value: check that both have the same version',
};

const isRefusalCode = (code: string): code is keyof typeof REASONS => Object.hasOwn(REASONS, code);

/** The change is the cause of the error, and not the connection or the storage. */
export const isRefusal = (error: unknown): boolean => error instanceof LightconeError && isRefusalCode(error.code);

/** The sender's error for the code of the receiver's error. */
export function refusalByPeer(code: string): LightconeError {
  return isRefusalCode(code)
    ? new LightconeError(code, `the other side refuses a change of this replica${REASONS[code]}`)
    : new LightconeError('LC_ENVIRONMENT', `the other side cannot take changes (${code}): see its log`);
}

/** For channels on which readers cannot reply: the error for a change that they refuse if their clocks agree with `clockMs`, or null. */
export function clockError(change: Uint8Array, clockMs: number, clockName: string): LightconeError | null {
  const state = changeFrom(change);
  if (!('entries' in state)) return null;
  for (const list of state.entries.values())
    for (const { payload } of list) {
      // Registers and messages are stored as [ms, count, ...].
      const ms = Array.isArray(payload) && payload.length > 2 ? payload[0] : null;
      if (typeof ms !== 'number' || ms <= clockMs + MAX_DRIFT_MS) continue;
      const problem = `a value's time is ${Math.round((ms - clockMs) / 1000)} s ahead of ${clockName}`;
      return new LightconeError('LC_CLOCK', `${problem}: ${CORRECT_CLOCK}`);
    }
  return null;
}
