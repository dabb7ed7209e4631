/**
 * Draws the faults of a seed. The seeds of a theme go through all pairs of a place and an effect before any pair comes again, which
 * needs no state: a seed alone gives the same plan as within a search.
 */
import type { Random } from '../../../base/core/index.ts';
import type { Fault } from '../../../verdicts/scenario/index.ts';
import type { ProgramFault } from '../../definition/index.ts';
import { type Aim, faultsOfTheme, mixed, type ThemeFaults, turnOfSeed } from './cycle.ts';
import { drawIncidentMs, type FaultTargets, type ScheduleDraft } from './fault-kind.ts';
import { asFault, type IncidentOptions } from './incident.ts';
import { definitionOf, drawFault, effectOf, isIncident, isPossible } from './kinds.ts';
import type { Place } from './survey.ts';

/** The job of a killed worker runs again after its lock has expired, commonly within a minute. */
const RETRY_MS = 65_000;

export interface ScheduleRequest {
  readonly seed: number;
  readonly random: Random;
  readonly kinds: readonly ProgramFault[];
  readonly targets: FaultTargets;
  /** Empty: faults are aimed at any request. */
  readonly places: readonly Place[];
  /** When the rounds begin that faults may hit. */
  readonly roundsMs: readonly number[];
}

export interface Schedule {
  readonly faults: readonly Fault[];
  /** When the last effect is expected to be over. */
  readonly endMs: number;
  /** When the rounds begin. A fail-over moves them, so that they meet its stages. */
  readonly roundsMs: readonly number[];
  readonly hasBurst: boolean;
}

type Pair = readonly [Aim, Place?];

class Drawing implements ScheduleDraft {
  readonly seed: number;
  readonly isAlternate: boolean;
  readonly random: Random;
  readonly kinds: readonly ProgramFault[];
  readonly targets: FaultTargets;
  readonly places: readonly Place[];
  readonly faults: Fault[] = [];
  endMs = 0;
  roundsMs: readonly number[];
  hasBurst = false;
  readonly #possible: readonly ProgramFault[];
  readonly #ofTheme: ThemeFaults | null;
  /** Counts the seeds of this theme before this one. */
  readonly #turn: number;

  constructor({ seed, random, kinds, targets, places, roundsMs }: ScheduleRequest) {
    this.seed = seed;
    this.random = random;
    this.kinds = kinds;
    this.targets = targets;
    this.places = places;
    this.roundsMs = roundsMs;
    this.#possible = kinds.filter((kind) => isPossible(kind, targets));
    const { faults, turn, isAlternate } = turnOfSeed(seed, this.#possible, targets);
    this.#ofTheme = faults;
    this.#turn = turn;
    this.isAlternate = isAlternate;
  }

  draw(): void {
    const faults = this.#ofTheme;
    if (faults?.theme.draw !== undefined) faults.theme.draw(this, this.#turn);
    else if (faults !== null) this.#drawTheme(faults);
    for (const kind of new Set(this.#possible)) definitionOf(kind).addToSeed?.(this);
  }

  #drawTheme({ theme, aims, timed }: ThemeFaults): void {
    const { random } = this;
    const turn = this.#turn;
    const places = this.places.filter(({ isOfStart }) => !isOfStart);
    const pairs = this.#pairsOf(aims, places);
    // A theme with one fault in a seed takes turns between aiming it and drawing its time.
    const alternates = theme.aimed === 1 && timed.length > 0;
    const isAimed = aims.length > 0 && (!alternates || (turn % 2 === 1 && pairs.length > 0));
    const chosen: Pair[] = [];
    for (let i = 0; isAimed && i < theme.aimed; i++) {
      const number = alternates ? turn >> 1 : turn * theme.aimed + i;
      chosen.push(pairs[theme === mixed ? random.below(pairs.length || 1) : number % pairs.length] ?? [random.pick(aims)]);
    }
    if (theme.isSequential === true && pairs.length > 0) this.#aimInSequence(chosen);
    else for (const [aim, place] of chosen) this.#aim(aim, place);
    const counts = theme.timedCounts ?? (!isAimed ? [1] : alternates ? [0] : [0, 0, 1]);
    for (let left = timed.length === 0 ? 0 : random.pick(counts); left > 0; left--) this.#time(timed);
    // Any request, also one that only a recovery sends: a reconnect, a rollback, a retry.
    const again = aims.length > 0 && theme.standsAlone !== true && random.below(3) === 0;
    if (again) this.#aim(random.pick(aims), undefined, this.faults.at(-1)?.atMs);
  }

  /** Gives each fault two rounds of its own: one that triggers it, and one near its end. Any further rounds follow them. */
  #aimInSequence(pairs: readonly Pair[]): void {
    const { random, roundsMs: drawnMs } = this;
    const roundsMs: number[] = [];
    let [startMs = 0] = drawnMs;
    for (const [aim, place] of pairs) {
      this.roundsMs = [startMs];
      this.#aim(aim, place);
      const forMs = this.faults.at(-1)?.forMs ?? 0;
      roundsMs.push(startMs, startMs + (place?.delayMs ?? 0) + Math.floor(0.8 * forMs));
      startMs = this.endMs + random.between(100, 500);
    }
    const laterMs = drawnMs.slice(roundsMs.length).map((roundMs) => roundMs + startMs);
    this.roundsMs = [...roundsMs, ...laterMs];
  }

  /** Each place comes once before any comes again, each time with another effect. */
  #pairsOf(aims: readonly Aim[], places: readonly Place[]): readonly Pair[] {
    return aims.flatMap((_, pass) =>
      places.flatMap((place, i) => {
        const aim = aims[(pass + i) % aims.length] as Aim;
        return aim.aiming.fits(place, this.targets) ? [[aim, place] as const] : [];
      }),
    );
  }

  #time(kinds: readonly ProgramFault[]): void {
    const { random, roundsMs, targets } = this;
    const { action, forMs } = drawFault(random, kinds, targets);
    // An incident also hits connections that are idle.
    const windowsMs = action.fault === 'action' ? [10, 300, 3000] : [10, 40, 300];
    const atMs = random.pick(roundsMs) + random.between(0, random.pick(windowsMs));
    const fault = { ...action, atMs, ...(forMs === null ? {} : { forMs }) };
    if (isIncident(fault) && effectOf(fault).hitsAllInstances === true) for (const node of targets.services) this.add({ ...fault, node });
    else this.add(fault);
  }

  #aim({ effect, aiming, moment }: Aim, place: Place | undefined, fromMs?: number): void {
    const { random, roundsMs, targets } = this;
    const wantsLongAnswer = moment !== 'before' && (place?.longAnswerBytes ?? 0) > 0 && random.below(4) > 0;
    const skip = place === undefined ? random.below(8) : place.request.kind === 'subscribe' ? 0 : random.pick([0, 0, 1]);
    const options: IncidentOptions = {
      moment,
      ...(place !== undefined && { peer: place.peer, request: place.request.kind, statement: place.request.statement }),
      ...(wantsLongAnswer && { answerBytes: place?.longAnswerBytes as number }),
      ...(skip > 0 && { skip }),
      ...(aiming.drawTimes !== undefined && { times: aiming.drawTimes(random) }),
    };
    // A later round may lack the operation that sends the request.
    const atMs = fromMs ?? random.pick(roundsMs.slice(0, Math.ceil(roundsMs.length * 0.6)));
    const forMs = drawIncidentMs(random, effect);
    const node = place?.node ?? random.pick(targets.services);
    const waitMs = (place?.delayMs ?? 0) + ((options.times ?? 1) - 1) * RETRY_MS;
    const lateMs = fromMs === 0 ? 0 : (roundsMs.find((roundMs) => roundMs > atMs) ?? atMs) - atMs;
    this.add(asFault({ fault: 'action', name: effect.name, node, options, atMs, ...(forMs !== null && { forMs }) }), waitMs + lateMs);
  }

  hitFirstStart(): void {
    const { random } = this;
    const { aims } = faultsOfTheme(mixed, this.#possible, this.targets);
    const pairs = this.#pairsOf(
      aims,
      this.places.filter(({ isOfStart }) => isOfStart),
    );
    const [aim, place] = pairs.length > 0 ? random.pick(pairs) : [aims.length > 0 ? random.pick(aims) : undefined];
    if (aim !== undefined) this.#aim(aim, place, 0);
  }

  add(drawn: Fault, waitMs = 0): void {
    const { durationsMs = [], durationsTakeTurns = false } = isIncident(drawn) ? effectOf(drawn) : {};
    const fault = durationsTakeTurns ? { ...drawn, forMs: durationsMs[this.#turn % durationsMs.length] as number } : drawn;
    const expectedMs = isIncident(fault) ? effectOf(fault).expectedMs?.(fault, this) : undefined;
    this.faults.push(fault);
    this.endMs = Math.max(this.endMs, fault.atMs + waitMs + (expectedMs ?? fault.forMs ?? 0));
  }
}

export function drawSchedule(request: ScheduleRequest): Schedule {
  const drawing = new Drawing(request);
  drawing.draw();
  const { faults, endMs, roundsMs, hasBurst } = drawing;
  return { faults: faults.toSorted((a, b) => a.atMs - b.atMs), endMs, roundsMs, hasBurst };
}
