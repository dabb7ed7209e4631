/** Review questions in three tiers: recall, calculation with generated numbers, and design. */
import type { Random } from '../../../src/base/core/index.ts';

export const tiers = ['recall', 'calculation', 'design'] as const;
export type Tier = (typeof tiers)[number];

interface Posed {
  readonly prompt: string;
  /** Shown after the answer. */
  readonly why: string;
}

export interface Choice extends Posed {
  readonly right: string;
  readonly wrong: readonly string[];
}

export interface Calculation extends Posed {
  readonly value: number;
  /** In the plural whatever the value, because it stands beside the empty field. */
  readonly unit: string;
  /** The largest difference that still counts as right. The default is 0. */
  readonly tolerance?: number;
}

export interface Question {
  /** Unique in its entry. It is part of saved progress, so it never changes. */
  readonly id: string;
  readonly tier: Tier;
  pose(random: Random): Choice | Calculation;
}

export const recall = (id: string, choice: Choice): Question => ({ id, tier: 'recall', pose: () => choice });
export const design = (id: string, choice: Choice): Question => ({ id, tier: 'design', pose: () => choice });
export const calculation = (id: string, pose: (random: Random) => Calculation): Question => ({ id, tier: 'calculation', pose });

/** Every number that a text can mean, with a decimal point or a decimal comma: `1.024` is 1.024 or 1024, and `27,3` only 27.3. */
export function readingsOf(typed: string): readonly number[] {
  const text = typed
    .replace(/[\s'’]/g, '')
    .replace('−', '-')
    .replace(/^[~≈]?\+?/, '');
  const read = (point: string, group: string): number[] => {
    const isGrouped = new RegExp(`^-?[1-9]\\d{0,2}([${group}]\\d{3})+([${point}]\\d+)?$`).test(text);
    const plain = isGrouped ? text.replaceAll(group, '') : text;
    return new RegExp(`^-?(\\d+[${point}]?\\d*|[${point}]\\d+)$`).test(plain) ? [Number(plain.replace(point, '.'))] : [];
  };
  return [...new Set([...read('.', ','), ...read(',', '.')])];
}

const singular = (unit: string): string => (unit === 'ms' ? unit : unit.replace(/ies$/, 'y').replace(/s$/, ''));

/** The unit as it is written after the value. */
export const unitOf = ({ value, unit }: Calculation): string => (value === 1 ? singular(unit) : unit);

/** Whether a typed answer is right. It may have the question's own unit. Null: it is no number, or has another unit. */
export function gradeTyped({ value, unit, tolerance = 0 }: Calculation, typed: string): boolean | null {
  const text = typed.trim().toLowerCase();
  const ending = [unit, singular(unit)].find((word) => text.endsWith(word)) ?? '';
  const number = text.slice(0, text.length - ending.length);
  const readings = readingsOf(unit === 'dollars' ? number.replace('$', '') : number);
  return readings.length === 0 ? null : readings.some((reading) => Math.abs(reading - value) <= tolerance + 1e-9);
}

export function shuffled<T>(random: Random, items: readonly T[]): readonly T[] {
  const rest = [...items];
  return items.flatMap(() => rest.splice(random.below(rest.length), 1));
}
