/**
 * Tries BEGIN IMMEDIATE. A statement of SQLite cannot be rewritten from outside, so this class stands in for the write lock:
 * a request takes it with a section or a write, and keeps it until that section and its transaction have ended.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Section } from './patch.ts';
import type { OpenRequest, PatchState } from './patched-connection.ts';

/** As the usual busy timeout. */
const LONGEST_WAIT_MS = 5000;

export class SqliteWriteLock {
  readonly #sections: readonly Section[];
  readonly #state: PatchState;
  #holder: { readonly owner: object; readonly request: OpenRequest; section: Section | undefined; count: number } | null = null;

  constructor(sections: readonly Section[], state: PatchState) {
    this.#sections = sections;
    this.#state = state;
  }

  /** Resolves when the statement may run. */
  async before(owner: object, request: OpenRequest, shape: string, mayWrite: boolean): Promise<void> {
    const section = this.#sections.find(({ first }) => first === shape);
    if (section === undefined && !mayWrite) return;
    for (let ms = 0; this.#holder?.owner !== owner && this.#holder?.request.hasEnded() === false && this.#state.obstacle === null; ms++) {
      if (ms === LONGEST_WAIT_MS) this.#state.obstacle = 'a request that waits for the lock also stops the request that has it';
      await sleep(1);
    }
    if (this.#holder?.owner !== owner || this.#holder.request.hasEnded()) this.#holder = { owner, request, section, count: 0 };
    this.#holder.section ??= section;
    this.#state.isApplied ||= section !== undefined;
  }

  after(owner: object, shape: string, isInTransaction: boolean): void {
    const holder = this.#holder;
    if (holder?.owner !== owner) return;
    if (shape === holder.section?.last) holder.count++;
    if (!isInTransaction && holder.count >= (holder.section?.lastCount ?? 0)) this.#holder = null;
  }
}
