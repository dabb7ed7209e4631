/** Review questions in three tiers: recall, calculation with generated numbers, and design. */
import type { Random } from '../../../src/core/index.ts';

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

/** A number as people type it: `1,200`, `1 200`, `27.3`, `27,3`, `−60`. Null for anything else. */
export function parseNumber(typed: string): number | null {
  const text = typed.replace(/\s/g, '').replace('−', '-');
  const plain = /^-?[1-9]\d{0,2}(,\d{3})+(\.\d+)?$/.test(text) ? text.replaceAll(',', '') : text.replace(',', '.');
  return /^-?(\d+\.?\d*|\.\d+)$/.test(plain) ? Number(plain) : null;
}

export const isCloseEnough = ({ value, tolerance = 0 }: Calculation, answer: number): boolean =>
  Math.abs(answer - value) <= tolerance + 1e-9;

export function shuffled<T>(random: Random, items: readonly T[]): readonly T[] {
  const rest = [...items];
  return items.flatMap(() => rest.splice(random.below(rest.length), 1));
}
