/** A design exercise as data: what the learner may choose, and the tests that a design must pass. */
import { type Chosen, initialChoice, type Knobs, type Lesson } from '../model/lesson.ts';
import type { Clip } from '../model/runs.ts';
import type { Layout } from './layout.ts';

export interface Check {
  readonly name: string;
  /** Null if the design passes. Otherwise what went wrong, in a word or two. */
  readonly fault: string | null;
  /** What happened, in the markup of `prose.ts`. */
  readonly sentence: string;
  readonly shows: Clip | Layout;
}

export interface DesignExercise<K extends Knobs = Knobs> {
  readonly brief: readonly string[];
  readonly knobs: K;
  grade(chosen: Chosen<K>): readonly [Check, ...Check[]];
  /** Why the design that passes is right. */
  readonly moral: string;
}

export const defineExercise = <const K extends Knobs>(exercise: DesignExercise<K>): DesignExercise => exercise;

export const firstDesign = ({ knobs }: DesignExercise): Chosen => initialChoice({ knobs } as Lesson);

export const passes = (checks: readonly Check[]): boolean => checks.every(({ fault }) => fault === null);
