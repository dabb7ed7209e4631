/**
 * Keeps progress in the browser's storage. Each change first merges what other tabs have saved. Without storage the course goes on
 * in memory, and `problem` says so.
 */
import { LightconeError } from '../../../src/core/index.ts';
import { formatProgress, merge, noProgress, type Progress, parseProgress } from './progress.ts';

export const STORAGE_KEY = 'lightcone-course-progress';

type Slots = Pick<Storage, 'getItem' | 'setItem'>;

const ADVICE = 'Export your progress before you close this tab.';

export class ProgressStore {
  readonly #storage: () => Slots;
  progress: Progress = noProgress;
  /** Why progress is not saved, or was not read. */
  problem: string | null = null;
  /** The saved text that could not be read. */
  damaged: string | null = null;

  /** `storage` is a function because the mere access to `localStorage` can throw. */
  constructor(storage: () => Slots) {
    this.#storage = storage;
    this.update();
  }

  /** Without a change, it only catches up with other tabs. */
  update(change: (progress: Progress) => Progress = (same) => same): void {
    let saved: Progress | null = null;
    try {
      saved = this.#read();
    } catch (error) {
      this.#failed(error);
    }
    this.progress = change(merge(this.progress, saved ?? noProgress));
    if (saved === null) return;
    try {
      const text = formatProgress(this.progress);
      if (text !== formatProgress(saved)) this.#storage().setItem(STORAGE_KEY, text);
      this.problem =
        this.damaged !== null
          ? `The saved progress was damaged, and is kept as “${STORAGE_KEY}.damaged”. Import a copy if you have one.`
          : null;
    } catch (error) {
      this.#failed(error);
    }
  }

  /** @throws if what is saved must not be overwritten */
  #read(): Progress {
    const text = this.#storage().getItem(STORAGE_KEY);
    try {
      return text === null ? noProgress : parseProgress(text, 'the saved progress');
    } catch (error) {
      if (!(error instanceof LightconeError) || error.data.newer === true) throw error;
      this.#storage().setItem(`${STORAGE_KEY}.damaged`, text ?? '');
      this.#storage().setItem(STORAGE_KEY, formatProgress(noProgress));
      this.damaged = text;
      return noProgress;
    }
  }

  #failed(error: unknown): void {
    this.problem =
      error instanceof LightconeError
        ? `A newer Lightcone has saved progress in this browser, so this one saves none. ${ADVICE}`
        : `This browser’s storage is full or switched off, so nothing is saved. ${ADVICE}`;
  }
}
