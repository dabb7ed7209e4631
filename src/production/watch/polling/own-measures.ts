/** What a service measures itself and tells its monitor. */
import { LightconeError } from '../../../base/core/index.ts';
import type { Measure } from './observation.ts';
import { Samples } from './samples.ts';

/** Throws LC_USAGE for what is no duration. */
function seconds(what: string, ms: number): number {
  if (ms >= 0 && Number.isFinite(ms)) return ms / 1000;
  throw new LightconeError('LC_USAGE', `${what} takes milliseconds from 0, not ${ms}`, { ms });
}

/** How old what each server shows is. */
export const stalenessMeasures = (agesMs: ReadonlyMap<string, number>): readonly Measure[] =>
  [...agesMs].map(([node, ageMs]) => ({ name: 'staleness_seconds', labels: { node }, value: ageMs / 1000 }));

export class OwnMeasures {
  readonly #lagsMs = new Map<string, number>();
  readonly #consensus = new Samples();
  readonly #convergence = new Samples();
  readonly #agreements = { yes: 0, no: 0 };
  #conflicts = 0;

  lag(node: string, lagMs: number): void {
    this.#lagsMs.set(node, 1000 * seconds('trackReplicationLag', lagMs));
  }

  consensus(latencyMs: number, agreed: boolean): void {
    this.#consensus.add(seconds('trackConsensusLatency', latencyMs));
    this.#agreements[agreed ? 'yes' : 'no'] += 1;
  }

  conflicts(count: number): void {
    this.#conflicts += count;
  }

  convergence(durationMs: number): void {
    this.#convergence.add(seconds('trackConvergence', durationMs));
  }

  measures(): readonly Measure[] {
    const { yes, no } = this.#agreements;
    const counted = (name: string, value: number, labels = {}): Measure => ({ name, labels, value });
    return [
      ...stalenessMeasures(this.#lagsMs),
      ...this.#consensus.quantiles('consensus_latency_seconds'),
      ...this.#convergence.quantiles('convergence_seconds'),
      ...(yes + no === 0
        ? []
        : [counted('consensus_total', yes, { result: 'agreed' }), counted('consensus_total', no, { result: 'failed' })]),
      counted('conflicts_total', this.#conflicts),
    ];
  }
}
