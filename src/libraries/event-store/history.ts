/**
 * Notices when the history is replaced under a reader. A fail-over to a standby that lagged loses the last events, and may give the
 * last surviving ones another order (docs/decisions/013-order-of-events.md). Either way, a position no longer says what was read.
 */
import { LightconeError } from '../../base/core/index.ts';
import { capabilitiesOf, type EngineCapabilities } from './capabilities.ts';
import type { Engine } from './engine.ts';

/** Stands for the events up to a position, and their order. */
export interface Mark {
  readonly position: number;
  /** Undefined if the engine's history cannot be replaced while it is open. */
  readonly fingerprint: string | undefined;
}

export async function isIntact(source: Partial<Pick<EngineCapabilities, 'fingerprint'>>, mark: Mark): Promise<boolean> {
  return mark.position === 0 || mark.fingerprint === (await source.fingerprint?.(mark.position));
}

export function replacedHistory(position: number): LightconeError {
  const problem = `the store has lost or reordered events around position ${position}, as in a failover or a restore`;
  return new LightconeError('LC_STORE', `${problem}: start again from an earlier event`, { position, isReplaced: true });
}

export const isReplacedHistory = (error: unknown): boolean => error instanceof LightconeError && error.data.isReplaced === true;

export class HistoryGuard {
  readonly #engine: Partial<EngineCapabilities>;
  #mark: Mark;

  constructor(engine: Engine, mark: Mark = { position: 0, fingerprint: undefined }) {
    this.#engine = capabilitiesOf(engine);
    this.#mark = mark;
  }

  get mark(): Mark {
    return this.#mark;
  }

  /** Remembers the history up to `position`. Returns false if what was remembered before has changed. */
  async moveTo(position: number): Promise<boolean> {
    const before = this.#mark;
    const fingerprint = position === 0 ? undefined : await this.#engine.fingerprint?.(position);
    this.#mark = { position, fingerprint };
    return before.position === position ? before.fingerprint === fingerprint : isIntact(this.#engine, before);
  }

  isIntact(): Promise<boolean> {
    return isIntact(this.#engine, this.#mark);
  }
}
