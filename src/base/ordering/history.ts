/** The configurations of a group since its newest snapshot, each with the index from which it is in force. */

export interface InForceFrom<C> {
  readonly index: number;
  readonly configuration: C;
}

export class ConfigurationHistory<C> {
  /** Oldest first. */
  #entries: readonly InForceFrom<C>[] = [];
  /** The list that `mutableEntries` handed out, which no copy may share. */
  #mutable: InForceFrom<C>[] | null = null;

  get entries(): readonly InForceFrom<C>[] {
    return this.#entries;
  }

  /** The entries as a list that the caller may change in place. @internal */
  get mutableEntries(): InForceFrom<C>[] {
    if (this.#mutable !== this.#entries) this.mutableEntries = [...this.#entries];
    return this.#mutable as InForceFrom<C>[];
  }
  /** @internal */
  set mutableEntries(entries: InForceFrom<C>[]) {
    this.#entries = entries;
    this.#mutable = entries;
  }

  add(index: number, configuration: C): void {
    this.#entries = [...this.#entries, { index, configuration }];
  }

  /** A snapshot replaces everything up to `index`. */
  restart(index: number, configuration: C): void {
    this.#entries = [{ index, configuration }];
  }

  /** Returns the configuration in force at `index`. Null: it is not known. */
  at(index: number): C | null {
    const entries = this.#entries;
    for (let i = entries.length - 1; i >= 0; i--) {
      const entry = entries[i] as InForceFrom<C>;
      if (entry.index <= index) return entry.configuration;
    }
    return null;
  }

  /** Drops what no index from `index` on needs. */
  forgetBefore(index: number): void {
    let keep = this.#entries.length - 1;
    while (keep > 0 && (this.#entries[keep] as InForceFrom<C>).index > index) keep--;
    if (keep > 0) this.#entries = this.#entries.slice(keep);
  }

  copy(from: ConfigurationHistory<C>): void {
    this.#entries = from.#entries === from.#mutable ? [...from.#entries] : from.#entries;
  }
}
