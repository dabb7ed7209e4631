/** Loads the pages of the section Design. They link to the next entry of the map, so the map cannot import them without a cycle. */
import type { DesignExercise } from '../exercises/design-exercise.ts';
import type { PageEntry } from '../model/entry.ts';
import { pageLoaders } from './sections.ts';

async function exercise(loading: Promise<{ readonly default: DesignExercise }>): ReturnType<PageEntry['page']> {
  const [{ exercisePage }, loaded] = await Promise.all([import('../exercises/exercise-page.tsx'), loading]);
  return { default: exercisePage(loaded.default) };
}

export function registerDesignPages(): void {
  pageLoaders
    .set('design-failover', () => exercise(import('../exercises/prevent-split-brain.ts')))
    .set('design-models', () => exercise(import('../exercises/choose-models.ts')))
    .set('design-bank', () => exercise(import('../exercises/global-bank.ts')))
    .set('playbook', () => import('../playbook/playbook-page.tsx'));
}
