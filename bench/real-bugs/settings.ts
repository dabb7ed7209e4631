/** What to run, from the variables `REAL_BUGS...` (see the README). */
import { type Bug, bugs } from './catalog.ts';
import { type Part, parts } from './outcome.ts';

/** The seeds of the bars. */
export const SEEDS = { affected: 100, 'without-check': 100, fixed: 200 } as const;

const REUSE = ['none', 'same', 'any'] as const;

export interface Settings {
  readonly bugs: readonly Bug[];
  readonly parts: readonly Part[];
  /** At most this many. */
  readonly seeds: number;
  readonly jobs: number;
  /** Which saved results count: none for the selected parts, those of the same sources, or those of any commit. */
  readonly reuse: (typeof REUSE)[number];
}

type Variables = { readonly [name: string]: string | undefined };

function refuse(variable: string, expected: string, given: string): never {
  throw new Error(`LC_USAGE: ${variable} takes ${expected}, not ${JSON.stringify(given)}`);
}

function choices<T extends string>(env: Variables, variable: string, known: readonly T[], preset: readonly T[]): readonly T[] {
  const given = env[variable] ? env[variable].split(',') : preset;
  return given.map((word) => known.find((each) => each === word) ?? refuse(variable, known.join(', '), word));
}

function count(env: Variables, variable: string, preset: number): number {
  const given = env[variable] || String(preset);
  return /^[1-9]\d*$/.test(given) ? Number(given) : refuse(variable, 'a whole number from 1', given);
}

export function readSettings(env: Variables): Settings {
  const names = bugs.map(({ name }) => name);
  const selected = choices(env, 'REAL_BUGS', names, names);
  const selectedParts = choices(env, 'REAL_BUGS_PARTS', [...parts, 'none'], parts);
  return {
    bugs: bugs.filter(({ name }) => selected.includes(name)),
    parts: parts.filter((part) => selectedParts.includes(part)),
    seeds: count(env, 'REAL_BUGS_SEEDS', SEEDS.fixed),
    jobs: count(env, 'REAL_BUGS_JOBS', 2),
    reuse: choices(env, 'REAL_BUGS_REUSE', REUSE, ['same'])[0] ?? 'same',
  };
}
