/**
 * Keeps progress in the browser's storage. Each change first merges what other tabs have saved. Without storage the course goes on
 * in memory, and `problem` says so.
 */
import { LightconeError } from '../../../src/base/core/index.ts';
import { formatProgress, isDamage, merge, noProgress, type Progress, parseProgress, salvageProgress } from './progress.ts';

export const STORAGE_KEY = 'lightcone-course-progress';
const DAMAGED_KEY = `${STORAGE_KEY}.damaged`;

type Slots = Pick<Storage, 'getItem' | 'setItem' | 'removeItem'>;

const SOURCE = 'the saved progress';
const ADVICE = 'Export your progress before you close this tab.';

export class ProgressStore {
  readonly #storage: () => Slots;
  progress: Progress = noProgress;
  /** Why progress is not saved. */
  problem: string | null = null;
  /** The saved texts that could be read only in part. They are kept until the learner deletes them. */
  damaged: string | null = null;
  /** The progress as it was last saved or exported. */
  #secured = formatProgress(noProgress);

  /** `storage` is a function because the mere access to `localStorage` can throw. */
  constructor(storage: () => Slots) {
    this.#storage = storage;
    this.update();
  }

  /** Whether closing the tab would lose something. */
  get isAtRisk(): boolean {
    return this.problem !== null && formatProgress(this.progress) !== this.#secured;
  }

  /** The text of the file that Export writes. */
  export(): string {
    this.#secured = formatProgress(this.progress);
    return this.#secured;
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
      this.#secured = text;
      this.problem = null;
    } catch (error) {
      this.#failed(error);
    }
  }

  /** Deletes the damaged texts, also one that is still in its place because there was no room to set it aside. */
  deleteDamaged(): void {
    try {
      const storage = this.#storage();
      const text = storage.getItem(STORAGE_KEY);
      storage.removeItem(DAMAGED_KEY);
      if (text !== null && this.#isDamaged(text)) storage.setItem(STORAGE_KEY, formatProgress(salvageProgress(text)));
    } catch (error) {
      this.#failed(error);
    }
    this.update();
  }

  #isDamaged(text: string): boolean {
    try {
      parseProgress(text, SOURCE);
      return false;
    } catch (error) {
      return isDamage(error);
    }
  }

  /** @throws if what is saved must not be overwritten */
  #read(): Progress {
    const storage = this.#storage();
    const text = storage.getItem(STORAGE_KEY);
    const earlier = storage.getItem(DAMAGED_KEY);
    this.damaged = earlier;
    if (text === null) return noProgress;
    if (!this.#isDamaged(text)) return parseProgress(text, SOURCE);
    const salvaged = salvageProgress(text);
    // Both are set before the writes, which fail if the storage is full.
    this.progress = merge(this.progress, salvaged);
    this.damaged = earlier === null ? text : earlier.includes(text) ? earlier : `${earlier}\n${text}`;
    storage.setItem(DAMAGED_KEY, this.damaged);
    storage.setItem(STORAGE_KEY, formatProgress(salvaged));
    return salvaged;
  }

  #failed(error: unknown): void {
    this.problem =
      error instanceof LightconeError
        ? `A newer Lightcone has saved progress in this browser, so this one saves none. ${ADVICE}`
        : `This browser’s storage is full or switched off, so nothing is saved. ${ADVICE}`;
  }
}
