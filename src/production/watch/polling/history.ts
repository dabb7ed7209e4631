/**
 * What detectors look back at: five minutes. Long quiet times are kept by their first and last look, because nothing else
 * in them counts: it would only take memory, and time to search it.
 */
import { leaderIn } from '../detectors/evidence.ts';
import type { Observation } from './observation.ts';
import { hasAnswered } from './view.ts';

const HISTORY_MS = 300_000;
/** The latest looks are all kept: so many, and those of so long. */
const LATEST_LOOKS = 10;
const LATEST_MS = 30_000;

/** Every server answered, hears the others, and nothing was wrong or written. */
const isQuiet = ({ troubles, operations, views }: Observation): boolean =>
  troubles.length === 0 &&
  operations === undefined &&
  views.every((view) => hasAnswered(view) && (view.hears === undefined || !Object.values(view.hears).includes(false)));

function haveOneLeader(a: Observation, b: Observation): boolean {
  const [one, other] = [leaderIn(a), leaderIn(b)];
  return one?.instance === other?.instance && one?.epoch === other?.epoch;
}

export class History {
  readonly #looks: Observation[] = [];
  readonly #keepsAll: boolean;
  /** How many of the first looks are to stay. */
  #sifted = 0;

  /** `keepsAll`: for detectors that may count every look. */
  constructor(keepsAll: boolean) {
    this.#keepsAll = keepsAll;
  }

  /** The observations, oldest first. */
  get looks(): readonly Observation[] {
    return this.#looks;
  }

  get newest(): Observation | undefined {
    return this.#looks.at(-1);
  }

  add(look: Observation): void {
    // Only the newest graph is needed, and the others would take more memory than their views.
    if (this.newest?.graph !== undefined) {
      const { graph: _graph, ...older } = this.newest;
      this.replaceNewest(older);
    }
    this.#looks.push(look);
    while ((this.#looks[0] ?? look).atMs < look.atMs - HISTORY_MS) {
      this.#looks.shift();
      this.#sifted = Math.max(0, this.#sifted - 1);
    }
    if (!this.#keepsAll) this.#sift(look.atMs - LATEST_MS);
  }

  /** Replaces the newest observation by one that includes its troubles. */
  replaceNewest(look: Observation): void {
    this.#looks[this.#looks.length - 1] = look;
  }

  #sift(untilMs: number): void {
    while (this.#sifted < this.#looks.length - LATEST_LOOKS) {
      const [before, look, after] = [-1, 0, 1].map((step) => this.#looks[this.#sifted + step]);
      if (look === undefined || look.atMs >= untilMs) return;
      const isNeeded = before === undefined || after === undefined || ![before, look, after].every(isQuiet);
      if (isNeeded || !haveOneLeader(before, look) || !haveOneLeader(look, after)) this.#sifted++;
      else this.#looks.splice(this.#sifted, 1);
    }
  }
}
