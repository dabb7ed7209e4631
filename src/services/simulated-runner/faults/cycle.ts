/** The order in which the seeds go through the themes. It follows from the table of kinds and from the shares of their themes. */
import { allProgramFaults, type ProgramFault } from '../../definition/index.ts';
import type { Aiming, FaultTargets, Theme } from './fault-kind.ts';
import type { Moment } from './incident.ts';
import { definitionOf, type Effect, effects } from './kinds.ts';

export interface Aim {
  readonly effect: Effect;
  readonly aiming: Aiming;
  readonly moment: Moment;
}

/** What the seeds of a theme can do to one program. */
export interface ThemeFaults {
  readonly theme: Theme;
  readonly aims: readonly Aim[];
  /** The kinds that it draws at random times. */
  readonly timed: readonly ProgramFault[];
}

/** All kinds together, except those whose themes stand alone. */
export const mixed: Theme = { share: 2, aimed: 2, timedCounts: [1, 2, 4] };

const tableThemes = allProgramFaults.map(definitionOf).flatMap(({ theme, effects: own }) => {
  return [theme ?? [], ...Object.values(own).map(({ aim }) => aim?.theme ?? [])].flat();
});

/** Each theme has a seed before any has a second, larger shares first. The further seeds of a theme are spread evenly. */
const CYCLE: readonly Theme[] = [...new Set([...tableThemes, mixed])]
  .flatMap((theme) => Array.from({ length: theme.share }, (_, i) => ({ theme, position: i / theme.share })))
  .sort((a, b) => a.position - b.position || b.theme.share - a.theme.share)
  .map(({ theme }) => theme);

/** The first item of each list, then the second of each, and so on. */
const interleave = <T>(lists: readonly (readonly T[])[]): readonly T[] =>
  lists
    .flatMap((list) => list.map((item, rank) => ({ item, rank })))
    .sort((a, b) => a.rank - b.rank)
    .map(({ item }) => item);

/** `kinds` are possible for the program. In the order of the aims, the kinds take turns, and so do the effects of each kind. */
export function faultsOfTheme(theme: Theme, kinds: readonly ProgramFault[], targets: FaultTargets): ThemeFaults {
  const belongs = (other: Theme | null): boolean => other === theme || (theme === mixed && other !== null && other.standsAlone !== true);
  const aimsOf = (effect: Effect): readonly Aim[] => {
    const { aim: aiming } = effect;
    if (aiming === undefined || !belongs(aiming.theme) || effect.nodes(targets).length === 0) return [];
    return aiming.moments.map((moment) => ({ effect, aiming, moment }));
  };
  const aimsOfKind = (kind: ProgramFault): readonly Aim[] =>
    interleave([...effects.values()].filter((effect) => effect.kind === kind).map(aimsOf));
  return {
    theme,
    aims: interleave(allProgramFaults.filter((kind) => kinds.includes(kind)).map(aimsOfKind)),
    timed: kinds.filter((kind) => belongs(definitionOf(kind).theme)),
  };
}

export interface SeedTurn {
  /** Null: the program has no fault that belongs to a theme. */
  readonly faults: ThemeFaults | null;
  /** Counts the seeds of this theme before this one. */
  readonly turn: number;
  readonly isAlternate: boolean;
}

/** The themes of consecutive seeds. A program leaves out the themes that cannot happen to it. */
export const cycleOf = (kinds: readonly ProgramFault[], targets: FaultTargets): readonly ThemeFaults[] =>
  CYCLE.map((theme) => faultsOfTheme(theme, kinds, targets)).filter(({ aims, timed }) => aims.length + timed.length > 0);

/** Seed 1 has the first theme of the cycle. */
export function turnOfSeed(seed: number, kinds: readonly ProgramFault[], targets: FaultTargets): SeedTurn {
  const cycle = cycleOf(kinds, targets);
  const length = Math.max(1, cycle.length);
  const [lap, index] = [Math.floor(Math.max(0, seed - 1) / length), (seed + length - 1) % length];
  const faults = cycle[index] ?? null;
  const count = (others: readonly ThemeFaults[]): number => others.filter(({ theme }) => theme === faults?.theme).length;
  // The seed's own parity would be the same for a theme in each lap, if the cycle has an even length.
  return { faults, turn: lap * count(cycle) + count(cycle.slice(0, index)), isAlternate: (lap + index) % 2 === 1 };
}
