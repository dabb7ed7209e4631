/**
 * What the preparing runs of a program have measured. Another thread takes it over if it gets the same bytes from the first run: it has
 * loaded the definition anew, whose functions may then do something else.
 */
import type { RunResult } from '../../../../simulator/index.ts';
import { refusal, takeRefusal } from '../../runtime/process/life.ts';
import type { Surveyed } from './survey-run.ts';

export interface MeasuredStart {
  readonly startMs: number;
  /** The services have set timers that may be those of periodic work. */
  readonly hasTimers?: boolean;
}

export interface Start extends MeasuredStart {
  /** Absent: that of the definition. */
  readonly serviceOrder?: readonly string[] | undefined;
  /** When `prepare` has ended, counted from the same moment. */
  readonly preparedMs?: number;
  readonly timeZones?: readonly (string | undefined)[];
  /** An instance serves its clients from several workers. */
  readonly clusterWorkers?: boolean;
}

/** Plain data, for a structured clone. The maps are by the number of instances. */
export interface SharedMeasurements {
  readonly starts: ReadonlyMap<number, Start>;
  readonly surveys: ReadonlyMap<number, Surveyed>;
  /** The run of this seed without faults. */
  readonly first: { readonly seed: number; readonly nodes: number; readonly hash: string };
}

export class Measurements {
  readonly #starts = new Map<number, Start>();
  readonly #surveys = new Map<number, Surveyed>();
  /** The surveys that a plan has needed. Reports show only these, so they do not depend on what was taken over. */
  readonly #needed = new Map<number, Surveyed>();
  #first: SharedMeasurements['first'] | undefined;

  /** Undefined before the first run. A thread that starts later gets what has been measured until then. */
  get shared(): SharedMeasurements | undefined {
    return this.#first && { starts: this.#starts, surveys: this.#surveys, first: this.#first };
  }

  get starts(): ReadonlyMap<number, Start> {
    return this.#starts;
  }

  get surveys(): ReadonlyMap<number, Surveyed> {
    return this.#needed;
  }

  addStart(nodes: number, start: Start): Start {
    this.#starts.set(nodes, start);
    return start;
  }

  surveyOf(nodes: number, run: () => Surveyed): Surveyed {
    const survey = this.#surveys.get(nodes) ?? run();
    for (const surveys of [this.#surveys, this.#needed]) surveys.set(nodes, survey);
    return survey;
  }

  /** Call it inside `inTurn`. `run` draws and runs the plan of `seed` without faults. `given` holds another thread's measurements. */
  runFirst<Ran extends { readonly run: RunResult }>(seed: number, nodes: number, run: () => Ran, given?: SharedMeasurements): Ran {
    if (this.#first !== undefined) return run();
    const ran = (given && this.#tryKnown(given, run)) ?? run();
    if (refusal() === null) this.#first = { seed, nodes, hash: ran.run.hash };
    return ran;
  }

  #tryKnown<Ran extends { readonly run: RunResult }>({ starts, surveys, first }: SharedMeasurements, run: () => Ran): Ran | undefined {
    for (const [nodes, start] of starts) this.#starts.set(nodes, start);
    for (const [nodes, survey] of surveys) this.#surveys.set(nodes, survey);
    const ran = run();
    if (takeRefusal() === null && ran.run.hash === first.hash) return ran;
    this.#starts.clear();
    this.#surveys.clear();
    return undefined;
  }
}
