/** The newest version of each key, in key order. It is kept in small pages, so that no operation touches a large table. */
import type { ByteString } from '../messages/index.ts';

export interface Version {
  readonly key: ByteString;
  readonly create_revision: number;
  readonly mod_revision: number;
  /** 0 for a deletion. */
  readonly version: number;
  readonly value: ByteString;
  readonly lease: bigint;
  previous: Version | undefined;
}

/** As in etcd's requests: no end means one key, and the end `\0` means all keys from `key` on. */
export interface KeyRange {
  readonly key?: ByteString | undefined;
  readonly range_end?: ByteString | undefined;
}

export function contains({ key = '', range_end: end }: KeyRange, candidate: ByteString): boolean {
  return end ? candidate >= key && (end === '\0' || candidate < end) : candidate === key;
}

/** The value that the key of `newest` had at `revision`, if it existed. */
export function visibleAt(newest: Version | undefined, revision: number): Version | undefined {
  let version = newest;
  while (version !== undefined && version.mod_revision > revision) version = version.previous;
  return version?.version === 0 ? undefined : version;
}

interface Page {
  readonly versions: Version[];
  /** How many of them are not deletions. */
  live: number;
  /** No version here is newer. */
  revision: number;
}

const MAX_PAGE_LENGTH = 512;

const liveCount = (version: Version | undefined): number => (version?.version ? 1 : 0);
const sumLive = (versions: readonly Version[]): number => versions.reduce((sum, version) => sum + liveCount(version), 0);

export class KeyIndex {
  /** Only a sole page can be empty. */
  readonly #pages: Page[] = [{ versions: [], live: 0, revision: 0 }];
  /** Where the last search ended. */
  #pageAt = 0;
  #slot = 0;

  /** Moves to the first key that is not below `key`, or to the end, and returns that page. */
  #seek(key: ByteString): Page {
    const pages = this.#pages;
    const current = pages[this.#pageAt];
    if (current !== undefined) {
      // A write follows its read, and a range is deleted key after key.
      if (current.versions[this.#slot]?.key === key) return current;
      if (current.versions[++this.#slot]?.key === key) return current;
    }
    let low = 0;
    for (let high = pages.length - 1; low < high; ) {
      const middle = (low + high) >> 1;
      const { versions } = pages[middle] as Page;
      if ((versions[versions.length - 1] as Version).key < key) low = middle + 1;
      else high = middle;
    }
    const page = pages[low] as Page;
    this.#pageAt = low;
    low = 0;
    for (let high = page.versions.length; low < high; ) {
      const middle = (low + high) >> 1;
      if ((page.versions[middle] as Version).key < key) low = middle + 1;
      else high = middle;
    }
    this.#slot = low;
    return page;
  }

  newest(key: ByteString): Version | undefined {
    const found = this.#seek(key).versions[this.#slot];
    return found?.key === key ? found : undefined;
  }

  /** Makes `version` the newest of its key, and links it to the one before. */
  add(version: Version): void {
    const page = this.#seek(version.key);
    const found = page.versions[this.#slot];
    if (found?.key === version.key) {
      version.previous = found;
      page.versions[this.#slot] = version;
    } else page.versions.splice(this.#slot, 0, version);
    page.live += liveCount(version) - liveCount(version.previous);
    page.revision = Math.max(page.revision, version.mod_revision);
    if (page.versions.length <= MAX_PAGE_LENGTH) return;
    const upper = page.versions.splice(MAX_PAGE_LENGTH / 2);
    const live = sumLive(upper);
    page.live -= live;
    this.#pages.splice(this.#pageAt + 1, 0, { versions: upper, live, revision: page.revision });
  }

  /** Forgets the key of a deletion, unless it was written again. Returns whether it did. */
  removeDeleted(deletion: Version): boolean {
    const { versions } = this.#seek(deletion.key);
    if (versions[this.#slot] !== deletion) return false;
    versions.splice(this.#slot, 1);
    if (versions.length === 0 && this.#pages.length > 1) this.#pages.splice(this.#pageAt, 1);
    return true;
  }

  /** Visits the newest version of each key in order, deletions too, while `visit` returns true. It must not change the index. */
  scan(range: KeyRange, visit: (newest: Version) => boolean): void {
    this.#seek(range.key ?? '');
    for (let at = this.#pageAt, slot = this.#slot; at < this.#pages.length; at++, slot = 0) {
      const { versions } = this.#pages[at] as Page;
      for (; slot < versions.length; slot++) {
        const newest = versions[slot] as Version;
        if (!contains(range, newest.key) || !visit(newest)) return;
      }
    }
  }

  /** Every page of a paged list asks for this number, so pages that have not changed since `revision` are counted at once. */
  count(range: KeyRange, revision: number): number {
    this.#seek(range.key ?? '');
    let count = 0;
    for (let at = this.#pageAt, slot = this.#slot; at < this.#pages.length; at++, slot = 0) {
      const page = this.#pages[at] as Page;
      const last = page.versions[page.versions.length - 1];
      if (slot === 0 && last !== undefined && page.revision <= revision && contains(range, last.key)) count += page.live;
      else
        for (; slot < page.versions.length; slot++) {
          const newest = page.versions[slot] as Version;
          if (!contains(range, newest.key)) return count;
          count += liveCount(visibleAt(newest, revision));
        }
    }
    return count;
  }
}
