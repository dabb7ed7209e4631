/** The learner's progress and today's date, kept up to date while other tabs change the one and midnight changes the other. */
import { useEffect, useState } from 'preact/hooks';
import { saveFile } from '../../shared/files.tsx';
import { type Day, dayOf } from '../model/calendar.ts';
import type { Progress } from '../model/progress.ts';
import { ProgressStore } from '../model/progress-store.ts';

export interface Learner {
  readonly progress: Progress;
  readonly problem: string | null;
  readonly damaged: string | null;
  readonly today: Day;
  update(change: (progress: Progress) => Progress): void;
  exportFile(): void;
  deleteDamaged(): void;
}

/** It outlives a visit to the playground, which matters when nothing can be saved. */
const store = new ProgressStore(() => localStorage);

addEventListener('beforeunload', (event) => {
  if (store.isAtRisk) event.preventDefault();
});

const exportFile = (): void => saveFile('lightcone-progress.json', store.export());

const REFRESH_MS = 60_000;

export function useProgress(): Learner {
  const [, redraw] = useState({});
  const update = (change?: (progress: Progress) => Progress): void => {
    store.update(change);
    redraw({});
  };
  useEffect(() => {
    const refresh = (): void => update();
    const timer = setInterval(refresh, REFRESH_MS);
    const listening = new AbortController();
    for (const event of ['storage', 'focus']) addEventListener(event, refresh, { signal: listening.signal });
    refresh();
    return () => {
      clearInterval(timer);
      listening.abort();
    };
  }, []);
  const deleteDamaged = (): void => {
    store.deleteDamaged();
    redraw({});
  };
  const { progress, problem, damaged } = store;
  return { progress, problem, damaged, today: dayOf(new Date()), update, exportFile, deleteDamaged };
}
